package advice

import (
	"cmp"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	day = 24 * time.Hour
	// Month is as cloud providers bill it.
	Month = 730 * time.Hour
	// A schedule needs a week of runs, or a migration or a day of tests would pass for one. Runs
	// that are maxInterval apart, as of a quarterly job, still belong to it.
	minScheduleSpan = 6*day - 4*time.Hour
	maxInterval     = 95 * day
)

// lastMonth returns the runs of the job's last [params.SpendDays], and how many times they recur
// in a month. That is 0 if they show no schedule.
func lastMonth(j *sizing.Assessment) (recent []*history.Run, times float64) {
	runs := slices.DeleteFunc(history.Chronological(j.History.Runs), func(r *history.Run) bool { return r.Start.IsZero() })
	if len(runs) == 0 {
		return nil, 0
	}
	last := runs[len(runs)-1].Start
	i := slices.IndexFunc(runs, func(r *history.Run) bool { return last.Sub(r.Start) < params.SpendDays*day })
	n, span := float64(len(runs)-i), last.Sub(runs[i].Start)
	if i > 0 {
		// The runs cover the time since the one before them, unless the job resumed after a pause.
		if gap := runs[i].Start.Sub(runs[i-1].Start); gap < Month+2*day || span < minScheduleSpan && gap < maxInterval {
			return runs[i:], Month.Hours() / (span + gap).Hours()
		}
	}
	if n < 3 || span < minScheduleSpan {
		return nil, 0
	}
	return runs[i:], Month.Hours() / span.Hours() * (n - 1) / n
}

// runsPerMonth returns how often the job succeeds, or nil if its runs show no schedule.
func runsPerMonth(j *sizing.Assessment) *float64 {
	recent, times := lastMonth(j)
	if times == 0 {
		return nil
	}
	isExceptional := func(r *history.Run) bool {
		return r.Outcome != j.Latest.Outcome || r.Verdict.Is(history.OtherContext, history.Excused, history.Forgiven, history.Backfill)
	}
	return new(times * float64(len(slices.DeleteFunc(recent, isExceptional))))
}

// addSavings adds the saving of a typical run, and the monthly figures: the sum of the last month's
// runs at the current size, and the share of the completed ones' cost that the backtest saves.
func addSavings(j *sizing.Assessment, out *karasuv1.JobAnalysis) {
	recent, times := lastMonth(j)
	var completed, onCurrent, failed float64
	for _, r := range recent {
		usd := times * *cmp.Or(j.Machine(r.Configuration).Spent(&r.Run), new(0.0))
		if r.Outcome != j.Latest.Outcome {
			failed += usd
			continue
		}
		if completed += usd; r.Configuration == j.Current() {
			onCurrent += usd
		}
	}
	out.Kind = j.Latest.Log.Kind()
	a := out.GetAdvice()
	if out.CostUsd == nil || j.CurrentIsAssumed() {
		return
	}
	if other := a.GetAlternative(); other != nil && other.GetProposed().CostUsd != nil {
		other.SavingUsd = out.GetCostUsd() - other.GetProposed().GetCostUsd()
	}
	if a.GetProposed().CostUsd != nil {
		a.SavingUsd = out.GetCostUsd() - a.GetProposed().GetCostUsd()
	}
	share, unaffected := a.GetSavingUsd()/out.GetCostUsd(), 0.0
	switch now, b := j.Backtest(policy.Choice(j.Current())), a.GetBacktest(); {
	case j.InputBytes > 0 || a.GetAction() == report.ActionUndo && share > 0:
		completed = out.GetRunsPerMonth() * out.GetCostUsd()
	case alternatesSizes(recent, j.Current()): // the runs on its other sizes will go on as they are
		unaffected = completed - onCurrent
	case now != nil && now.Spent > 0:
		// Earlier runs may have had another size, and that saving is already made.
		current := now.Projected / now.Spent
		if completed *= current; report.ProposesChange(out) && b.GetSpentUsd() > 0 {
			share = 1 - b.GetProjectedUsd()/b.GetSpentUsd()/current
		}
	}
	if returnsWithinNoise(j, out) {
		a.SavingUsd, share = 0, 0
	}
	if a.SavingUsd = cmp.Or(a.GetSavingUsd(), share*out.GetCostUsd()); times > 0 {
		out.MonthlyCostUsd, a.MonthlySavingUsd = new(completed+failed), new(share*(completed-unaffected))
		if unaffected > 0 && report.ProposesChange(out) {
			a.Warnings = append(a.Warnings, alternationWarning(j.Current()))
		}
	}
}

// alternatesSizes reports whether a job's owner has repeatedly left its current size and returned to it.
func alternatesSizes(runs []*history.Run, current model.Configuration) bool {
	returns := 0
	for i := 1; i < len(runs); i++ {
		hadLeft := runs[i-1].Configuration != current && !runs[i-1].Chosen
		if hadLeft && runs[i].Configuration == current {
			returns++
		}
	}
	return returns > 1
}

// returnsWithinNoise reports whether advice returns a tuned job to its baseline, and the saving is too small to measure.
func returnsWithinNoise(j *sizing.Assessment, out *karasuv1.JobAnalysis) bool {
	a := out.GetAdvice()
	proposed := model.Configuration{MachineType: a.GetProposed().GetMachineType(), ScaleOut: int(a.GetProposed().GetScaleOut())}
	returns := j.Tuned() && proposed == j.Own() && proposed != j.Current()
	return returns && a.GetSavingUsd() > 0 && a.GetSavingUsd() < params.MinMeasuredSaving*out.GetCostUsd()
}

// Timestamp formats a time as RFC 3339; zero is "".
func Timestamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
