package report

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// SizeForScripts returns the size that an answer gives a client which can only set a size, or nil if it names none.
func SizeForScripts(a *karasuv1.Answer) *karasuv1.Configuration {
	return cmp.Or(a.GetFixed(), a.GetPrediction()).GetConfiguration()
}

// IsAsRanked reports whether an answer is what the job's runs advise, and nothing has replaced or withheld that.
func IsAsRanked(a *karasuv1.Answer) bool {
	switch a.GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_UNSPECIFIED, karasuv1.AnswerReason_ANSWER_REASON_RANKING, karasuv1.AnswerReason_ANSWER_REASON_SEARCH_RESULT,
		karasuv1.AnswerReason_ANSWER_REASON_EFFICIENCY, karasuv1.AnswerReason_ANSWER_REASON_ANALYSIS, karasuv1.AnswerReason_ANSWER_REASON_NO_EVIDENCE:
		return true
	default:
		return false
	}
}

// Keeps reports whether an answer is to leave the job as it is.
func Keeps(a *karasuv1.Answer) bool { return a.GetAction() == karasuv1.AnswerAction_ANSWER_ACTION_KEEP }

// WhyNotAsRanked returns the reason of an answer in words that can follow "because", or "" if [IsAsRanked] is true.
func WhyNotAsRanked(r *karasuv1.RecommendResponse) string {
	a := r.GetAnswer()
	switch a.GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT, karasuv1.AnswerReason_ANSWER_REASON_OBJECTION:
		return rationale.Objection(a.GetObjection()).Clause()
	case karasuv1.AnswerReason_ANSWER_REASON_EDITED_SCRIPT:
		return "the script has changed since its search"
	case karasuv1.AnswerReason_ANSWER_REASON_SCRIPT_LIMITS:
		return Configuration(a.GetSuggested()) + " does not suit the job's request"
	case karasuv1.AnswerReason_ANSWER_REASON_UNAVAILABLE:
		return "the job cannot get a better machine type"
	case karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED:
		return "no run of the job has completed"
	case karasuv1.AnswerReason_ANSWER_REASON_ONLY_MEASURED:
		return "the job has had no search"
	case karasuv1.AnswerReason_ANSWER_REASON_OUTGROWN:
		return Clean(r.GetFirstOutgrown())
	case karasuv1.AnswerReason_ANSWER_REASON_MIXED_JOB:
		return "the job's runs are those of several programs or workloads"
	case karasuv1.AnswerReason_ANSWER_REASON_NO_CANDIDATE:
		return "every candidate is ruled out"
	case karasuv1.AnswerReason_ANSWER_REASON_IDLE_CORES:
		return becauseIdle
	case karasuv1.AnswerReason_ANSWER_REASON_SWEEP:
		return becauseSweep
	default:
		return ""
	}
}

// rulingHeadline states an answer that is not as ranked. It is "" for any other.
func rulingHeadline(r *karasuv1.RecommendResponse) string {
	a, why := r.GetAnswer(), WhyNotAsRanked(r)
	size := SizeForScripts(a)
	var text string
	switch {
	case why == "":
		return ""
	case size == nil:
		return "No size is recommended, because " + why + "."
	case Keeps(a):
		text = fmt.Sprintf("Keep %s, because %s.", Configuration(size), why)
	default:
		text = fmt.Sprintf("Use %s, because %s.", Configuration(size), why)
	}
	switch a.GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED:
		return text + " Read its logs before you pay for another size."
	case karasuv1.AnswerReason_ANSWER_REASON_SCRIPT_LIMITS, karasuv1.AnswerReason_ANSWER_REASON_UNAVAILABLE:
		return text
	default:
		return text + describeSuggested(a, r.GetJobModel() != nil)
	}
}

// describeSuggested returns a sentence with its leading space, or "" if no run suggests another size.
func describeSuggested(a *karasuv1.Answer, hasRuns bool) string {
	if suggested := a.GetSuggested(); hasRuns && suggested != nil && !proto.Equal(suggested, SizeForScripts(a)) {
		return " Its runs suggest " + Configuration(suggested) + "."
	}
	return ""
}

// IsMixed reports whether an analysis, which may be nil, has found several programs or workloads in one job.
func IsMixed(j *karasuv1.JobAnalysis) bool {
	kind := FindingKind(j.GetAdvice().GetReason().GetKind())
	return kind == FindingMixedJob || kind == FindingTwoWorkloads
}

// ReleasesIdleWorkers reports whether that is the advice of an analysis, which may be nil.
func ReleasesIdleWorkers(j *karasuv1.JobAnalysis) bool {
	action := j.GetAdvice().GetAction()
	return action == ActionAutoscale || action == ActionIdleTimeout
}

// SizeOnly returns an analysis, which may be nil, with the best plain size in place of advice to release idle
// workers. Scripts apply a size unattended, and cannot check the prerequisites of autoscaling.
func SizeOnly(j *karasuv1.JobAnalysis) *karasuv1.JobAnalysis {
	if !ReleasesIdleWorkers(j) {
		return j
	}
	advice, plain := j.GetAdvice(), proto.CloneOf(j)
	plain.Advice = cmp.Or(advice.GetAlternative(), &karasuv1.SizingAdvice{Action: ActionKeep, Proposed: advice.GetProposed(), SizeSettings: advice.GetSizeSettings()})
	return plain
}

// SizeOfPoint returns the size of an analysis's point.
func SizeOfPoint(p *karasuv1.ScalingPoint) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: p.GetMachineType(), ScaleOut: p.GetScaleOut()}
}

// PredictionOfPoint returns an analysis's point, which must not be nil, as a prediction.
func PredictionOfPoint(p *karasuv1.ScalingPoint) *karasuv1.Prediction {
	return &karasuv1.Prediction{
		Configuration: SizeOfPoint(p), RuntimeSeconds: p.GetRuntimeSeconds(), RuntimeLowSeconds: p.GetRuntimeLowSeconds(), RuntimeHighSeconds: p.GetRuntimeHighSeconds(),
		CostUsd: p.CostUsd, BillingHours: p.BillingHours, GpuHours: p.GpuHours,
	}
}
