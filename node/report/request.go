package report

import (
	"bytes"
	"fmt"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The reasons for which a Slurm job gets advice on its request in place of a size.
const (
	FindingIdleCores FindingKind = "idle-cores"
	FindingSweep     FindingKind = "sweep"

	becauseIdle  = "the job leaves most of its cores idle"
	becauseSweep = "the job's runs are tasks with different parameters"
)

// AdvisesOnlyRequest reports whether an answer is the advice on a Slurm job's request.
func AdvisesOnlyRequest(a *karasuv1.Answer) bool {
	return a.GetReason() == karasuv1.AnswerReason_ANSWER_REASON_IDLE_CORES || a.GetReason() == karasuv1.AnswerReason_ANSWER_REASON_SWEEP
}

// IsAboutRequest is [AdvisesOnlyRequest] for an analysis.
func IsAboutRequest(j *karasuv1.JobAnalysis) bool {
	kind := FindingKind(j.GetAdvice().GetReason().GetKind())
	return kind == FindingIdleCores || kind == FindingSweep
}

// requestHeadline introduces such advice, which may be nil for a sweep.
func requestHeadline(request *karasuv1.RequestAdvice) string {
	if cpus := request.GetCpus(); cpus > 0 {
		return fmt.Sprintf("Ask for %s, because %s.", Counted(cpus, "CPU"), becauseIdle)
	}
	return "No size is recommended, because " + becauseSweep + "."
}

func printRequest(w *bytes.Buffer, r *karasuv1.RecommendResponse) {
	fmt.Fprintln(w, requestHeadline(r.GetRequest()))
	if r.GetRequest() == nil {
		fmt.Fprintln(w, "Its dump shows nothing of its memory or time.")
		return
	}
	fmt.Fprintln(w, Clean(r.GetRequest().GetText()))
	fmt.Fprintln(w, "Karasu does not change the request, so edit the job's script.")
}
