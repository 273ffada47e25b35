package advisor_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// The law: for every goal, all commands and 15 production runs follow it, or say that they do not.

const goalInputBytes = 100e9

// goalCases has the goals by the words that must describe them.
func goalCases() map[string]*karasuv1.SearchSettings {
	var listed []*karasuv1.Configuration
	for _, nodes := range []uint32{4, 16, 48} {
		listed = append(listed, &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes})
	}
	all := map[string]*karasuv1.SearchSettings{
		"lowest cost, on m5.xlarge":           {},
		"lowest cost within 12m":              {TargetSeconds: 720},
		"95% confidence":                      {TargetSeconds: 720, Confidence: 0.95},
		"lowest cost within $0.500":           {BudgetUsd: 0.5},
		"$0.550, 95% confidence":              {BudgetUsd: 0.55, Confidence: 0.95},
		"parallel efficiency of at least 70%": {MinEfficiency: 0.7},
		"lowest runtime within $0.600":        {Objective: "runtime", BudgetUsd: 0.6},
		"lowest energy within 12m":            {Objective: "energy", TargetSeconds: 720},
		"lowest carbon within 20m":            {Objective: "carbon", Region: "eu-west-1", TargetSeconds: 1200},
		"Pareto front of cost and runtime":    {Objective: "cost,runtime"},
		"4, 9, 16, 25 or 36 nodes":            {TargetSeconds: 720, ScaleOuts: []uint32{4, 9, 16, 25, 36}},
		"16xm5.xlarge or 48xm5.xlarge":        {TargetSeconds: 720, Configurations: listed},
	}
	for _, o := range search.Objectives()[1:] {
		all["lowest "+strings.ReplaceAll(string(o), "-", " ")] = &karasuv1.SearchSettings{Objective: string(o)}
	}
	for _, s := range all {
		s.Workload, s.Solo = wire.FromWorkload(labelled("mpi", "solver", "new", goalInputBytes)), true
		if len(s.GetConfigurations()) == 0 {
			s.MachineTypes = []string{"m5.xlarge"}
		}
	}
	return all
}

// A flag reaches the daemon only as a field of the settings.
func TestEveryPartOfAGoalHasACase(t *testing.T) {
	noGoal := []string{"host", "method", "seed", "pricing", "production_runs", "machine_types_assumed", "scale_outs_assumed", "scale_outs_from_cores"}
	covered := &karasuv1.SearchSettings{}
	for _, s := range goalCases() {
		proto.Merge(covered, s)
	}
	fields := covered.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); !covered.ProtoReflect().Has(field) && !slices.Contains(noGoal, string(field.Name())) {
			t.Errorf("no case of goalCases sets %s", field.Name())
		}
	}
}

// searchedJob is a generated job after its search.
type searchedJob struct {
	fixture
	// goal is the one in effect, and words are a part of its description.
	goal         *karasuv1.SearchSettings
	words        string
	serial, work float64
	result       uint32
}

func (j *searchedJob) seconds(nodes float64) float64 { return j.serial + j.work/nodes }

func (j *searchedJob) isLate(nodes uint32) bool {
	return j.goal.GetTargetSeconds() > 0 && j.seconds(float64(nodes)) > j.goal.GetTargetSeconds()
}

// mustHold reports whether tuning cannot pursue the goal, and the search's result is still in time.
func (j *searchedJob) mustHold() bool {
	lowersCost := slices.Contains([]string{"", "core-hours"}, j.goal.GetObjective()) && j.goal.GetMinEfficiency() == 0
	return !lowersCost && !j.isLate(j.result)
}

func (j *searchedJob) check(t *testing.T, command, machineType string, nodes uint32, said string) {
	t.Helper()
	listed := slices.Clone(j.goal.GetScaleOuts())
	for _, c := range j.goal.GetConfigurations() {
		listed = append(listed, c.GetScaleOut())
	}
	if machineType != "m5.xlarge" || len(listed) > 0 && !slices.Contains(listed, nodes) {
		t.Errorf("%s names the unlisted %dx%s", command, nodes, machineType)
	}
	if !strings.Contains(said, j.words) || !strings.Contains(said, "the job's search") {
		t.Errorf("%s does not state the goal %q and its source: %q", command, j.words, said)
	}
}

// checkCommands returns the nodes that recommend, predict sweep and analyze name.
func (j *searchedJob) checkCommands(t *testing.T) []uint32 {
	t.Helper()
	r := j.recommend(t, storedJob())
	first := firstOf(r).GetConfiguration()
	j.check(t, "recommend", first.GetMachineType(), first.GetScaleOut(), strings.Join(r.GetCaveats(), "; "))
	if r.GetObjective() != cmp.Or(j.goal.GetObjective(), "cost") || r.GetTargetSeconds() != j.goal.GetTargetSeconds() || r.GetBudgetUsd() != j.goal.GetBudgetUsd() {
		t.Errorf("recommend minimises %s within %g s and $%g", r.GetObjective(), r.GetTargetSeconds(), r.GetBudgetUsd())
	}
	sweep := succeeded(j.Sweep(t.Context(), &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: "new"}}))
	swept := sweep.GetScaling().GetChosenNodes()
	j.check(t, "predict sweep", sweep.GetScaling().GetMachineType(), swept, sweep.GetGoal().GetText())
	for _, p := range sweep.GetPredictions() {
		j.check(t, "a row of predict sweep", p.GetMachineType(), p.GetNodes(), sweep.GetGoal().GetText())
	}
	if listed := len(j.goal.GetScaleOuts()) + len(j.goal.GetConfigurations()); len(sweep.GetPredictions()) < listed {
		t.Errorf("predict sweep has %d of %d listed sizes", len(sweep.GetPredictions()), listed)
	}
	if swept != first.GetScaleOut() {
		t.Errorf("predict sweep names %d nodes, and recommend %d", swept, first.GetScaleOut())
	}
	analysis := j.analysis(t, "new")
	proposed := analysis.GetAdvice().GetProposed()
	j.check(t, "analyze", proposed.GetMachineType(), proposed.GetScaleOut(), analysis.GetGoal().GetText())
	if len(r.GetFront()) > 0 { // the others name no single size
		return []uint32{proposed.GetScaleOut()}
	}
	return []uint32{first.GetScaleOut(), swept, proposed.GetScaleOut()}
}

func (j *searchedJob) checkResultIsNamed(t *testing.T) {
	t.Helper()
	if named := j.checkCommands(t); slices.Min(named) != j.result || slices.Max(named) != j.result {
		t.Errorf("the commands name %v nodes, and the search %d", named, j.result)
	}
}

func (j *searchedJob) checkProduction(t *testing.T, stated *karasuv1.BeginRunRequest) {
	t.Helper()
	stated.VaryMachineType = true
	answers := j.produce(t, stated, 15, j.seconds)
	for _, a := range answers {
		j.check(t, "run", a.GetConfiguration().GetMachineType(), a.GetConfiguration().GetScaleOut(), a.GetReason())
	}
	nodes, last := nodesOfRuns(answers), answers[len(answers)-1]
	if j.mustHold() && (slices.Min(nodes) != j.result || slices.Max(nodes) != j.result) {
		t.Errorf("production runs on %v nodes, and the search found %d", nodes, j.result)
	}
	final := last.GetConfiguration().GetScaleOut()
	if j.isLate(final) && !strings.Contains(last.GetReason(), "no allowed size is") {
		t.Errorf("production ends late on %v nodes: %s", nodes, last.GetReason())
	}
	const usdPerNodeSecond = 0.192 / 3600
	usd, budget := usdPerNodeSecond*float64(final)*j.seconds(float64(final)), j.goal.GetBudgetUsd()
	if budget > 0 && usd > budget && !strings.Contains(last.GetReason(), "exceed the budget") {
		t.Errorf("a run costs $%.2f on %v nodes: %s", usd, nodes, last.GetReason())
	}
}

func (j *searchedJob) doubleInput() *karasuv1.BeginRunRequest {
	j.work *= 2
	return &karasuv1.BeginRunRequest{InputBytes: 2 * goalInputBytes}
}

func (j *searchedJob) tightenTarget() *karasuv1.BeginRunRequest {
	j.goal.TargetSeconds, j.goal.MinEfficiency = math.Round(0.8*j.seconds(float64(j.result))), 0
	j.words = "the job's tuning"
	return &karasuv1.BeginRunRequest{InputBytes: goalInputBytes, TargetSeconds: j.goal.GetTargetSeconds()}
}

func TestAllCommandsAndProductionFollowTheGoal(t *testing.T) {
	changes := []func(*searchedJob) *karasuv1.BeginRunRequest{(*searchedJob).doubleInput, (*searchedJob).tightenTarget}
	for seed, change := range changes {
		for words, s := range goalCases() {
			t.Run(fmt.Sprint(words, " ", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), uint64(len(words))))
				j := &searchedJob{fixture: newSlowFixture(t), goal: s, words: words, serial: 120 + 120*random.Float64(), work: 4000 + 2000*random.Float64()}
				state, _ := j.follow(t, s, 15, secondsOn(j.seconds).run)
				j.result = state.GetIncumbent().GetConfiguration().GetScaleOut()
				j.checkResultIsNamed(t)
				j.checkProduction(t, &karasuv1.BeginRunRequest{InputBytes: goalInputBytes})
				if j.mustHold() {
					j.checkResultIsNamed(t)
				}
				j.checkProduction(t, change(j))
				j.checkCommands(t)
			})
		}
	}
}
