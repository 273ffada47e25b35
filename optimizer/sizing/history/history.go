// Package history selects, orders and samples the runs of one job. It fits no model.
package history

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
)

// History is the comparable runs of one job, and its tuning settings if it has any.
type History struct {
	Runs []*Run
	// Baseline is the user's own configuration of a tuned job, and else zero.
	Baseline model.Configuration
	// Killed are the job's applications whose log has no end. They last until its last event.
	Killed []model.Run
	// Partial is true if Runs are only those of one Class.
	Partial bool
	Class   Class
	// Since is when the user last changed the baseline. Earlier runs prove no size.
	Since time.Time
	// Deadline is the job's stored target, and Overhead how much longer than its logged
	// runtime a run takes from submission, both in seconds.
	Deadline, Overhead float64
	// Timeout is when the job's scheduler stops a run, in seconds; 0 is never.
	Timeout float64
	// Possible, if it names a machine type, has the only sizes of it that the job's command can request.
	Possible goal.Sizes
	// PossibleIfBilled are further numbers of nodes of that type, for a job that is ranked by Slurm's bill.
	PossibleIfBilled []int
	// MinNodes and MaxNodes are the bounds that the user has set for tuning; 0 is none.
	MinNodes, MaxNodes int
	// Refused are the sizes on which the scheduler would not start a tuned run.
	Refused []model.Configuration
	// Goal is what requests about the job inherit.
	Goal goal.Stored
	// Search is zero unless the job has trials and a search.
	Search Search
	// HasLedger is true if the ledger of a tuned or observed job was read.
	HasLedger bool
}

// Search is the best size that a job's search has found.
type Search struct {
	// Size is zero while no run has met the limits.
	Size model.Configuration
	// Stopped is true if the search advises no further trial, and AtLimit if it may make none.
	Stopped, AtLimit bool
	// InputBytes is the input that it was for; 0 is unknown.
	InputBytes float64
	// Unavailable are the candidates on which no trial could be started.
	Unavailable []model.Configuration
}

// Latest returns the run that shows the job as it is: the latest completed one in production. Without any, it
// is the latest completed trial, preferably on the search's best size; else the latest run, else an empty one.
func (h History) Latest() *Run { return Latest(Chronological(h.Runs)) }

// Latest is [History.Latest] of chronological runs.
func Latest(runs []*Run) *Run {
	inProduction := func(r *Run) bool { return !r.Trial }
	onBestSize := func(r *Run) bool { return r.OnSearchedSize }
	anyTrial := func(r *Run) bool { return r.Trial }
	for _, preferred := range []func(*Run) bool{inProduction, onBestSize, anyTrial} {
		for _, r := range slices.Backward(runs) {
			if preferred(r) && r.Completed() {
				return r
			}
		}
	}
	if len(runs) == 0 {
		return &Run{}
	}
	return runs[len(runs)-1]
}

// Sizes returns the default candidates by ascending size: from a quarter to four times the
// current size, and those tried on its machine type. Sizes around a tuned job's baseline and its
// smallest size are added, and around the proportional one if a very different input is planned.
func (h History) Sizes(inputBytes float64) []model.Configuration {
	latest := h.Latest()
	current := latest.Configuration
	smallest, sizes := current, []model.Configuration{cluster.Resized(current, current.ScaleOut/scaling.MaxFactor)}
	for _, r := range h.Runs {
		if r.Configuration.MachineType != current.MachineType || r.Ignored() {
			continue
		}
		sizes = append(sizes, r.Configuration)
		if r.Chosen && r.Completed() && cluster.Smaller(r.Configuration, smallest) {
			smallest = r.Configuration
		}
	}
	own := current
	if h.Baseline.MachineType == current.MachineType {
		own = h.Baseline
	}
	doublings := math.Trunc(math.Log2(calc.Ratio(inputBytes, latest.Input())))
	proportional := float64(current.ScaleOut) * math.Exp2(doublings)
	centres := []float64{float64(current.ScaleOut), float64(own.ScaleOut), float64(smallest.ScaleOut), proportional}
	// A bare table has no current size, and no catalog adds the usual sizes of its machine type.
	if latest.Start.IsZero() && latest.Workload.Infrastructure == model.Unlabelled {
		centres = append(centres, doublingsAcross(Completed(h.Runs))...)
	}
	for _, centre := range centres {
		for _, factor := range []float64{0.25, 1.0 / 3, 0.4, 0.5, 0.625, 0.7, 0.75, 0.875, 1, 1.25, 1.5, 2, 2.5, 3, scaling.MaxFactor} {
			sizes = append(sizes, cluster.Resized(current, int(min(math.Round(centre*factor), model.MaxScaleOut))))
		}
	}
	return cluster.Distinct(sizes)
}

// doublingsAcross returns the largest size of some runs, its half, and so on down to their smallest.
func doublingsAcross(runs []*Run) (sizes []float64) {
	if len(runs) == 0 {
		return nil
	}
	measured := calc.Map(runs, func(r *Run) float64 { return float64(r.Configuration.ScaleOut) })
	for size := slices.Max(measured); size >= max(slices.Min(measured), 1); size /= 2 {
		sizes = append(sizes, size)
	}
	return sizes
}

// Chronological returns runs by start. Of those without one, the configuration with the most
// successes comes last, and so is taken for the current one. Among equals that is the smallest,
// to avoid overstating savings.
func Chronological(runs []*Run) []*Run {
	successes := map[model.Configuration]int{}
	for _, r := range runs {
		if r.Start.IsZero() && r.Outcome == model.OK {
			successes[r.Configuration]++
		}
	}
	return slices.SortedStableFunc(slices.Values(runs), func(a, b *Run) int {
		if c := a.Start.Compare(b.Start); c != 0 {
			return c
		}
		x, y := a.Configuration, b.Configuration
		return cmp.Or(successes[x]-successes[y], y.ScaleOut-x.ScaleOut, cmp.Compare(x.MachineType, y.MachineType),
			cmp.Compare(b.Outcome, a.Outcome), cmp.Compare(a.RuntimeSeconds, b.RuntimeSeconds), cmp.Compare(a.Origin, b.Origin))
	})
}

// StatesMaximum reports whether the run's size is the maximum that it was allowed, and not the peak that it reached.
// That is so in Glue's list of runs.
func (r *Run) StatesMaximum() bool {
	return r.Dynamic() && r.Origin == "" && cluster.PlatformOf(r.Workload.Infrastructure).Name == cluster.Glue
}

// LeavesMaximumUnused reports whether a run that states its maximum held under half of it. Its peak is unknown.
func (r *Run) LeavesMaximumUnused() bool { return r.StatesMaximum() && r.HeldShare < 0.5 }

// MergePeaks applies [job.MergePeaks] with the maxima that the runs' logs state.
func MergePeaks(runs []*Run) {
	runs = calc.Filter(runs, func(r *Run) bool { return r.Dynamic() && !r.StatesMaximum() })
	plain := Plain(runs)
	job.MergePeaks(plain, func(i int) (limit int, known bool) {
		if !runs[i].Logged() {
			return 0, false
		}
		return runs[i].Log.MaxExecutors, true
	})
	for i, r := range runs {
		if r.Origin == "" {
			r.storedID = r.StoredID()
		}
		r.Run = plain[i]
	}
}

// WithSearch returns the history with the result of the job's search. It changes the runs.
func (h History) WithSearch(s Search) History {
	h.Search = s
	best := s.Size
	if completed := Completed(h.Runs); best == (model.Configuration{}) && len(completed) > 0 {
		best = calc.MinBy(completed, func(r *Run) float64 { return r.RuntimeSeconds }).Configuration
	}
	for _, r := range h.Runs {
		r.OnSearchedSize = r.Configuration == best
	}
	return h
}

// WithoutSearch undoes [History.WithSearch].
func (h History) WithoutSearch() History {
	h.Search = Search{}
	for _, r := range h.Runs {
		r.OnSearchedSize = false
	}
	return h
}

// IsTuning reports whether the job is under tuning, and has a run that was no trial of a search.
func (h History) IsTuning() bool {
	return h.Baseline != model.Configuration{} && slices.ContainsFunc(h.Runs, func(r *Run) bool { return !r.Trial })
}

// Production returns the runs that were no trials of a search.
func Production(runs []*Run) []*Run { return calc.Filter(runs, func(r *Run) bool { return !r.Trial }) }
