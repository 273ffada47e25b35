package e2e

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/bellamy"
	runs "github.com/karasu-project/karasu/model/runtime/replay"
)

// bellamyError returns the mean relative error, in percent, of an organisation's Bellamy
// predictions of a context at 4, 8 and 10 nodes, and what the predictions are based on.
func (o *organisation) bellamyError(algorithm string, h predict.History) (percent float64, basis string) {
	o.t.Helper()
	args := []string{
		"predict", "sweep", "--method", "bellamy", "--framework", "spark", "--algorithm", algorithm,
		"--machine-types", h.Context.MachineType, "--input", fmt.Sprintf("%.0f", h.Context.InputBytes), "--nodes", "4,8,10",
	}
	for _, a := range h.Context.Arguments {
		args = append(args, "-p", fmt.Sprintf("%s=%g", a.Name, a.Number))
	}
	var s sweep
	o.query(&s, args...)
	measured := map[int]float64{}
	for _, m := range predict.Summarise(h.Runs) {
		measured[m.ScaleOut] = m.MedianSeconds
	}
	for _, p := range s.Predictions {
		percent += 100 * math.Abs(p.Runtime/measured[p.Nodes]-1) / float64(len(s.Predictions))
	}
	return percent, s.Basis.Summary
}

// firstRuns returns a context with one run at each of some scale-outs.
func firstRuns(h predict.History, scaleOuts ...int) predict.History {
	out := predict.History{Context: h.Context}
	for _, n := range scaleOuts {
		i := slices.IndexFunc(h.Runs, func(r predict.Observation) bool { return r.ScaleOut == n })
		out.Runs = append(out.Runs, h.Runs[i])
	}
	return out
}

// withoutMedianInput splits contexts into those of the median input size and the others.
func withoutMedianInput(histories []predict.History) (known, held []predict.History) {
	var sizes []float64
	for _, h := range histories {
		sizes = append(sizes, bellamy.RoundNumber(h.Context.InputBytes))
	}
	slices.Sort(sizes)
	for _, h := range histories {
		if bellamy.RoundNumber(h.Context.InputBytes) == sizes[len(sizes)/2] {
			held = append(held, h)
		} else {
			known = append(known, h)
		}
	}
	return known, held
}

// One organisation publishes a network of each of C3O's algorithms, without its median input size.
// Another predicts the contexts of that size, first from the weights alone and then with three runs.
func TestBellamyWeightsPredictAnotherOrganisationsJobs(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts two daemons and trains networks")
	}
	tables, err := runs.LoadC3O(filepath.Dir(modeltest.Data(t, "c3o")))
	if err != nil {
		t.Fatal(err)
	}
	acme := newOrganisation(t, "acme", "[share]\npolicy = \"models\"\nbellamy_weights = true\n")
	acme.start()
	for _, table := range tables {
		known, _ := withoutMedianInput(table.Histories)
		acme.importHistories(table.Job, known)
	}
	if _, errs, code := acme.run("share", "publish"); code != 0 {
		t.Fatalf("publish: exit %d: %s", code, errs)
	}
	globex := reader(t, "globex", len(tables), acme)
	globex.eventually("globex has every network", func() bool {
		out, _, _ := globex.run("records", "list", "--kind", "runtime_model", "--json")
		return strings.Count(out, bellamy.RoundedFamily) == len(tables)
	})

	var meanBefore, meanAfter float64
	for _, table := range tables {
		_, held := withoutMedianInput(table.Histories)
		var before, after float64
		for _, h := range held {
			percent, basis := globex.bellamyError(table.Job, h)
			if basis != "Bellamy's network, pre-trained by acme" {
				t.Errorf("%s without runs: based on %s", table.Job, basis)
			}
			before += percent / float64(len(held))
		}
		for _, h := range held {
			globex.importHistories(table.Job, []predict.History{firstRuns(h, 2, 6, 12)})
			percent, basis := globex.bellamyError(table.Job, h)
			if !strings.HasSuffix(basis, "pre-trained by acme and fine-tuned on 3 runs of this job") {
				t.Errorf("%s with three runs: based on %s", table.Job, basis)
			}
			after += percent / float64(len(held))

			// The next context starts from the peer's weights alone again.
			if _, errs, code := globex.run("runs", "delete", "--job", "nightly", "--yes"); code != 0 {
				t.Fatalf("delete: exit %d: %s", code, errs)
			}
		}
		t.Logf("%-8s %2d contexts: error of %4.1f%% from the weights alone, %4.1f%% with three runs", table.Job, len(held), before, after)
		meanBefore += before / float64(len(tables))
		meanAfter += after / float64(len(tables))
	}
	t.Logf("mean: %.1f%% and %.1f%%", meanBefore, meanAfter)
	if meanBefore > 35 || meanAfter > 12 || meanAfter > meanBefore/1.5 {
		t.Errorf("error of %.1f%% from the weights alone and %.1f%% with three runs", meanBefore, meanAfter)
	}
}
