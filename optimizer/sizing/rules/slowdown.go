package rules

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// slowdown rules out a size, and smaller ones, whose latest runs have come close to the default
// limit. It compares measurements alone, since forecasts lag behind a job that grows.
func (k *Checker) slowdown(c model.Configuration) string {
	j := k.job
	if j.Deadline > 0 || k.hasNoDefaultLimit() || !cluster.Smaller(c, j.Own()) {
		return ""
	}
	for _, m := range k.slowSizes() {
		if c == m.size || cluster.Smaller(c, m.size) {
			return fmt.Sprintf("recent runs on %s took %.2f times as long as on the baseline", m.size, m.factor)
		}
	}
	return k.replayedSlowdown(c)
}

// replayedSlowdown applies the default limit to the stages of a noisy tuned job. A lucky run would
// otherwise prove a size that is too slow.
func (k *Checker) replayedSlowdown(c model.Configuration) string {
	if !k.job.Tuned() || k.job.Noise() <= params.UsualNoise || !k.forecasts.HasStages() {
		return ""
	}
	if factor := k.forecasts.ReplayedSlowdown(c); factor*params.SlowdownMargin > scaling.MaxSlowdown {
		return fmt.Sprintf("the job's stages would take %.2f times as long as on the baseline", factor)
	}
	return ""
}

type slowSize struct {
	size   model.Configuration
	factor float64
}

func (k *Checker) findSlowSizes() (out []slowSize) {
	for _, size := range k.job.TriedSizes {
		if factor := k.job.MeasuredSlowdown(size); factor*params.SlowdownMargin > scaling.MaxSlowdown {
			out = append(out, slowSize{size, factor})
		}
	}
	return out
}
