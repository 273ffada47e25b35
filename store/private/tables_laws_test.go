package private_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/private"
)

// countedTable is a generated study of the job md that counts cores, ranks or GPUs.
type countedTable struct {
	*rand.Rand
	header string
	rows   []string
	// node is "" for a table without a machine type.
	node string
	// had has the CPUs of each row's run, or its GPUs on a node with GPUs, by its runtime.
	had map[float64]int
}

func generateCountedTable(seed int) countedTable {
	c := countedTable{Rand: rand.New(rand.NewPCG(uint64(seed), 2027)), had: map[float64]int{}}
	pick := func(values ...int) int { return values[c.IntN(len(values))] }
	kinds := []struct {
		header, node string
		row          func() (cells string, had int)
	}{
		{"cores", "plain", func() (string, int) { n := pick(16, 64, 96, 128, 256); return fmt.Sprint(n), n }},
		{"ranks", "plain", func() (string, int) { n := pick(32, 64, 128, 192); return fmt.Sprint(n), n }},
		{"ranks,threads", "plain", func() (string, int) {
			n, threads := pick(8, 16, 32, 64), pick(4, 8)
			return fmt.Sprintf("%d,%d", n, threads), n * threads
		}},
		{"nodes,cores", "plain", func() (string, int) { n := pick(16, 48, 64, 128, 256); return fmt.Sprintf("%d,%d", (n+63)/64, n), n }},
		{"gpus", "ampere", func() (string, int) { n := pick(1, 4, 6, 8, 16); return fmt.Sprint(n), n }},
		{"nodes,gpus", "ampere", func() (string, int) { n := pick(1, 2, 4, 8, 16); return fmt.Sprintf("%d,%d", (n+3)/4, n), n }},
		{"nodes,gpu", "ampere", func() (string, int) { n := pick(2, 4, 8, 12); return fmt.Sprintf("%d,%dx A100", (n+3)/4, n), n }},
		{"cores,gpus", "ampere", func() (string, int) { n := pick(1, 2, 4, 8, 16); return fmt.Sprintf("%d,%d", 8*n, n), n }},
		{"gpus,gpu", "", func() (string, int) {
			n := pick(1, 2, 4)
			return fmt.Sprintf("%d,%s", n, []string{"A100", "T4"}[c.IntN(2)]), n
		}},
	}
	kind, isDated := kinds[seed%len(kinds)], c.IntN(2) == 0
	c.header, c.node = "job,"+kind.header+",runtime_s,start\n", kind.node
	for i := range 3 + c.IntN(6) {
		cells, had := kind.row()
		seconds, start := 100+90_000/had+i, ""
		if isDated {
			start = fmt.Sprintf("2026-03-%02dT10:00:00Z", 1+i)
		}
		c.rows, c.had[float64(seconds)] = append(c.rows, fmt.Sprintf("md,%s,%d,%s\n", cells, seconds, start)), had
	}
	return c
}

func (c countedTable) text(rows []string) string { return c.header + strings.Join(rows, "") }

func (c countedTable) options() runtable.Options {
	o := runtable.Options{WithGPUs: func(_, node, _ string) string { return node }, Reading: runtable.Reading{Series: []string{runtable.NoSeries}}}
	if c.node == "" {
		o.Reading.Size, o.Reading.Time = "gpus", "runtime_s"
		return o
	}
	o.Defaults = map[string]string{"infrastructure": "lab", "framework": "mpi", "algorithm": "gromacs", "machine_type": c.node}
	return o
}

func (c countedTable) parts() []string {
	return divide(c.Rand, c.rows, func(rows ...string) string { return c.text(rows) })
}

// checkTableLaw compares one import of a whole table with what another way leaves in an empty store.
func checkTableLaw(t *testing.T, seeds int, otherWay func(l, whole *lab, c countedTable)) {
	t.Parallel()
	whole, l := newLab(t), newLab(t)
	for seed := *firstDumpSeed; seed < *firstDumpSeed+seeds; seed++ {
		c := generateCountedTable(seed)
		whole.clear().load(c.text(c.rows), c.options())
		otherWay(l.clear(), whole, c)
		if diff := cmp.Diff(whole.state("md"), l.state("md")); diff != "" {
			t.Fatalf("seed %d (-one table +other way):\n%s\n%s", seed, diff, c.text(c.rows))
		}
	}
}

func (l *lab) ids(job string) (ids []string) {
	for _, r := range l.runs(job) {
		ids = append(ids, r.ID())
	}
	return ids
}

func TestTheOrderAndGroupingOfTablesChangeNeitherSizesNorIDs(t *testing.T) {
	checkTableLaw(t, 3**generatedDumps, func(l, _ *lab, c countedTable) {
		for _, table := range c.parts() {
			before := l.ids("md")
			l.load(table, c.options())
			if after := l.ids("md"); slices.ContainsFunc(before, func(id string) bool { return !slices.Contains(after, id) }) {
				t.Errorf("this table has changed the IDs of stored runs:\n%s", table)
			}
		}
		if done := l.load(c.text(c.rows), c.options()); done.Added > 0 {
			t.Errorf("a repeat added %d runs of:\n%s", done.Added, c.text(c.rows))
		}
	})
}

func TestAJobAfterTheSampledRowsOfATableHasItsOwnSizes(t *testing.T) {
	checkTableLaw(t, max(*generatedDumps/2, 1), func(l, _ *lab, c countedTable) {
		const moreThanTheSample = 5100
		other := slices.Repeat([]string{strings.Replace(c.rows[0], "md", "other", 1)}, moreThanTheSample)
		l.load(c.text(append(other, c.rows...)), c.options())
	})
}

func TestASizeIsWhatItsRowCounts(t *testing.T) {
	checkTableLaw(t, 2**generatedDumps, func(l, _ *lab, c countedTable) {
		l.load(c.text(c.rows), c.options())
		for _, r := range l.runs("md") {
			machine, err := l.machines.Lookup(r.Workload.Infrastructure, r.Configuration.MachineType)
			succeed(t, err)
			each := int(machine.VCPUs)
			if c.node == "ampere" {
				each = machine.GPUs
			}
			if had := c.had[r.RuntimeSeconds]; each*r.Configuration.ScaleOut != had {
				t.Errorf("a run with %d is stored on %s:\n%s", had, r.Configuration, c.text(c.rows))
			}
		}
	})
}

func TestADeletedRowLeavesNoTraceInTheSizes(t *testing.T) {
	checkTableLaw(t, 2**generatedDumps, func(l, _ *lab, c countedTable) {
		l.load(c.text(c.rows), c.options())
		if c.node == "" {
			return
		}
		l.load(map[string]string{"plain": "job,cores,runtime_s\nmd,3,7\n", "ampere": "job,gpus,runtime_s\nmd,3,7\n"}[c.node], c.options())
		odd := slices.IndexFunc(l.runs("md"), func(r model.Run) bool { return r.RuntimeSeconds == 7 })
		_, _, err := l.DeleteRuns(t.Context(), []string{l.runs("md")[odd].ID()})
		succeed(t, err)
	})
}

func TestAnExportOfATableGivesTheSameSizes(t *testing.T) {
	checkTableLaw(t, 2**generatedDumps, func(l, whole *lab, c countedTable) {
		l.load(whole.export(), runtable.Options{})
		if done := l.load(c.text(c.rows), c.options()); done.Added > 0 {
			t.Errorf("after its export, the table added %d runs", done.Added)
		}
	})
}

func TestARepeatCompletesAnInterruptedTable(t *testing.T) {
	checkTableLaw(t, 2**generatedDumps, func(l, _ *lab, c countedTable) {
		requests := l.requests(c.text(c.rows), c.options(), 1+c.IntN(3))
		l.send(requests[:c.IntN(len(requests))], false)
		l.send(requests, false)
	})
}

// Releases up to 0.15.0 stored a table's runs with sizes alone.
func TestRunsWithoutAllocationsTakeThoseOfTheirRows(t *testing.T) {
	checkTableLaw(t, 3**generatedDumps, func(l, _ *lab, c countedTable) {
		l.load(c.parts()[0], c.options())
		released := l.runs("md")
		for i := range released {
			released[i].Allocation = model.Allocation{}
		}
		l.clear().send([]private.Import{{Runs: released}}, false)
		ids := l.ids("md")
		for _, table := range append(c.parts(), c.text(c.rows)) {
			l.load(table, c.options())
		}
		if after := l.ids("md"); slices.ContainsFunc(ids, func(id string) bool { return !slices.Contains(after, id) }) {
			t.Errorf("the IDs of stored runs have changed:\n%s", c.text(c.rows))
		}
	})
}
