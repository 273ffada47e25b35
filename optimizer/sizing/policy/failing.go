package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// FailingSize is the reason not to keep a size on which the job's latest runs have all failed.
const FailingSize finding.Kind = "failing-size"

// unlessFailing replaces advice to keep or to shrink such a size. If nothing shows the cause, the job returns
// to the nearest larger size that has worked in production. Two failures alone may be a run and its retry.
func (p *Planner) unlessFailing(advice Advice, candidates []model.Configuration) Advice {
	j, now := p.job, p.job.Current()
	cause := j.WhyFailing()
	if cause == "" || advice.Action != Keep && advice.Action != Shrink {
		return advice
	}
	failures := j.LatestFailures()
	hasWorked := func(c model.Configuration) bool {
		completed := history.Completed(history.Production(j.On(c)))
		return cluster.Smaller(now, c) && len(completed) > 0 && len(j.Unrecovered(c)) == 0
	}
	larger := calc.Filter(candidates, hasWorked)
	mayBeTooSmall := len(failures) > params.ConclusiveFailures && !slices.ContainsFunc(failures, (*history.Run).Logged)
	if mayBeTooSmall && len(larger) > 0 {
		return advise(Grow, calc.MinBy(larger, j.Cores), finding.New(FailingSize).With("This size has worked before, and "+cause+"."))
	}
	return advise(None, now, finding.New(FailingSize).With("Find the cause first: "+cause+"."))
}
