package handover

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// describeLoss returns a clause on the run with which the search's result has failed its probation.
func (s Standing) describeLoss() string {
	for i, run := range slices.Backward(s.Production) {
		switch {
		case !run.GetFailedProbation():
		case i == len(s.Production)-1:
			return describeLatestLoss(run.GetConfiguration())
		default:
			return fmt.Sprintf("a production run on %s was lost", report.Configuration(run.GetConfiguration()))
		}
	}
	return "karasu tune status shows the lost run"
}

func describeLatestLoss(size *karasuv1.Configuration) string {
	return fmt.Sprintf("the job's latest production run, on %s, was lost", report.Configuration(size))
}

// notesOfLoss warns of a size that the job keeps although it has just failed there, which a study's curve does not show.
func (s Standing) notesOfLoss(size *karasuv1.Configuration) []string {
	if !s.Production.EndsWithLossOn(size) {
		return nil
	}
	return []string{describeLatestLoss(size) + "; if the job has changed since its search, repeat that with --restart"}
}

// notesOfShrinking says if a study advises less than the size in the job's script without having measured that.
func (s Standing) notesOfShrinking(size, inScript *karasuv1.Configuration) []string {
	isStudy, own := s.Search.GetSettings().GetMinEfficiency() > 0, inScript.GetScaleOut()
	if !isStudy || size.GetScaleOut() >= own || report.ScalingPointAt(s.Search.GetScaling(), own).GetRuns() > 0 {
		return nil
	}
	note := fmt.Sprintf("the study has not measured the script's own size, %d, which may be faster than forecast", own)
	if next := s.Search.GetNext(); !next.GetStop() && !next.GetExhausted() {
		note += "; its limits did not allow that trial"
	}
	return []string{note}
}
