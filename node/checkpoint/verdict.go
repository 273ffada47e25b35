package checkpoint

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The smallest gains that justify changing a job's code.
const (
	// minShare applies to both temporary storage and lost work.
	minShare = 0.05
	// minFreedBytes per worker is 5% of a small disk of 100 GB.
	minFreedBytes = 5e9
	// minSavedSeconds per failure is less than it takes to start an application.
	minSavedSeconds = 10
)

// minWriteSeconds is the cost of even a tiny checkpoint: one more Spark job and its commit.
const minWriteSeconds = 1

// writeSeconds is the time that checkpoints add to every run.
func writeSeconds(w *karasuv1.CheckpointWorth) float64 {
	if w.GetWriteSeconds() == 0 {
		return 0
	}
	return max(w.GetWriteSeconds(), minWriteSeconds)
}

// verdict says whether cuts justify changing the job, and why.
func (g *goal) verdict(w *karasuv1.CheckpointWorth, job *jobGraph, cuts []optimizer.Cut) (worthwhile bool, reason string) {
	worthwhile, gain := g.gain(w, job)
	reason = "checkpointing " + gain
	if job.applied.any() {
		reason = job.applied.String() + "; more " + reason
	}
	if worthwhile {
		reason += job.retryRequirement(g, cuts)
	}
	return worthwhile, reason
}

// verdict says whether to persist the next cut of a running job, which is worth w on its own. For restarts
// it is that of the whole plan, as in advice: an early cut can pay off only together with a later one.
func (l *live) verdict(s *step, w *karasuv1.CheckpointWorth, next optimizer.Cut) (worthwhile bool, reason string) {
	g, cuts := s.goal, []optimizer.Cut{next}
	if g.message.GetObjective() != Restart {
		return g.verdict(w, s.job, cuts)
	}
	if w = s.plan.worth; len(l.committed) == 0 {
		_, reason = g.verdict(w, s.job, cuts)
	} else {
		reason = fmt.Sprintf("further checkpointing saves another %s per failure, and adds %s to the run",
			duration(w.GetLostWithoutSeconds()-w.GetLostSeconds()), duration(w.GetWriteSeconds())) + s.job.retryRequirement(g, cuts)
	}
	if n := len(s.plan.solution.cuts); n > 1 {
		reason = fmt.Sprintf("with the %d planned cuts together, %s", n, reason)
	}
	return s.plan.worthwhile, reason
}

// retryRequirement extends a verdict where a retry reuses the cuts only under a condition.
func (j *jobGraph) retryRequirement(g *goal, cuts []optimizer.Cut) string {
	if condition := j.reuseCondition(g, cuts); condition != "" {
		return ". The saving on a retry requires " + condition
	}
	return ""
}

// gain says what cuts achieve for the objective, and whether that is enough.
func (g *goal) gain(w *karasuv1.CheckpointWorth, job *jobGraph) (enough bool, text string) {
	frees, storage := g.storageVerdict(w, job)
	saves, restart := restartVerdict(w, job)
	switch g.message.GetObjective() {
	case Restart:
		return saves, restart
	case Mix:
		return frees || saves, storage + ", and " + restart
	}
	if writeSeconds(w) > 0 {
		storage += "; it " + overhead(w)
	}
	return frees, storage
}

// workers is the number of machines that share the job's shuffle storage.
func (g *goal) workers(job *jobGraph) int {
	return cmp.Or(len(g.message.GetHotspots()), job.execution.Cluster.ScaleOut(), 1)
}

// freesEnough reports whether freeing some of all bytes justifies a change.
func (g *goal) freesEnough(job *jobGraph, freed, all float64) bool {
	return freed >= max(minFreedBytes*float64(g.workers(job)), minShare*all)
}

// storageVerdict counts only what releasing shuffle files would not free without a checkpoint.
func (g *goal) storageVerdict(w *karasuv1.CheckpointWorth, job *jobGraph) (bool, string) {
	released, seconds := job.graph.Usage(g.problem(job.graph)), max(job.graph.Seconds(), 1e-3)
	freed, all, when := w.GetFreedBeyondReleaseByteSeconds()/seconds, released.ByteSeconds/seconds, "on average"
	if g.message.GetObjective() == Peak {
		freed, all, when = released.PeakBytes-w.GetPeakBytes(), released.PeakBytes, "at the peak"
	}
	if freed < 1 {
		return false, "frees no more storage than releasing shuffle files after each action"
	}
	text := fmt.Sprintf("%s of shuffle storage %s (%.0f%%) across %s", report.Size(freed), when, 100*freed/all, report.Counted(g.workers(job), "worker"))
	if !g.freesEnough(job, freed, all) {
		return false, "frees only " + text
	}
	return true, "frees " + text
}

// releaseAdvice extends a verdict where releasing shuffle files alone lowers the peak enough.
func (g *goal) releaseAdvice(w *karasuv1.CheckpointWorth, job *jobGraph) string {
	before, after := w.GetPeakWithoutBytes(), w.GetPeakReleaseOnlyBytes()
	if g.message.GetObjective() == Restart || job.execution.Framework != "spark" || !g.freesEnough(job, before-after, before) {
		return ""
	}
	return fmt.Sprintf(". Without any checkpoint, the peak falls from up to %s to %s if the job drops its references to finished "+
		"DataFrames and RDDs and runs with --conf spark.cleaner.periodicGC.interval=1min", report.Size(before), report.Size(after))
}

func restartVerdict(w *karasuv1.CheckpointWorth, job *jobGraph) (bool, string) {
	saved := w.GetLostWithoutSeconds() - w.GetLostSeconds()
	text := fmt.Sprintf("%s of the %s that a failure costs on average", timeAndCost(saved, w.SavedUsd), duration(w.GetLostWithoutSeconds()))
	if job.applied.any() { // the cost of a failure does not count the existing checkpoints
		text = timeAndCost(saved, w.SavedUsd) + " per failure"
	}
	if saved < max(minSavedSeconds, minShare*w.GetLostWithoutSeconds()) {
		return false, "saves only " + text
	}
	breakEven := writeSeconds(w) / saved // as a probability of failure
	switch {
	case breakEven == 0:
		return true, "saves " + text
	case w.GetFailureProbability() >= breakEven:
		return true, fmt.Sprintf("saves %s, and %s; it pays off if 1 in %d runs fails", text, overhead(w), int(1/breakEven))
	}
	text = fmt.Sprintf("saves %s, but %s", text, overhead(w))
	if breakEven < 1 {
		text += fmt.Sprintf("; it pays off above %.2g failures per hour", -math.Log1p(-breakEven)/job.graph.Seconds()*3600)
	}
	return false, text
}

func overhead(w *karasuv1.CheckpointWorth) string {
	return "adds " + timeAndCost(writeSeconds(w), w.WriteUsd) + " to every run"
}

func timeAndCost(seconds float64, usd *float64) string {
	if usd == nil {
		return duration(seconds).String()
	}
	return fmt.Sprintf("%s (%s)", duration(seconds), report.Dollars(*usd))
}

func duration(seconds float64) time.Duration {
	d := time.Duration(min(seconds, model.MaxRuntime.Seconds()) * float64(time.Second))
	if d < time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}
