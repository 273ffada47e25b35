package report

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shownTunedRuns is the number of runs in a job's table; JSON has all.
const shownTunedRuns = 20

// TunedConfiguration names a configuration of a tuned job, which is nil until its size is known.
func TunedConfiguration(c *karasuv1.Configuration) string {
	if c == nil {
		return "own settings"
	}
	return Configuration(c)
}

// RunResult names a tuned run's result.
func RunResult(r *karasuv1.TunedRun) string {
	if r.GetResult() == karasuv1.RunResult_RUN_RESULT_UNSPECIFIED {
		return "running"
	}
	text := strings.ToLower(strings.TrimPrefix(r.GetResult().String(), "RUN_RESULT_"))
	if r.GetTimedOut() {
		text = "timed out"
	}
	if r.GetMissedDeadline() {
		text += " late"
	}
	if r.GetVerdict() == string(harm.Unverified) {
		text += " unverified"
	}
	if r.GetResult() == karasuv1.RunResult_RUN_RESULT_EXCUSED && r.GetVerdict() == string(harm.Lost) {
		return "failed (second excuse in a row)"
	}
	if r.GetResult() == karasuv1.RunResult_RUN_RESULT_FAILED && r.GetVerdict() == string(harm.Excused) {
		text += " (excused)"
	}
	return text
}

// PrintTunings prints the total savings and one row per tuned job.
func PrintTunings(w *bytes.Buffer, list *karasuv1.ListTuningsResponse) {
	if len(list.GetTunings()) == 0 {
		w.WriteString("No job is tuned. Start with: karasu run --job NAME -- spark-submit ...\n")
		return
	}
	table := NewTable("JOB", "STATE", "BASELINE", "NEXT RUN", ">RUNS", ">TRIALS", ">FAILED", ">LATE", ">SAVED")
	for _, t := range list.GetTunings() {
		s := t.GetSavings()
		table.Add(t.GetJob(), strings.Join(TuningStates(t), ", "), TunedConfiguration(t.GetBaseline()), TunedConfiguration(t.GetNext()),
			Number(s.GetRuns()), Number(s.GetTrials()), Number(s.GetFailures()), Number(s.GetDeadlineMisses()), SavedAmounts(s))
	}
	fmt.Fprintf(w, "%s\n\n", SavingsHeadline(list.GetTotal()))
	table.write(w)
	for _, t := range list.GetTunings() {
		if t.GetState() == string(policy.Suspended) {
			fmt.Fprintf(w, "\n%s: %s.\n", Clean(t.GetJob()), Clean(t.GetReason()))
		}
		if s := t.GetSavings(); mayHideSaving(s) {
			fmt.Fprintf(w, "\n%s: the extra cost leaves out %s of unknown cost, which may have saved more.\n", Clean(t.GetJob()), Counted(uncomparedRuns(s), "run"))
		}
	}
}

// PrintTuning prints a job's next configuration, savings, limits and latest runs.
func PrintTuning(w *bytes.Buffer, t *karasuv1.TuningStatus) {
	fmt.Fprintf(w, "%s: next run on %s (%s): %s.\n%s\n\n", Clean(t.GetJob()), TunedConfiguration(t.GetNext()), strings.Join(TuningStates(t), ", "), Clean(t.GetReason()), SavingsHeadline(t.GetSavings()))
	line := func(when bool, name, format string, args ...any) {
		if when {
			fmt.Fprintf(w, "%-14s %s\n", name+":", fmt.Sprintf(format, args...))
		}
	}
	b := t.GetBounds()
	line(true, "Baseline", "%s, measured in %s", TunedConfiguration(t.GetBaseline()), Counted(t.GetBaselineRuns(), "run"))
	line(t.GetOffPeak() != nil, "Peaks", "%s, which the size above is for; ordinary runs get %s, and quiet times may get less", Clean(t.GetPeaks()), TunedConfiguration(t.GetOffPeak()))
	line(t.GetExpectedSaving() > 0.005, "Last good", "%s, %s cheaper per run", TunedConfiguration(t.GetLastGood()), Percent(t.GetExpectedSaving()))
	line(t.GetTargetSeconds() > 0, "Deadline", "%s", describeDeadline(t))
	line(t.GetBudgetRuns() > 0, "Trial budget", "%s", describeTrialBudget(t))
	line(t.GetHarmedRuns()+t.GetExcusedRuns() > 0, "Lost or late", "%d of the latest %d runs, and %d excused, not counting any that tune resume cleared; tuning is suspended at %d, or %d in all",
		t.GetHarmedRuns(), params.HarmWindow, t.GetExcusedRuns(), params.MaxHarmed, params.MaxWithExcused)
	line(t.GetState() == "trial" && t.GetBacktest() != nil, "Backtest", "%s", Clean(t.GetBacktest().GetText()))
	line(b.GetMinNodes() > 0, "Minimum size", "%d", b.GetMinNodes())
	line(b.GetMaxNodes() > 0, "Maximum size", "%d", b.GetMaxNodes())
	line(b.GetMaxMemoryBytes() > 0, "Max. memory", "%s per executor", BinarySize(b.GetMaxMemoryBytes()))
	line(len(b.GetMachineTypes()) > 0, "Machine types", "%s", strings.Join(b.GetMachineTypes(), ", "))
	line(t.GetRequest() != nil, "Request", "%s", Clean(t.GetRequest().GetText()))
	line(t.GetReopened() != "", "Reopened", "the runtime changed at %s", t.GetReopened())
	line(t.GetPeers() != nil, "Peers", "%s", Clean(t.GetPeers().GetText()))
	line(t.GetPeerOutcomes() != nil, "So far", "%s", PeerOutcomesText(t.GetPeerOutcomes()))
	history := t.GetHistory()
	if len(history) == 0 {
		return
	}
	table := NewTable("START", "STATE", "SIZE", "RESULT", ">INPUT", ">RUNTIME", ">COST", ">ON BASELINE", "NOTE")
	var overhead float64
	for _, r := range history[max(0, len(history)-shownTunedRuns):] {
		runtime := ""
		if s := r.GetRuntimeSeconds(); s > 0 {
			runtime = Seconds(s + r.GetOverheadSeconds())
			overhead = max(overhead, r.GetOverheadSeconds())
		}
		table.Add(LocalTime(int64(r.GetStartUnixMillis())), r.GetState(), TunedConfiguration(r.GetConfiguration()), RunResult(r),
			Size(r.GetInputBytes()), Dash(runtime), RunCost(r), baselineCost(r), Dash(Clean(r.GetNote())))
	}
	fmt.Fprintln(w)
	table.HideUnknown("INPUT", "NOTE").write(w)
	if overhead >= 1 {
		fmt.Fprintf(w, "RUNTIME includes up to %s outside the application, such as a wait in a queue, which karasu analyze leaves out.\n", Seconds(overhead))
	}
}

// describeTrialBudget says what is left. Sizes that a target needs use up the budget, but are not limited by it.
func describeTrialBudget(t *karasuv1.TuningStatus) string {
	spent, budget := max(t.GetSpentRuns(), 0), t.GetBudgetRuns()
	if spent > budget {
		return fmt.Sprintf("%.2f baseline runs, used up; tuned sizes were charged %.2f, with each lost run at its full length", budget, spent)
	}
	return fmt.Sprintf("%.2f of %.2f baseline runs used", spent, budget)
}

func describeDeadline(t *karasuv1.TuningStatus) string {
	if t.GetTargetIsDefault() {
		return Seconds(t.GetTargetSeconds()) + " by default, for a typical input; runs on the baseline never count as late"
	}
	return Seconds(t.GetTargetSeconds())
}
