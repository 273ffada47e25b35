package history

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// ExplainsLoss reports whether something shows that a run was lost because of its size: it lacked memory,
// disk or capacity, or had already taken too long when it ended after some seconds. log may be nil.
func (t *Tuning) ExplainsLoss(seconds float64, log *sparklog.Log) bool {
	logShowsLack := log != nil && (log.OOM.Total() > 0 || log.Failure.Cause == sparklog.FullDisk)
	lackedResources := t.OutOfMemory || t.NotStarted || logShowsLack
	outlastedForecast := t.Expected.Seconds > 0 && seconds > params.CliffSlowdown*t.Expected.Seconds
	tookTooLong := t.OutOfTime || t.Late || outlastedForecast
	keepsLosingNodes := t.Excuse // a run with an excuse is lost only if the previous one on its size had one too
	return lackedResources || tookTooLong || keepsLosingNodes
}

// LostUnderTuning reports whether the run did not complete on a size that Karasu chose, since tuning was last resumed.
func (r *Run) LostUnderTuning() bool { return r.Chosen && !r.Forgiven && r.Outcome != model.OK }

// LostUnexplained reports whether the run was lost under tuning, and nothing shows that its size was the cause.
func (r *Run) LostUnexplained() bool {
	return r.LostUnderTuning() && !r.ExplainsLoss(r.RuntimeSeconds, r.Log)
}
