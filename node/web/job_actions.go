package web

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxPinFactor is how many times a job's size the page will pin. More is probably a typing error, and
// karasu tune pin still allows it.
const maxPinFactor = 10

// updateJob confirms a job's runs or controls its tuning.
func (s *site) updateJob(ctx context.Context, r request) (next string, err error) {
	if do := r.posted.text("do"); do == "confirm" || do == "doubt" {
		_, err = call(ctx, s.review.ConfirmRuns, &karasuv1.ConfirmRunsRequest{Job: r.Get("name"), Undo: do == "doubt"})
	} else {
		err = s.updateTuning(ctx, r.Get("name"), r.posted)
	}
	return "job" + r.With(), err
}

func (s *site) updateTuning(ctx context.Context, job string, f *form) error {
	res, err := call(ctx, s.tune.GetTuning, &karasuv1.GetTuningRequest{Job: job})
	if err != nil {
		return err
	}
	t, update := res.GetTuning(), &karasuv1.UpdateTuningRequest{Job: job}
	// Resuming twice would also forgive the sizes that have failed.
	if err := f.isFor(controlsOf(t)); err != nil {
		return err
	}
	switch do := f.text("do"); do {
	case "pause", "resume":
		update.Paused = new(do == "pause")
	case "unpin":
		update.Unpin = true
	case "pin":
		largest := maxPinFactor * max(t.GetBaseline().GetScaleOut(), t.GetLastGood().GetScaleOut(), 1)
		largest = min(max(largest, t.GetBounds().GetMaxNodes()), model.MaxScaleOut)
		update.Pin = &karasuv1.Configuration{ScaleOut: f.count("nodes", largest), MachineType: f.required("type", "a machine type")}
	default:
		return unknownAction(do)
	}
	if err := f.err(); err != nil {
		return err
	}
	_, err = call(ctx, s.tune.UpdateTuning, update)
	return f.explain(err, map[string]string{"machine type": "type"})
}

// controlsOf identifies the part of a job's tuning that its buttons change.
func controlsOf(t *karasuv1.TuningStatus) string {
	return fmt.Sprint(t.GetPaused(), t.GetState() == "suspended", report.Configuration(t.GetPin()))
}

// Controls returns the state for which the form of tuning is made.
func (v *jobView) Controls() string { return controlsOf(v.Tuning) }

// CanConfirm reports whether the job is in a doubt that a confirmation ends. One with a remedy needs other runs.
func (v *jobView) CanConfirm() bool {
	needsRemedy := func(d *karasuv1.Doubt) bool { return d.GetRemedy() != "" }
	return !v.File && report.IsInDoubt(v.JobAnalysis) && !slices.ContainsFunc(v.GetDoubts(), needsRemedy)
}

// IsConfirmed reports whether the user has confirmed doubted runs, and can withdraw that.
func (v *jobView) IsConfirmed() bool {
	return !v.File && slices.ContainsFunc(v.GetDoubts(), (*karasuv1.Doubt).GetConfirmed)
}
