package wrapper

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
)

func launcherWith(layout slurm.Layout) *Launcher {
	l := &Launcher{}
	l.job.Site.sizing, l.Own.ScaleOut = &sizing{Layout: layout}, layout.Own
	return l
}

// Whatever a plateau looks like, it is held exactly if the added CPUs were idle.
func TestCPUTimeDecidesOnAPlateau(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	l := launcherWith(slurm.Layout{Unit: slurm.Core, CPUs: 1})
	for range 200 {
		serial, knee := 0.3*random.Float64(), 2+random.IntN(30)
		for threads, want := range map[int]string{knee: string(model.DoubtIdlePlateau), 64: ""} {
			var trials []SizedEnding
			for _, doublings := range random.Perm(7) {
				size := 1 << doublings
				seconds := 1000 * (serial + 1/float64(min(size, knee)))
				record := &slurm.Record{Nodes: 1, CPUs: size, CPUSeconds: seconds * float64(min(size, threads))}
				trials = append(trials, SizedEnding{Ending{WallSeconds: seconds, Slurm: record}, size})
			}
			if got := l.DoubtAmong(trials).Key(); got != want {
				t.Fatalf("%d threads, knee %d, serial share %g: got %q, want %q", threads, knee, serial, got, want)
			}
		}
	}
}

func TestIdleCoresOfAWholeNode(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, stated, gpus int
		busy                float64
		idle                bool
	}{
		"one rank":                    {nodes: 1, busy: 1, idle: true},
		"one rank without accounting": {nodes: 1, stated: 1, idle: true},
		"one rank on each of many":    {nodes: 32, stated: 1, busy: 32, idle: true},
		"threads that never start":    {nodes: 1, stated: 64, busy: 2, idle: true},
		"one rank with threads":       {nodes: 2, stated: 1, busy: 120},
		"every second core":           {nodes: 1, stated: 32, busy: 31},
		"ranks through ssh":           {nodes: 32, stated: 64, busy: 63},
		"no accounting":               {nodes: 1, stated: 64},
		"GPUs do the work":            {nodes: 1, stated: 4, gpus: 4, busy: 4},
	} {
		s := series{layout: slurm.Layout{Unit: slurm.Node}, statedCPUsPerNode: c.stated}
		record := &slurm.Record{Nodes: c.nodes, CPUs: 64 * c.nodes, GPUs: c.gpus, CPUSeconds: 100 * c.busy}
		if got := s.leavesCoresIdle(SizedEnding{Ending{WallSeconds: 100, Slurm: record}, c.nodes}); got != c.idle {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestOneTaskMustShowThatItUsesSeveralGPUs(t *testing.T) {
	l := launcherWith(slurm.Layout{Unit: slurm.GPU, GPUs: 1, OneNode: true})
	for second, want := range map[slurm.Record]string{{CPUs: 8}: string(model.DoubtUnprovenGPUs), {CPUs: 8, BusyGPUs: 1}: string(model.DoubtUnprovenGPUs), {CPUs: 8, BusyGPUs: 1.7}: "", {CPUs: 4}: ""} {
		trials := []SizedEnding{{Ending{WallSeconds: 100, Slurm: &slurm.Record{CPUs: 4}}, 1}, {Ending{WallSeconds: 60, Slurm: &second}, 2}}
		if got := l.DoubtAmong(trials).Key(); got != want {
			t.Errorf("%+v: got %q, want %q", second, got, want)
		}
		if got := l.WithWorkerPerGPU().DoubtAmong(trials).Key(); (got != "") != (second.BusyGPUs == 1) {
			t.Errorf("%+v: got %q, but only a record of idle GPUs outweighs the job's own evidence", second, got)
		}
	}
}

// The launcher is mpirun, with as many ranks as fit the script's size. The trials need not include that size.
func TestRanksThatAreFixedAtTheScriptsSize(t *testing.T) {
	for _, unit := range []slurm.Unit{slurm.Task, slurm.Node} {
		for own := 2; own <= 8; own++ {
			var trials []SizedEnding
			for _, size := range []int{1, 2, 4, 8, 16} {
				nodes := map[slurm.Unit]int{slurm.Task: 1, slurm.Node: size}[unit]
				record := &slurm.Record{Nodes: nodes, Tasks: nodes, TaskNodes: nodes}
				trials = append(trials, SizedEnding{Ending{WallSeconds: 60 + 540/float64(min(size, own)), Slurm: record}, size})
			}
			if got := launcherWith(slurm.Layout{Unit: unit, Own: own}).DoubtAmong(trials).Key(); !strings.Contains(got, fmt.Sprintf("own size, %d,", own)) {
				t.Errorf("%d of the unit %s: the doubt is %q", own, unit, got)
			}
		}
	}
}
