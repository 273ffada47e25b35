package web_test

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// startProxy runs nginx with the location block of the guide, and returns its HTTPS URL and the
// address that it forwards to. variant edits the block.
func startProxy(t *testing.T, variant *strings.Replacer) (public, upstream string) {
	path, err := exec.LookPath("nginx")
	if err != nil && os.Getenv("KARASU_REQUIRE_NGINX") == "" {
		t.Skipf("install nginx: %v", err)
	}
	must(t, err)
	front, back := httptest.NewTLSServer(nil), httptest.NewServer(nil) // for two ports and a certificate
	front.Close()
	back.Close()
	upstream, cert := back.Listener.Addr().String(), front.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	must(t, err)
	guide, err := os.ReadFile("../../docs/guides/web.md")
	must(t, err)
	location := variant.Replace(regexp.MustCompile(`(?s)location /karasu/ \{.*?\}`).FindString(string(guide)))
	dir := t.TempDir()
	for name, content := range map[string][]byte{
		"cert.pem": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}),
		"key.pem":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"nginx.conf": fmt.Appendf(nil, `daemon off; master_process off; pid pid; events {}
			http {
				access_log off; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
				server { listen %s ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem; %s }
			}`, front.Listener.Addr(), strings.ReplaceAll(location, "127.0.0.1:7749", upstream)),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	nginx := exec.CommandContext(t.Context(), path, "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	must(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() })
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", front.Listener.Addr().String()); err == nil {
			must(t, conn.Close())
			break
		}
	}
	return front.URL + "/karasu/", upstream
}

func (d *daemon) share(t *testing.T, public, listen string) (stop func()) {
	page, err := web.NewShared(d.home, config.WebConfig{Listen: listen, URL: public}, web.Daemon{Conn: d.conn}, slog.New(slog.DiscardHandler))
	must(t, err)
	must(t, page.Start(t.Context()))
	stop = sync.OnceFunc(func() { must(t, page.Stop(context.Background())) })
	t.Cleanup(stop)
	return stop
}

func TestSharedPageBehindNginx(t *testing.T) {
	public, upstream := startProxy(t, strings.NewReplacer())
	b, d := startBrowser(t), newDaemon(t, "acme")
	b.do("Security.setIgnoreCertificateErrors", object{"ignore": true})
	stop := d.share(t, public, upstream)
	runs := daily("orders", 0, 5, 900)
	runs[0].AutoNamed = true
	d.store(t, runs)
	d.join(t, member{name: "north", topic: "north/mpi/gromacs", nodes: allNodes})
	call(t, d.tune.BeginRun, &karasuv1.BeginRunRequest{RunId: "1", Job: "orders"})
	service, tokens := client.Service(d.conn, karasuv1connect.NewTokenServiceClient), map[string]string{"mistyped": "karasu_api_x", "odd": "pass wörd"}
	for _, scope := range []string{"read", "admin", "report"} {
		tokens[scope] = call(t, service.CreateToken, &karasuv1.CreateTokenRequest{Name: scope, Scopes: []string{scope}}).GetSecret()
	}
	logIn := func(name string) {
		b.fill("token", tokens[name])
		b.follow("Log in")
	}
	pinned := func() uint32 {
		return call(t, d.tune.GetTuning, &karasuv1.GetTuningRequest{Job: "orders"}).GetTuning().GetPin().GetScaleOut()
	}
	// These forms would be valid for an administrator.
	seen := func(page string) string { return login(t, d.Server).seen(t, page) }
	pin, approve, retract := "do=pin&nodes=3&type=m5.xlarge&"+seen("job?name=orders"), seen("approve?name=orders"), seen("retract?name=orders")
	changesFail := func(status int) {
		// A refused retraction precedes the approval, which it must not outdate.
		for _, change := range []struct{ page, form string }{
			{"job", pin}, {"job", "do=confirm"}, {"retract", retract}, {"approve", approve}, {"ignore", "do=ignore&organisation=north"},
		} {
			b.await("(await fetch(%q, {method: 'POST', body: new URLSearchParams(%q)})).status === %d", change.page, change.form+"&name=orders", status)
		}
	}
	walk := func() {
		for _, link := range []string{"Programs", "mpi/gromacs", "Training", "Network", "Sharing", "Audit log", "Jobs", "orders"} {
			b.follow(link)
			b.await("!$('#problem') && $('[action=logout]')")
		}
	}
	saved := public + "job?name=orders"

	b.run("without login", func(*testing.T, *browser) {
		for _, page := range []string{"", "programs", "training", "network", "sharing", "audit", "job?name=orders"} {
			b.open(public + page)
			b.await("$('h1').innerText === 'Login required' && !/acme|orders/.test(document.body.innerText)")
		}
		changesFail(401)
		for name, problem := range map[string]string{"mistyped": "unknown", "odd": "unknown", "report": "lacks the read scope"} {
			logIn(name)
			b.see("main", problem)
		}
	}, 401)
	b.run("reader", func(t *testing.T, b *browser) {
		b.open(saved)
		logIn("read")
		b.await("location.href === %q && document.cookie === ''", saved)
		walk()
		b.await("!$('[value=pin]').checkVisibility()")
		changesFail(403)
		b.follow("What peers see")
		b.lacks("main", "Review and approve")
		if b.see("#state", "awaiting approval"); pinned() != 0 {
			t.Error("a reader pinned the job")
		}
		b.follow("Programs", "mpi/gromacs")
		b.await("!$('[value=ignore]').checkVisibility()")
	}, 401, 403)

	stop()
	d.stop()
	d.start(t)
	d.share(t, public, upstream)
	b.run("restart and revocation", func(t *testing.T, b *browser) {
		b.open(saved)
		b.see("h1", "orders")
		call(t, service.RevokeToken, &karasuv1.RevokeTokenRequest{Name: "read"})
		b.open(saved)
		b.see("main", "revoked")
	}, 401)
	b.run("admin", func(t *testing.T, b *browser) {
		b.open(public)
		logIn("admin")
		walk()
		b.fill("nodes", "6")
		if b.follow("Pin"); pinned() != 6 {
			t.Error("the pin is not stored")
		}
		b.follow("What peers see", "Review and approve", "Publish 1 job", "Retract", "Retract 1 job")
		b.see("#state", "retracted")
		b.follow("Programs", "mpi/gromacs", "Ignore north", "Undo ignoring north")
		b.see("#contributors", "north")
		b.follow("Log out")
		b.see("main", "Login required")
	}, 401)
	b.run("original host and stripped prefix", func(t *testing.T, b *browser) {
		other, upstream := startProxy(t, strings.NewReplacer(":7749;", ":7749/; proxy_set_header Host $http_host;"))
		d.share(t, other, upstream)
		b.open(other + "shared-job?name=orders")
		logIn("admin")
		b.follow("Review and resume", "Publish 1 job")
		b.see("#state", "published")
		b.open("http://" + upstream + "/jobs") // has the cookie, but another origin
		changesFail(403)
	}, 401, 403)
}
