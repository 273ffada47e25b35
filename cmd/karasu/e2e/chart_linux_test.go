package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
)

const chart = "../../../scripts/kubernetes/chart"

const chartValues = `
image: karasu:latest
api: {tlsSecret: karasu-tls}
ingress: {enabled: true}
peers: {enabled: true}
config:
  organisation: Acme "R&D"
  web: {url: "https://karasu.example.org"}
  share: {minimum_runs: 4, epsilon: 2}
  retention: {max_age: 400d}
  watch: [{kind: spark, path: "s3://logs/events", rescan: 1s}]
env:
  - {name: AWS_ENDPOINT_URL, value: "http://127.0.0.1:9000"}
  - {name: AWS_ACCESS_KEY_ID, value: test}
  - {name: AWS_SECRET_ACCESS_KEY, value: test}
  - {name: AWS_EC2_METADATA_DISABLED, value: "true"}
`

// tool runs a program with the chart's values as its input.
func tool(t *testing.T, name string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skip(err)
	}
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stdin = strings.NewReader(chartValues)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return string(out)
}

func TestChartAlerts(t *testing.T) {
	requireIf(t, "KARASU_REQUIRE_CHART")
	tool(t, "promtool", "check", "rules", chart+"/alerts.yaml")
	tool(t, "promtool", "test", "rules", chart+"/../alerts_test.yaml")
}

// expect waits until a page of the pod has a status and matches a pattern.
func (p *pod) expect(port, path string, status int, pattern string) {
	p.t.Helper()
	client := http.Client{Transport: &http.Transport{DialContext: p.network.dial, DisableKeepAlives: true}}
	p.eventually(path+" matches "+pattern, func() bool {
		res, err := client.Get("http://" + p.address(port) + path)
		p.check(err)
		body, err := io.ReadAll(res.Body)
		p.check(err, res.Body.Close())
		return res.StatusCode == status && regexp.MustCompile(pattern).Match(body)
	})
}

// doctor checks the exit code and findings of karasu doctor.
func (p *pod) doctor(code int, patterns ...string) {
	p.t.Helper()
	out, _, got := p.run("doctor")
	for _, pattern := range patterns {
		if got != code || !regexp.MustCompile(pattern).MatchString(out) {
			p.t.Errorf("doctor exits with %d, want %d and %s:\n%s", got, code, pattern, out)
		}
	}
}

// chartInstaller returns a function that installs or upgrades the chart on a real API server, and
// recreates the pod from the objects that the server has stored.
func chartInstaller(t *testing.T, p *pod, cert string) func(flags ...string) {
	cluster := kubetest.New(t).In(t, "karasu")
	cluster.Create("{apiVersion: v1, kind: ServiceAccount, metadata: {name: helm}}")
	cluster.Create(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: helm},
  roleRef: {kind: ClusterRole, name: cluster-admin}, subjects: [{kind: ServiceAccount, name: helm, namespace: karasu}]}`)
	cluster.Create("{apiVersion: v1, kind: Namespace, metadata: {name: restricted, labels: {pod-security.kubernetes.io/enforce: restricted}}}")
	cluster.Create("{apiVersion: v1, kind: ServiceAccount, metadata: {name: karasu, namespace: restricted}}")
	args := []string{"upgrade", "--install", "karasu", chart, "-n", "karasu", "-f", "-", "--kubeconfig", cluster.Kubeconfig(cluster.Token("karasu", "helm"))}
	crt, crtErr := os.ReadFile(cert)
	key, keyErr := os.ReadFile(filepath.Join(filepath.Dir(cert), "key.pem"))
	p.check(crtErr, keyErr)
	return func(flags ...string) {
		args = append(args, flags...)
		tool(t, "helm", args...)
		spec := cluster.Get(kubetest.Resource("apps/v1", "Deployment"), "karasu").Object["spec"].(object)["template"].(object)["spec"]
		admitted, _ := json.Marshal(object{"apiVersion": "v1", "kind": "Pod", "metadata": object{"generateName": "k", "namespace": "restricted"}, "spec": spec})
		cluster.Create(string(admitted))
		config := cluster.Get(kubetest.Resource("v1", "ConfigMap"), "karasu").Object["data"].(object)["config.toml"].(string)
		p.recreate(spec, map[string]string{"config.toml": config}, map[string]string{"tls.crt": string(crt), "tls.key": string(key)})
	}
}

// TestChart follows docs/guides/helm.md. No kubelet is involved: see [pod].
func TestChart(t *testing.T) {
	requireIf(t, "KARASU_REQUIRE_CHART")
	tool(t, "helm", "lint", "--strict", chart, "-f", "-", "--set", "monitoring.enabled=true")
	network, cert := newNamespace(t), writeCertificate(t, t.TempDir())
	p, backend := &pod{organisation: newHome(t, "pod"), network: network}, s3mem.New()
	p.check(backend.CreateBucket("logs"))
	files, s3 := uploadSamples(t, backend), gofakes3.New(backend).Server()
	var denied atomic.Bool
	network.serve("127.0.0.1:9000", "", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if denied.Load() {
			w.WriteHeader(http.StatusForbidden)
		} else {
			s3.ServeHTTP(w, r)
		}
	}))
	install := chartInstaller(t, p, cert)
	install()

	daemon := p.spec.Containers[0]
	p.expect(daemon.StartupProbe.HTTPGet.Port, daemon.StartupProbe.HTTPGet.Path, http.StatusOK, "true")
	p.expect(daemon.LivenessProbe.HTTPGet.Port, daemon.LivenessProbe.HTTPGet.Path, http.StatusOK, "true")
	p.expect("web", "/jobs", http.StatusUnauthorized, "Login required")
	p.eventually("the bucket is imported", func() bool { return p.status().Runs == len(files) })
	token := p.must("token", "create", "jobs", "--scope", "report", "--valid", "1d")
	job := network.organisation("job", "KARASU_API=https://"+p.address("api"), "KARASU_TOKEN="+token, "KARASU_TOKEN_FILE=", "KARASU_CA_FILE="+cert)
	job.must(strings.Fields("run --job etl --baseline 8xm5.xlarge --infrastructure aws-ec2 --daemon-timeout 1m -- /bin/true {nodes}")...)
	if len(p.tuningFacts("etl")["history"].([]any)) != 1 || !strings.Contains(p.must("analyze"), "nightly-orders") {
		t.Error("the reported run or the imported jobs are missing")
	}
	p.doctor(0, "ok +file modes", "ok +watch", "warning +certificate +api expires", "warning +token +jobs expires")
	p.expect("metrics", "/metrics", http.StatusOK, `(?s)expiry_timestamp_seconds.kind="certificate",name="api".*name="jobs".*\nkarasu_ready 1.*\nkarasu_watches_failing 0`)
	denied.Store(true)
	p.expect("metrics", "/metrics", http.StatusOK, "\nkarasu_watches_failing 1")
	p.doctor(1, "FAILED +watch +s3://logs/events")
	denied.Store(false)

	// configure runs a command that cannot write config.toml, and installs the settings that it prints.
	configure := func(command ...string) {
		_, errs, _ := p.run(command...)
		var flags []string
		for _, m := range regexp.MustCompile(`(\w+\.\w+) = ([^;\n]+)`).FindAllStringSubmatch(errs, -1) {
			flags = append(flags, "--set-json", "config."+m[1]+"="+m[2])
		}
		if t.Log(errs); flags == nil {
			t.Fatal("no settings are printed")
		}
		install(flags...)
	}
	invitation := regexp.MustCompile(`karasu1_\S+`).FindString
	founder := network.organisation("founder")
	founder.must("init", "--org", "founder", "--local", "--listen", "/ip4/127.0.0.1/tcp/4748")
	founder.start()
	founder.importSweep("theirs", "m5.xlarge", 4000)
	invited := invitation(founder.must("invite", "acme", "--circle", "research"))
	configure("join", "--yes", invited)
	p.must("join", "--yes", invited)
	p.eventually("records arrive", func() bool { return p.status().ReceivedRecords == 2 })

	before := p.status()
	if _, errs, code := p.runInput(p.must("backup", "-"), "restore", "-", "--home", "/var/lib/karasu/restored"); code != 0 {
		t.Fatal(errs)
	}
	install("--set", "storage.home=restored")
	if after := p.status(); after.PeerID != before.PeerID || after.Runs != before.Runs {
		t.Errorf("restored %+v from %+v", after, before)
	}
	p.eventually("the founder is connected", func() bool { return p.status().Peers == 1 })
	p.doctor(0, "warning +sharing +paused")
	p.expect("metrics", "/metrics", http.StatusOK, "\nkarasu_sharing_held 1")
	t.Log(p.must("share", "resume", "--yes"))

	install("--set", "storage.home=hub", "--set-json", "config.circle={}", "--set", "api.tlsSecret=")
	token, login, _ := p.run("token", "create", "jobs", "--scope", "report")
	if !strings.Contains(login, "karasu login https://karasu.karasu.svc:7747 --fingerprint") {
		t.Errorf("the login lacks the Service's name: %s", login)
	}
	own := writeFile(t, t.TempDir(), "ca.crt", p.must("token", "certificate"))
	network.organisation("job", "KARASU_API=https://"+p.address("api"), "KARASU_TOKEN="+token, "KARASU_CA_FILE="+own).must("status")
	found := []string{"invite", "guest", "--circle", "ours", "--address", p.address("peers")}
	configure(found...)
	network.organisation("guest").must("join", "--yes", invitation(p.must(found...)))
}
