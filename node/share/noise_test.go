package share_test

import (
	"bytes"
	"errors"
	"io/fs"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	"github.com/karasu-project/karasu/store/commons"
)

// Whatever the runs, a workload with noise is revised only on days on which it is also revised without noise.
func TestNoiseAddsNoRevisions(t *testing.T) {
	for seed := range uint64(16) {
		random := rand.New(rand.NewPCG(seed, 0))
		plain, noisy := newPublisher(t), newPublisher(t)
		noisy.Policy.Epsilon = []float64{1, 30}[seed%2]
		spread := []float64{0, 0.05}[seed/2%2]
		absolute := seed/4%2 == 1
		mode := []share.Mode{share.Both, share.Models}[seed/8]
		plain.Policy.Mode, noisy.Policy.Mode = mode, mode
		plain.Policy.Absolute, noisy.Policy.Absolute = absolute, absolute
		var runs []model.Run
		for day := range 24 {
			switch event := random.IntN(10); {
			case day == 0 || event < 6:
				for _, nodes := range []int{2, 4, 8} {
					runs = append(runs, run("m4.large", nodes, 3000/float64(nodes)*math.Exp(spread*random.NormFloat64()), model.OK))
				}
			case event == 6: // relative runtimes hide a slowdown of all configurations
				for i := range runs {
					runs[i].RuntimeSeconds *= math.Exp(10 * share.LogStep)
				}
			}
			byDefault, withNoise := plain.refresh(t, slices.Clone(runs)), noisy.refresh(t, slices.Clone(runs))
			if len(byDefault) == 0 && len(withNoise) > 0 {
				t.Fatalf("seed %d, day %d: the workload is revised only with noise", seed, day)
			}
		}
	}
}

func TestNoiseAddsNoRevisionsOfRuntimeModels(t *testing.T) {
	p := runtimePublisher(t)
	p.Policy.Epsilon = 20
	runs := slices.Repeat(contexts(3), 8)
	if n := len(runtimesOf(p.refresh(t, slices.Clone(runs)))); n != 1 {
		t.Fatalf("%d runtime models at first, want 1", n)
	}
	// A ninth run leaves the rounded counts at 8.
	if n := len(runtimesOf(p.refresh(t, append(runs, contexts(3)...)))); n != 0 {
		t.Error("a run that changes no rounded value revised the runtime model")
	}
}

// twoSizes returns runs whose ratio of medians is the given one. extra adds runs that change only the counts.
func twoSizes(ratio float64, extra int) []model.Run {
	runs := []model.Run{run("m4.large", 4, 600*ratio, model.OK), run("m4.large", 8, 600, model.OK)}
	return slices.Repeat(runs, 2+extra)
}

// publishRatio publishes runs on two sizes and returns the log ratio that members then see, in steps.
func publishRatio(t *testing.T, p *published, runs []model.Run) int {
	t.Helper()
	p.refresh(t, runs)
	records, err := p.db.All(func(model.Topic) bool { return true })
	if err != nil || len(records) != 1 {
		t.Fatalf("%d records, error %v", len(records), err)
	}
	s, err := commons.DecodeSummary(records[0])
	if err != nil {
		t.Fatal(err)
	}
	return int(math.Round((s.Points[0].LogRuntime - s.Points[1].LogRuntime) / share.LogStep))
}

func TestRevisionsOfASteadyJobCannotBeAveraged(t *testing.T) {
	p := newPublisher(t)
	p.Policy.Epsilon = 1
	first := publishRatio(t, p, twoSizes(1.6, 0))
	for day := range 20 {
		jitter := 1 + 0.05*float64(day%3)
		if got := publishRatio(t, p, twoSizes(1.6*jitter, day)); got != first {
			t.Fatalf("day %d: the ratio went from %d to %d steps", day, first, got)
		}
	}
}

// restart replaces the publisher with one that knows only the commons and the ledger's file.
func (p *published) restart(t *testing.T, ledgerFile string) {
	t.Helper()
	ledger, err := share.OpenNoiseLedger(ledgerFile)
	if err != nil {
		t.Fatal(err)
	}
	old := p.Publisher
	p.Publisher = &share.Publisher{
		Signer: old.Signer, Organisation: old.Organisation, Policy: old.Policy, Pseudonyms: old.Pseudonyms, Lookup: old.Lookup,
		Commons: old.Commons, Logger: old.Logger, Now: old.Now, Publish: old.Publish, Ledger: ledger,
	}
}

func budgetAfterPreview(t *testing.T, p *published, runs []model.Run) share.NoiseBudget {
	t.Helper()
	preview, err := sharetest.Preview(t.Context(), p.Publisher, runs, share.Trial{})
	if err != nil {
		t.Fatal(err)
	}
	return preview.Noise
}

func TestNoiseBudgetHoldsAcrossRestarts(t *testing.T) {
	p, file := newPublisher(t), filepath.Join(t.TempDir(), "noise.json")
	p.Policy.Epsilon, p.Policy.Absolute = 10, true
	var ratios []int
	for day := range 8 {
		p.restart(t, file)
		ratios = append(ratios, publishRatio(t, p, twoSizes(math.Pow(2, float64(day)), 0)))
	}
	if distinct := slices.Compact(slices.Clone(ratios)); !slices.Equal(distinct, ratios[:4]) {
		t.Errorf("published the ratios %v, want four values and then no change", ratios)
	}
	if got, want := budgetAfterPreview(t, p, nil), (share.NoiseBudget{Limit: 40, Spent: 40, Exhausted: 1}); got != want {
		t.Errorf("budget %+v, want %+v", got, want)
	}

	p.Policy.Epsilon = 5
	p.refresh(t, twoSizes(128, 0))
	if got, want := budgetAfterPreview(t, p, nil), (share.NoiseBudget{Limit: 20, Spent: 45}); got != want {
		t.Errorf("with another epsilon: budget %+v, want %+v", got, want)
	}
}

func TestPreviewShowsTheNoiseThatIsPublishedAndSpendsNothing(t *testing.T) {
	p := newPublisher(t)
	p.Policy.Epsilon = 2
	p.refresh(t, twoSizes(1, 0))
	if got := budgetAfterPreview(t, p, twoSizes(3, 0)); got.Spent != 2 {
		t.Errorf("spent %g after one publication and a preview, want 2", got.Spent)
	}
	preview, err := sharetest.Preview(t.Context(), p.Publisher, twoSizes(9, 0), share.Trial{})
	if err != nil {
		t.Fatal(err)
	}
	records := p.refresh(t, twoSizes(9, 0))
	if len(records) != 1 || !bytes.Equal(records[0].Body, preview.Records[0].Record.Body) {
		t.Errorf("published %d records that differ from the preview", len(records))
	}
	if again := p.refresh(t, twoSizes(9, 0)); len(again) != 0 {
		t.Error("the same runs caused another revision")
	}
}

func TestNoiseIsNotPublishedUnlessItIsCounted(t *testing.T) {
	p := newPublisher(t)
	p.Policy.Epsilon = 1
	p.restart(t, filepath.Join(t.TempDir(), "missing folder", "noise.json"))
	if _, err := sharetest.Refresh(t.Context(), p.Publisher, threeRuns()); !errors.Is(err, fs.ErrNotExist) || len(p.records) > 0 {
		t.Errorf("published %d records with error %v", len(p.records), err)
	}
}

func TestUncountedNoiseIsLogged(t *testing.T) {
	p := newPublisher(t)
	p.Policy.Epsilon = 1
	p.refresh(t, threeRuns())
	p.restart(t, filepath.Join(t.TempDir(), "noise.json"))
	p.refresh(t, threeRuns())
	p.refresh(t, threeRuns())
	if n := strings.Count(p.log.String(), "does not count earlier revisions"); n != 1 {
		t.Errorf("logged %d times:\n%s", n, p.log.String())
	}
}

// Two draws for the same runs could be averaged.
func TestASizeKeepsItsNoiseInAnotherUnit(t *testing.T) {
	published := func(machineType string, perNode int, first map[model.Configuration]model.Configuration) (logRuntimes []float64) {
		p := newPublisher(t)
		p.Policy.Epsilon, p.Policy.Mode = 5, share.Summaries
		p.Pseudonyms = p.Pseudonyms.Respelling(func(string) map[model.Configuration]model.Configuration { return first })
		var runs []model.Run
		for _, nodes := range []int{1, 2, 4} {
			runs = append(runs, run(machineType, nodes*perNode, 3000/float64(nodes), model.OK))
		}
		for _, point := range summaryIn(t, p.refresh(t, runs)[0]).Points {
			logRuntimes = append(logRuntimes, point.LogRuntime)
		}
		return logRuntimes
	}
	first := map[model.Configuration]model.Configuration{}
	for _, nodes := range []int{1, 2, 4} {
		first[model.Configuration{MachineType: "m4.large", ScaleOut: 2 * nodes}] = model.Configuration{MachineType: "m4.xlarge", ScaleOut: nodes}
	}
	before := published("m4.xlarge", 1, nil)
	if after := published("m4.large", 2, first); !slices.Equal(after, before) {
		t.Errorf("published %v in the new unit, and %v in the old one", after, before)
	}
	if slices.Equal(published("m4.large", 2, nil), before) {
		t.Error("other sizes have the same noise")
	}
}
