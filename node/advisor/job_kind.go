package advisor

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// jobKind says how much is known of a job, which decides how it is answered.
type jobKind int

const (
	// newJob has no completed run, and no log that could show why.
	newJob jobKind = iota
	// profiledJob has completed a few runs on different sizes.
	profiledJob
	// productionJob recurs, is tuned or has logs.
	productionJob
)

// classify decides the kind of a job, once the engine has assessed it.
func (t *evidence) classify() jobKind {
	switch {
	case t.job.InProduction() || t.job.Logged():
		return productionJob
	case len(t.runs) == 0 || t.neverCompleted():
		return newJob
	}
	return profiledJob
}

// neverCompleted reports whether the job has runs, all of which failed or timed out.
func (t *evidence) neverCompleted() bool { return len(t.job.Counted) > 0 && t.job.Runs() == 0 }

// hasOnlyFailed reports whether the job has runs, all of which failed.
func (t *evidence) hasOnlyFailed() bool {
	return len(t.counted) > 0 && !slices.ContainsFunc(t.counted, func(r model.Run) bool { return r.Outcome != model.Failed })
}

// usesFirstRunRule reports whether the method's rule for a first run ranks the candidates. Advice
// still uses it after runs that did not complete, whereas a search learns from those runs.
func (t *evidence) usesFirstRunRule() bool {
	return t.kind == newJob && t.capabilities().FirstRun && (t.advising() || len(t.runs) == 0)
}

// forecastByEngine reports whether the runtimes that are stated are the engine's, not its search method's.
func (t *evidence) forecastByEngine() bool { return t.job.Runs() > 0 && t.capabilities().JobModel }
