package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const described = `karasu.dev/elastic: '{"infrastructure":"on-prem","framework":"pytorch","algorithm":"bert","mode":"allreduce","max_workers":8}'`

const deployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, annotations: {` + described + `}}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec: {containers: [{name: train, image: none, resources: {requests: {cpu: "2", memory: 1Gi}, limits: {memory: 1Gi}}}]}
`

const elasticJob = `
apiVersion: elastic.iml.github.io/v1alpha1
kind: ElasticJob
metadata: {name: NAME, annotations: {` + described + `}}
spec:
  replicaSpecs:
    worker:
      replicas: 2
      template: {spec: {containers: [{name: main, image: none, resources: {limits: {cpu: "4", memory: 8Gi}}}]}}
`

// pod of a deployment.
const pod = `
apiVersion: v1
kind: Pod
metadata: {name: NAME-0, labels: {app: NAME}}
spec: {nodeName: nowhere, containers: [{name: train, image: none, resources: {requests: {cpu: "2", memory: 1Gi}, limits: {memory: 1Gi}}}]}
`

var (
	deployments = kinds[0].resource
	elasticJobs = kinds[2].resource
)

func named(text, name string) string { return strings.ReplaceAll(text, "NAME", name) }

// decider keeps jobs and says what the test wants of them.
type decider struct {
	mu     sync.Mutex
	jobs   map[string]elastic.Decision
	asked  map[string]elastic.Job
	events []elastic.Event
}

func newDecider() *decider {
	return &decider{jobs: map[string]elastic.Decision{}, asked: map[string]elastic.Job{}}
}

// began is when jobs of a decider start: long before anything in a cluster.
var began = time.Unix(1e9, 0)

func (d *decider) Start(_ context.Context, j elastic.Job) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, ok := d.jobs[j.ID]; ok {
		return nil
	}
	v := elastic.Decision{Number: 1, Time: began, Kind: elastic.Start, Plan: j.Current, Reason: "it runs already"}
	if v.Plan.Workers.Replicas == 0 {
		v.Plan.Workers.Replicas, v.Reason = 5, "the test chooses"
	}
	d.jobs[j.ID], d.asked[j.ID] = v, j
	return nil
}

func (d *decider) Plan(_ context.Context, j elastic.Job) (elastic.Decision, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if v, ok := d.jobs[j.ID]; ok {
		asked := d.asked[j.ID]
		asked.Bounds = j.Bounds
		d.asked[j.ID] = asked
		return v, nil
	}
	return elastic.Decision{}, elastic.ErrUnknownJob
}

func (d *decider) Notice(_ context.Context, events ...elastic.Event) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.events = append(d.events, events...)
	return nil
}

func (d *decider) Jobs(context.Context) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.jobs)), nil
}

func (d *decider) Finish(_ context.Context, id string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.jobs, id)
	return nil
}

// of returns the job of an object.
func (d *decider) of(name string) (j elastic.Job, known bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for id := range d.jobs {
		if strings.Contains(id, "/"+name+"@") {
			return d.asked[id], true
		}
	}
	return elastic.Job{}, false
}

// knows tells whether a job of an object is kept.
func (d *decider) knows(name string) bool {
	_, known := d.of(name)
	return known
}

// change decides for a job: so many workers, of so much memory where it is not 0.
func (d *decider) change(name string, workers int, memory float64) {
	d.decide(name, func(p *elastic.Plan) {
		p.Workers.Replicas = workers
		if memory > 0 {
			p.Workers.Pod.Memory = memory
		}
	})
}

// decide decides for a job, a minute after the decision before.
func (d *decider) decide(name string, change func(*elastic.Plan)) {
	d.decideAt(time.Time{}, name, change)
}

// decideAt decides for a job at a time.
func (d *decider) decideAt(at time.Time, name string, change func(*elastic.Plan)) {
	j, _ := d.of(name)
	d.mu.Lock()
	defer d.mu.Unlock()
	v, ok := d.jobs[j.ID]
	if !ok {
		return
	}
	v.Before = v.Plan
	v.Number++
	if v.Time = v.Time.Add(time.Minute); !at.IsZero() {
		v.Time = at
	}
	v.Kind, v.Reason = elastic.Grow, "the test says so"
	change(&v.Plan)
	d.jobs[j.ID] = v
}

func (d *decider) count(kind elastic.EventKind, pod string) int { return len(d.told(kind, pod)) }

// told are the events of a kind and pod that came.
func (d *decider) told(kind elastic.EventKind, pod string) (out []elastic.Event) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.events {
		if e.Kind == kind && e.Pod == pod {
			out = append(out, e)
		}
	}
	return out
}

// logged is a log to read while it is written.
type logged struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logged) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logged) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.b.String(), text)
}

// follow runs a controller of the test's namespace until the end of the test or until stop
// is called.
func follow(t *testing.T, c *kubetest.Cluster, config *rest.Config, d Decider, apply bool, change ...func(*Options)) (log *logged, stop func()) {
	t.Helper()
	log = &logged{}
	o := Options{
		Config: config, Decider: d, Apply: apply, Namespace: c.Namespace,
		Interval: 100 * time.Millisecond, Retry: 200 * time.Millisecond, Logger: slog.New(slog.NewTextHandler(log, nil)),
	}
	for _, f := range change {
		f(&o)
	}
	k, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); k.Run(ctx) }()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return log, stop
}

func replicas(k *kind, o *unstructured.Unstructured) int {
	if o == nil {
		return -1
	}
	return k.count(o, elastic.Worker)
}

// adviceTo an object of a kind; the zero value while there is none.
func adviceTo(k *kind, o *unstructured.Unstructured) Advice {
	if o == nil {
		return Advice{}
	}
	var a Advice
	_ = json.Unmarshal([]byte(adviceOn(k, o)), &a)
	return a
}

// adviceInEventOf returns the advice in an object's Event, or the zero value while there is none.
func adviceInEventOf(c *kubetest.Cluster, o *unstructured.Unstructured) (a Advice) {
	if event := c.Get(eventResource, eventName(o)); event != nil {
		text, _, _ := unstructured.NestedString(event.Object, "message")
		_ = json.Unmarshal([]byte(text), &a)
	}
	return a
}
