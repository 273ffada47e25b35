package lives

import (
	"cmp"
	"math"

	"github.com/karasu-project/karasu/node/sim/years"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A job is stuck if stuckRuns of stuckWindow runs are late or lost needlessly.
const stuckRuns, stuckWindow = 15, 20

// savingTolerance is the share of the untuned cost by which a true saving may be outside its stated range.
const savingTolerance = 0.0025

// Result compares a life with the truth.
type Result struct {
	Name string `json:"name"`
	Kind Kind   `json:"kind"`
	Goal Goal   `json:"goal"`
	Runs int    `json:"runs"`
	// Bill is the cost plus the price of late and lost runs, as a multiple of the clairvoyant's.
	Bill float64 `json:"bill"`
	// Needless counts the late or lost runs that the clairvoyant avoids.
	Needless int  `json:"needless"`
	Stuck    bool `json:"stuck"`
	// Harmed counts the late or lost runs that the baseline avoids, and OverBound is true if too many were close together.
	Harmed    int  `json:"harmed"`
	OverBound bool `json:"over_bound"`
	Suspended bool `json:"suspended"`
	// Reversals counts the changes of direction among the sizes other than the baseline.
	Reversals int `json:"reversals"`
	// Savings counts the stated savings, and TrueSavings those whose range has the truth.
	Savings     int `json:"savings"`
	TrueSavings int `json:"true_savings"`
}

// Score compares a life that has been run with what would have happened on other sizes.
func Score(r *Record) Result {
	out := Result{Name: r.Name, Kind: r.Kind, Goal: r.Goal, Runs: len(r.Days), Reversals: r.reversals()}
	needless, harmed := make([]bool, len(r.Days)), make([]bool, len(r.Days))
	var billUSD, bestUSD float64
	for day, choice := range r.Choices {
		d := &r.Days[day]
		best, unitUSD := r.clairvoyant(d)
		bill := func(size int) float64 {
			return d.cost(size) + unitUSD*(latePrice*indicator(r.Bad(day, size))+indicator(d.Typical[size].Fails))
		}
		billUSD += bill(choice.Size)
		bestUSD += bill(best)
		isBad := r.Bad(day, choice.Size)
		needless[day], harmed[day] = isBad && !r.Bad(day, best), isBad && !r.Bad(day, r.Baseline)
		out.Suspended = out.Suspended || choice.State == "suspended"
	}
	out.Bill, out.Needless = billUSD/bestUSD, years.WorstWindow(needless, len(needless))
	out.Stuck = years.WorstWindow(needless, stuckWindow) >= stuckRuns
	out.Harmed = years.WorstWindow(harmed, len(harmed))
	out.OverBound = years.WorstWindow(harmed, years.HarmWindow) > years.MaxHarmed
	for _, status := range r.statements {
		if wasTuned, isTrue := r.checkSaving(status); wasTuned {
			out.Savings++
			out.TrueSavings += int(indicator(isTrue))
		}
	}
	return out
}

// Best returns the clairvoyant's size on a day.
func (l *Life) Best(day int) int {
	best, _ := l.clairvoyant(&l.Days[day])
	return best
}

func (r *Record) reversals() (count int) {
	previous, direction := 0, 0
	for _, choice := range r.Choices {
		nodes := r.Sizes[choice.Size].ScaleOut
		if choice.Size == r.Baseline || nodes == previous {
			continue
		}
		if previous > 0 {
			next := cmp.Compare(nodes, previous)
			count += int(indicator(next == -direction))
			direction = next
		}
		previous = nodes
	}
	return count
}

// checkSaving compares a stated saving with the truth of the runs that it covers.
func (r *Record) checkSaving(status *karasuv1.TuningStatus) (wasTuned, isTrue bool) {
	var savedUSD, untunedUSD float64
	for day, run := range status.GetHistory() {
		d, size := &r.Days[day], r.Choices[day].Size
		untunedUSD += d.cost(r.Baseline)
		wasTuned = wasTuned || size != r.Baseline
		if run.BaselineCostUsd != nil {
			savedUSD += indicator(!d.Typical[size].Fails)*d.cost(r.Baseline) - d.cost(size)
		}
	}
	stated := status.GetSavings()
	return wasTuned, math.Abs(stated.GetSavedUsd()-savedUSD) <= stated.GetMarginUsd()+savingTolerance*untunedUSD
}
