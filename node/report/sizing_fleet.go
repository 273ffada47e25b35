package report

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxSplitJobs is the number of naming rules that are printed.
const maxSplitJobs = 5

// Statuses of a job.
const (
	StatusLive    = "live"
	StatusFailing = "failing"
	StatusStopped = "stopped"
)

func warning(j *karasuv1.JobAnalysis, kind FindingKind) *karasuv1.AnalysisFinding {
	for _, f := range j.GetAdvice().GetWarnings() {
		if f.GetKind() == string(kind) {
			return f
		}
	}
	return nil
}

// JobStatus returns a job's status. One that failed until it was stopped is stopped.
func JobStatus(j *karasuv1.JobAnalysis) string {
	switch {
	case warning(j, FindingInactive) != nil:
		return StatusStopped
	case warning(j, FindingFailing) != nil:
		return StatusFailing
	}
	return StatusLive
}

// JobNote labels a job for a table. It is empty for a live batch job.
func JobNote(j *karasuv1.JobAnalysis) string {
	switch status, figures := JobStatus(j), warning(j, FindingFailing).GetFigures(); {
	case status == StatusFailing && len(figures) > 0:
		return fmt.Sprintf("FAILED %gx", figures[0])
	case status != StatusLive:
		return status
	case j.GetKind() != "batch":
		return j.GetKind()
	}
	return ""
}

// FleetHeadline sums a fleet up in a line each for jobs, spend, confirmed savings and possible ones.
func FleetHeadline(t *karasuv1.FleetTotals) string {
	text := fmt.Sprintf("%s, %s: %s to resize", Counted(t.GetJobs(), "job"), Counted(t.GetRuns(), "run"), Number(t.GetJobsToChange()))
	count := func(n uint32, format string) {
		if n > 0 {
			text += fmt.Sprintf(format, Number(n))
		}
	}
	count(t.GetJobsOutOfMemory(), " (%s out of memory)")
	count(t.GetJobsFailing(), ", %s failing")
	count(t.GetJobsInactive(), ", %s stopped")
	// Without a schedule, the saving is that of each job's typical run, however long ago that was.
	perRun, allRuns := "for one run of each batch job", uint32(0)
	if spend := t.GetSpend(); t.GetMonthlySavingUsd() == 0 && spend.GetSince() != "" && spend.GetTotal().GetRuns() < t.GetRuns() {
		perRun, allRuns = perRun+", also those outside that period", t.GetRuns()
	}
	text += "." + spendHeadline(t.GetSpend(), allRuns) + confirmedHeadline(t)
	var savings []string
	save := func(saving, cost float64, of string) {
		if saving > 0 {
			savings = append(savings, fmt.Sprintf("%s of %s (%s) %s", Dollars(saving), Dollars(cost), Percent(saving/cost), of))
		}
	}
	if t.GetMonthlySavingUsd() > 0 {
		save(t.GetMonthlySavingUsd(), t.GetMonthlyCostUsd(), "per month for "+Counted(t.GetScheduledJobs(), "batch job"))
	} else {
		save(t.GetSavingUsd(), t.GetCostUsd(), perRun)
	}
	if save(t.GetSessionMonthlySavingUsd(), t.GetSessionMonthlyCostUsd(), "per month for sessions"); len(savings) > 0 {
		text += "\nPossible saving: " + strings.Join(savings, "; ") + "."
	}
	return text
}

// PrintFleet prints the table of jobs, the settings to paste and what the figures mean.
func PrintFleet(w *bytes.Buffer, fleet *karasuv1.AnalyzeFleetResponse) {
	printRealised(w, fleet.GetTotals().GetRealised())
	jobs := fleet.GetJobs()
	if fmt.Fprintln(w, FleetHeadline(fleet.GetTotals())); len(jobs) > 0 {
		fmt.Fprintln(w)
		fleetTable(jobs).write(w)
	}
	if more := int(fleet.GetTotals().GetJobs()) - len(jobs); more > 0 {
		fmt.Fprintf(w, "... and %s; --limit 0 lists all.\n", Counted(more, "more job"))
	}
	var steps bytes.Buffer
	for _, j := range jobs {
		printFleetEntry(&steps, j)
	}
	if steps.Len() > 0 {
		fmt.Fprintf(w, "\n%s", &steps)
	}
	fmt.Fprintln(w)
	for _, note := range SpendNotes(fleet.GetTotals().GetSpend()) {
		fmt.Fprintln(w, note)
	}
	printFleetNotes(w, jobs)
	split := fleet.GetSplitJobs()
	for i, s := range split {
		if i == maxSplitJobs {
			fmt.Fprintf(w, "... and %s; --json lists all.\n", Counted(len(split)-i, "more rule"))
			break
		}
		fmt.Fprintf(w, "\n%s such as %s may be runs of one job. This rule groups them:\n", Counted(s.GetJobs(), "job"), Clean(s.GetExample()))
		for line := range strings.SplitSeq(s.GetRule(), "\n") {
			fmt.Fprintf(w, "  %s\n", Clean(line))
		}
	}
	if len(split) > 0 {
		w.WriteString("Check that a rule matches no other job and add it to config.toml (created by karasu init).\n" +
			"For stored runs, then run karasu jobs apply.\n")
	}
}

// listedKinds are the findings that the list shows even if a job has no proposal.
var listedKinds = []FindingKind{
	FindingFailing, FindingUnfinishedBound, FindingKilled, FindingJobless, FindingGPUUnpriced, FindingGPUOOM, FindingSkew, FindingSpill, FindingLostWork,
	FindingMixedJob, FindingTwoWorkloads, FindingTriedBefore, FindingInputGrowth, FindingImplausible, FindingOpenSearch, FindingInDoubt,
}

// printFleetEntry prints what the table cannot show of a job: its proposal, then what else needs attention.
func printFleetEntry(w *bytes.Buffer, j *karasuv1.JobAnalysis) {
	a, lead := j.GetAdvice(), Clean(j.GetJob())+": "
	others := slices.Concat([]*karasuv1.AnalysisFinding{a.GetReason()}, a.GetWarnings(), j.GetLimits())
	if why := a.GetReason(); ProposesChange(j) && why != nil {
		if a.GetAction() == ActionShrink && why.GetKind() != string(FindingHarmfulChange) && len(j.GetLimits()) > 0 {
			why = slices.MaxFunc(j.GetLimits(), func(x, y *karasuv1.AnalysisFinding) int { return explainsWaste(x) - explainsWaste(y) })
		}
		fmt.Fprintln(w, lead+proposalText(j)+".")
		printSteps(w, a)
		printReasons(w, a, why)
		lead = "  "
		others = slices.DeleteFunc(slices.Clone(j.GetLimits()), func(f *karasuv1.AnalysisFinding) bool { return f == why })
	}
	for _, f := range others {
		kind := FindingKind(f.GetKind())
		secondary := kind == FindingLostWork && JobStatus(j) == StatusFailing
		if slices.Contains(listedKinds, kind) && !secondary {
			printFinding(w, lead, f)
			lead = "  "
		}
	}
	for _, f := range ListedFollowUps(j) {
		fmt.Fprintln(w, lead+Clean(f.GetText()))
		lead = "  "
	}
}

// explainsWaste ranks limits by how well they explain that a cluster is too large.
func explainsWaste(f *karasuv1.AnalysisFinding) int {
	return slices.Index([]FindingKind{FindingDriverTime, FindingSkew, FindingIdleSlots, FindingFewTasks}, FindingKind(f.GetKind()))
}

func fleetTable(jobs []*karasuv1.JobAnalysis) *Table {
	t := NewTable("JOB", "NOTE", ">RUNS", "SIZE", ">RUNTIME", ">COST/RUN", ">SPENT", ">IDLE", "PROPOSED", ">PREDICTED", ">SAVING")
	for _, j := range jobs {
		a, name := j.GetAdvice(), j.GetJob()
		runtime, predicted, saving := Seconds(j.GetRuntimeSeconds()), Unknown, Unknown
		if j.GetFailedRuns() == j.GetRuns() {
			runtime = "failed"
		}
		if ProposesChange(j) {
			predicted = Seconds(a.GetProposed().GetRuntimeSeconds())
		}
		if usd := a.GetMonthlySavingUsd(); usd > 0 {
			saving = Dollars(usd) + "/month"
		} else if a.GetSavingUsd() > 0 && a.MonthlySavingUsd == nil && JobStatus(j) != StatusStopped {
			saving = Percent(a.GetSavingUsd() / j.GetCostUsd())
		}
		size := ClusterSize(j.GetMachineType(), j.GetScaleOut(), j.GetDynamicAllocation())
		if IsOnDoubtedSize(j) {
			size = Unknown
		}
		t.Add(name, cmp.Or(JobNote(j), Unknown), Number(j.GetRuns()), size, runtime,
			DescribeCost(j), Spent(j.GetSpend()), Optional(j.IdleShare, Percent), AdviceLabel(j), predicted, saving)
	}
	return t.HideUnknown("NOTE", "SPENT", "IDLE", "PREDICTED", "SAVING")
}

func printFleetNotes(w *bytes.Buffer, jobs []*karasuv1.JobAnalysis) {
	var shapes, trials, stageless bool
	warned := map[FindingKind]bool{}
	bases := map[string]bool{}
	for _, j := range jobs {
		_, shape := model.ParseExecutorShape(j.GetMachineType())
		shapes, trials = shapes || shape, trials || j.GetAdvice().GetTrial()
		for _, f := range j.GetAdvice().GetWarnings() {
			warned[FindingKind(f.GetKind())] = true
		}
		stageless = stageless || !shape && j.GetScalingBasis() == BasisPrior
		if basis := j.GetCostBasis(); basis != "" {
			bases[basis] = true
		}
	}
	if shapes {
		fmt.Fprintln(w, ShapeLegend, "On a fixed cluster, savings are freed capacity until you remove nodes.")
	}
	if trials {
		fmt.Fprintln(w, "A trial is an untried size: run it once, then analyze again.")
	}
	if warned[FindingAssumedSize] {
		fmt.Fprintln(w, "For jobs without start times, SIZE is assumed: the most frequent one, or the smallest of those. They count in no saving.")
	}
	if warned[FindingInactive] {
		fmt.Fprintln(w, "Stopped jobs count in the spend, but not in savings.")
	}
	if stageless {
		fmt.Fprintln(w, "For jobs without stages, karasu recommend --job NAME ranks sizes to try.")
	}
	if len(bases) > 0 {
		fmt.Fprintln(w, Clean(commonCostBasis(slices.Collect(maps.Keys(bases)))))
	}
	fmt.Fprintln(w, "Add --job NAME for one job's scaling curve, limits and memory.")
}

// commonCostBasis sums up one or more different cost bases in one line.
func commonCostBasis(bases []string) string {
	if len(bases) == 1 {
		return bases[0]
	}
	all, text := strings.Join(bases, ""), "Costs include machines and, depending on the platform, fees"
	if strings.Contains(all, "driver") {
		text = "Costs include workers and, depending on the platform, a driver and fees"
	}
	text += "; not start-up time, storage or network."
	if strings.Contains(all, "(assumed)") {
		return text + " Some rates are assumed; --job lists them."
	}
	return text + " --job lists the rates."
}

// PrintSkipped lists applications that belong to no job, grouped by reason: at most limit
// reasons and limit applications of each, or all if limit is 0.
func PrintSkipped(w *bytes.Buffer, skipped []*karasuv1.SkippedApplication, limit int) {
	if len(skipped) == 0 {
		return
	}
	limit = cmp.Or(limit, len(skipped))
	byReason := map[string][]string{}
	for _, s := range skipped {
		byReason[s.GetReason()] = append(byReason[s.GetReason()], cmp.Or(s.GetFile(), s.GetApplication()))
	}
	fmt.Fprintln(w, "\nSkipped:")
	more := len(skipped)
	for _, reason := range slices.Sorted(maps.Keys(byReason))[:min(limit, len(byReason))] {
		printIndented(w, reason)
		for _, name := range byReason[reason][:min(limit, len(byReason[reason]))] {
			if more--; name != "" {
				fmt.Fprintf(w, "    %s\n", Clean(name))
			}
		}
	}
	if more > 0 {
		fmt.Fprintf(w, "  ... and %d more; --limit 0 lists all.\n", more)
	}
}
