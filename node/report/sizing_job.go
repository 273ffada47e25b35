package report

import (
	"bytes"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shownRuns is the number of latest runs that [PrintJobAnalysis] lists.
const shownRuns = 10

// PrintAdvice prints a job's advice, the settings to paste and the predicted effect.
func PrintAdvice(w *bytes.Buffer, j *karasuv1.JobAnalysis) {
	a := j.GetAdvice()
	fmt.Fprintf(w, "%s: %s\n", Clean(j.GetJob()), AdviceHeadline(j))
	printSteps(w, a)
	why := a.GetReason()
	if FallsBack(j) {
		why = nil
	}
	printReasons(w, a, why)
	if other := a.GetAlternative(); other != nil {
		printIndented(w, AlternativeHeadline(j))
		printFlags(w, "    ", other.GetSettings())
		printIndented(w, other.GetClusterChange().GetText())
	}

	now := sizeInSentence(j.GetMachineType(), j.GetScaleOut(), j.GetDynamicAllocation())
	switch failing := failingSize(j); {
	case failing != "":
		fmt.Fprintf(w, "\nNow:       %s: failed\nBefore:    ", failing)
	case IsOnDoubtedSize(j):
		w.WriteString("\nMeasured:  ")
	case lacksResult(j):
		w.WriteString("\nResult:    ")
	default:
		w.WriteString("\nNow:       ")
	}
	fmt.Fprintf(w, "%s: %s%s%s\n", now, Seconds(j.GetRuntimeSeconds()), costPerRun(j), costPerMonth(j))
	if to := a.GetProposed(); to.GetRuntimeSeconds() > 0 && ProposesChange(j) && a.GetAction() != ActionUndo {
		fmt.Fprintf(w, "Proposed:  %s: %s (80%%: %s)%s\n", sizeInSentence(to.GetMachineType(), to.GetScaleOut(), j.GetDynamicAllocation() || a.GetAction() == ActionAutoscale),
			Seconds(to.GetRuntimeSeconds()), runtimeRange(to), costPerRun(to))
	}
	if b := a.GetBacktest(); BacktestText(b) != "" && (ProposesChange(j) || b.GetLateRuns() > 0) {
		fmt.Fprintf(w, "Backtest:  %s\n", BacktestText(b))
	}
	if goal := j.GetGoal(); goal != nil {
		fmt.Fprintf(w, "Goal:      %s\n", Clean(goal.GetText()))
	}
	fmt.Fprintf(w, "Based on:  %s", Counted(j.GetRuns(), "run"))
	if infrastructure := j.GetInfrastructure(); infrastructure != "" {
		fmt.Fprintf(w, " (%s)", TopicTitle(infrastructure))
	}
	if n := j.GetFailedRuns(); n > 0 {
		fmt.Fprintf(w, ", %s failed or stopped", Number(n))
	}
	if j.GetInputBytes() > 0 {
		fmt.Fprintf(w, ", for %s of input", Size(j.GetInputBytes()))
	}
	fmt.Fprintln(w)
	for _, c := range j.GetFollowUps() {
		fmt.Fprintf(w, "Change:    %s\n", Clean(c.GetText()))
	}
}

// printSteps prints how to apply a proposal.
func printSteps(w *bytes.Buffer, a *karasuv1.SizingAdvice) {
	printFlags(w, "  ", a.GetSettings())
	printIndented(w, a.GetClusterChange().GetText())
}

// printReasons prints why advice is given, and what to watch out for.
func printReasons(w *bytes.Buffer, a *karasuv1.SizingAdvice, why *karasuv1.AnalysisFinding) {
	printFinding(w, "  ", why)
	printIndented(w, a.GetPeers().GetText())
	for _, f := range a.GetWarnings() {
		printFinding(w, "  Warning: ", f)
	}
}

// printFinding prints a finding after a prefix, and its flags below it.
func printFinding(w *bytes.Buffer, prefix string, f *karasuv1.AnalysisFinding) {
	if text := FindingSentences(f); text != "" {
		fmt.Fprintln(w, prefix+text)
	}
	printFlags(w, "    ", f.GetSettings())
}

func printFlags(w *bytes.Buffer, indent string, settings []*karasuv1.SizingSetting) {
	if len(settings) > 0 {
		fmt.Fprintln(w, indent+Clean(ConfFlags(settings)))
	}
}

func printIndented(w *bytes.Buffer, line string) {
	if line != "" {
		fmt.Fprintf(w, "  %s\n", Clean(line))
	}
}

func costPerRun(figures proto.Message) string {
	if cost := DescribeCost(figures); cost != Unknown {
		return ", " + cost + " per run"
	}
	return ""
}

func costPerMonth(j *karasuv1.JobAnalysis) string {
	if j.MonthlyCostUsd == nil {
		return ""
	}
	return ", " + Dollars(j.GetMonthlyCostUsd()) + " per month"
}

func runtimeRange(p *karasuv1.ScalingPoint) string {
	return Seconds(p.GetRuntimeLowSeconds()) + " to " + Seconds(p.GetRuntimeHighSeconds())
}

// PrintJobAnalysis prints one job in detail.
func PrintJobAnalysis(w *bytes.Buffer, j *karasuv1.JobAnalysis) {
	printRealised(w, j.GetRealised())
	PrintAdvice(w, j)
	printProduction(w, j.GetProduction(), j.GetRequest())
	if basis := j.GetScalingBasis(); basis == BasisPrior || basis == BasisPeers {
		fmt.Fprintln(w, "Note: karasu recommend also ranks sizes with less evidence, so it may name another size and saving.")
	}
	section := func(title string, all []*karasuv1.AnalysisFinding) {
		if len(all) > 0 {
			fmt.Fprintf(w, "\n%s:\n", title)
		}
		for _, f := range all {
			printFinding(w, "  ", f)
		}
	}
	section("Why runs fail", j.GetFailures())
	section("Longest stages of the busiest recent run", j.GetLongestStages())
	section("What limits the job", j.GetLimits())
	if m := j.GetMemory(); m != nil && m.GetReason().GetKind() != j.GetAdvice().GetReason().GetKind() {
		fmt.Fprintln(w, "\nExecutor memory:")
		printIndented(w, m.GetReason().GetText())
		if len(m.GetSettings()) > 0 {
			printIndented(w, "As a separate trial, at the current size:")
			printFlags(w, "    ", m.GetSettings())
		}
	}
	printScaling(w, j)
	runs := NewTable("START (UTC)", "OUTCOME", "SIZE", ">INPUT", ">RUNTIME", ">COST")
	for _, r := range j.GetHistory()[max(0, len(j.GetHistory())-shownRuns):] {
		runs.Add(Dash(strings.Replace(strings.TrimSuffix(r.GetStart(), "Z"), "T", " ", 1)), r.GetOutcome(),
			ClusterSize(r.GetMachineType(), r.GetScaleOut(), false), Size(r.GetInputBytes()), Seconds(r.GetRuntimeSeconds()), DescribeCost(r))
	}
	fmt.Fprintln(w, "\nLatest runs:")
	runs.HideUnknown("START (UTC)", "INPUT", "COST").write(w)
	if basis := j.GetCostBasis(); basis != "" {
		fmt.Fprintf(w, "\n%s\n", Clean(basis))
	}
}

func printScaling(w *bytes.Buffer, j *karasuv1.JobAnalysis) {
	if len(j.GetScaling()) == 0 || j.GetScalingBasis() == BasisStreaming {
		return
	}
	to, measured := j.GetAdvice().GetProposed(), "now"
	if failingSize(j) != "" {
		measured = "before"
	}
	t := NewTable(">SIZE", ">RUNTIME", ">80% INTERVAL", ">COST", ">RUNS", "")
	for _, p := range j.GetScaling() {
		mark := ""
		if p.GetScaleOut() == j.GetScaleOut() {
			mark = measured
		} else if p.GetScaleOut() == to.GetScaleOut() && p.GetMachineType() == to.GetMachineType() {
			mark = "proposed"
		}
		t.Add(ClusterSize(p.GetMachineType(), p.GetScaleOut(), j.GetDynamicAllocation()), Seconds(p.GetRuntimeSeconds()), runtimeRange(p),
			DescribeCost(p), Figure(float64(p.GetRuns()), "%.0f"), mark)
	}
	fmt.Fprintf(w, "\nScaling (%s):\n", ScalingBasis(j))
	t.HideUnknown("COST").write(w)
}

// PrintRuledOut prints the cheaper configurations and the constraint that each violates.
func PrintRuledOut(w *bytes.Buffer, all []*karasuv1.RuledOut) {
	if len(all) == 0 {
		fmt.Fprintln(w, "\nNo candidate is cheaper.")
		return
	}
	t := NewTable(">SIZE", ">COST", "CONSTRAINT", "REASON")
	for _, r := range all {
		t.Add(ClusterSize(r.GetMachineType(), r.GetScaleOut(), false), DescribeCost(r), r.GetConstraint(), Clean(r.GetReason()))
	}
	fmt.Fprintln(w, "\nCheaper candidates:")
	t.HideUnknown("COST").write(w)
}
