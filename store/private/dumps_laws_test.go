package private_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

var (
	generatedDumps = flag.Int("dumps", 12, "the number of generated dumps for each law")
	firstDumpSeed  = flag.Int("dump-seed", 0, "the seed of the first generated dump")
)

var generatedJobs = []string{"a", "b", "c"}

// history is a generated dump. Each job stays in one partition.
type history struct {
	*rand.Rand
	rows       []dumpRow
	partitions map[string]string
}

// generateHistory gives each job whole nodes, tasks or GPUs. Some runs lack their GPUs, fail, or were requeued.
func generateHistory(seed int) history {
	h := history{Rand: rand.New(rand.NewPCG(uint64(seed), 143)), partitions: map[string]string{}}
	pick := func(values ...int) int { return values[h.IntN(len(values))] }
	for _, job := range generatedJobs {
		kind := h.IntN(6)
		h.partitions[job] = []string{"plain", "plain", "ampere", "ampere", "ampere", "accel"}[kind]
		for range 3 + h.IntN(8) {
			r := dumpRow{id: fmt.Sprint(100 + len(h.rows)), job: job, partition: h.partitions[job], minute: h.IntN(90 * 24 * 60), seconds: 600 + h.IntN(9000)}
			r.nodes = pick(1, 2, 4)
			switch {
			case kind == 0:
				r.cpus = 64 * r.nodes
			case kind == 1:
				r.cpus = pick(16, 48, 64) * r.nodes
			case kind == 2:
				r.cpus, r.gpus = 32*r.nodes, 4*r.nodes
			case kind == 4 && h.IntN(4) == 0:
				r.cpus = pick(4, 32) * r.nodes
			default:
				r.gpus = pick(1, 2, 4, 4) * r.nodes
				r.cpus = pick(4, 8, 8) * r.gpus
			}
			if kind == 5 {
				r.gpuType = []string{"a100", "v100"}[h.IntN(2)]
			}
			switch h.IntN(10) {
			case 0:
				r.state = "FAILED"
			case 1:
				r.stepsExit = "0:9"
			case 2, 3:
				first := r
				first.state, first.seconds, r.minute = []string{"REQUEUED", "NODE_FAIL", "TIMEOUT"}[h.IntN(3)], 300, r.minute+pick(11, 3001)
				h.rows = append(h.rows, first)
			}
			h.rows = append(h.rows, r)
		}
	}
	return h
}

// divide parts some rows at random, with some overlap, and returns the text of each part.
func divide[Row any](random *rand.Rand, rows []Row, text func(...Row) string) (texts []string) {
	parts := make([][]Row, 2+random.IntN(3))
	for _, at := range random.Perm(len(rows)) {
		for range 1 + random.IntN(2) {
			part := random.IntN(len(parts))
			parts[part] = append(parts[part], rows[at])
		}
	}
	for _, part := range parts {
		if len(part) > 0 {
			texts = append(texts, text(part...))
		}
	}
	return texts
}

func (h history) dumps() []string { return divide(h.Rand, h.rows, dumpOf) }

// checkLaw compares one import of a whole dump with what another way leaves in an empty store.
func checkLaw(t *testing.T, seeds int, otherWay func(l, whole *lab, h history, o runtable.Options)) {
	t.Parallel()
	whole, l := newLab(t), newLab(t)
	for seed := *firstDumpSeed; seed < *firstDumpSeed+seeds; seed++ {
		h, o := generateHistory(seed), labelled()
		if seed%3 == 2 {
			o = unlabelled()
		}
		whole.clear().load(dumpOf(h.rows...), o)
		otherWay(l.clear(), whole, h, o)
		if diff := cmp.Diff(whole.state(generatedJobs...), l.state(generatedJobs...)); diff != "" {
			t.Fatalf("seed %d (-one dump +other way):\n%s\n%s", seed, diff, dumpOf(h.rows...))
		}
	}
}

func TestTheOrderAndGroupingOfRowsChangeNothing(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, _ *lab, h history, o runtable.Options) {
		for _, dump := range h.dumps() {
			l.load(dump, o)
		}
	})
}

func TestTheRowsOfOtherJobsChangeNothing(t *testing.T) {
	checkLaw(t, max(*generatedDumps/4, 1), func(l, _ *lab, h history, o runtable.Options) {
		const moreThanTheSample = 5100
		var rows []dumpRow
		for i := range moreThanTheSample {
			rows = append(rows, dumpRow{id: fmt.Sprint(9000 + i), job: "other", minute: i, seconds: 3000 + i%50, nodes: 1, cpus: 64})
		}
		l.load(dumpOf(slices.Insert(rows, len(rows)-h.IntN(50), h.rows...)...), o)
	})
}

func TestLabelsMayComeBeforeOrAfterTheRows(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, whole *lab, h history, _ runtable.Options) {
		whole.clear().load(dumpOf(h.rows...), labelled())
		l.load(dumpOf(h.rows...), unlabelled())
		if h.IntN(2) == 0 {
			l.load(dumpOf(h.rows...), labelled())
			return
		}
		for _, job := range generatedJobs {
			l.label(job, h.partitions[job])
		}
	})
}

func TestASizeIsWhatItsRunsHad(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, _ *lab, h history, o runtable.Options) {
		l.load(dumpOf(h.rows...), o)
		onSize := map[string]model.Allocation{}
		for _, r := range l.runs("") {
			had, size := r.Allocation, r.Configuration
			machine, err := l.machines.Lookup(r.Workload.Infrastructure, size.MachineType)
			succeed(t, err)
			if isKnown := !catalog.IsStandIn(r.Workload.Infrastructure, size.MachineType); isKnown && size.ScaleOut*machine.GPUs != had.GPUs {
				t.Errorf("a run with %s is stored on %s", had, size)
			}
			key := r.Workload.Job + " " + size.String()
			if other, isSeen := onSize[key]; isSeen && (other.GPUs != had.GPUs || other.GPUType != had.GPUType || had.GPUs == 0 && other.CPUs != had.CPUs) {
				t.Errorf("runs with %s and %s are both stored on %s", had, other, size)
			}
			onSize[key] = had
		}
	})
}

func TestOneAttemptIsOneRun(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	succeed(t, err)
	checkLaw(t, *generatedDumps, func(l, _ *lab, h history, o runtable.Options) {
		dump, mistaken := dumpOf(h.rows...), o
		mistaken.Locale.Zone = berlin
		if h.IntN(2) == 0 {
			mistaken.Reading = runtable.Reading{Size: "NCPUS", SizeUnit: "cores"}
		}
		l.load(dump, mistaken)
		ids := func() (ids []string) {
			for _, r := range l.runs("") {
				ids = append(ids, r.ID())
			}
			return slices.Sorted(slices.Values(ids))
		}
		before := ids()
		if done := l.load(dump, o); done.Added > 0 || len(done.Corrections) != len(before) || done.Corrections[0].Resolution != "" {
			t.Errorf("another time zone added %d runs, and contradicted %d of %d", done.Added, len(done.Corrections), len(before))
		}
		l.correct(dump, o)
		if l.load(dump, o); !slices.Equal(ids(), before) {
			t.Error("a correction has changed the runs' IDs")
		}
	})
}

func TestADeletedRunLeavesNoTraceInTheSizes(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, _ *lab, h history, o runtable.Options) {
		job := generatedJobs[h.IntN(len(generatedJobs))]
		odd := dumpRow{id: "9", job: job, partition: h.partitions[job], minute: -60, seconds: 77, nodes: 1, cpus: 2, gpus: h.IntN(2), stepsExit: "0:9"}
		l.load(dumpOf(append(h.rows, odd)...), o)
		_, _, err := l.DeleteRuns(t.Context(), []string{l.runs(job)[0].ID()})
		succeed(t, err)
	})
}

func TestAnExportGivesTheSameSizes(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, whole *lab, h history, o runtable.Options) {
		l.load(whole.export(), runtable.Options{})
		if done := l.load(dumpOf(h.rows...), o); done.Added+len(done.Corrections) > 0 {
			t.Errorf("after its export, the dump added %d runs and corrected %d", done.Added, len(done.Corrections))
		}
	})
}

func TestARepeatCompletesAnInterruptedDump(t *testing.T) {
	checkLaw(t, *generatedDumps, func(l, _ *lab, h history, o runtable.Options) {
		requests := l.requests(dumpOf(h.rows...), o, 1+h.IntN(8))
		l.send(requests[:h.IntN(len(requests))], false)
		l.send(requests, false)
	})
}
