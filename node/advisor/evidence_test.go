package advisor_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// table builds daily runs of a K-Means job.
type table struct {
	job        string
	inputBytes float64
	runs       []model.Run
}

func (t *table) add(configuration string, seconds float64, outcome model.Outcome) *table {
	t.runs = append(t.runs, model.Run{
		Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: t.job, InputBytes: t.inputBytes},
		Configuration: succeeded(model.ParseConfiguration(configuration)), RuntimeSeconds: seconds, Outcome: outcome, Start: worldDay(len(t.runs)),
	})
	return t
}

func (t *table) ok(configuration string, seconds ...float64) *table {
	for _, s := range seconds {
		t.add(configuration, s, model.OK)
	}
	return t
}

func nameOf(p *karasuv1.Prediction) string {
	return fmt.Sprintf("%dx%s", p.GetConfiguration().GetScaleOut(), p.GetConfiguration().GetMachineType())
}

func (f fixture) recommend(t *testing.T, s *karasuv1.SearchSettings) *karasuv1.RecommendResponse {
	t.Helper()
	return succeeded(f.Recommend(t.Context(), s, nil))
}

func firstOf(r *karasuv1.RecommendResponse) *karasuv1.Prediction {
	if len(r.GetPredictions()) == 0 {
		return nil
	}
	return r.GetPredictions()[0]
}

func (f fixture) predictOn(t *testing.T, job string, c model.Configuration) *karasuv1.RuntimePrediction {
	t.Helper()
	request := &karasuv1.PredictRequest{Target: &karasuv1.PredictionTarget{Job: job}, MachineType: c.MachineType, Nodes: uint32(c.ScaleOut)}
	return succeeded(f.Predict(t.Context(), request)).GetPrediction()
}

func withPeer(runs []model.Run) world {
	return world{peers: []peerJobs{{organisation: "globex", runs: runs}}}
}

func TestAPeersStoppedRunsAreNotRuntimes(t *testing.T) {
	completed := func() *table {
		return (&table{job: "theirs", inputBytes: 20e9}).ok("8xm5.xlarge", 520).ok("12xm5.xlarge", 370).ok("16xm5.xlarge", 290)
	}
	stopped := completed().add("2xm5.xlarge", 600, model.Timeout).add("4xm5.xlarge", 600, model.Timeout)
	answers := func(theirs *table, method string) (out []string) {
		f, s := withPeer(theirs.runs).open(t), newJob("kmeans", 20e9, 0)
		s.Method, s.MachineTypes, s.ScaleOuts = method, []string{"m5.xlarge"}, []uint32{2, 4, 8, 12, 16}
		out = append(out, nameOf(firstOf(f.recommend(t, s))), nameOf(succeeded(f.Start(t.Context(), s)).GetNext().GetPrediction()))
		f.add(t, (&table{job: "daily", inputBytes: 20e9}).ok("8xm5.xlarge", slices.Repeat([]float64{520, 525, 530}, 6)...).runs)
		daily := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "daily"}, TargetSeconds: 900, Method: method}
		onFour := f.predictOn(t, "daily", model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4})
		return append(out, nameOf(firstOf(f.recommend(t, daily))), fmt.Sprintf("%.0f s", onFour.GetRuntimeSeconds()))
	}
	for _, method := range []string{"evidence", "karasu", "karasu-trees"} {
		want, got := answers(completed(), method), answers(stopped, method)
		if !slices.Equal(got, want) || method == advisor.DefaultMethod && got[0] != "8xm5.xlarge" {
			t.Errorf("%s answers %v, and %v without the stopped runs", method, got, want)
		}
	}
}

func TestAPeersLateStopShowsItsCliff(t *testing.T) {
	forecast := func(theirs *table) float64 {
		f := withPeer(theirs.ok("8xm5.xlarge", 520).ok("12xm5.xlarge", 370).ok("16xm5.xlarge", 290).runs).open(t)
		f.add(t, (&table{job: "mine", inputBytes: 20e9}).ok("8xm5.xlarge", 520).runs)
		return f.predictOn(t, "mine", model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4}).GetRuntimeSeconds()
	}
	without := forecast(&table{job: "theirs", inputBytes: 20e9})
	if with := forecast((&table{job: "theirs", inputBytes: 20e9}).add("4xm5.xlarge", 4000, model.Timeout)); with < 1.5*without {
		t.Errorf("4 nodes take %.0f s if a peer was stopped there after 4000 s, and %.0f s otherwise", with, without)
	}
}

func nightly() *table {
	nights := &table{job: "nightly", inputBytes: 200e9}
	for day := range 12 {
		nights.ok("16xm5.xlarge", 1460+7*float64(day))
	}
	return nights
}

func TestASmokeTestIsNamedAndChangesNothing(t *testing.T) {
	answers := func(runs []model.Run) (sizes []string, notes string) {
		f := world{runs: runs}.open(t)
		r := f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "nightly"}, TargetSeconds: 1800})
		onTwo := f.predictOn(t, "nightly", model.Configuration{MachineType: "m5.xlarge", ScaleOut: 2})
		tuned := succeeded(f.tuner(t).BeginRun(t.Context(), connect.NewRequest(&karasuv1.BeginRunRequest{
			Job: "nightly", RunId: "next", Baseline: wire.FromConfiguration(runs[0].Configuration), TargetSeconds: 1800,
		}))).Msg
		return []string{nameOf(firstOf(r)), tuned.GetConfiguration().String(), fmt.Sprintf("%.0f s", onTwo.GetRuntimeSeconds())}, strings.Join(r.GetNotes(), "\n")
	}
	want, _ := answers(nightly().runs)
	withSmokeTest := nightly().ok("4xm5.xlarge", 25).runs
	got, notes := answers(withSmokeTest)
	if !slices.Equal(got, want) {
		t.Errorf("recommend, tuning and predict answer %v, and %v without the smoke test", got, want)
	}
	if remedy := "karasu runs delete --id " + withSmokeTest[12].ID()[:8]; !strings.Contains(notes, "4xm5.xlarge") || !strings.Contains(notes, remedy) {
		t.Errorf("the notes lack the run or %q: %s", remedy, notes)
	}
	if confirmed, notes := answers(nightly().ok("4xm5.xlarge", 25, 27).runs); confirmed[0] == want[0] || strings.Contains(notes, "runs delete") {
		t.Errorf("after a repeat, the answers are %v, with the notes %q", confirmed, notes)
	}
}

// amdahl is the runtime of a job that scales well up to 400 vCPUs.
func (f fixture) amdahl(c *karasuv1.Configuration) float64 {
	vcpus, _ := f.totals(c)
	return math.Round(90 + 100000/vcpus + 0.6*vcpus)
}

// follow runs a search's suggestions until it stops, and returns its last state and the sizes that it tried.
func (f fixture) follow(t *testing.T, s *karasuv1.SearchSettings, limit int, run func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome)) (state *karasuv1.SearchState, tried []string) {
	t.Helper()
	state = succeeded(f.Start(t.Context(), s))
	for n := 0; n < limit && !state.GetNext().GetStop(); n++ {
		next := state.GetNext().GetPrediction()
		seconds, outcome := run(n, next.GetConfiguration())
		request := &karasuv1.ReportRunRequest{Job: s.GetWorkload().GetJob(), Configuration: next.GetConfiguration(), RuntimeSeconds: seconds, Outcome: outcome}
		state, tried = succeeded(f.Report(t.Context(), request)), append(tried, nameOf(next))
	}
	return state, tried
}

func TestASearchRepeatsAnEarlyExit(t *testing.T) {
	f := world{}.open(t)
	state, tried := f.follow(t, newJob("kmeans", 200e9, 1800), 15, func(n int, c *karasuv1.Configuration) (float64, karasuv1.Outcome) {
		if n == 1 {
			return 20, ok
		}
		return f.amdahl(c), ok
	})
	if usd := state.GetIncumbent().GetCostUsd(); usd < 1.3 || usd > 1.5 || !slices.Contains(tried[2:4], tried[1]) {
		t.Errorf("the search tried %v and ends on %s for $%.3f; the optimum costs $1.34", tried, nameOf(state.GetIncumbent()), usd)
	}
}

func TestRealCliffsAndSlowdownsCount(t *testing.T) {
	for name, runs := range map[string]*table{
		"a cliff of 25":         (&table{job: "job"}).ok("4xm5.xlarge", 25000).ok("5xm5.xlarge", 24000).ok("8xm5.xlarge", 520),
		"slower on more nodes":  (&table{job: "job"}).ok("64xm5.xlarge", 3200).ok("48xm5.xlarge", 2400).ok("2xm5.xlarge", 110),
		"a peak of sixty times": (&table{job: "job"}).ok("8xm5.xlarge", 60, 61, 62, 59, 3600),
	} {
		r := world{runs: runs.runs}.open(t).recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "job"}})
		if got := int(r.GetJobModel().GetRuns()); got != len(runs.runs) {
			t.Errorf("%s: %d of %d runs count", name, got, len(runs.runs))
		}
	}
}

func TestEitherOfTwoContradictingRunsCanBeDeleted(t *testing.T) {
	runs := (&table{job: "new", inputBytes: 60e9}).ok("8xm5.xlarge", 1300).ok("12xm5.xlarge", 95_000).runs
	notes := strings.Join(world{runs: runs}.open(t).recommend(t, newJob("kmeans", 60e9, 0)).GetNotes(), "\n")
	for _, r := range runs {
		if want := "karasu runs delete --id " + r.ID()[:8]; !strings.Contains(notes, want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}

// Without the slow trial, nothing would contradict the runs that have crashed.
func TestASlowTrialIsNotOfferedForDeletion(t *testing.T) {
	runs := (&table{job: "new", inputBytes: 60e9}).ok("1xm5.xlarge", 2, 2.1).ok("8xm5.xlarge", 435).runs
	for i := range runs {
		runs[i].Trial = true
	}
	notes := strings.Join(world{runs: runs}.open(t).recommend(t, newJob("kmeans", 60e9, 0)).GetNotes(), "\n")
	if !strings.Contains(notes, "implausibly long") || strings.Contains(notes, "runs delete") {
		t.Errorf("the notes are:\n%s", notes)
	}
}
