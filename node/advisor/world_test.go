package advisor_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/private"
)

// history is the kind of past that a generated job has.
type history int

const (
	noRuns history = iota
	unfinishedRuns
	profilingRuns
	dailyRuns
	loggedRuns
	histories
)

func (h history) String() string {
	return [...]string{"new", "unfinished", "profiled", "daily", "logged"}[h]
}

var (
	worldTypes = []string{"c5.xlarge", "m5.xlarge", "r5.xlarge", "m5.2xlarge"}
	worldNodes = []uint32{2, 3, 4, 6, 8, 12, 16, 24, 32}
)

// program is the true behaviour of a generated job: Amdahl's law with overhead, and a memory cliff.
type program struct {
	serial, work, overhead float64
	// Below cliffGiB of memory per 100 GB of input, runs take slowdown times as long; 0 means that they fail.
	cliffGiB, slowdown float64
}

func randomProgram(random *rand.Rand) program {
	p := program{serial: 30 + 200*random.Float64(), work: 8000 * math.Exp(1.5*random.Float64()), overhead: 2 * random.Float64()}
	if random.IntN(2) == 0 {
		p.cliffGiB, p.slowdown = 40+80*random.Float64(), []float64{0, 2, 4}[random.IntN(3)]
	}
	return p
}

// run returns a run with noise of 3%.
func (p program) run(random *rand.Rand, w model.Workload, c model.Configuration) model.Run {
	m, nodes, scale := succeeded(catalog.Builtin().Lookup("aws-ec2", c.MachineType)), float64(c.ScaleOut), 1.0
	if w.InputBytes > 0 {
		scale = w.InputBytes / 100e9
	}
	r := model.Run{Workload: w, Configuration: c, Outcome: model.OK}
	r.RuntimeSeconds = (p.serial + scale*p.work/(nodes*m.VCPUs) + p.overhead*nodes) * math.Exp(0.03*random.NormFloat64())
	switch starved := nodes*m.MemoryGiB < scale*p.cliffGiB; {
	case starved && p.slowdown == 0:
		r.Outcome, r.RuntimeSeconds = model.Failed, r.RuntimeSeconds/4
	case starved:
		r.RuntimeSeconds *= p.slowdown
	}
	return r
}

// sweep returns runs on n distinct configurations, one a day.
func (p program) sweep(random *rand.Rand, w model.Workload, n int) (runs []model.Run) {
	all := worldConfigurations()
	for day, i := range random.Perm(len(all))[:n] {
		r := p.run(random, w, all[i])
		r.Start = worldDay(day)
		runs = append(runs, r)
	}
	return runs
}

func worldConfigurations() (all []model.Configuration) {
	for _, machineType := range worldTypes {
		for _, nodes := range worldNodes {
			all = append(all, model.Configuration{MachineType: machineType, ScaleOut: int(nodes)})
		}
	}
	return all
}

func worldDay(day int) time.Time { return time.Date(2026, 10, 1+day, 2, 0, 0, 0, time.UTC) }

// world is a generated job, with the other jobs of its organisation and those of peers.
type world struct {
	seed    uint64
	history history
	program program
	// question has a target in two worlds of three.
	question *karasuv1.SearchSettings
	workload model.Workload
	// runs are the job's own, and others those of the organisation's other jobs.
	runs, others []model.Run
	logs         []model.Execution
	peers        []peerJobs
}

type peerJobs struct {
	organisation string
	runs         []model.Run
	absolute     bool
}

func (w world) String() string { return fmt.Sprintf("%d-%s", w.seed, w.history) }

// newWorld returns the same world for the same seed. Consecutive seeds cycle through the histories.
func newWorld(seed uint64) world {
	random := rand.New(rand.NewPCG(seed, 45))
	w := world{seed: seed, history: history(seed % uint64(histories)), program: randomProgram(random)}
	w.workload = model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "job"}
	if random.IntN(5) > 0 {
		w.workload.InputBytes = math.Round(50e9 * math.Exp(1.4*random.Float64()))
	}
	usual := w.program.run(random, w.workload, model.Configuration{MachineType: "r5.xlarge", ScaleOut: 12})
	w.question = &karasuv1.SearchSettings{Workload: &karasuv1.Workload{
		Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "job", InputBytes: w.workload.InputBytes,
	}}
	w.addHistory(random, &usual)
	if random.IntN(3) > 0 {
		w.question.TargetSeconds = math.Round(usual.RuntimeSeconds * math.Exp(1.4*random.Float64()-0.4))
	}
	if w.history != loggedRuns && random.IntN(3) > 0 {
		w.question.MachineTypes, w.question.ScaleOuts = slices.Clone(worldTypes), slices.Clone(worldNodes)
	}
	if random.IntN(4) == 0 {
		w.others = w.relatedJob(random, "sibling")
	}
	for i := range random.IntN(4) {
		name := fmt.Sprint("peer", i)
		w.peers = append(w.peers, peerJobs{name, w.relatedJob(random, name), random.IntN(3) == 0})
	}
	return w
}

// addHistory gives the job its past. It replaces usual, a typical run, for a logged job.
func (w *world) addHistory(random *rand.Rand, usual *model.Run) {
	switch w.history {
	case unfinishedRuns:
		w.runs = w.program.sweep(random, w.workload, 1+random.IntN(2))
		for i := range w.runs {
			w.runs[i].Outcome = []model.Outcome{model.Failed, model.Timeout}[random.IntN(2)]
		}
	case profilingRuns:
		w.runs = w.program.sweep(random, w.workload, 1+random.IntN(6))
	case dailyRuns:
		w.runs = w.program.sweep(random, w.workload, random.IntN(3))
		c := model.Configuration{MachineType: worldTypes[1+random.IntN(3)], ScaleOut: 16 + 8*random.IntN(3)}
		for range 5 + random.IntN(15) {
			r := w.program.run(random, w.workload, c)
			r.Start = worldDay(len(w.runs))
			w.runs = append(w.runs, r)
		}
	case loggedRuns:
		job := []string{"nightly-orders", "attribution", "customers", "invoices"}[random.IntN(4)]
		logs := simulatedLogs()[job]
		w.logs = logs[len(logs)-1-random.IntN(6):]
		w.workload = model.Workload{Infrastructure: "aws-emr", Framework: "spark", Algorithm: "sql", Job: job, InputBytes: 100e9}
		w.question.Workload, usual.RuntimeSeconds = &karasuv1.Workload{Job: job}, 2400
	default:
	}
}

// relatedJob returns the runs of another job, usually of the same program.
func (w *world) relatedJob(random *rand.Rand, name string) []model.Run {
	p, workload := w.program, w.workload
	workload.Job, workload.InputBytes = name, math.Round(workload.InputBytes*math.Exp(0.5*random.NormFloat64()))
	p.work *= math.Exp(0.2 * random.NormFloat64())
	if random.IntN(5) == 0 {
		p, workload.Algorithm = randomProgram(random), "sort"
	}
	return p.sweep(random, workload, 4+random.IntN(6))
}

// simulatedLogs are the project's sample logs by job, oldest first.
var simulatedLogs = sync.OnceValue(func() map[string][]model.Execution {
	byJob := map[string][]model.Execution{}
	for log, err := range spark.FindPath(context.Background(), "../../scripts/sparklogs/simulated") {
		e := succeeded(succeeded(log, err).Read(context.Background(), spark.Options{}))
		byJob[e.Name] = append(byJob[e.Name], *e)
	}
	return byJob
})

// records returns what the peers publish.
func (w world) records() (all peers) {
	for _, p := range w.peers {
		all = append(all, published(p.organisation, p.runs, p.absolute)...)
	}
	for _, r := range all {
		r.ID = sha256.Sum256(append([]byte(r.Organisation), r.Body...))
	}
	return all
}

// recordsWithPoint is [world.records] with one more point in a peer's summary, whose log runtime differs from
// the mean. Releases up to 0.4.0 publish any run, however implausible.
func (w world) recordsWithPoint(peer int, c model.Configuration, logRuntime float64) peers {
	all := w.records()
	for _, r := range all {
		if r.Organisation == w.peers[peer].organisation && r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			s, m := succeeded(commons.DecodeSummary(r)), succeeded(catalog.Builtin().Lookup("aws-ec2", c.MachineType))
			s.Points = append(s.Points, model.Point{Configuration: c, Resources: m.Resources, LogRuntime: logRuntime, OK: 1})
			r.Body = succeeded(proto.Marshal(commons.EncodeSummary(s)))
		}
	}
	return all
}

// ask returns a copy of the question.
func (w world) ask() *karasuv1.SearchSettings { return proto.CloneOf(w.question) }

// open returns an advisor that knows the world.
func (w world) open(t testing.TB, change ...func(*advisor.Options)) fixture {
	t.Helper()
	db := succeeded(private.Open(t.TempDir(), private.Options{}))
	now := afterHistory
	o := advisor.Options{
		Organisation: "acme", Self: func() commons.Writer { return commons.Writer{} },
		Runs: db, Commons: w.records(), RuntimeModels: sharedModels{}, Catalog: catalog.Builtin(),
		Pseudonyms: share.NewPseudonymizer(make([]byte, 32)), Join: func(context.Context, model.Topic) {},
		Now: func() time.Time {
			now = now.Add(time.Hour)
			return now
		},
	}
	o.Lookup = func(infrastructure, name string) (model.Resources, bool, bool) {
		m, err := o.Catalog.Lookup(infrastructure, name)
		return m.Resources, true, err == nil
	}
	for _, f := range change {
		f(&o)
	}
	f := fixture{succeeded(advisor.New(o)), db}
	t.Cleanup(func() {
		f.Close()
		_ = db.Close()
	})
	f.add(t, slices.Concat(w.runs, w.others))
	if len(w.logs) > 0 {
		var settings config.Config
		settings.Naming.Automatic = true
		logs := succeeded(importer.New(config.Home{}, settings, o.Catalog, db, slog.New(slog.DiscardHandler)))
		succeeded(logs.ImportBatch(t.Context(), w.logs, naming.Hints{}, importer.Batch{}))
	}
	return f
}

// eachWorld runs a test on n worlds with one of the given histories.
func eachWorld(t *testing.T, n int, with []history, test func(*testing.T, world)) {
	t.Helper()
	if testing.Short() {
		n = len(with)
	}
	for seed, found := uint64(0), 0; found < n; seed++ {
		if w := newWorld(seed); slices.Contains(with, w.history) {
			found++
			t.Run(w.String(), func(t *testing.T) { test(t, w) })
		}
	}
}

var allHistories = []history{noRuns, unfinishedRuns, profilingRuns, dailyRuns, loggedRuns}

// Start begins a search with the default options.
func (f fixture) Start(ctx context.Context, settings *karasuv1.SearchSettings) (*karasuv1.SearchState, error) {
	return f.StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: settings})
}
