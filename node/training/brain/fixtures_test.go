package brain_test

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"math"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/training/brain"
	"github.com/karasu-project/karasu/node/training/elastic"
	brainv1 "github.com/karasu-project/karasu/proto/brain"
	"github.com/karasu-project/karasu/proto/brain/brainconnect"
	"github.com/karasu-project/karasu/store/private"
)

const gib = 1 << 30

// noon is when tests begin.
var noon = time.Date(2026, 9, 1, 12, 0, 0, 0, time.UTC)

// memory keeps jobs as a private store does.
type memory struct {
	mu       sync.Mutex
	running  map[string]private.ElasticJob
	finished []private.ElasticJob
}

func (m *memory) PutElasticJobs(_ context.Context, jobs ...private.ElasticJob) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, j := range jobs {
		j.Decisions = append(m.running[j.ID].Decisions, j.Decisions...)
		m.running[j.ID] = j
	}
	return nil
}

func (m *memory) FinishElasticJob(_ context.Context, _ time.Time, j private.ElasticJob, _ ...private.ElasticEnd) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.running, j.ID)
	m.finished = append(m.finished, j)
	return nil
}

func (m *memory) DeleteElasticJob(_ context.Context, id string, _ time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.running, id)
	return nil
}

func (m *memory) ElasticJobs(_ context.Context, finished bool) ([]private.ElasticJob, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if finished {
		return slices.Clone(m.finished), nil
	}
	return slices.SortedFunc(maps.Values(m.running), func(a, b private.ElasticJob) int { return cmp.Compare(a.ID, b.ID) }), nil
}

// daemon is a Brain with a clock that stands still until it is moved.
type daemon struct {
	store *memory
	brain *brain.Brain
	jobs  *elastic.Service

	mu  sync.Mutex
	now time.Time
}

func newDaemon(t testing.TB) *daemon {
	t.Helper()
	d := &daemon{store: &memory{running: map[string]private.ElasticJob{}}, now: noon}
	d.restart(t)
	return d
}

// restart leaves only what is stored.
func (d *daemon) restart(t testing.TB) {
	t.Helper()
	jobs, err := elastic.New(t.Context(), elastic.Options{Store: d.store, Now: d.clock})
	if err != nil {
		t.Fatal(err)
	}
	d.jobs = jobs
	d.brain = brain.New(brain.Options{Jobs: jobs, Now: d.clock, Alias: func(name string) string {
		sum := sha256.Sum256([]byte(name))
		return hex.EncodeToString(sum[:])
	}})
}

func (d *daemon) clock() time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now
}

func (d *daemon) set(t time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.now = t
}

// dial serves the daemon on loopback and returns a gRPC client of it.
func (d *daemon) dial(t *testing.T) brainconnect.BrainClient {
	t.Helper()
	address, transport := d.serve(t)
	return brainconnect.NewBrainClient(&http.Client{Transport: transport}, "http://"+address, connect.WithGRPC())
}

// serve serves the daemon on loopback, until the test ends, and returns how to reach it.
func (d *daemon) serve(t *testing.T) (address string, transport *http.Transport) {
	t.Helper()
	s := brain.NewServer("127.0.0.1:0", d.brain)
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	transport = &http.Transport{Protocols: &protocols}
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		if err := s.Stop(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return s.Addr().String(), transport
}

// persist sends metrics that must be taken.
func persist(t *testing.T, c brainconnect.BrainClient, m *brainv1.JobMetrics) {
	t.Helper()
	if _, err := c.PersistMetrics(t.Context(), connect.NewRequest(m)); err != nil {
		t.Fatalf("persist_metrics %s: %v", m.GetMetricsType(), err)
	}
}

// optimize asks for the plan of one job; nil is none.
func optimize(t *testing.T, c brainconnect.BrainClient, m *brainv1.OptimizeRequest) *brainv1.JobOptimizePlan {
	t.Helper()
	res, err := c.Optimize(t.Context(), connect.NewRequest(m))
	if err != nil {
		t.Fatalf("optimize %s: %v", m.GetType(), err)
	}
	if !res.Msg.GetResponse().GetSuccess() {
		t.Fatalf("optimize %s: no success: %s", m.GetType(), res.Msg.GetResponse().GetReason())
	}
	if len(res.Msg.GetJobOptimizePlans()) == 0 {
		return nil
	}
	return res.Msg.GetJobOptimizePlans()[0]
}

func ask(uuid, stage string) *brainv1.OptimizeRequest {
	return &brainv1.OptimizeRequest{Type: stage, Jobs: []*brainv1.OptimizeJobMeta{{Uid: uuid}}}
}

func askOOM(uuid, stage string, pods ...string) *brainv1.OptimizeRequest {
	m := ask(uuid, stage)
	state := &brainv1.JobState{Pods: map[string]*brainv1.PodState{}}
	for _, p := range pods {
		state.Pods[p] = &brainv1.PodState{Name: p, IsOom: true}
	}
	m.Jobs[0].State = state
	return m
}

func metrics(uuid string, kind brainv1.MetricsType) *brainv1.JobMetrics {
	return &brainv1.JobMetrics{JobMeta: &brainv1.JobMeta{Uuid: uuid}, MetricsType: kind}
}

// runtimeOf is a report of so many workers and servers, with their memory in GiB.
func runtimeOf(uuid string, at time.Time, step int64, speed float32, workers, servers int, gibs float64) *brainv1.JobMetrics {
	m := metrics(uuid, brainv1.MetricsType_Runtime_Info)
	m.RuntimeInfo = &brainv1.RuntimeInfo{GlobalStep: step, TimeStamp: at.Unix(), Speed: speed}
	for i := range workers {
		m.RuntimeInfo.RunningPods = append(m.RuntimeInfo.RunningPods, &brainv1.PodMeta{PodName: podName("worker", i), CpuUsage: 6, MemUsage: gibs * gib})
	}
	for i := range servers {
		m.RuntimeInfo.RunningPods = append(m.RuntimeInfo.RunningPods, &brainv1.PodMeta{PodName: podName("ps", i), CpuUsage: 3, MemUsage: gibs * gib})
	}
	return m
}

func podName(role string, i int) string {
	return "ctr-edljob-" + role + "-" + string(rune('0'+i/10)) + string(rune('0'+i%10))
}

// resource is what the job of tests asks for: pods of 8 cores, workers of 16 GiB and
// servers of 32.
func resource(uuid string, workers, servers int) *brainv1.JobMetrics {
	m := metrics(uuid, brainv1.MetricsType_Resource)
	raw, _ := json.Marshal(map[string]any{"node_group_resources": map[string]any{
		"worker": map[string]any{"count": workers, "node_resource": map[string]any{"cpu": 8, "memory": 16384}},
		"ps":     map[string]any{"count": servers, "node_resource": map[string]any{"cpu": 8, "memory": 32768}},
	}})
	m.Resource = string(raw)
	return m
}

// known asks what is known of a job.
func known(t *testing.T, c brainconnect.BrainClient, uuid string) (out struct {
	State   string
	Reports int
	Job     struct {
		Topic struct{ Framework, Algorithm string }
		Batch int
	}
	Plan struct {
		Workers struct{ Replicas int }
	}
}) {
	t.Helper()
	res, err := c.GetJobMetrics(t.Context(), connect.NewRequest(&brainv1.JobMetricsRequest{JobUuid: uuid}))
	if err != nil {
		t.Fatal(err)
	}
	if !res.Msg.GetResponse().GetSuccess() {
		t.Fatalf("get_job_metrics: %s", res.Msg.GetResponse().GetReason())
	}
	if err := json.Unmarshal([]byte(res.Msg.GetJobMetrics()), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// nan is no speed.
var nan = float32(math.NaN())
