package consortium

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/replay"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

var fitDraws = flag.Int("fit", 0, "choose the prior of the first run from this many random ones, leaving each table out in turn")

var fitTables = []struct{ name, runs, catalog string }{
	{"scout", "scout.csv", ""}, {"flora", "runs.csv", "catalog.csv"}, {"multicloud", "runs.csv", "catalog.csv"}, {"c3o", "*.tsv", ""},
}

func publicTable(t *testing.T, name, pattern, catalogFile string) *Table {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, known := modeltest.Data(t, name), catalog.Builtin()
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	check(err)
	if catalogFile != "" {
		known, err = catalog.Load(known, filepath.Join(dir, catalogFile))
		check(err)
	}
	var runs []model.Run
	for _, path := range paths {
		file, err := os.Open(path)
		check(err)
		report, err := ingest.Collect(t.Context(), runtable.New(file, runtable.Options{Name: path}))
		check(cmp.Or(err, file.Close(), report.Err()))
		runs = append(runs, report.Runs...)
	}
	runs, _ = AsNewJobs(runs)
	candidates, err := replay.Candidates(known, runs)
	check(err)
	table, err := NewTable(runs, candidates)
	check(err)
	return table
}

// inProcess scores first answers without nodes, which is a hundred times faster. Peers' runs are not rounded.
func inProcess(t *testing.T, table *Table, p ensemble.FirstRunParams, trials []trial) float64 {
	t.Helper()
	params := ensemble.Default()
	params.FirstRun = &p
	method, random, answers := search.NewEvidenceWith(params), rand.New(rand.NewPCG(7, 7)), newTally("")
	for _, tr := range trials {
		var supports []search.Support
		for _, w := range slices.Concat(tr.peers...) {
			supports = append(supports, search.Support{Author: w.name, Summary: summaryOf(table, w, random)})
		}
		for _, w := range tr.asked {
			problem := &search.Problem{Topic: table.labels(w).Topic(), Objective: search.Cost, InputBytes: w.maxInputBytes, Supports: supports}
			for _, c := range w.configurations() {
				problem.Candidates = append(problem.Candidates, search.Candidate{Configuration: c, Resources: table.resources[c.MachineType], USDPerHour: table.usdPerHour[c.MachineType]})
			}
			e, err := method.Evaluate(problem, nil)
			if err != nil {
				t.Fatal(err)
			}
			answers.add(w, table.score(w, problem.Candidates[e.Next].Configuration, 0), score{})
		}
	}
	return answers.row(answers).Cheapest.Excess
}

func summaryOf(table *Table, w *workload, random *rand.Rand) model.Summary {
	s := model.Summary{Topic: table.labels(w).Topic(), Pseudonym: fmt.Sprintf("%032x", 1), InputSizeLog2: table.labels(w).InputSizeLog2()}
	for _, r := range table.peerRuns(w, random, time.Time{}) {
		q := model.Point{Configuration: r.Configuration, Resources: table.resources[r.Configuration.MachineType], Failed: 1}
		if r.Outcome == model.OK {
			q.OK, q.Failed, q.LogRuntime = 1, 0, math.Log(r.RuntimeSeconds/w.medianSeconds())
		}
		s.Points = append(s.Points, q)
	}
	return s
}

// networks returns the trials of a node alone, and those with one job of the same program.
func networks(table *Table, rounds int) (alone, joined []trial) {
	random := rand.New(rand.NewPCG(7, 0))
	for range rounds {
		joined = append(joined, table.sameProgramTrials(1, random)...)
	}
	return []trial{{asked: slices.Concat(table.programs(random)...)}}, joined
}

func TestFirstAnswerBeatsThePriceListAndGainsFromAPeer(t *testing.T) {
	var list, alone, joined float64
	for _, source := range fitTables {
		table := publicTable(t, source.name, source.runs, source.catalog)
		without, with := networks(table, 1)
		rule := table.priceList("", generalPurposeGiBPerVCPU)
		list += rule.row(rule).Cheapest.Excess
		alone += inProcess(t, table, *ensemble.Default().FirstRun, without)
		joined += inProcess(t, table, *ensemble.Default().FirstRun, with)
	}
	if !(joined < alone && alone < list) {
		t.Errorf("summed excess: %.2f by the price list, %.2f alone, %.2f with a peer", list, alone, joined)
	}
}

type hyperparameter struct {
	value     *float64
	low, high float64
}

// fitted lists the hyperparameters that are chosen, with their ranges.
func fitted(p *ensemble.FirstRunParams) []hyperparameter {
	return []hyperparameter{
		{&p.KneeVCPUs, 32, 160}, {&p.KneeGrowth, 0.7, 1}, {&p.CliffShare, 0.4, 0.85}, {&p.CliffGiB, 40, 200}, {&p.CliffGrowth, 0.25, 0.75},
		{&p.CliffSD, 0.6, 1.4}, {&p.UnknownCliffShare, 0.15, 0.8}, {&p.RelatedSD, 0.15, 0.7},
	}
}

// TestFitFirstRun prints hyperparameters and held-out figures; see docs/benchmarks/data.md.
// The choice is the geometric mean of the best tenth of the draws, which is steadier than the best one.
func TestFitFirstRun(t *testing.T) {
	if *fitDraws == 0 {
		t.Skip("needs -fit")
	}
	var tables []*Table
	for _, source := range fitTables {
		tables = append(tables, publicTable(t, source.name, source.runs, source.catalog))
	}
	measure := func(table *Table, p ensemble.FirstRunParams) [2]float64 {
		alone, joined := networks(table, 8)
		return [2]float64{inProcess(t, table, p, alone), inProcess(t, table, p, joined)}
	}
	type draw struct {
		params ensemble.FirstRunParams
		excess []float64
	}
	random, draws := rand.New(rand.NewPCG(1, 1)), make([]*draw, *fitDraws)
	for i := range draws {
		d := &draw{}
		for _, h := range fitted(&d.params) {
			*h.value = h.low * math.Pow(h.high/h.low, random.Float64())
		}
		for _, table := range tables {
			alone, joined := networks(table, 1)
			d.excess = append(d.excess, inProcess(t, table, d.params, alone)+inProcess(t, table, d.params, joined))
		}
		draws[i] = d
	}
	for left := range len(tables) + 1 { // the last leaves out none
		onOthers := func(d *draw) (sum float64) {
			for i, excess := range d.excess {
				if i != left {
					sum += excess
				}
			}
			return sum
		}
		slices.SortStableFunc(draws, func(a, b *draw) int { return cmp.Compare(onOthers(a), onOthers(b)) })
		best, chosen := draws[:max(1, len(draws)/10)], ensemble.FirstRunParams{}
		for k, h := range fitted(&chosen) {
			*h.value = 1
			for _, d := range best {
				*h.value *= math.Pow(*fitted(&d.params)[k].value, 1/float64(len(best)))
			}
		}
		t.Logf("%+.3v", chosen)
		for i, table := range tables {
			if i == left || left == len(tables) {
				t.Logf("  %s (%d jobs), held out: %t; alone and joined: %.2f", fitTables[i].name, len(table.workloads), i == left, measure(table, chosen))
			}
		}
	}
}
