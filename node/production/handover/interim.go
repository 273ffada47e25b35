package handover

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Interim decides for a job in doubt that has no size of its own, and whose runs suggest one. A target of 0 is none.
// The job gets no size if it may have crashed on that one, since a wrong guess is ruinous either way.
func Interim(doubts []*karasuv1.Doubt, suggested *karasuv1.Configuration, targetSeconds float64) Decision {
	if suggested == nil || rationale.StepAgainst(doubts, suggested) != nil {
		return Decision{Objection: rationale.Doubtful}
	}
	d := Decision{Baseline{Size: suggested, AwaitsSearch: true, IsInterim: true}, rationale.Suggested, rationale.Doubtful}
	for _, w := range (rationale.Move{Named: suggested}).WithheldBy(doubts) {
		// A first trial may be the only one that did all the work, as in a build with a cache.
		first, size := w.GetFirstTrial(), parsed(w.GetFirstTrial().GetSize())
		isNoLarger := suggested.GetMachineType() == size.GetMachineType() && suggested.GetScaleOut() <= size.GetScaleOut()
		if hasMissedTarget := targetSeconds > 0 && first.GetRuntimeSeconds() > targetSeconds; hasMissedTarget && isNoLarger {
			d.Size, d.Origin = parsed(first.GetLargestSize()), rationale.LargestCompleted
		}
	}
	return d
}

// TrustedSize returns the slowest size that has completed, if the job may have crashed on another. It is the least likely to
// have crashed too. Otherwise the result is nil.
func TrustedSize(doubts []*karasuv1.Doubt, other *karasuv1.Configuration) *karasuv1.Configuration {
	if trusted := rationale.StepAgainst(doubts, other).GetTrustedSizes(); len(trusted) > 0 {
		return parsed(trusted[0])
	}
	return nil
}

// parsed returns a size of a doubt, or nil if that states none.
func parsed(spelled string) *karasuv1.Configuration {
	size, err := model.ParseConfiguration(spelled)
	if err != nil {
		return nil
	}
	return wire.FromConfiguration(size)
}
