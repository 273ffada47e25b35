package tuning

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// mishap is what a simulated scheduler or cluster does to a run.
type mishap int

const (
	crash mishap = iota
	cancellation
	killedWrapper
	vanishes
	overruns
	preemption
	mishaps
	noMishap
)

// suffer changes a report of success. It returns false if no report is ever sent.
func suffer(r *karasuv1.FinishRunRequest, m mishap) bool {
	switch m {
	case crash:
		r.Result, r.RuntimeSeconds = failed, 60
	case cancellation:
		r.Result, r.RuntimeSeconds = cancelled, 900
	case killedWrapper:
		r.Result, r.RuntimeSeconds, r.Note = unknown, 0, "karasu run was killed"
	case overruns:
		r.RuntimeSeconds = 1300
	case preemption:
		r.Result = excused
	}
	return m != vanishes
}

// TestHarmIsBounded keeps its own record of the harm, including what the daemon never hears of.
func TestHarmIsBounded(t *testing.T) {
	tuned, harmed := 0, 0
	for seed := range uint64(24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			d, random := newDaily(t), rand.New(rand.NewPCG(seed, 1))
			rate, calm := []float64{0.04, 0.25, 1}[seed%3], random.IntN(25)
			var record string // one letter per run: x is lost or late, e excused
			var delayed []*karasuv1.FinishRunRequest
			for n := range 90 {
				if random.IntN(4) == 0 { // a retry or a backfill, while the previous run may still be running
					d.now = d.now.Add(time.Minute - 24*time.Hour)
				}
				switch random.IntN(40) {
				case 0:
					d.factor = 0.5 + random.Float64()
				case 1:
					d.request.Baseline.ScaleOut++
				case 2, 3:
					d.restart()
				}
				r, m := d.begin(""), noMishap
				r.RuntimeSeconds *= math.Exp(0.03 * random.NormFloat64())
				chosen := !proto.Equal(r.GetConfiguration(), d.request.GetBaseline())
				if chosen && n >= calm && random.Float64() < rate {
					if m = mishap(seed / 3); m >= mishaps {
						m = mishap(random.IntN(int(mishaps)))
					}
				}
				if suffer(r, m) {
					delayed = append(delayed, r)
				}
				delayed = slices.DeleteFunc(delayed, func(r *karasuv1.FinishRunRequest) bool { return random.IntN(6) > 0 && d.finish(r) != nil })
				switch {
				case !chosen:
					record += "."
				case m == preemption:
					record += "e"
				case m != noMishap || r.GetRuntimeSeconds() > 1200:
					record, harmed = record+"x", harmed+1
				default:
					record, tuned = record+"+", tuned+1
				}
				window := record[max(0, len(record)-60):]
				if lost := strings.Count(window, "x"); lost > 3 || lost+strings.Count(window, "e") > 5 {
					t.Fatalf("%s\n%s", record, table(d.get()))
				}
			}
		})
	}
	if !t.Failed() && (tuned < 400 || harmed < 24) {
		t.Errorf("only %d good and %d harmed runs on tuned sizes", tuned, harmed)
	}
}

func TestOnlyAFailureWithoutAKnownCauseIsTestedAgain(t *testing.T) {
	for note, wantExcused := range map[string]uint32{"Slurm job 7 failed with exit code 1": 1, "Slurm job 7 ended as OUT_OF_MEMORY": 0} {
		d := newDaily(t)
		d.days(1)
		trial := d.begin(stateTrial)
		trial.Result, trial.RuntimeSeconds, trial.Note = failed, 60, note
		d.finish(trial)
		status := d.days(14)
		isTested := slices.ContainsFunc(status.GetHistory()[2:], func(e *karasuv1.TunedRun) bool {
			return e.GetConfiguration().GetScaleOut() <= trial.GetConfiguration().GetScaleOut()
		})
		if isTested != (wantExcused == 1) || status.GetExcusedRuns() != wantExcused || status.GetHarmedRuns() != 1-wantExcused {
			t.Errorf("%s:\n%s", note, table(status))
		}
	}
}
