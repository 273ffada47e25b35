package e2e

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// writeCertificate writes a self-signed cert.pem and key.pem, and returns the former's path.
func writeCertificate(t *testing.T, dir string) string {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"hub.test"}, IPAddresses: []net.IP{{127, 0, 0, 1}}}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	write := func(name, kind string, der []byte) error {
		return os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
	}
	if err := errors.Join(certErr, keyErr, write("cert.pem", "CERTIFICATE", cert), write("key.pem", "PRIVATE KEY", key)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "cert.pem")
}

func TestAPIOverTLSWithScopedTokens(t *testing.T) {
	t.Parallel()
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	ca := writeCertificate(t, o.home)
	o.configure("acme", "[api]\ntcp = '127.0.0.1:0'\ntls_cert = 'cert.pem'\ntls_key = 'key.pem'\n[metrics]\nlisten = '127.0.0.1:0'\n")
	o.start()
	for name, flags := range map[string]string{"jobs": "--scope report", "dashboard": "--scope read", "brief": "--scope admin --valid 1s"} {
		secret := o.must(strings.Fields("token create " + name + " " + flags)...)
		if err := os.WriteFile(filepath.Join(o.home, name+".token"), []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o.stop()
	o.start()
	o.eventually("the daemon logs its addresses", func() bool { return strings.Contains(o.log.String(), "msg=ready") })
	address := func(what string) string {
		return regexp.MustCompile(`serving ` + what + `.*address=(\S+)`).FindStringSubmatch(o.log.String())[1]
	}
	check := func(token, command, want string) string {
		t.Helper()
		flags := fmt.Sprintf(" --api https://%s --ca-file %s --token-file %s/%s.token", address("the API"), ca, o.home, token)
		out, errs, code := o.runInput(batch("etl", 3), strings.Fields(command+flags)...)
		if (code == 0) != (want == "") || !strings.Contains(errs, want) {
			t.Errorf("%s with %s: exit %d, %s", command, token, code, errs)
		}
		return out
	}
	check("jobs", "import csv -", "")
	check("jobs", "export", "lacks the read scope")
	check("dashboard", "export", "")
	o.must("search", "start", "--job", "etl", "--target", "1h")
	o.must("search", "report", "--job", "etl", "--config", "8xm4.xlarge", "--runtime", "812.437s")
	if out := check("jobs", "search report --job etl --config 6xm4.xlarge --runtime 905.113s --json", ""); strings.Contains(out, "812.437") || !strings.Contains(out, "905.113") {
		t.Errorf("a report token must see its own run only:\n%s", out)
	}
	check("dashboard", "token list", "lacks the admin scope")
	writeCertificate(t, o.home) // a renewal needs no restart
	check("api", "token revoke jobs", "")
	check("jobs", "status", "expired or revoked")
	for _, line := range []string{`ImportRuns code=ok token=jobs`, `ReportRun code=ok token=jobs job=etl`, `RevokeToken code=ok token=api.token request="name:\"jobs\""`, `StartSearch code=ok token=(socket)`} {
		o.eventually("the log has "+line, func() bool { return strings.Contains(o.log.String(), line) })
	}
	o.eventually("a token expires", func() bool { return strings.Contains(o.must("token", "list"), "(expired)") })
	check("brief", "status", "expired or revoked")
	if _, errs, _ := o.run("status", "--api", "https://"+address("the API")); !strings.Contains(errs, "cannot verify the certificate") {
		t.Errorf("without the CA: %s", errs)
	}

	// The report token was denied the export.
	for host, want := range map[string]string{"localhost": `karasu_requests_total{code="permission_denied",procedure="ListRuns"} 1`, "other.example": "unexpected Host"} {
		req, _ := http.NewRequest(http.MethodGet, "http://"+address("metrics")+"/metrics", nil)
		req.Host = host
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(res.Body)
		if err := res.Body.Close(); err != nil || !strings.Contains(string(body), want) {
			t.Errorf("metrics for %s lack %s: %v", host, want, err)
		}
	}
}

func TestAReportTokenImportsARetractedJob(t *testing.T) {
	t.Parallel()
	source, centre := newLocalHome(t, "source", ""), newLocalHome(t, "centre", "[api]\ntcp = '127.0.0.1:0'\n")
	source.start()
	centre.start()
	source.importSweep("open", "m5.xlarge", 4000)
	source.importSweep("secret", "m5.xlarge", 5000)
	source.line("share retract --job secret")
	token := writeFile(t, t.TempDir(), "token", centre.line("token create copy --scope report"))
	flags := " --api http://" + centre.listener("serving the API") + " --token-file " + token
	if _, errs, code := centre.runInput(source.line("export"), strings.Fields("import csv -"+flags)...); code != 0 {
		t.Fatalf("exit %d: %s", code, errs)
	}
	centre.line("share publish")
	if s := centre.status(); s.Runs != 10 || s.OwnRecords != 2 || !strings.Contains(centre.line("share retract"), "secret") {
		t.Errorf("want the runs of both jobs, and the records of one: %+v", s)
	}
	for _, command := range []string{"jobs set open --new-version", "jobs set secret --name other", "share retract --job secret --undo"} {
		if _, errs, code := centre.run(strings.Fields(command + flags)...); code == 0 || !strings.Contains(errs, "scope") {
			t.Errorf("%s: exit %d, %s", command, code, errs)
		}
	}
}

func TestAReportTokenRevisesADatedRuntime(t *testing.T) {
	t.Parallel()
	o, dir := newLocalHome(t, "acme", "[api]\ntcp = '127.0.0.1:0'\n"), t.TempDir()
	o.start()
	token := writeFile(t, dir, "token", o.line("token create jobs --scope report"))
	for _, rows := range []string{"4,1000,2026-12-01T10:00:00Z\n", "4,1200,2026-12-01T10:00:00Z\n4,1210,2026-12-02T10:00:00Z\n"} {
		_, errs, code := o.run("import", "csv", writeFile(t, dir, "export.csv", "nodes,runtime_s,start\n"+rows), "--job", "md",
			"--infrastructure", "aws-ec2", "--framework", "mpi", "--algorithm", "gromacs", "--machine-type", "c5.4xlarge",
			"--api", "http://"+o.listener("serving the API"), "--token-file", token)
		if code != 0 || strings.Contains(errs, "16m40s") {
			t.Fatalf("exit %d, or the token has seen a stored run: %s", code, errs)
		}
	}
	runs := o.line("runs list")
	if !regexp.MustCompile(`16m40s.*stands in its place`).MatchString(runs) || strings.Count(runs, "stands in") != 1 || strings.Count(runs, "4xc5") != 3 {
		t.Errorf("want the revision and the new run to count:\n%s", runs)
	}
}

func TestAReportTokenImportsTwoTablesOfCoresForOneJob(t *testing.T) {
	t.Parallel()
	o, dir := newLocalHome(t, "acme", "[api]\ntcp = '127.0.0.1:0'\n"), t.TempDir()
	o.start()
	token := writeFile(t, dir, "token", o.line("token create jobs --scope report"))
	large := writeFile(t, dir, "large.csv", "cores,runtime_s\n16,1000\n32,540\n64,300\n")
	small := writeFile(t, dir, "small.csv", "cores,runtime_s\n4,3800\n8,1950\n")
	_, errs, code := o.run("import", "csv", large, small, "--job", "md", "--infrastructure", "aws-ec2", "--machine-type", "c5.4xlarge",
		"--api", "http://"+o.listener("serving the API"), "--token-file", token)
	if code != 0 {
		t.Fatalf("exit %d: %s", code, errs)
	}
	if runs := o.line("runs list"); strings.Count(runs, "xc5.4xlarge-1cpu") != 5 {
		t.Errorf("want five runs in cores:\n%s", runs)
	}
}
