package e2e

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// siteHost is the address of a site's daemon in [linkedHosts].
const siteHost = "10.80.1.1"

func linkedHosts(t *testing.T) (server, users namespace) {
	server, users = newNamespace(t), newNamespace(t)
	server.link(users, 1)
	return server, users
}

// enter returns the words that run a command in the namespace.
func (n namespace) enter() []string { return []string{"nsenter", "-t", n.pid, "-n"} }

// issue creates a user's token, and returns it with the arguments of the command that is printed for its holder.
func (o *organisation) issue(name string) (token, login string) {
	o.t.Helper()
	token, notes, code := o.run("token", "create", name, "--scope", "user")
	command := regexp.MustCompile(`(?m)^  karasu (login .*)$`).FindStringSubmatch(notes)
	if code != 0 || !regexp.MustCompile(`^karasu_user_\w+\n$`).MatchString(token) || command == nil || strings.Contains(notes, "karasu_user_") {
		o.t.Fatalf("want only the token on standard output, and a command without it on standard error:\n%s\n%s", token, notes)
	}
	return strings.TrimSpace(token), command[1]
}

// wiretap relays the connections to a port of n's own address to the site's API, and records what clients send.
func (n namespace) wiretap(address string) *safeBuffer {
	l, err := inNamespace(n, net.Listen, address)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = l.Close() })
	sent := new(safeBuffer)
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			server, err := n.dial(n.t.Context(), "", siteHost+":7747")
			if err != nil {
				_ = client.Close()
				continue
			}
			go func() { _, _ = io.Copy(server, io.TeeReader(client, sent)); _ = server.Close() }()
			go func() { _, _ = io.Copy(client, server); _ = client.Close() }()
		}
	}()
	return sent
}

func TestOneCommandEachAdmitsASitesFirstUser(t *testing.T) {
	t.Parallel()
	server, users := linkedHosts(t)
	site, ada := server.person("site"), users.person("ada")
	site.must("init", "--org", "uni", "--local", "--listen", "/ip4/127.0.0.1/tcp/4747")
	site.start()
	site.types("token create a/b --scope user", "", 2, "a token name")
	site.types("token certificate", "", 1, "disabled")

	token, login := site.issue("ada")
	ada.types(login, token+"\n", 0, "Logged in to uni as ada")
	ada.types("import csv -", kmeansRuns("j"), 0)
	ada.types("status", "", 0, "4 of 1 workload")
	if info, err := os.Stat(filepath.Join(ada.home, ".config/karasu/login/token")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the saved token: %v, %v", info, err)
	}
	if out := site.types("doctor", "", 0); strings.Contains(out, "restart") || strings.Contains(out, "plain HTTP") {
		t.Errorf("doctor objects to the enabled API:\n%s", out)
	}

	// Neither a right nor a wrong command puts the token on the wire.
	const tapped = siteHost + ":7700"
	sent, bob := server.wiretap(tapped), users.person("bob")
	file := " --token-file " + writeFile(t, t.TempDir(), "token", token)
	bob.types("login https://"+tapped+" --fingerprint sha256:00"+file, "", 1, "no token was sent")
	bob.types("login https://"+tapped+file, "", 1, "cannot verify the certificate")
	bob.types("login http://"+tapped+file, "", 1, "uses TLS, so no token was sent")
	bob.types("export --api http://"+tapped+file, "", 1, "uses TLS, so no token was sent")
	viaTap := strings.Replace(login, siteHost+":7747", tapped, 1)
	bob.types(viaTap, "wrong\n", 1, "the token is unknown")
	bob.types(viaTap, "", 2, "the token is missing")
	bob.types("logout", "", 0, "not logged in")
	bob.types(viaTap+file, "", 0, "as ada")
	bob.types("export", "", 0, "kmeans")
	if wire := sent.String(); strings.Contains(wire, "karasu_user_") || strings.Contains(wire, "Bearer") || !strings.Contains(wire, "OPTIONS *") {
		t.Errorf("on the wire: %q", wire)
	}
	bob.types("status --api https://"+siteHost+":7747", "", 2, "the token for --api cannot be read") // a login serves one address
	bob.types("logout", "", 0, "Logged out")
	bob.types("status", "", 3)

	// The API and its certificate survive founding a circle, a restart and a restore.
	site.must("invite", "partner", "--circle", "research")
	site.eventually("the API is back", func() bool { _, _, code := ada.run("status"); return code == 0 })
	backup := filepath.Join(t.TempDir(), "backup.tar.gz")
	site.must("backup", backup)
	site.stop()
	site.start()
	ada.types("status", "", 0, "4 of 1 workload")
	site.stop()
	moved := server.person("moved")
	moved.must("restore", backup)
	moved.start()
	ada.types("status", "", 1, "revoked")
	ada.types("status --token-file "+filepath.Join(site.home, ".config/karasu/api.token"), "", 1, "revoked")
	token, again := moved.issue("ada")
	if again != login {
		t.Errorf("the restored daemon prints %s, and not %s", again, login)
	}
	ada.with("KARASU_TOKEN="+token).types("status", "", 0, "4 of 1 workload")
}

func TestAUsersTokenIsNotCreatedIfThePortIsTaken(t *testing.T) {
	t.Parallel()
	host := newNamespace(t)
	host.serve("0.0.0.0:7747", "", nil)
	site := host.person("site")
	site.must("init", "--org", "uni", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	site.start()
	site.types("token create ada --scope user", "", 1, "address already in use", "set api.tcp")
	site.editConfig("[api]\n", "[api]\ntcp = ':7748'\nurl = 'https://karasu.test'\nplain_http = true\n")
	if _, login := site.issue("ada"); login != "login https://karasu.test" {
		t.Errorf("behind a proxy: %s", login)
	}
	site.types("status --api http://127.0.0.1:7748", "", 0, "uni")
}

func TestReleasedPlainAPIStaysPlain(t *testing.T) {
	withKeptRelease(t, "0.15.0", func(t *testing.T, r release, o *organisation) {
		server, users := linkedHosts(t)
		o.inside = server.enter()
		token := used(r, func() string {
			o.configure("released", "[api]\ntcp = '0.0.0.0:7747'\n")
			o.start()
			return "KARASU_TOKEN=" + strings.TrimSpace(o.must("token", "create", "jobs", "--scope", "report"))
		}, o)
		configFile := filepath.Join(o.home, "config.toml")
		before, _ := os.ReadFile(configFile)
		clientsWork := func(env ...string) {
			t.Helper()
			users.organisation("job", append(env, token)...).must("status")
		}
		restartWith := func(config string) {
			o.stop()
			writeFile(t, o.home, "config.toml", config)
			o.start()
		}
		const plain = "KARASU_API=http://" + siteHost + ":7747"

		o.start()
		clientsWork(plain)
		stated, _ := os.ReadFile(configFile)
		if out, _, _ := o.run("doctor"); !strings.Contains(string(stated), "\nplain_http = true\n") || strings.Contains(out, "plain HTTP") || strings.Contains(out, "restart") {
			t.Errorf("the setting is not stated:\n%s\n%s", stated, out)
		}

		restartWith(string(before)) // as a configuration manager would
		clientsWork(plain)
		if out, _, _ := o.run("doctor"); !strings.Contains(out, "keeps serving plain HTTP") {
			t.Errorf("doctor does not report the missing setting:\n%s", out)
		}

		restartWith(strings.Replace(string(stated), "plain_http = true", "plain_http = false", 1))
		ca := writeFile(t, t.TempDir(), "ca.pem", o.must("token", "certificate"))
		secure := []string{"KARASU_API=https://" + siteHost + ":7747", "KARASU_CA_FILE=" + ca}
		clientsWork(secure...)
		restartWith(string(before))
		clientsWork(secure...)
	})
}

func TestReleasedHomeThatEnablesItsAPIWithTheUpgradeUsesTLS(t *testing.T) {
	withKeptRelease(t, "0.15.0", func(t *testing.T, r release, o *organisation) {
		o.inside = newNamespace(t).enter()
		usedBy(r, o.start, o)
		o.configure("released", "[api]\ntcp = '0.0.0.0:7747'\n")
		o.start()
		if _, login := o.issue("ada"); !strings.HasPrefix(login, "login https://localhost:7747 --fingerprint sha256:") {
			t.Error(login)
		}
	})
}
