package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

// Action is the kind of a piece of advice. The values are part of the API.
type Action string

// The actions. None is given where Karasu cannot tell, and Keep where the job is well sized.
const (
	None         Action = "none"
	Keep         Action = "keep"
	Shrink       Action = "shrink"
	Grow         Action = "grow"
	Switch       Action = "switch"
	AddMemory    Action = "add-memory"
	ReduceMemory Action = "reduce-memory"
	Autoscale    Action = "autoscale"
	IdleTimeout  Action = "idle-timeout"
	Undo         Action = "undo"
)

// Advice is the one change to make next.
type Advice struct {
	Action Action
	// Size is the proposed size, and Configuration the same with the proposed executor memory.
	Size, Configuration model.Configuration
	Reason              finding.Finding
	// Release is set for the actions that free idle workers. Alternative is then
	// what would be advised without it, if that is a change.
	Release     *Release
	Alternative *Advice
	// Doubt is a release that may save money, but whose effect cannot be predicted.
	Doubt *finding.Finding
}

// Choice is a configuration as advice without an action or a reason.
func Choice(c model.Configuration) Advice { return Advice{Size: c, Configuration: c} }

func advise(action Action, c model.Configuration, reason finding.Finding) Advice {
	return Advice{Action: action, Size: c, Configuration: c, Reason: reason}
}

// Backtest replays the job's runs under a piece of advice. It returns nil unless the job is a batch job in production.
func (p *Planner) Backtest(a Advice) *backtest.Result {
	change := backtest.Change{Size: a.Size, Priced: a.Configuration}
	if a.Release != nil {
		change.Effect = a.Release.on
	}
	return p.tester.Run(change)
}

// Advise picks one change that is safe for every run. Size and memory never change together:
// fewer executors each hold more data, so the measured peak would no longer apply.
func (p *Planner) Advise(candidates []model.Configuration) Advice {
	return p.unlessFailing(p.undoOrImprove(candidates), candidates)
}

func (p *Planner) undoOrImprove(candidates []model.Configuration) Advice {
	harmful := p.harmfulChange()
	if _, searched := p.searched(candidates); harmful == nil || searched || !p.job.Tunable() {
		return p.improve(candidates)
	}
	former := harmful.Former.Configuration
	if p.mustUndo(harmful) && slices.Contains(candidates, former) {
		return advise(Undo, former, whyUndo(harmful))
	}
	advice := p.improve(candidates)
	if advice.Configuration == former && former != p.job.Current() && advice.Release == nil {
		advice.Reason = whyUndo(harmful)
	}
	return advice
}

func (p *Planner) improve(candidates []model.Configuration) Advice {
	j, now := p.job, p.job.Current()
	m := memory.Assess(j, p.use, 0)
	changeMemory := func(action Action) Advice {
		return Advice{Action: action, Size: now, Configuration: m.Apply(now), Reason: m.Reason}
	}
	switch {
	case m.Need == memory.GPUExhausted:
		return advise(None, now, m.Reason)
	case m.Need == memory.Exhausted:
		return changeMemory(AddMemory)
	case j.Runs() == 0:
		return advise(None, now, finding.New(finding.NoSuccess))
	case j.Obstacle().Exists():
		return advise(None, now, j.Obstacle().Finding())
	}
	if r, found := p.replaceOutgrown(candidates); found {
		return p.adviseReplacement(r)
	}
	if cause := j.WhyTooSmall(now); cause != "" {
		return advise(None, now, finding.New(Outgrown).With("No allowed size is known to work: "+cause+"."))
	}
	if result, searched := p.searched(candidates); searched {
		return p.adviseSearched(result)
	}
	if p.holds(now) {
		return p.adviseHeld()
	}
	advice := p.resize(candidates)
	switch {
	case p.rules.Inadequate(now) || !slices.Contains(candidates, now):
		return advice
	case m.Need == memory.Tight && p.repeats(changeMemory(AddMemory)) == nil:
		return changeMemory(AddMemory)
	case m.Need == memory.Spare && p.lessMemoryIsCheaper(m.Apply(now), advice.Size):
		advice = p.unlessRepeated(changeMemory(ReduceMemory), advice)
	}
	return p.unlessRepeated(p.preferRelease(advice), advice)
}

// lessMemoryIsCheaper reports whether smaller executors save enough, and more than a resize.
func (p *Planner) lessMemoryIsCheaper(smaller, resized model.Configuration) bool {
	now := p.job.Current()
	usd := p.job.Price(smaller, p.forecasts.Held(now), p.forecasts.Of(now).Seconds)
	return usd != nil && *usd < min(p.forecasts.Cost(resized), (1-params.MinMemorySaving)*p.forecasts.Cost(now))
}

func (p *Planner) resizeWithinLimits(candidates []model.Configuration) Advice {
	now, chosen := p.job.Current(), p.choose(candidates)
	furtherOverBudget := p.rules.OverBudget(chosen) && p.forecasts.Cost(chosen) > p.forecasts.Cost(now)
	needlesslyDearer := furtherOverBudget && p.rules.Check(now, rules.Veto) == nil
	isWorse := p.LaterThanNow(chosen) || needlesslyDearer
	if isWorse && slices.Contains(candidates, now) {
		chosen = now
	}
	switch {
	case chosen != now:
		return advise(actionTo(now, chosen), chosen, p.whyChange(candidates, chosen))
	case p.rules.Inadequate(now) && p.riskAccepted(now):
		return p.adviseSearched(now)
	case p.rules.Inadequate(now) && p.rules.MissesBudget(now):
		return advise(None, now, finding.New(finding.BudgetUnmet).With("No allowed size is likely enough to meet the job's budget."))
	case p.rules.Inadequate(now):
		return advise(None, now, p.whyDeadlineUnmet(candidates))
	}
	return p.keep(candidates)
}

func (p *Planner) whyDeadlineUnmet(candidates []model.Configuration) finding.Finding {
	best := p.closest(candidates)
	reason := finding.New(finding.DeadlineUnmet, p.rules.Limit(), float64(best.ScaleOut), p.slowSeconds(best))
	var sentences []string
	if refusals := p.job.Refusals(); best.MachineType != p.job.Current().MachineType {
		sentences = append(sentences, "Its machine type is "+best.MachineType+".")
	} else if len(refusals) > 0 {
		sentences = append(sentences, "Note that "+refusals[0]+".")
	}
	if remedy := p.SearchForTimelySize(); remedy != "" {
		sentences = append(sentences, strings.ToUpper(remedy[:1])+remedy[1:]) // a full stop would be copied with the command
	}
	return reason.With(strings.Join(sentences, " "))
}

// actionTo returns the action that leads from one configuration to another.
func actionTo(now, chosen model.Configuration) Action {
	switch {
	case chosen == now:
		return Keep
	case chosen.MachineType != now.MachineType:
		return Switch
	case cluster.Smaller(chosen, now):
		return Shrink
	}
	return Grow
}

func (p *Planner) whyChange(candidates []model.Configuration, chosen model.Configuration) finding.Finding {
	now := p.job.Current()
	switch {
	case p.usuallyLate(now) && !p.usuallyLate(chosen) && p.rules.Inadequate(chosen):
		return finding.New(LessLate).With(fmt.Sprintf("No size is %.0f%% likely to finish within %s, but a typical run on this one does.",
			100*p.job.Confidence, finding.Seconds(p.job.Deadline)))
	case p.rules.OnlyBudgetLimits() && !p.rules.Inadequate(chosen):
		return p.whyWithinBudget(chosen)
	case p.rules.Check(now, rules.Veto) != nil || p.rules.Inadequate(chosen):
		return finding.New(finding.UnsafeNow)
	case p.job.Deadline > 0 && chosen == p.job.Own() && p.rules.InTime(chosen) < p.job.Confidence:
		return finding.New(Punctual).With("It is the job's own size, and all of its runs have met the target.")
	case p.job.Deadline > 0:
		return finding.New(finding.Deadline, p.rules.Limit(), p.slowSeconds(now)).With(p.describeVetoed(candidates, chosen))
	}
	return finding.New(finding.Cheapest, p.rules.Limit())
}

// slowSeconds returns how long a slow run on a size takes. If only stored runs make the size late, it is the slowest of those.
func (p *Planner) slowSeconds(c model.Configuration) float64 {
	seconds := p.forecasts.Of(c).High
	if seconds > p.job.ApplicationSeconds() {
		return seconds
	}
	for _, r := range calc.Filter(p.tester.Replay(c), backtest.Replayed.Late) {
		seconds = max(seconds, r.Seconds)
	}
	return seconds
}

// keep says what holds an adequate job at its size.
func (p *Planner) keep(candidates []model.Configuration) Advice {
	j, now := p.job, p.job.Current()
	because := func(kind finding.Kind, figures ...float64) Advice {
		return advise(Keep, now, finding.New(kind, figures...))
	}
	if p.rules.OnlyBudgetLimits() {
		return advise(Keep, now, finding.New(WithinBudget).With("It meets the budget, and no other allowed size saves enough to be worth a change."))
	}
	if p.rules.FailedBelowCurrent() {
		return because(finding.FailureBound, scaling.MinSaving, p.rules.Limit())
	}
	switch vetoes := p.decisiveVetoes(candidates); {
	case vetoes[rules.Barrier] != nil:
		return because(finding.Barrier)
	case vetoes[rules.Unfinished] != nil:
		return advise(Keep, now, finding.New(finding.UnfinishedBound).With("For example, "+vetoes[rules.Unfinished].Reason+"."))
	case vetoes[rules.Disk] != nil:
		return because(finding.DiskBound)
	case vetoes[rules.Memory] != nil:
		return because(finding.MemoryBound)
	case vetoes[rules.Backtest] != nil:
		return because(finding.PeakBound)
	case p.forecasts.Basis() == forecast.FromPrior && len(j.TriedSizes) == 1:
		return advise(None, now, p.whyNoStages())
	case now.ScaleOut <= j.Platform().MinWorkers(now):
		return because(finding.Smallest)
	}
	if reason, found := p.whyNotCheaper(candidates); found {
		return advise(Keep, now, reason)
	}
	return because(finding.NoSaving, scaling.MinSaving, p.rules.Limit())
}

func (p *Planner) whyNoStages() finding.Finding {
	if latest := p.job.Latest; latest.Logged() && latest.Log.LostEvents {
		return facts.Obstacle{Kind: facts.LostEvents}.Finding()
	}
	return finding.New(finding.NoStages)
}

// decisiveVetoes returns, by rule, the first veto of a candidate that would otherwise have been advised.
func (p *Planner) decisiveVetoes(candidates []model.Configuration) map[rules.Name]*rules.Objection {
	out, worthwhile := map[rules.Name]*rules.Objection{}, (1-scaling.MinSaving)*p.forecasts.Cost(p.job.Current())
	for _, c := range candidates {
		if p.forecasts.Cost(c) >= worthwhile || p.rules.Check(c, rules.Caution) != nil || p.rules.InTime(c) < p.job.Confidence {
			continue
		}
		if veto := p.rules.Check(c, rules.Veto); veto != nil {
			out[veto.Rule] = cmp.Or(out[veto.Rule], veto)
		}
	}
	return out
}
