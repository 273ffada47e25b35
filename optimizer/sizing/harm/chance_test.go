package harm

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// daily returns an attempt for each letter. On the baseline, b succeeds and B fails. On one chosen
// size, a dot succeeds, F fails, G fails with twice the input, and M runs out of memory.
func daily(record string, inputBytes float64) (attempts []*Attempt) {
	for day, letter := range record {
		a := &Attempt{Result: Failed, Seconds: 600, InputBytes: inputBytes, Start: time.Date(2026, time.March, 1+day, 2, 0, 0, 0, time.UTC)}
		a.Configuration = model.Configuration{MachineType: "m5.xlarge", ScaleOut: 8}
		a.Baseline = letter == 'b' || letter == 'B'
		a.Chosen, a.Deadline, a.OutOfMemory = !a.Baseline, 1000, letter == 'M'
		if a.Baseline {
			a.Configuration.ScaleOut = 16
		}
		switch letter {
		case 'b', '.':
			a.Result = Succeeded
		case 'G':
			a.InputBytes *= 2
		}
		attempts = append(attempts, a)
	}
	return attempts
}

func TestAFailureIsWeighedAgainstTheJobsOwnRate(t *testing.T) {
	const threeIn20 = "Fb........Fb........Fb."
	for _, c := range []struct {
		name, record                   string
		inputBytes                     float64
		harmed, excused, suspendedRuns int
	}{
		{"untested", "b...Fb", 0, 1, 0, 0},
		{"refuted", "bFbbb.", 0, 0, 1, 0},
		{"the size has done that input", "b...Fb", 1e9, 0, 1, 0},
		{"the size has only done less", "b...Gb...", 1e9, 1, 0, 0},
		{"a known cause", "b...Mb...", 1e9, 1, 0, 0},
		{"the test fails", "b...FbFb.", 1e9, 2, 0, 0},
		{"a possible weekly peak", "b.Fb.....Fb.", 0, 2, 0, 0},
		{"a week apart with the usual input", "b.Fb.....Fb.", 1e9, 0, 2, 0},
		{"three of a job that never failed", strings.Repeat("b", 150) + threeIn20, 0, 3, 0, 58},
		{"three of a job that often fails", strings.Repeat("B"+strings.Repeat("b", 29), 5) + threeIn20, 0, 0, 3, 0},
		{"three of a job that was broken once", "BBBBB" + strings.Repeat("b", 250) + threeIn20, 0, 3, 0, 58},
		{"five by chance wait for the first to expire", strings.Repeat("Bbbbbbbbbb", 9) + strings.Repeat("..........Fb", 5), 1e9, 0, 5, 11},
	} {
		s := Judge(daily(c.record, c.inputBytes), nil)
		if s.Harmed != c.harmed || s.Excused != c.excused || s.SuspendedRuns != c.suspendedRuns {
			t.Errorf("%s: got %+v, want %d misses, %d excused and %d suspended runs", c.name, s, c.harmed, c.excused, c.suspendedRuns)
		}
	}
}

func TestNoFailureRateExceedsTheBoundWithExcuses(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 91))
		rate, record := 0.3*random.Float64(), "b"
		for range 150 {
			success, failure := ".", "F"
			if s := Judge(daily(record, float64(seed%2)), nil); s.Suspension != "" || s.Fallback != NoFallback {
				success, failure = "b", "B"
			}
			if random.Float64() < rate {
				record += failure
			} else {
				record += success
			}
			if strings.Count(record[max(0, len(record)-params.HarmWindow):], "F") > params.MaxWithExcused {
				t.Fatalf("seed %d: %s", seed, record)
			}
		}
	}
}
