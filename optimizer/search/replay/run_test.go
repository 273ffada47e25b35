package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/search"
)

// smallTable is three workloads, two of them siblings, on twelve configurations.
func smallTable() ([]model.Run, []search.Candidate) {
	var runs []model.Run
	var candidates []search.Candidate
	for _, cores := range []float64{2, 4} {
		for _, nodes := range []int{1, 2, 4, 8, 16, 32} {
			machine := map[float64]string{2: "small", 4: "big"}[cores]
			candidates = append(candidates, search.Candidate{
				Configuration: model.Configuration{MachineType: machine, ScaleOut: nodes},
				Resources:     model.Resources{VCPUs: cores, MemoryGiB: 4 * cores}, USDPerHour: cores / 10,
			})
		}
	}
	for k, w := range []model.Workload{
		{Framework: "spark", Algorithm: "sort", Dataset: "large"}, {Framework: "spark", Algorithm: "sort", Dataset: "little"}, {Framework: "flink", Algorithm: "grep", Dataset: "text"},
	} {
		w.Infrastructure = "lab"
		for i, c := range candidates {
			r := model.Run{Workload: w, Configuration: c.Configuration, Outcome: model.OK}
			total := float64(c.Configuration.ScaleOut) * c.Resources.VCPUs
			r.RuntimeSeconds = 20 + float64(300*(k+1))/total + total/4
			switch i {
			case 0:
				r.Outcome = model.Timeout
			case 6:
				r.Outcome, r.RuntimeSeconds = model.Failed, 0
			}
			runs = append(runs, r)
		}
	}
	return runs, candidates
}

func smallConfig() Config {
	c := Config{Baseline: methods()[3], Methods: []Method{methods()[0], methods()[4]}, SeedSets: 2, Seed: 5}
	c.Runs, c.Candidates = smallTable()
	return c
}

func scenariosNamed(t testing.TB, names ...string) []Scenario {
	t.Helper()
	var out []Scenario
	for _, name := range names {
		s, err := ScenarioByName(name)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, s)
	}
	return out
}

// The stopped runs are completed here, because a peer's stopped run says little about how its job scales.
func TestOtherAlgorithmsThatScaleAlikeHelp(t *testing.T) {
	c := smallConfig()
	c.Methods, c.Scenarios = c.Methods[:1], scenariosNamed(t, "solo", "hard1")
	for i := range c.Runs {
		if c.Runs[i].Outcome == model.Timeout {
			c.Runs[i].Outcome = model.OK
		}
	}
	r, err := Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if solo, hard := r.Row("evidence", "solo"), r.Row("evidence", "hard1"); hard.AUC >= solo.AUC {
		t.Errorf("AUC %.3f with workloads of other algorithms, %.3f alone", hard.AUC, solo.AUC)
	}
}

// runSmall replays the small table. Progress that is not reported step by step is an error.
func runSmall(workers int) (*Report, error) {
	c := smallConfig()
	c.Workers = workers
	var wrong error
	last := 0
	c.Progress = func(done, total int) {
		if done != last+1 || done > total {
			wrong = fmt.Errorf("progress %d of %d after %d", done, total, last)
		}
		last = done
	}
	r, err := Run(context.Background(), c)
	if err != nil {
		return nil, err
	}
	if last == 0 {
		return nil, errors.New("no progress was reported")
	}
	r.WallSeconds = 0
	return r, wrong
}

// smallReport is shared by the tests, which must not change it.
var smallReport = sync.OnceValues(func() (*Report, error) { return runSmall(7) })

func TestRunDoesNotDependOnWorkers(t *testing.T) {
	one, err := runSmall(1)
	if err != nil {
		t.Fatal(err)
	}
	seven, err := smallReport()
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(one, seven); d != "" {
		t.Errorf("one worker and seven differ: %s", d)
	}
}

func TestReportRows(t *testing.T) {
	if testing.Short() {
		t.Skip("takes minutes under the race detector")
	}
	r, err := smallReport()
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Rows) != 2*len(Scenarios()) || r.Workloads != 3 {
		t.Fatalf("%d rows of %d workloads", len(r.Rows), r.Workloads)
	}
	for _, row := range r.Rows {
		if row.Searches != 2*3*5*Repeats {
			t.Errorf("%s %s: %d searches", row.Method, row.Scenario, row.Searches)
		}
		sum := 0.
		for n := range MaxRuns {
			sum += (row.Mean[n] - 1) / MaxRuns
			if n > 0 && (row.Mean[n] > row.Mean[n-1] || row.Found[n] < row.Found[n-1] || row.Spent[n] < row.Spent[n-1]) {
				t.Errorf("%s %s gets worse at run %d: %v %v", row.Method, row.Scenario, n+1, row.Mean, row.Found)
			}
			if row.Mean[n] < 1 || row.Mean[n] > NothingValid {
				t.Errorf("%s %s: mean %g", row.Method, row.Scenario, row.Mean[n])
			}
		}
		if math.Abs(sum-row.AUC) > 1e-9 {
			t.Errorf("%s %s: AUC %g, want %g", row.Method, row.Scenario, row.AUC, sum)
		}
	}
	raw, err := json.Marshal(r)
	if err != nil {
		t.Fatal(err)
	}
	var fields struct {
		Rows []map[string]any `json:"rows"`
		Wall *float64         `json:"wall_seconds"`
	}
	if err := json.Unmarshal(raw, &fields); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"method", "scenario", "searches", "mean", "median", "found", "auc", "runs_to_10pct"} {
		if _, ok := fields.Rows[0][name]; !ok {
			t.Errorf("the JSON of a row has no %q", name)
		}
	}
	if fields.Wall == nil {
		t.Error("the JSON has no wall_seconds")
	}
}

func TestRunRefuses(t *testing.T) {
	c := smallConfig()
	c.Runs = c.Runs[:3]
	if _, err := Run(context.Background(), c); !errors.Is(err, ErrTooLittle) {
		t.Errorf("three runs: error %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Run(ctx, smallConfig()); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: error %v", err)
	}
	if _, err := ScenarioByName("A4"); !errors.Is(err, ErrUnknownScenario) {
		t.Errorf("unknown scenario: error %v", err)
	}
}

func TestCorruptedKeepsWhatItSays(t *testing.T) {
	y := []float64{1, 2, 4, 9}
	for k := range uint64(20) {
		got := corrupted(trace{logRuntime: y}, seed{base: k}.stream("x")).logRuntime
		if math.Abs(stats.Mean(got)-stats.Mean(y)) > 1e-12 {
			t.Errorf("mean %g, want %g", stats.Mean(got), stats.Mean(y))
		}
	}
	if d := cmp.Diff([]float64{1, 2, 4, 9}, y); d != "" {
		t.Errorf("the original changed: %s", d)
	}
}

// TestEvidenceReachesItsTargets replays a part of the table of docs/benchmarks/search.md. The
// bounds are the published table of the method with room for the seeds, which
// alone move a figure by .03.
func TestEvidenceReachesItsTargets(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a minute")
	}
	c := Config{Baseline: methods()[3], Methods: methods()[:1], Seed: 1}
	c.Runs, c.Candidates = scout(t)
	bounds := map[string]float64{"solo": .42, "A3": .24, "hard1": .40, "mis100": .49}
	c.Scenarios = scenariosNamed(t, "solo", "A3", "hard1", "mis100")
	r, err := Run(context.Background(), c)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range r.Rows {
		if !(row.AUC <= bounds[row.Scenario]) {
			t.Errorf("%s: AUC %.3f, want at most %.2f", row.Scenario, row.AUC, bounds[row.Scenario])
		}
	}
	if a3 := r.Row("evidence", "A3"); !(a3.StopRuns <= 5.9 && a3.StopRatio <= 1.07) {
		t.Errorf("A3 stops after %.1f runs at %.3f, want at most 5.9 at 1.07", a3.StopRuns, a3.StopRatio)
	}
}
