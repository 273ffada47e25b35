package advice

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Backtest replays a job's runs under a piece of advice. It returns nil unless the job is in production.
func Backtest(j *sizing.Assessment, a policy.Advice) *karasuv1.Backtest {
	b := j.Backtest(a)
	if b == nil {
		return nil
	}
	out := &karasuv1.Backtest{Days: uint32(b.Days), Runs: uint32(len(b.Runs)), DeadlineSeconds: j.Deadline, CoversMonthEnd: b.MonthEnd}
	out.LateRuns = uint32(b.LateRuns())
	for _, r := range b.Runs {
		if r.LateAnyway() {
			out.LateAnyway++
		}
	}
	slowest := slices.MaxFunc(b.Runs, func(x, y backtest.Replayed) int { return cmp.Compare(x.Seconds, y.Seconds) })
	if out.Slowest = replayed(j, slowest); b.Priced > 0 {
		out.SpentUsd, out.ProjectedUsd = &b.Spent, &b.Projected
	}
	out.Text = describe(j, b, out, a) + describeSlowest(j, slowest.Run, out)
	return out
}

func describe(j *sizing.Assessment, b *backtest.Result, m *karasuv1.Backtest, a policy.Advice) (text string) {
	if text = "On " + sizeName(j, a.Configuration) + ": "; a.Release != nil {
		text = "With this change: "
	}
	if b.Priced > 0 && j.InputBytes == 0 {
		period := "In the " + report.Counted(min(b.Days, params.SpendDays), "day") + " up to its latest run"
		if b.Days <= 1 {
			period = "On " + report.Counted(b.Priced, "run")
		}
		if j.History.Partial {
			period += classPhrases[j.History.Class]
		}
		spent := report.Dollars(b.Spent)
		if len(j.Failures())+len(j.History.Killed) > 0 {
			spent += " on completed runs"
		}
		text = fmt.Sprintf("%s you spent %s. %sabout %s, and ", period, spent, text, report.Dollars(b.Projected))
	}
	runs, late := "run", "late"
	if b.Total > len(b.Runs) {
		runs = "sampled run"
	}
	if j.Deadline == 0 {
		late = fmt.Sprintf("over %g times slower", scaling.MaxSlowdown)
	}
	text += fmt.Sprintf("%d of %s %s", m.GetLateRuns(), report.Counted(m.GetRuns(), runs), late)
	if j.InputBytes > 0 {
		text += " with " + report.Size(j.InputBytes) + " of input"
	} else if b.Days > params.SpendDays {
		text += fmt.Sprintf(" in %d days", b.Days)
	}
	if now := j.Current(); m.GetLateRuns() > 0 && a.Configuration != now {
		text += fmt.Sprintf(" (%d on the current size, %s)", j.Backtest(policy.Choice(now)).LateRuns(), sizeName(j, now))
	}
	return text + "."
}

func sizeName(j *sizing.Assessment, c model.Configuration) string {
	if !cluster.InExecutors(c) || c.MachineType != j.Current().MachineType {
		return report.ClusterSize(c.MachineType, uint32(c.ScaleOut), j.Latest.Autoscaled())
	}
	executors := report.Counted(c.ScaleOut, "executor")
	if j.Latest.Autoscaled() {
		return "up to " + executors
	}
	return executors
}

func describeSlowest(j *sizing.Assessment, r *history.Run, m *karasuv1.Backtest) string {
	text := " The slowest"
	if !r.Start.IsZero() {
		text += r.When().Format(", on 2 January,")
	}
	if text += " would take " + report.Seconds(m.GetSlowest().GetReplayedSeconds()); j.Deadline > 0 {
		text += " of " + report.Target(j.Deadline)
	}
	if !m.GetCoversMonthEnd() && j.InputBytes == 0 && m.GetDays() > 1 {
		text += ". The history is too short to contain a month end"
	}
	return text + "."
}

func replayed(j *sizing.Assessment, r backtest.Replayed) *karasuv1.BacktestRun {
	overhead := j.History.Overhead
	return &karasuv1.BacktestRun{Start: Timestamp(r.Run.When()), RuntimeSeconds: r.Run.RuntimeSeconds + overhead, ReplayedSeconds: r.Seconds + overhead, Late: r.Late()}
}

// Sample returns the runs of a backtest, for its chart. The job must have one.
func Sample(j *sizing.Assessment, size model.Configuration) (out []*karasuv1.BacktestRun) {
	for _, r := range j.Backtest(policy.Choice(size)).Runs {
		out = append(out, replayed(j, r))
	}
	return out
}

// RuledOut converts the result of [policy.Planner.Explain].
func RuledOut(j *sizing.Assessment, rejections []policy.Rejection) (out []*karasuv1.RuledOut) {
	for _, v := range rejections {
		c := v.Configuration
		option := j.Option(c)
		billingHours, gpuHours := j.MeterOn(c).Hours(option.Seconds)
		out = append(out, &karasuv1.RuledOut{
			MachineType: c.MachineType, ScaleOut: uint32(c.ScaleOut), Constraint: string(v.Rule), Reason: v.Reason,
			CostUsd: option.CostUSD, BillingHours: billingHours, GpuHours: gpuHours,
		})
	}
	return out
}

// classPhrases qualify a period of which only one class of runs is counted.
var classPhrases = map[history.Class]string{
	history.Ordinary:  ", on ordinary days,",
	history.Peak:      ", on peaks,",
	history.QuietPeak: ", at quiet hours of peak days,",
	history.Quiet:     ", at quiet times,",
}
