package private_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// nights returns one row a day on the partition plain, for each triple of a number of days, the CPUs and the seconds.
func nights(stretches ...int) (rows []dumpRow) {
	for s := range slices.Chunk(stretches, 3) {
		for range s[0] {
			n := len(rows)
			rows = append(rows, dumpRow{id: fmt.Sprint(100 + n), minute: 24 * 60 * n, seconds: s[2] + n, nodes: (s[1] + 63) / 64, cpus: s[1]})
		}
	}
	return rows
}

// curve lists the different sizes of a job in their order of time. Those of stray runs are in brackets.
func (l *lab) curve(job string) string {
	var sizes []string
	for _, r := range l.runs(job) {
		size := r.Configuration.String()
		if r.Allocation.IsStray {
			size = "[" + size + "]"
		}
		if !slices.Contains(sizes, size) {
			sizes = append(sizes, size)
		}
	}
	return strings.Join(sizes, " ")
}

func TestAFewSmallRunsDoNotDecideTheUnit(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for name, c := range map[string]struct {
		rows []dumpRow
		want string
	}{
		"a smoke test":             {nights(20, 256, 1150, 1, 2, 40), "4xplain [2xplain-1cpu]"},
		"tests between the nights": {nights(9, 256, 7000, 2, 4, 90, 9, 256, 7000), "4xplain [4xplain-1cpu]"},
		"a tenth of the hours":     {nights(1, 32, 8000, 1, 64, 4100, 1, 128, 2200), "32xplain-1cpu 64xplain-1cpu 128xplain-1cpu"},
		"a job that scales badly":  {nights(1, 16, 9000, 1, 64, 8000, 1, 256, 7000), "16xplain-1cpu 64xplain-1cpu 256xplain-1cpu"},
		"one true run in a month":  {nights(29, 256, 1150, 1, 32, 9000), "4xplain [32xplain-1cpu]"},
		"two sizes of a study":     {nights(1, 16, 9000, 1, 32, 4600, 30, 4096, 2200), "16xplain-1cpu 32xplain-1cpu 4096xplain-1cpu"},
		"a job that was downsized": {nights(25, 128, 3600, 5, 32, 2400), "128xplain-1cpu 32xplain-1cpu"},
	} {
		if l.clear().load(dumpOf(c.rows...), labelled()); l.curve("md") != c.want {
			t.Errorf("%s: got %s, want %s", name, l.curve("md"), c.want)
		}
	}
}

func TestSmallRunsInAnyOrderGiveOneCurve(t *testing.T) {
	t.Parallel()
	whole, l, withStrays := newLab(t), newLab(t), 0
	for seed := *firstDumpSeed; seed < *firstDumpSeed+*generatedDumps; seed++ {
		random := rand.New(rand.NewPCG(uint64(seed), 155))
		var stretches []int
		for range 3 + random.IntN(4) {
			stretches = append(stretches, [][]int{{4, 256, 5000}, {2, 64, 9000}, {1, 2, 40}, {1, 2, 40}, {1, 32, 9000}}[random.IntN(5)]...)
		}
		rows := nights(stretches...)
		whole.clear().load(dumpOf(rows...), labelled())
		if strings.Contains(whole.curve("md"), "[") {
			withStrays++
		}
		l.clear()
		for _, text := range divide(random, rows, dumpOf) {
			l.load(text, labelled())
		}
		if diff := cmp.Diff(whole.state("md"), l.state("md")); diff != "" {
			t.Fatalf("seed %d (-one dump +several):\n%s\n%s", seed, diff, dumpOf(rows...))
		}
	}
	if withStrays == 0 {
		t.Error("no generated job has a stray run")
	}
}

func TestAStudyOfCoresBesideOneGPUKeepsItAndIsInDoubt(t *testing.T) {
	t.Parallel()
	l, o := newLab(t), runtable.Options{Defaults: labelled().Defaults, Reading: runtable.Reading{Size: "cores", SizeUnit: "cores"}}
	l.load("job,machine_type,cores,gpus,runtime_s\nmd,ampere,2,1,4000\nmd,ampere,8,1,2400\n", o)
	if l.curve("md") != "1xampere-8cpu-1gpu" || !slices.Equal(l.doubts("md"), []doubt.Kind{doubt.UnequalAllocations}) {
		t.Errorf("got %s and the doubts %v", l.curve("md"), l.doubts("md"))
	}
}

func TestATableOfCoresKeepsItsGPUs(t *testing.T) {
	t.Parallel()
	const table = "job,machine_type,cores,gpus,runtime_s\nmd,ampere,8,1,3600\nmd,ampere,16,2,1900\nmd,ampere,64,8,640\n"
	l, o := newLab(t), runtable.Options{Defaults: labelled().Defaults}
	withoutGPUs := o
	withoutGPUs.Ignore = []string{"gpus"}
	for _, isHeld := range []bool{false, true} {
		l.InterpretHolds(func(context.Context, string) (bool, error) { return isHeld, nil })
		l.clear().load(table, withoutGPUs)
		ids := l.ids("md")
		for _, options := range []runtable.Options{o, withoutGPUs, o} {
			done := l.load(table, options)
			held, err := l.Unapproved(t.Context())
			succeed(t, err)
			gpus := 0
			for _, r := range l.runs("md") {
				if r.Configuration.MachineType == "ampere-8cpu-1gpu" {
					gpus += r.Configuration.ScaleOut
				}
			}
			if done.Added > 0 || gpus != 11 || !slices.Equal(l.ids("md"), ids) || held["md"] != isHeld {
				t.Errorf("held before: %t; now %v on %s, with %d new runs", isHeld, held, l.sizes("md"), done.Added)
			}
		}
	}
}
