package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/sim/years/lives"
)

func lateJob() *lives.Life {
	return lives.Formula(1, 8, 20, 2700, func(_ int, n float64) float64 { return 200 + 27000/n })
}

func oversizedJob() *lives.Life {
	return lives.Formula(1, 32, 25, 5400, func(_ int, n float64) float64 { return 1500 + 20000/n })
}

func withCrashes(l *lives.Life, days ...int) *lives.Life {
	for _, day := range days {
		l.Days[day].Crashes = true
	}
	return l
}

func workingOnlyOn(l *lives.Life, minNodes, maxNodes int) *lives.Life {
	for day := range l.Days {
		for size, c := range l.Sizes {
			l.Days[day].Typical[size].Fails = c.ScaleOut < minNodes || c.ScaleOut > maxNodes
		}
	}
	return l
}

// finalNodes returns the median size of the last five runs, which passes over a control run.
func finalNodes(r *lives.Record) int {
	var latest []int
	for _, choice := range r.Choices[len(r.Choices)-5:] {
		latest = append(latest, r.Sizes[choice.Size].ScaleOut)
	}
	slices.Sort(latest)
	return latest[len(latest)/2]
}

func TestAFailedTrialIsTestedOnceMore(t *testing.T) {
	for _, c := range []struct {
		name                     string
		life                     *lives.Life
		lost, minNodes, maxNodes int
		// blockedBy is in the last reason, with the remedy.
		blockedBy string
	}{
		{"a late job grows after a crash", withCrashes(onMPI(lateJob()), 1), 1, 12, 13, ""},
		{"an oversized job shrinks after a crash", withCrashes(oversizedJob(), 1), 1, 6, 7, ""},
		{"failures on large sizes lead downwards", workingOnlyOn(lateJob(), 1, 12), 2, 12, 12, ""},
		{"a second failure confirms a limit", workingOnlyOn(oversizedJob(), 20, 128), 2, 20, 20, "August failed on 16x"},
		{"a late job with fixed ranks gives up", workingOnlyOn(onMPI(lateJob()), 8, 8), 2, 8, 8, "the run of 6 August failed on"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, lost := mustTune(t, c.life), 0
			for _, choice := range r.Choices {
				if choice.Verdict == "lost" {
					lost++
				}
			}
			if nodes := finalNodes(r); lost != c.lost || nodes < c.minNodes || nodes > c.maxNodes {
				t.Errorf("the job loses %d runs, and ends on %d nodes:\n%s", lost, nodes, traceLife(r))
			}
			reason := r.Choices[len(r.Choices)-1].Reason
			namesRunAndRemedy := strings.Contains(reason, c.blockedBy) && strings.Contains(reason, "tune resume")
			if c.blockedBy != "" && !namesRunAndRemedy {
				t.Errorf("the last reason is %q", reason)
			}
		})
	}
}

func TestOneCrashKeepsNoJobLate(t *testing.T) {
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			l := drawLateJob(seed)
			for day := range l.Days { // the job is late from the start
				l.Days[day].Typical = l.Days[len(l.Days)-1].Typical
			}
			l.Days = l.Days[:20]
			r := mustTune(t, withCrashes(l, 1+int(seed%2)))
			if last := l.Days[len(l.Days)-1]; last.Typical[finalNodes(r)-1].Seconds > last.TargetSeconds {
				t.Errorf("the job stays late:\n%s", traceLife(r))
			}
		})
	}
}

func TestAFaultOfTwoNightsIsNotBlamedOnAnEnlargedSize(t *testing.T) {
	l := withCrashes(lateJob(), 9, 12, 13)
	for day := range l.Days {
		l.Days[day].InputBytes = 64 << 30
	}
	if r := mustTune(t, l); lives.Score(r).Suspended || finalNodes(r) < 12 {
		t.Errorf("the job is late afterwards:\n%s", traceLife(r))
	}
}
