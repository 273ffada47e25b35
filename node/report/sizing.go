package report

import (
	"fmt"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Values of SizingAdvice.action.
const (
	ActionKeep         = "keep"
	ActionShrink       = "shrink"
	ActionGrow         = "grow"
	ActionSwitch       = "switch"
	ActionAddMemory    = "add-memory"
	ActionReduceMemory = "reduce-memory"
	ActionAutoscale    = "autoscale"
	ActionIdleTimeout  = "idle-timeout"
	ActionUndo         = "undo"
	ActionNone         = "none"
)

// Values of JobAnalysis.scaling_basis.
const (
	BasisStages    = "stages"
	BasisPeers     = "peers"
	BasisPrior     = "prior"
	BasisStreaming = "streaming"
)

// ProposesChange reports whether the advice for a job is to change something.
func ProposesChange(j *karasuv1.JobAnalysis) bool {
	action := j.GetAdvice().GetAction()
	return action != ActionKeep && action != ActionNone
}

// ClusterSize spells a size as flags accept it: "8xm5.xlarge" or "8xexec-4c-16g". Under dynamic allocation, it
// is "<=8xexec-4c-16g". A size without a machine type and workers is [Unknown].
func ClusterSize(machineType string, n uint32, dynamic bool) string {
	if machineType == "" && n == 0 {
		return Unknown
	}
	text := Configuration(&karasuv1.Configuration{MachineType: machineType, ScaleOut: n})
	if dynamic {
		return "<=" + text
	}
	return text
}

// sizeInSentence is [ClusterSize] without symbols.
func sizeInSentence(machineType string, n uint32, dynamic bool) string {
	if machineType == "" && n == 0 {
		return "an unknown size"
	}
	text := Clean(ClusterSize(machineType, n, false))
	if dynamic {
		return "up to " + text
	}
	return text
}

// ShapeLegend explains how a size in executors is spelled.
const ShapeLegend = "Sizes count executors: 8xexec-4c-16g is eight of 4 cores and 16 GiB."

// AdviceLabel formats a job's advice for a table cell.
func AdviceLabel(j *karasuv1.JobAnalysis) string {
	a := j.GetAdvice()
	to := a.GetProposed()
	label := ClusterSize(to.GetMachineType(), to.GetScaleOut(), j.GetDynamicAllocation())
	switch {
	case a.GetAction() == ActionKeep:
		return "keep as is"
	case a.GetAction() == ActionNone:
		return "none: " + strings.ReplaceAll(a.GetReason().GetKind(), "-", " ")
	case a.GetAction() == ActionAddMemory && to.GetMachineType() == j.GetMachineType():
		label = "more memory"
	case a.GetAction() == ActionAutoscale && j.GetDynamicAllocation():
		label = "release sooner"
	case a.GetAction() == ActionAutoscale:
		label = fmt.Sprintf("autoscale <=%d", to.GetScaleOut())
	case a.GetAction() == ActionIdleTimeout:
		label = "idle timeout"
	case a.GetAction() == ActionUndo:
		label = "undo change"
	}
	if a.GetTrial() {
		label += " (trial)"
	}
	return label
}

// AdviceHeadline states a job's advice in one sentence.
func AdviceHeadline(j *karasuv1.JobAnalysis) string {
	if IsInDoubt(j) {
		return InDoubtHeadline(j.GetProduction(), SizeOfPoint(j.GetSuggested()))
	}
	if IsAboutRequest(j) {
		return requestHeadline(j.GetRequest())
	}
	if FallsBack(j) {
		return fallbackHeadline(j.GetProduction())
	}
	if lacksResult(j) {
		return fmt.Sprintf("Keep %s, since production does not get %s.",
			Configuration(ProductionConfiguration(j.GetProduction())), sizeInSentence(j.GetMachineType(), j.GetScaleOut(), false))
	}
	a, text := j.GetAdvice(), proposalText(j)
	if saving := a.GetSavingUsd(); saving > 0 && ProposesChange(j) {
		text += fmt.Sprintf(" to save about %s per run (%s)", Dollars(saving), Percent(saving/j.GetCostUsd()))
		if a.MonthlySavingUsd != nil {
			text += ", " + Dollars(a.GetMonthlySavingUsd()) + " per month"
		}
	}
	return text + "."
}

// AlternativeHeadline is [AdviceHeadline] for the alternative to a job's advice, which must have one.
func AlternativeHeadline(j *karasuv1.JobAnalysis) string {
	other := &karasuv1.JobAnalysis{Advice: j.GetAdvice().GetAlternative(), CostUsd: j.CostUsd, DynamicAllocation: j.GetDynamicAllocation()}
	return "Or, without that: " + AdviceHeadline(other)
}

// proposalText is a job's advice without its saving or a full stop.
func proposalText(j *karasuv1.JobAnalysis) string {
	a := j.GetAdvice()
	to := a.GetProposed()
	text := sizeInSentence(to.GetMachineType(), to.GetScaleOut(), j.GetDynamicAllocation())
	switch a.GetAction() {
	case ActionKeep:
		return "Keep as is"
	case ActionNone:
		return "No advice"
	case ActionAddMemory:
		text = "Add executor memory"
	case ActionReduceMemory:
		text = "Reduce executor memory"
	case ActionAutoscale:
		if text = "up to " + sizeInSentence(to.GetMachineType(), to.GetScaleOut(), false); j.GetDynamicAllocation() {
			text = "Release more idle workers, with " + text
		} else {
			text = "Autoscale " + text
		}
	case ActionIdleTimeout:
		text = "End the session when it is idle"
	case ActionUndo:
		text = "Undo the latest change of settings"
	default:
		text = "Use " + text
	}
	if a.GetTrial() {
		text += " (trial)"
	}
	return text
}

// BacktestText returns the result of a backtest, or "" if it has fewer than two runs: one only repeats the prediction.
func BacktestText(b *karasuv1.Backtest) string {
	if b.GetRuns() < 2 {
		return ""
	}
	return Clean(b.GetText())
}

// FindingSentences returns the text of a finding without the flags that end it.
func FindingSentences(f *karasuv1.AnalysisFinding) string {
	return Clean(strings.TrimSpace(strings.TrimSuffix(f.GetText(), ConfFlags(f.GetSettings()))))
}

// ConfFlags formats settings as arguments of spark-submit.
func ConfFlags(settings []*karasuv1.SizingSetting) string {
	flags := make([]string, len(settings))
	for i, s := range settings {
		flags[i] = "--conf " + s.GetKey() + "=" + s.GetValue()
	}
	return strings.Join(flags, " ")
}

// ScalingBasis says what a job's scaling curve is based on.
func ScalingBasis(j *karasuv1.JobAnalysis) string {
	switch j.GetScalingBasis() {
	case BasisStages:
		return "based on a replay of the job's stages"
	case BasisPeers:
		return "based on the job's runs and related jobs of peers"
	case BasisStreaming:
		return "a streaming job runs until it is stopped"
	}
	return "untried sizes are based on a generic prior"
}
