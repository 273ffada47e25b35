package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// GrowthLimits returns a clause for users on the limit that keeps a late job from a clearly faster size, if there is one.
func (k *Checker) GrowthLimits() []string {
	j, h := k.job, k.job.History
	limit := cluster.Resized(j.Own(), min(scaling.MaxFactor*j.Own().ScaleOut, model.MaxScaleOut))
	clause := fmt.Sprintf("tuning gives a job at most %d times its own size; choose a larger size in the job's command, or with karasu tune pin", scaling.MaxFactor)
	boundsComeFirst := h.MaxNodes > 0 && k.growsTooFar(cluster.Resized(limit, h.MaxNodes+1)) == ""
	if boundsComeFirst {
		limit = cluster.Resized(limit, h.MaxNodes)
		clause = fmt.Sprintf("the job's bounds allow a size of at most %d; raise that limit with karasu tune bounds --max-nodes", h.MaxNodes)
	}
	beyond := cluster.Resized(limit, min(params.MaxUnprovenGrowth*limit.ScaleOut, model.MaxScaleOut))
	isExcluded := boundsComeFirst || k.growsTooFar(beyond) != ""
	isPossible := j.Listed.Admits(beyond) && k.CanStart(beyond) && k.passesUpturn(beyond) == ""
	hasNoRoomLeft := params.ClearlySlower*j.Cores(j.Current()) >= j.Cores(limit) || h.MinNodes > limit.ScaleOut
	wouldHelp := params.ClearlySlower*k.forecasts.Of(beyond).Seconds < k.forecasts.Of(j.Current()).Seconds
	if !j.Latest.Late || !isExcluded || !isPossible || !hasNoRoomLeft || !wouldHelp {
		return nil
	}
	return []string{clause}
}
