package report

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ProductionConfiguration returns the size of a decision, or nil if there is none.
func ProductionConfiguration(p *karasuv1.ProductionSize) *karasuv1.Configuration {
	if p == nil {
		return nil
	}
	return &karasuv1.Configuration{MachineType: p.GetMachineType(), ScaleOut: p.GetScaleOut()}
}

// DescribeProduction returns a sentence on a job's size in production, or "" if there is no decision.
func DescribeProduction(p *karasuv1.ProductionSize) string {
	if p == nil {
		return ""
	}
	text := fmt.Sprintf("The job's baseline for production is %s, %s", Configuration(ProductionConfiguration(p)), p.GetOrigin())
	if p.GetOverrides() {
		text += ", because " + p.GetObjection()
	}
	return Clean(text) + "."
}

// IsOnlyMeasured reports whether an answer is about a Slurm job that keeps the request in its script, for lack of a search.
func IsOnlyMeasured(r *karasuv1.RecommendResponse) bool {
	return r.GetAnswer().GetReason() == karasuv1.AnswerReason_ANSWER_REASON_ONLY_MEASURED
}

// printMeasured prints an answer for which [IsOnlyMeasured] is true.
func printMeasured(w *bytes.Buffer, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) {
	fmt.Fprintln(w, "No size is recommended: the job has had no search, so it keeps the request in its script.")
	if latest := r.GetLatest(); latest != nil {
		fmt.Fprintf(w, "Slurm last gave it %s, on which it takes about %s.\n", Configuration(latest.GetConfiguration()), Seconds(latest.GetRuntimeSeconds()))
	}
	printRemarks(w, r.GetNotes())
	fmt.Fprintf(w, "Next: measure other sizes with karasu search run --job %s --efficiency 70%% -- sbatch SCRIPT\n", Clean(terminal.ShellWord(settings.GetWorkload().GetJob())))
}

// FallsBack reports whether the job's size in production takes the place of an analysis's advice and its reason, as after a
// lost run or beside an uncompared baseline.
func FallsBack(j *karasuv1.JobAnalysis) bool {
	hasMoved := j.GetProduction().GetScaleOut() == j.GetScaleOut()
	return rationale.ReplacesAnswer(j.GetProduction()) && !hasMoved && !ProposesChange(j) && !IsInDoubt(j)
}

func fallbackHeadline(p *karasuv1.ProductionSize) string {
	return Clean(fmt.Sprintf("Use %s, because %s.", Configuration(ProductionConfiguration(p)), p.GetObjection()))
}

// printProduction prints the sentences that exist.
func printProduction(w *bytes.Buffer, p *karasuv1.ProductionSize, request *karasuv1.RequestAdvice) {
	for _, text := range []string{DescribeProduction(p), Clean(request.GetText())} {
		if text != "" {
			fmt.Fprintln(w, text)
		}
	}
}

// lacksResult reports whether an analysis is of a search's result that the job's first production run would not get.
func lacksResult(j *karasuv1.JobAnalysis) bool {
	p, advice := j.GetProduction(), j.GetAdvice()
	isWithheld := p.GetOverrides() || rationale.Origin(p.GetOrigin()) == rationale.Nearest
	keepsResult := advice.GetAction() == ActionKeep && AdvisesSearchResult(j)
	return isWithheld && keepsResult && p.GetScaleOut() != j.GetScaleOut()
}

// AdvisesSearchResult reports whether the advice of an analysis is the result of the job's search.
func AdvisesSearchResult(j *karasuv1.JobAnalysis) bool {
	reason := FindingKind(j.GetAdvice().GetReason().GetKind())
	return reason == FindingStudied || reason == FindingSearched
}
