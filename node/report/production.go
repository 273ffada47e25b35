package report

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/node/internal/production/handover"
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

// fallbackHeadline replaces the headline of an answer after a lost run. It is "" otherwise.
func fallbackHeadline(p *karasuv1.ProductionSize) string {
	if !p.GetOverrides() || !p.GetAfterLostRun() {
		return ""
	}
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
	isWithheld := p.GetOverrides() || handover.Origin(p.GetOrigin()) == handover.Nearest
	keepsResult := advice.GetAction() == ActionKeep && AdvisesSearchResult(j)
	return isWithheld && keepsResult && p.GetScaleOut() != j.GetScaleOut()
}

// AdvisesSearchResult reports whether the advice of an analysis is the result of the job's search.
func AdvisesSearchResult(j *karasuv1.JobAnalysis) bool {
	reason := FindingKind(j.GetAdvice().GetReason().GetKind())
	return reason == FindingStudied || reason == FindingSearched
}
