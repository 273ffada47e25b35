package policy

import (
	"slices"

	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// The reasons that follow from earlier changes.
const (
	// HarmfulChange is the reason to return to the former settings.
	HarmfulChange finding.Kind = "harmful-change"
	// TriedBefore is the reason not to make a change that would otherwise be advised.
	TriedBefore finding.Kind = "tried-before"
)

// FollowUp returns what has changed about the job. The result is read-only.
func (p *Planner) FollowUp() *followup.Record {
	if p.record == nil {
		p.record = followup.Of(p.job)
	}
	return p.record
}

// harmfulChange returns the change in effect if it failed or cost more, or nil.
func (p *Planner) harmfulChange() *followup.Change {
	if c := p.FollowUp().InEffect(); c != nil && c.Harmful() {
		return c
	}
	return nil
}

// mustUndo reports whether to return from a harmful change. A costlier size is left to the choice
// among all sizes, which may find a better one than the former. Speed that the goal needs is worth its cost.
func (p *Planner) mustUndo(c *followup.Change) bool {
	if c.Verdict == followup.Failed {
		return true
	}
	limit := scaling.MaxSlowdown * c.After.Seconds
	if p.job.Deadline > 0 {
		limit = max(p.job.ApplicationSeconds()/params.PeakMargin, c.After.Seconds)
	}
	former := c.Former.Configuration
	adequate := former == p.job.Current() || !p.rules.Inadequate(former)
	return !c.OnlyOfSize() && c.Before.Seconds <= limit && adequate
}

func whyUndo(c *followup.Change) finding.Finding {
	return finding.New(HarmfulChange).With("The job has " + damage(c) + " since the change of " + day(c) + ".")
}

func damage(c *followup.Change) string {
	if c.Verdict == followup.Failed {
		return "failed"
	}
	return "cost more"
}

func day(c *followup.Change) string { return c.Start.UTC().Format("2 January") }

// Repeats returns the harmful change that made one of some settings, or nil.
func (p *Planner) Repeats(settings []finding.Setting) *followup.Change {
	return p.harmfulChangeWith(func(d history.Difference) bool {
		return !d.OfSize() && slices.Contains(settings, finding.Set(d.Key, d.After))
	})
}

// repeats returns the harmful change that advice would make again, or nil. Sizes have their own rules.
func (p *Planner) repeats(a Advice) *followup.Change {
	switch a.Action {
	case AddMemory, ReduceMemory:
		return p.harmfulChangeWith(func(d history.Difference) bool {
			return d.Key == history.KeyMachineType && d.After == a.Configuration.MachineType && d.After != a.Size.MachineType
		})
	case Autoscale:
		return p.repeatsRelease(a.Release.Settings)
	}
	return nil
}

// repeatsRelease is [Planner.Repeats] for the settings of autoscaling. A platform's own autoscaler has none.
func (p *Planner) repeatsRelease(settings []finding.Setting) *followup.Change {
	if len(settings) > 0 {
		return p.Repeats(settings)
	}
	return p.harmfulChangeWith(func(d history.Difference) bool { return d.OfAllocation() && d.After != "" })
}

func (p *Planner) harmfulChangeWith(matches func(history.Difference) bool) *followup.Change {
	for _, c := range slices.Backward(p.FollowUp().Harmful) {
		if slices.ContainsFunc(c.Differences(), matches) {
			return c
		}
	}
	return nil
}

// unlessRepeated returns advice, or the fallback if the advice was harmful before.
func (p *Planner) unlessRepeated(a, fallback Advice) Advice {
	if a.Doubt != nil && p.repeatsRelease(a.Doubt.Settings) != nil {
		a.Doubt = nil
	}
	c := p.repeats(a)
	if c == nil {
		return a
	}
	if fallback.Action == Keep {
		what := "Other executor memory"
		if a.Release != nil {
			what = "Releasing idle executors"
		}
		fallback.Reason = finding.New(TriedBefore).With(what + " is not proposed again: the job " + damage(c) + " after that change on " + day(c) + ".")
	}
	return fallback
}
