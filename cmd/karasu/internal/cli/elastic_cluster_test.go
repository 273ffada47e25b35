package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/training/kubernetes"
	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
)

var (
	elasticJobs = kubetest.Resource("elastic.iml.github.io/v1alpha1", "ElasticJob")
	scalePlans  = kubetest.Resource("elastic.iml.github.io/v1alpha1", "ScalePlan")
	pods        = kubetest.Resource("v1", "Pod")
)

const description = `{"infrastructure":"on-prem","framework":"pytorch","algorithm":"bert","mode":"allreduce","batch":64,"total_steps":5000000,"max_workers":8,"start":"choose"}`

const elasticJob = `
apiVersion: elastic.iml.github.io/v1alpha1
kind: ElasticJob
metadata:
  name: bert
  annotations:
    karasu.dev/elastic: '` + description + `'
spec:
  replicaSpecs:
    worker:
      replicas: 1
      template: {spec: {containers: [{name: main, image: none, resources: {requests: {cpu: "4", memory: 8Gi}, limits: {cpu: "4", memory: 8Gi}}}]}}
`

const workerPod = `
apiVersion: v1
kind: Pod
metadata: {name: NAME, labels: {elasticjob.dlrover/name: bert, elasticjob.dlrover/replica-type: worker}}
spec: {nodeName: nowhere, containers: [{name: main, image: none, resources: {requests: {cpu: "4", memory: 8Gi}, limits: {cpu: "4", memory: 8Gi}}}]}
`

// training is a daemon in this process whose clock the test sets, and the controller command
// beside it, on a real API server.
type training struct {
	t *testing.T
	*kubetest.Cluster
	home       string
	kubeconfig string
	http       string
	app        *node.App
	clock      atomic.Int64 // nanoseconds since 1970
	steps      int
}

func newTraining(t *testing.T) *training {
	c := kubetest.New(t)
	c.Apply("../../../../scripts/kubernetes/rbac.yaml")
	c.Apply("../../../../scripts/kubernetes/rbac-apply.yaml")
	c.Define("elastic.iml.github.io/v1alpha1", "ElasticJob")
	c.Define("elastic.iml.github.io/v1alpha1", "ScalePlan")
	tr := &training{t: t, Cluster: c.In(t, "training"), home: filepath.Join(t.TempDir(), "k")}
	tr.AcceptScalePlans()
	tr.kubeconfig = tr.Kubeconfig(tr.Token("karasu", "karasu-elastic"))
	tr.clock.Store(time.Now().Add(-3 * time.Hour).UnixNano())
	tr.run("init", "--org", "x", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	tr.http = kubetest.FreePorts(t, 1)[0]
	file := filepath.Join(tr.home, "config.toml")
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	raw = bytes.Replace(raw, []byte("[elastic]\n"), []byte("[elastic]\nhttp = \""+tr.http+"\"\n"), 1)
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	tr.startDaemon()
	t.Cleanup(tr.stopDaemon)
	return tr
}

func (tr *training) now() time.Time { return time.Unix(0, tr.clock.Load()) }

func (tr *training) startDaemon() {
	h, err := config.LocateHome(tr.home, os.Getenv)
	if err != nil {
		tr.t.Fatal(err)
	}
	config, err := config.Load(h)
	if err != nil {
		tr.t.Fatal(err)
	}
	if tr.app, err = node.New(context.Background(), h, config, node.Options{Version: "test"}); err != nil {
		tr.t.Fatal(err)
	}
	tr.app.Elastic().Now = tr.now
	if err := tr.app.Start(context.Background()); err != nil {
		tr.t.Fatal(err)
	}
}

func (tr *training) stopDaemon() {
	if err := tr.app.Stop(context.Background()); err != nil {
		tr.t.Error(err)
	}
}

// run runs a command that must succeed, and returns what it prints.
func (tr *training) run(args ...string) string {
	tr.t.Helper()
	stdout, stderr, code := karasu(os.Getenv, append(args, "--home", tr.home)...)
	if code != 0 {
		tr.t.Fatalf("karasu %s: exit code %d, %s", strings.Join(args, " "), code, stderr)
	}
	return stdout
}

// follow runs the controller command until stop is called or the test ends.
func (tr *training) follow(mode string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var log lockedBuffer
	done := make(chan int)
	go func() {
		done <- run(ctx, []string{"elastic", "controller", "--home", tr.home, "--kubeconfig", tr.kubeconfig, "--namespace", tr.Namespace, "--cluster", "here", "--mode", mode, "--interval", "100ms"},
			strings.NewReader(""), &log, &log, os.Getenv)
	}()
	stop = sync.OnceFunc(func() {
		cancel()
		if code := <-done; code != 0 {
			tr.t.Errorf("the controller ends with %d", code)
		}
		if tr.t.Failed() {
			tr.t.Logf("the controller's log:\n%s", log.String())
		}
	})
	tr.t.Cleanup(stop)
	return stop
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// workers that the object asks for.
func (tr *training) workers() int {
	o := tr.Get(elasticJobs, "bert")
	if o == nil {
		return -1
	}
	n, _, _ := unstructured.NestedInt64(o.Object, "spec", "replicaSpecs", "worker", "replicas")
	return int(n)
}

// advice on the object; the zero value while there is none.
func (tr *training) advice() (a kubernetes.Advice) {
	o := tr.Get(elasticJobs, "bert")
	if o == nil {
		return a
	}
	conditions, _, _ := unstructured.NestedSlice(o.Object, "status", "status", "conditions")
	for _, c := range conditions {
		if m := c.(map[string]any); m["type"] == kubernetes.AdviceCondition {
			if err := json.Unmarshal([]byte(m["message"].(string)), &a); err != nil {
				tr.t.Error(err)
			}
		}
	}
	return a
}

// minutes pass, a report in each, by the command or the HTTP endpoint in turns.
func (tr *training) minutes(job string, n, workers int) {
	tr.t.Helper()
	for range n {
		tr.clock.Add(int64(time.Minute))
		tr.steps += 120
		line := fmt.Sprintf(`{"job":%q,"time":%q,"step":%d,"steps_per_second":2,"workers":%d}`, job, tr.now().UTC().Format(time.RFC3339Nano), tr.steps, workers)
		if tr.steps%240 == 0 {
			file := filepath.Join(tr.t.TempDir(), "report.jsonl")
			if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
				tr.t.Fatal(err)
			}
			tr.run("elastic", "report", file)
			continue
		}
		response, err := http.Post("http://"+tr.http+"/report", "application/json", strings.NewReader(line))
		if err != nil {
			tr.t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			tr.t.Fatalf("report: %s", response.Status)
		}
	}
}

// TestTrainingOnACluster plays the life of a job with everything but pods that run: API
// server, daemon, the controller's command with the account of the manifests, and reports.
func TestTrainingOnACluster(t *testing.T) {
	tr := newTraining(t)
	stop := tr.follow("advise")
	tr.Create(elasticJob)
	tr.Until("the start is advised", func() bool { return tr.advice().Outcome == kubernetes.Advised })
	a := tr.advice()
	if a.Number != 1 || a.Kind != "start" || a.Plan.Workers.Replicas != 2 || tr.workers() != 1 {
		t.Errorf("advised %+v, and the object asks for %d workers; want 2 advised and 1", a, tr.workers())
	}
	stop()
	stop = tr.follow("apply")
	tr.Until("the start is carried out", func() bool { return tr.workers() == 2 && tr.advice().Outcome == kubernetes.Applied })

	job := a.Job
	tr.minutes(job, 8, 2)
	tr.Until("it grows", func() bool {
		return tr.workers() > 2 && tr.advice().Kind == "grow" && tr.advice().Outcome == kubernetes.Applied
	})
	tr.Until("its master is told", func() bool {
		list, err := tr.Admin.Resource(scalePlans).Namespace(tr.Namespace).List(t.Context(), metav1.ListOptions{})
		return err == nil && len(list.Items) == 2 // of the start and of this
	})

	const most = 3
	// Its description changes while it runs: the plan and the object keep to it at once.
	tr.Patch(elasticJobs, "bert", `metadata: {annotations: {karasu.dev/elastic: '`+strings.Replace(description, `"max_workers":8`, fmt.Sprintf(`"max_workers":%d`, most), 1)+`'}}`)
	tr.Until("it shrinks to its new bounds", func() bool {
		return tr.workers() == most && strings.HasPrefix(tr.advice().Reason, "max_workers is 3 instead of 8: 3 workers instead of ")
	})

	// A pod runs out of memory: it gets more in place, and so do others.
	for _, name := range []string{"bert-worker-0", "bert-worker-1"} {
		tr.Create(strings.ReplaceAll(workerPod, "NAME", name))
		tr.Status(pods, name, `status: {phase: Running}`)
	}
	tr.clock.Add(int64(time.Minute))
	tr.Status(pods, "bert-worker-0", `status: {containerStatuses: [{name: main, image: none, imageID: none, ready: true, restartCount: 1,
      lastState: {terminated: {exitCode: 137, reason: OOMKilled, finishedAt: "`+tr.now().UTC().Format(time.RFC3339)+`"}}}]}`)
	for _, name := range []string{"bert-worker-0", "bert-worker-1"} {
		tr.Until(name+" gets more memory", func() bool {
			o := tr.Get(pods, name)
			if o == nil {
				return false
			}
			containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "containers")
			memory, _, _ := unstructured.NestedString(containers[0].(map[string]any), "resources", "limits", "memory")
			return memory == "12Gi"
		})
	}
	tr.Until("it is said", func() bool {
		a := tr.advice()
		return a.Kind == "memory" && a.Outcome == "applied" && a.Plan.Workers.Pod.Memory == 12<<30
	})

	// Both programs start again, and nothing happens twice.
	stop()
	before := tr.Get(elasticJobs, "bert").GetResourceVersion()
	tr.stopDaemon()
	tr.startDaemon()
	stop = tr.follow("apply")
	tr.Status(pods, "bert-worker-1", `status: {phase: Failed, reason: Evicted, conditions: [{type: DisruptionTarget, status: "True", lastTransitionTime: "`+
		tr.now().UTC().Format(time.RFC3339)+`"}]}`)
	tr.Until("the eviction is told", func() bool { return strings.Contains(tr.run("elastic", "status", job, "--json"), `"evicted"`) })
	if o := tr.Get(elasticJobs, "bert"); o.GetResourceVersion() != before || tr.workers() != most {
		t.Errorf("after a restart: version %s, want %s; %d workers, want %d", o.GetResourceVersion(), before, tr.workers(), most)
	}

	// It ends with its object, which goes while no controller runs, and the next one like it
	// learns from it.
	tr.minutes(job, 2, most)
	stop()
	tr.Delete(elasticJobs, "bert")
	stop = tr.follow("apply")
	tr.Until("it has finished", func() bool { return strings.Contains(tr.run("elastic", "status", job), "finished") })
	plan := tr.run("elastic", "plan", "--infrastructure", "on-prem", "--framework", "pytorch", "--algorithm", "bert", "--mode", "allreduce", "--worker-cpu", "4")
	if !strings.Contains(plan, "own job") {
		t.Errorf("the next plan does not rest on it:\n%s", plan)
	}
	stop()
}

// TestTrainingOnAClusterAsInTheGuide runs the first example of docs/guides/kubernetes.md.
func TestTrainingOnAClusterAsInTheGuide(t *testing.T) {
	tr := newTraining(t)
	defer tr.follow("advise")()
	tr.Apply("../../../../scripts/examples/bert.yaml")
	tr.Until("the plan keeps its workers", func() bool {
		o := tr.Get(kubetest.Resource("apps/v1", "StatefulSet"), "bert")
		return o != nil && strings.Contains(o.GetAnnotations()["karasu.dev/elastic-advice"], "2 workers are running already")
	})
}
