package private_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// on returns one row for each triple of nodes, CPUs and GPUs, a day apart.
func on(partition string, counts ...int) (rows []dumpRow) {
	for had := range slices.Chunk(counts, 3) {
		n := len(rows)
		rows = append(rows, dumpRow{id: fmt.Sprint(100 + n), partition: partition, minute: 24 * 60 * n, seconds: 9000 - 1000*n, nodes: had[0], cpus: had[1], gpus: had[2]})
	}
	return rows
}

func withType(gpuType string, rows []dumpRow) []dumpRow {
	for i := range rows {
		rows[i].gpuType = gpuType
	}
	return rows
}

func TestTheSizesOfADump(t *testing.T) {
	t.Parallel()
	inCores, inCloud := labelled(), labelled()
	inCores.Reading, inCloud.Defaults["infrastructure"] = runtable.Reading{Size: "NCPUS", SizeUnit: "cores"}, "aws-ec2"
	killed, monitored := on("plain", 1, 64, 0, 2, 128, 0), on("plain", 1, 64, 0, 2, 128, 0)
	killed[1].stepsExit, monitored[0].stepsExit, monitored[1].stepsExit = "0:9", "0:9", "0:9"
	l := newLab(t)
	for _, c := range []struct {
		name    string
		rows    []dumpRow
		options runtable.Options
		want    string
		doubt   doubt.Kind
	}{
		{"whole nodes", on("plain", 1, 64, 0, 2, 124, 0), labelled(), "1xplain 2xplain", ""},
		{"tasks within and beyond a node", on("plain", 1, 16, 0, 1, 64, 0, 4, 256, 0), labelled(), "16xplain-1cpu 64xplain-1cpu 256xplain-1cpu", ""},
		{"tasks that do not fill their nodes", on("plain", 1, 48, 0, 2, 96, 0, 3, 192, 0), labelled(), "48xplain-1cpu 96xplain-1cpu 192xplain-1cpu", ""},
		{"scattered tasks", on("plain", 2, 16, 0, 1, 32, 0, 5, 64, 0), labelled(), "16xplain-1cpu 32xplain-1cpu 64xplain-1cpu", ""},
		{"half of each node", on("plain", 1, 32, 0, 4, 128, 0), labelled(), "1xplain-32cpu 4xplain-32cpu", ""},
		{"a cloud's physical cores", on("c5n.18xlarge", 1, 36, 0, 2, 72, 0), inCloud, "1xc5n.18xlarge 2xc5n.18xlarge", ""},
		{"whole nodes with GPUs", on("ampere", 1, 32, 4, 2, 16, 8), labelled(), "1xampere 2xampere", ""},
		{"some GPUs", on("ampere", 1, 4, 1, 1, 8, 2, 2, 32, 8), labelled(), "1xampere-4cpu-1gpu 2xampere-4cpu-1gpu 8xampere-4cpu-1gpu", ""},
		{"fixed CPUs", on("ampere", 1, 16, 1, 1, 16, 4), labelled(), "1xampere-8cpu-1gpu 4xampere-8cpu-1gpu", ""},
		{"a run without its GPUs", on("ampere", 1, 32, 4, 1, 32, 0), labelled(), "1xampere 32xampere-1cpu", ""},
		{"a type of GPU", withType("v100", on("accel", 1, 8, 1)), labelled(), "1xaccel.v100-8cpu-1gpu", ""},
		{"another model than in the catalog", withType("v100", on("ampere", 1, 32, 4)), labelled(), "1xampere", doubt.OtherGPU},
		{"a slice", withType("1g.5gb", on("ampere", 1, 32, 4)), labelled(), "1xampere", doubt.OtherGPU},
		{"the site's word for the model", withType("big", on("ampere", 1, 32, 4)), labelled(), "1xampere", ""},
		{"a catalog without the GPUs", on("plain", 1, 64, 1, 1, 64, 2), labelled(), "1xplain 1xplain", doubt.UnequalAllocations},
		{"a study of CPUs beside a GPU", on("ampere", 1, 2, 1, 1, 4, 1), labelled(), "1xampere-4cpu-1gpu 1xampere-4cpu-1gpu", doubt.UnequalAllocations},
		{"its remedy", on("ampere", 1, 2, 1, 1, 4, 1), inCores, "2xampere-1cpu 4xampere-1cpu", ""},
		{"cores that cannot describe the GPUs", on("ampere", 1, 8, 1, 1, 16, 2), inCores, "1xampere-8cpu-1gpu 2xampere-8cpu-1gpu", ""},
		{"a killed step", killed, labelled(), "1xplain 2xplain", doubt.KilledSteps},
		{"a monitor", monitored, labelled(), "1xplain 2xplain", ""},
		{"unknown nodes", on("x", 1, 32, 2, 2, 64, 4), unlabelled(), "1xnode 2xnode", ""},
		{"their cores", on("x", 1, 16, 0, 2, 64, 0), unlabelled(), "16xcore 64xcore", ""},
		{"their GPUs", on("x", 1, 8, 1, 1, 16, 2), unlabelled(), "1xgpu 2xgpu", ""},
		{"their model", withType("tesla_v100", on("x", 1, 8, 1, 1, 16, 2)), unlabelled(), "1xv100 2xv100", ""},
	} {
		l.clear().load(dumpOf(c.rows...), c.options)
		if got, doubts := l.sizes("md"), l.doubts("md"); got != c.want || fmt.Sprint(doubts) != "["+string(c.doubt)+"]" {
			t.Errorf("%s: got %s and the doubts %v, want %s and %q", c.name, got, doubts, c.want, c.doubt)
		}
	}
}

// storedWithoutAllocation returns the run that a row is if its table states a size.
func storedWithoutAllocation(r dumpRow, size string) model.Run {
	configuration, _ := model.ParseConfiguration(size)
	w := model.Workload{Infrastructure: "lab", Framework: "mpi", Algorithm: "gromacs", Job: "md"}
	return model.Run{Workload: w, Configuration: configuration, RuntimeSeconds: float64(r.seconds), Outcome: model.OK, Start: r.start()}
}

func (l *lab) add(runs ...model.Run) {
	l.t.Helper()
	_, _, err := l.AddRuns(l.t.Context(), runs)
	succeed(l.t, err)
}

func TestARowOnlyAddsToItsRun(t *testing.T) {
	t.Parallel()
	const job = "JobID|JobName|Partition|State|Start|Elapsed|NNodes\n7|md|plain|COMPLETED|2026-03-01T10:00:00|00:10:00|2\n"
	const withSteps = job + "7.0|solver||OUT_OF_MEMORY|2026-03-01T10:00:00|00:09:00|2\n"
	l := newLab(t)
	for i, dumps := range [][]string{{withSteps, job}, {job, withSteps}} {
		l.clear().load(dumps[0], labelled())
		done := l.load(dumps[1], labelled())
		if runs := l.runs("md"); len(runs) != 1 || !runs[0].LackedMemory || (done.Corrections[0].Resolution != "") != (i == 1) {
			t.Errorf("order %d: got %+v and %+v", i, runs, done)
		}
	}
	if l.correct(job, labelled()); l.runs("md")[0].Outcome != model.OK {
		t.Error("replacing the run has kept its failure")
	}
}

func TestOnlyADumpHasKeys(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	l.load("JobID,job,Partition,start,runtime_s,nodes\n7,md,plain,2026-03-01T10:00:00Z,600,2\n7,md,plain,2026-03-01T11:00:00Z,600,2\n", labelled())
	if runs := l.runs("md"); len(runs) != 2 || runs[0].Allocation.FromDump {
		t.Errorf("a recurring job has the runs %+v", runs)
	}
	// Two attempts that reach one time limit are not one in another time zone.
	first := dumpRow{id: "8", state: "TIMEOUT", seconds: 3600, nodes: 1, cpus: 64}
	second := first
	second.minute = 62
	l.clear().load(dumpOf(first), labelled())
	if l.load(dumpOf(second), labelled()); len(l.runs("md")) != 2 {
		t.Errorf("two attempts are stored as %+v", l.runs("md"))
	}
}

func TestTheFirstOfEqualRowsAdoptsARun(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	var tasks []dumpRow
	for i := range 6 {
		tasks = append(tasks, dumpRow{id: fmt.Sprint("50_", i), seconds: 600 + i%3, nodes: 1, cpus: 64})
		l.add(storedWithoutAllocation(tasks[i], "1xplain"))
	}
	earlier := l.runs("md")
	if done := l.load(dumpOf(tasks...), labelled()); len(earlier) != 3 || done.Added != 3 || len(l.runs("md")) != 6 {
		t.Errorf("%d runs and six tasks became %d runs", len(earlier), len(l.runs("md")))
	}
	for _, r := range earlier {
		if adopted, err := l.GetRun(t.Context(), r.ID()); err != nil || adopted.Allocation.CPUs != 64 {
			t.Errorf("the run %s became %+v: %v", r.ID(), adopted, err)
		}
	}
}

func TestAChangeOfUnitIsResumedAndKeepsItsRuns(t *testing.T) {
	t.Parallel()
	l, ctx := newLab(t), t.Context()
	var rows []dumpRow
	for i := range private.MaxBatch + 100 {
		rows = append(rows, dumpRow{id: fmt.Sprint(i + 1), partition: "ampere", minute: i, seconds: 2000 + i, nodes: 1, cpus: 32, gpus: 4})
	}
	l.load(dumpOf(rows...), labelled())
	before := l.runs("md")
	smaller := dumpRow{id: "9998", partition: "ampere", minute: 9998, seconds: 8000, nodes: 1, cpus: 8, gpus: 1}
	again := smaller
	again.id, again.minute = "9999", 9999
	l.load(dumpOf(smaller, again), labelled())
	inGPUs := model.Configuration{MachineType: "ampere-8cpu-1gpu", ScaleOut: 4}
	for i, r := range l.runs("md")[:len(before)] {
		if r.ID() != before[i].ID() || r.Configuration != inGPUs {
			t.Fatalf("the run %s became %s on %s", before[i].ID(), r.ID(), r.Configuration)
		}
	}
	if first := l.FirstSizes("md")[inGPUs]; first != before[0].Configuration {
		t.Errorf("the first name of %s is %s", inGPUs, first)
	}

	// A move that ends after any of its steps is not published until the runs have their sizes.
	for checks := 0; checks < 100; checks++ {
		left := checks
		l.clear().load(dumpOf(on("x", 1, 8, 1, 1, 16, 2)...), unlabelled())
		move := &karasuv1.StoredMove{
			FromJob: "md", ToJob: "md", From: wire.FromLabels(l.runs("md")[0].Workload, "gpu"), NamedMachineType: "ampere", UnixMillis: 1,
			To: &karasuv1.JobLabels{Infrastructure: "lab", MachineType: "ampere"},
		}
		moveErr := l.MoveJob(dying{ctx, &left}, move, nameAsPseudonym)
		const moved, unmoved = "1xampere-8cpu-1gpu 2xampere-8cpu-1gpu", "1xgpu 2xgpu"
		held, err := l.Unapproved(ctx)
		if sizes := l.sizes("md"); err != nil || sizes != moved && sizes != unmoved && !held["md"] {
			t.Fatalf("after %d checks, %s may be published: %v", checks, sizes, err)
		}
		succeed(t, l.FinishChanges(ctx, nameAsPseudonym))
		if sizes := l.sizes("md"); sizes != moved && (sizes != unmoved || moveErr == nil) {
			t.Fatalf("after %d checks, the sizes are %s", checks, sizes)
		}
		if moveErr == nil {
			return
		}
	}
	t.Error("the move never completed")
}

func TestOtherRunsAndASearchStateTheirUnit(t *testing.T) {
	t.Parallel()
	l, rows := newLab(t), on("ampere", 1, 12, 1, 1, 16, 2, 1, 32, 0)
	l.add(storedWithoutAllocation(rows[0], "1xampere-12cpu-1gpu"))
	if l.load(dumpOf(rows[1]), labelled()); l.sizes("md") != "1xampere-12cpu-1gpu 2xampere-12cpu-1gpu" {
		t.Errorf("beside a run without an allocation: %s", l.sizes("md"))
	}

	l.clear().add(storedWithoutAllocation(rows[0], "1xampere"))
	if l.load(dumpOf(rows[1]), labelled()); !slices.Equal(l.doubts("md"), []doubt.Kind{doubt.UncountedGPUs}) {
		t.Errorf("beside a whole node: %s with %v", l.sizes("md"), l.doubts("md"))
	}
	if l.load(dumpOf(rows[0]), labelled()); l.sizes("md") != "1xampere-8cpu-1gpu 2xampere-8cpu-1gpu" || len(l.doubts("md")) > 0 {
		t.Errorf("after its row: %s with %v", l.sizes("md"), l.doubts("md"))
	}

	settings := &karasuv1.SearchSettings{Workload: wire.FromWorkload(l.runs("md")[0].Workload), MachineTypes: []string{"ampere-4cpu-2gpu"}}
	succeed(t, l.clear().PutSearch(t.Context(), &karasuv1.Search{Settings: settings}, nil))
	if l.load(dumpOf(rows...), labelled()); l.sizes("md") != "1xampere-8cpu-1gpu 1xampere-4cpu-2gpu 32xampere-1cpu" {
		t.Errorf("beside a search: %s", l.sizes("md"))
	}
}

func TestAHeldJobStaysHeldWhenItsRunsGetTheirSizes(t *testing.T) {
	t.Parallel()
	l, rows := newLab(t), on("plain", 1, 16, 0, 1, 32, 0)
	for _, isHeld := range []bool{true, false} {
		l.InterpretHolds(func(context.Context, string) (bool, error) { return isHeld, nil })
		l.clear().add(storedWithoutAllocation(rows[0], "1xplain"), storedWithoutAllocation(rows[1], "1xplain"))
		l.load(dumpOf(rows...), labelled())
		held, err := l.Unapproved(t.Context())
		if err != nil || held["md"] != isHeld || l.sizes("md") != "16xplain-1cpu 32xplain-1cpu" {
			t.Errorf("held before: %t; now %v on %s: %v", isHeld, held, l.sizes("md"), err)
		}
	}
}

func TestARequeuedJobIsRememberedAcrossDumps(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	requeued := dumpOf(dumpRow{id: "7", state: "REQUEUED", seconds: 3000, nodes: 8, cpus: 512})
	resumed := dumpOf(dumpRow{id: "7", minute: 3 * 24 * 60, seconds: 400, nodes: 8, cpus: 512})
	for _, dumps := range [][]string{{requeued, resumed}, {resumed, requeued}} {
		l.clear().load(dumps[0], labelled())
		if l.load(dumps[1], labelled()); l.runs("md")[0].Timing != model.TimingRestarted {
			t.Errorf("after %q, the last attempt is %s", dumps, l.runs("md")[0].Timing)
		}
	}
}

func TestNamesInADumpStayAsTheyAre(t *testing.T) {
	t.Parallel()
	l, rows := newLab(t), on("plain", 1, 64, 0, 2, 128, 0)
	rows[0].job, rows[1].job = "step1", "step2"
	if l.load(dumpOf(rows...), unlabelled()); l.sizes("step1") != "1xnode" || l.sizes("step2") != "2xnode" {
		t.Errorf("got %+v", l.runs(""))
	}
}

func TestARunFromAnotherSourceIsNotStoredTwice(t *testing.T) {
	t.Parallel()
	l, rows := newLab(t), on("ampere", 1, 16, 2, 2, 32, 4, 4, 64, 8)
	var inNodes []model.Run
	for _, r := range rows {
		inNodes = append(inNodes, storedWithoutAllocation(r, fmt.Sprint(r.nodes, "xampere")))
	}
	l.load(dumpOf(rows...), labelled())
	if l.add(inNodes...); len(l.runs("md")) != len(rows) {
		t.Errorf("a table in nodes has added to the dump: %s", l.sizes("md"))
	}
	l.clear().add(inNodes...)
	if done := l.correct(strings.ReplaceAll(dumpOf(rows...), "T00:", "T02:"), labelled()); done.Added > 0 {
		t.Errorf("the dump of another time zone has added to the table: %s", l.sizes("md"))
	}
}
