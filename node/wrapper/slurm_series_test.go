package wrapper

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

// In any order of trials, a curve that flattens by itself passes, and one that a fixed number of threads ends does not.
func TestOnlyAnAbruptPlateauIsDoubted(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	l := &Launcher{}
	l.job.Site.sizing = &sizing{Layout: slurm.Layout{Unit: slurm.Core}}
	for range 200 {
		serial, communication := 0.02+0.03*random.Float64(), 0.003*random.Float64() // with less serial work, a true curve can be as abrupt
		for threads, doubtful := range map[int]bool{2: true, 4: true, 8: true, 64: false} {
			var trials []SizedEnding
			for _, doublings := range random.Perm(7) {
				used := float64(min(1<<doublings, threads))
				seconds := serial + 1/used + communication*used
				trials = append(trials, SizedEnding{Ending{StatedSeconds: seconds, Slurm: &slurm.Record{Nodes: 1}}, 1 << doublings})
			}
			if doubt := l.DoubtAmong(trials).Key(); (doubt != "") != doubtful {
				t.Fatalf("%d threads, serial share %g, communication %g: the doubt is %q", threads, serial, communication, doubt)
			}
		}
	}
}

func TestMoreTasksExplainAPlateauExceptOnGPUs(t *testing.T) {
	for unit, doubtful := range map[slurm.Unit]bool{slurm.Task: false, slurm.GPU: true} {
		l := &Launcher{}
		l.job.Site.sizing, l.Own.ScaleOut = &sizing{Layout: slurm.Layout{Unit: unit}}, 2
		var trials []SizedEnding
		for size, seconds := range map[int]float64{2: 14, 4: 13, 8: 7} {
			trials = append(trials, SizedEnding{Ending{WallSeconds: seconds, Slurm: &slurm.Record{Nodes: 1, Tasks: size, TaskNodes: 1}}, size})
		}
		if doubt := l.DoubtAmong(trials).Key(); (doubt != "") != doubtful {
			t.Errorf("%s: the doubt is %q", unit, doubt)
		}
	}
}

func TestAnIdleSecondNodeIsDoubtedHoweverTheJobScaled(t *testing.T) {
	l := &Launcher{}
	l.job.Site.sizing = &sizing{Layout: slurm.Layout{Unit: slurm.GPU}}
	var trials []SizedEnding
	for size, seconds := range map[int]float64{1: 60, 2: 49, 4: 43, 8: 43} {
		trials = append(trials, SizedEnding{Ending{WallSeconds: seconds, Slurm: &slurm.Record{Nodes: (size + 3) / 4}}, size})
	}
	if doubt := l.DoubtAmong(trials).Key(); !strings.Contains(doubt, "a second node") {
		t.Errorf("the doubt is %q", doubt)
	}
}

func TestOneSecondIsNoSpeedUp(t *testing.T) {
	l := &Launcher{}
	l.Own.ScaleOut = 4
	for first, doubtful := range map[float64]bool{4: true, 6: false} {
		trials := []SizedEnding{{Ending{WallSeconds: first, Slurm: &slurm.Record{}}, 1}, {Ending{WallSeconds: 3, Slurm: &slurm.Record{}}, 2}}
		if doubt := l.DoubtAmong(trials).Key(); (doubt != "") != doubtful {
			t.Errorf("%g s and then 3 s: the doubt is %q", first, doubt)
		}
	}
}
