package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// task is a search in the terms of package model: its settings, its workload and
// the runs so far.
type task struct {
	settings *karasuv1.SearchSettings
	// soloSettings are those of the same search with solo, or nil if they are unknown.
	soloSettings *karasuv1.SearchSettings
	method       search.Method
	workload     model.Workload
	runs         []model.Run
	// history holds the workload's stored runs when a request begins.
	history []model.Run
	past    history.History
	// doubted has the IDs of the runs that contradict the job's others. They are listed, but are no evidence.
	doubted map[string]bool
	// older are the runs before those of the search, which only the engine sees.
	older []model.Run
	// stance is that of the engine's goal, and effect that of untried arguments.
	stance facts.Stance
	effect argumentEffect
	// advising is true for a recommendation, and false for a search.
	advising bool
	// reports are the runs reported to a search, in order; importedRuns are the IDs of those
	// that were also imported.
	reports      []model.Run
	importedRuns []string
	// job and kind are set by fitJob; anchored is true if the problem's level is taken from the job.
	job      *sizing.Assessment
	kind     jobKind
	anchored bool
	// models are those that the engine could use for the job.
	models *jobModels
	// remarks are notes on the request itself.
	remarks []string
	// labelNotes say which other labels count as the job's program, and which do not.
	labelNotes []string
	// objectives are those of the settings, one to three.
	objectives []search.Objective
	// costReplaced is true if this request asked for cost, and gets core hours for lack of prices.
	costReplaced bool
	// excluded are the machine types of the space that are no candidates, by the objective that is
	// unknown on them.
	excluded map[search.Objective][]string
	// claims are the configurations that are under way.
	claims []model.Configuration
	// stored says that the search was begun earlier: the catalog may have changed since.
	stored bool
	// claimedRuns are the IDs of runs whose configurations had been claimed.
	claimedRuns []string
	// compared is a configuration that is kept among the candidates whatever is known of
	// it; the zero value is none. comparedAdded is true if it was no candidate otherwise.
	compared      model.Configuration
	comparedAdded bool
	// created is when the search was started, in milliseconds since 1970 UTC.
	created float64
	// knownTypes extend the default space while it is being frozen, which has accelerators
	// where accelerated is set.
	knownTypes  []string
	accelerated bool
	// measured says that a run counts that has a runtime; apart is how many stored runs of
	// the job do not count, as they were on machines of another kind.
	measured bool
	apart    int
	// foreseen is what a prediction of the job's runtimes rests on, "" without one;
	// unforeseen why there is none although something is known of the algorithm.
	foreseen, unforeseen string
	// foresight holds the models of that prediction.
	foresight *outlook
	// gramsPerKWh of the region's grid; 0 is unknown.
	gramsPerKWh float64
}

func (a *Advisor) newTask(s *karasuv1.SearchSettings) (*task, error) {
	w, err := wire.ToWorkload(s.GetWorkload())
	if err != nil {
		return nil, err
	}
	t := &task{settings: s, workload: w, stance: facts.Speculative}
	if t.method, err = a.methods.named(s.GetMethod()); err != nil {
		return nil, err
	}
	if t.objectives, err = search.ParseObjectives(s.GetObjective()); err != nil {
		return nil, err
	}
	if r, err := catalog.LookupRegion(w.Infrastructure, s.GetRegion()); err == nil {
		t.gramsPerKWh = r.GramsPerKWh
	}
	return t, nil
}

func (a *Advisor) openTask(s *karasuv1.Search) (*task, error) {
	t, err := a.newTask(s.GetSettings())
	if err != nil {
		return nil, fmt.Errorf("stored search: %w", err)
	}
	for _, m := range s.GetRuns() {
		r, err := wire.ToRun(m)
		if err != nil {
			return nil, fmt.Errorf("stored search %q: %w", t.workload.Job, err)
		}
		// Searches of older versions also hold the runs from before they began.
		if m.GetStartUnixMillis() >= s.GetCreatedUnixMillis() && r.Origin == "" || slices.Contains(s.GetImportedRuns(), r.ID()) {
			t.reports = append(t.reports, r)
		}
	}
	t.importedRuns, t.soloSettings = s.GetImportedRuns(), s.GetSoloSettings()
	t.created, t.stored, t.claimedRuns = s.GetCreatedUnixMillis(), true, s.GetClaimedRuns()
	t.claims, err = claimed(s)
	return t, err
}

// objective is the first: the one that an incumbent is best at.
func (t *task) objective() search.Objective { return t.objectives[0] }

// has reports whether the configuration has a run that is not doubted.
func (t *task) has(c model.Configuration) bool {
	return slices.ContainsFunc(t.runs, func(r model.Run) bool { return r.Configuration == c && !t.isDoubted(&r) })
}

func (t *task) isDoubted(r *model.Run) bool { return len(t.doubted) > 0 && t.doubted[r.ID()] }

// plausible returns runs without the doubted ones. The result must not be modified.
func (t *task) plausible(runs []model.Run) []model.Run {
	if len(t.doubted) == 0 {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r model.Run) bool { return t.isDoubted(&r) })
}

// noteDoubts takes the doubted runs from a screened history.
func (t *task) noteDoubts(h history.History) {
	t.doubted = map[string]bool{}
	for _, r := range h.Doubted() {
		t.doubted[r.ID()], t.doubted[r.StoredID()] = true, true
	}
}

// adopt takes stored runs as first steps: those on machine types that the catalog
// knows and that are of the candidates' kind, the latest up to the limit.
func (a *Advisor) adopt(t *task, runs []model.Run) error {
	candidates, err := a.candidates(t)
	if err != nil {
		return err
	}
	of := kindsOf(candidates)
	t.older = runs[:max(len(runs)-maxSteps, 0)]
	for _, r := range runs[len(t.older):] {
		m, err := a.Catalog.Lookup(t.workload.Infrastructure, r.Configuration.MachineType)
		switch {
		case err != nil:
		case !of.has(m.Resources):
			t.apart++
		default:
			t.runs = append(t.runs, r)
		}
	}
	return nil
}

// observations are the adjusted runs with the resources of their machine types. Runs on types
// that the catalog no longer knows, and of a kind that no candidate is of, are left out.
func (a *Advisor) observations(t *task) ([]search.Observation, error) {
	candidates, err := a.candidates(t)
	if err != nil {
		return nil, err
	}
	of := kindsOf(candidates)
	out := slices.DeleteFunc(t.job.Observations(), func(o search.Observation) bool { return !of.has(o.Resources) })
	if t.usesFirstRunRule() { // runs that did not complete only narrow the candidates
		out = nil
	}
	t.measured = slices.ContainsFunc(out, func(o search.Observation) bool { return o.Outcome != model.Failed && o.RuntimeSeconds > 0 })
	return out, nil
}

// claimed converts the configurations of a stored search that are under way.
func claimed(s *karasuv1.Search) ([]model.Configuration, error) {
	out := make([]model.Configuration, 0, len(s.GetClaims()))
	for _, m := range s.GetClaims() {
		c, err := wire.ToConfiguration(m)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// release takes a configuration out of the claims; false where it is none.
func (t *task) release(c model.Configuration) bool {
	i := slices.Index(t.claims, c)
	if i < 0 {
		return false
	}
	t.claims = slices.Delete(t.claims, i, i+1)
	return true
}
