package doubt

import (
	"fmt"
	"math"
	"time"

	"github.com/karasu-project/karasu/model"
)

// Disagreeing studies have repeats on one size whose runtimes clearly differ.
const Disagreeing Kind = "disagreeing"

const (
	// clearRatio is the typical ratio of two runtimes from which they cannot be repeats. It is several times the usual noise.
	clearRatio = 1.5
	// historyDays is the number of days with a run on one size from which a job is a history, whose work varies anyway.
	historyDays = 7
)

// OfRepeats doubts an imported study whose repeats disagree, as when two inputs share a name or a broken script has
// ended early. The runs are those that count, so a single implausible one has already been set aside.
func OfRepeats(runs []model.Run) []Doubt {
	type setup struct {
		size       model.Configuration
		inputBytes float64
		arguments  string
	}
	var ordered []setup
	repeats, days, hasSeveralSizes := map[setup][]*model.Run{}, map[model.Configuration]map[time.Time]bool{}, false
	for i := range runs {
		r := &runs[i]
		// A search repeats its own doubtful trials, and logs and production are histories.
		if isOfTable := r.Origin == "" && (!r.Trial || r.Workload.IsPerUnit() && r.Start.IsZero()); !isOfTable || r.Outcome != model.OK {
			continue
		}
		if days[r.Configuration] == nil {
			days[r.Configuration] = map[time.Time]bool{}
		}
		if days[r.Configuration][r.Start.UTC().Truncate(24*time.Hour)] = true; len(days[r.Configuration]) >= historyDays {
			return nil
		}
		s := setup{r.Configuration, r.Workload.InputBytes, r.Workload.Arguments.Key()}
		if repeats[s] == nil {
			ordered = append(ordered, s)
		}
		repeats[s], hasSeveralSizes = append(repeats[s], r), len(days) > 1
	}

	var squares, freedom float64
	var fast, slow *model.Run
	for _, s := range ordered {
		mean, fastest, slowest := 0.0, repeats[s][0], repeats[s][0]
		for _, r := range repeats[s] {
			mean += math.Log(r.RuntimeSeconds) / float64(len(repeats[s]))
			if r.RuntimeSeconds < fastest.RuntimeSeconds {
				fastest = r
			}
			if r.RuntimeSeconds > slowest.RuntimeSeconds {
				slowest = r
			}
		}
		for _, r := range repeats[s] {
			deviation := math.Log(r.RuntimeSeconds) - mean
			squares += deviation * deviation
		}
		freedom += float64(len(repeats[s]) - 1)
		if fast == nil || slowest.RuntimeSeconds/fastest.RuntimeSeconds > slow.RuntimeSeconds/fast.RuntimeSeconds {
			fast, slow = fastest, slowest
		}
	}
	// The difference of two repeats has twice the pooled variance.
	if !hasSeveralSizes || freedom == 0 || math.Sqrt(2*squares/freedom) < math.Log(clearRatio) {
		return nil
	}
	took := func(r *model.Run) time.Duration { return r.Runtime().Round(time.Millisecond) }
	return []Doubt{{Kind: Disagreeing, Finding: fmt.Sprintf("repeats disagree: on %s, the run %s took %s, and the run %s took %s",
		fast.Configuration, fast.ID()[:shortID], took(fast), slow.ID()[:shortID], took(slow))}}
}
