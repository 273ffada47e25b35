package rules

import (
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/internal/sizing/cluster"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/seq"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

// BoundsForLateJob returns the smallest and the largest size that the user's bounds add to the default limit on growth.
// A maximum may be meant only as a cap, so it adds none until the job has reached that limit, and is late there too.
func (k *Checker) BoundsForLateJob() []model.Configuration {
	j, h := k.job, k.job.History
	limit := k.defaultGrowthLimit()
	largest := cluster.Resized(limit, max(h.MinNodes, h.MaxNodes))
	if !cluster.Smaller(limit, largest) || !j.Tuned() || j.Deadline == 0 || !k.Inadequate(j.Own()) {
		return nil
	}
	if h.MinNodes > limit.ScaleOut {
		return []model.Configuration{cluster.Resized(limit, h.MinNodes), largest}
	}
	isUsuallyLate := k.forecasts.Of(limit).Seconds > j.ApplicationSeconds()
	lateRuns := seq.Count(seq.Last(j.On(limit), params.RecentRuns), func(r *history.Run) bool { return r.Late })
	isLateThere := isUsuallyLate || lateRuns >= params.ConclusiveFailures
	if !isLateThere || !k.isNear(k.largestTried(), limit) {
		return nil
	}
	return []model.Configuration{cluster.Resized(limit, limit.ScaleOut+1), largest}
}

func (k *Checker) defaultGrowthLimit() model.Configuration {
	own := k.job.Own()
	return cluster.Resized(own, min(scaling.MaxFactor*own.ScaleOut, model.MaxScaleOut))
}

// isNear reports whether a size is so close to a limit that the rest could not make it clearly faster.
func (k *Checker) isNear(c, limit model.Configuration) bool {
	return params.ClearlySlower*k.job.Cores(c) >= k.job.Cores(limit)
}

func (k *Checker) boundsReach(c model.Configuration) bool {
	added := k.BoundsForLateJob()
	return len(added) > 0 && k.job.Cores(c) <= k.job.Cores(added[len(added)-1])
}

// GrowthLimits returns a clause for users on the limit that keeps a late job from a clearly faster size, if there is one.
func (k *Checker) GrowthLimits() []string {
	j, h := k.job, k.job.History
	limit := k.defaultGrowthLimit()
	clause := fmt.Sprintf("tuning gives a job at most %d times its own size", scaling.MaxFactor)
	if nodes := cmp.Or(h.MaxNodes, max(h.MinNodes, limit.ScaleOut)); h.MaxNodes > 0 || nodes > limit.ScaleOut {
		limit, clause = cluster.Resized(limit, nodes), fmt.Sprintf("the job's bounds allow a size of at most %d", nodes)
	}
	beyond := cluster.Resized(limit, min(params.MaxUnprovenGrowth*limit.ScaleOut, model.MaxScaleOut))
	isExcluded := h.MaxNodes > 0 || k.growsTooFar(beyond) != ""
	isPossible := j.Listed.Admits(beyond) && k.CanStart(beyond) && k.passesUpturn(beyond) == ""
	wouldHelp := params.ClearlySlower*k.forecasts.Of(beyond).Seconds < k.forecasts.Of(j.Current()).Seconds
	if !j.Latest.Late || !isExcluded || !isPossible || !k.isNear(j.Current(), limit) || !wouldHelp {
		return nil
	}
	return []string{clause + "; raise that limit with karasu tune bounds --max-nodes"}
}
