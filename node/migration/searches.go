package migration

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/wire"
)

func jobOf(s *karasuv1.Search) string { return s.GetSettings().GetWorkload().GetJob() }

// storeGoals gives the searches of releases up to 0.6.0 the goal that their users stated.
func (m *Migrator) storeGoals(ctx context.Context) error {
	return m.DB.RewriteSearches(ctx, m.progress.within(ctx), func(s *karasuv1.Search) bool {
		ownChanged, standingChanged := stateGoal(s), stateGoal(s.GetCheck().GetRemeasurement().GetStanding())
		return ownChanged || standingChanged
	})
}

// stateGoal reports whether it has changed a search, which may be nil.
func stateGoal(s *karasuv1.Search) bool {
	if s == nil || s.GetStated() != nil {
		return false
	}
	g, err := jobs.GoalOf(s.GetSettings())
	if err != nil { // every request for the search reports that
		return false
	}
	// Those releases stored defaults as if the user had typed them: the candidates, and core hours without prices.
	g.Listed = goal.Sizes{}
	s.Stated = jobs.WithGoal(nil, g)
	if g.Tunable() {
		s.Stated.Objective = ""
	}
	s.TargetOnRequest = true // an upgrade must not give a target to a job that has been tuned without one
	return true
}

// storeBills gives jobs the rates that a search of release 0.14.0 has left only in its logbook.
func (m *Migrator) storeBills(ctx context.Context) error {
	bills := map[string]*karasuv1.BillingRates{}
	err := m.DB.EachLogbook(ctx, func(job string, logbook *karasuv1.Logbook) {
		if rates := logbook.GetTerms().GetScript().GetBillingRates(); len(rates) > 0 && m.DB.JobRecord(job).GetBilling() == nil {
			bills[job] = &karasuv1.BillingRates{Rates: rates}
		}
	})
	if err != nil {
		return err
	}
	return forEach(ctx, m, slices.Sorted(maps.Keys(bills)), func(job string) error {
		return m.DB.EditJob(ctx, job, func(record *karasuv1.StoredJob) { record.Billing = bills[job] })
	})
}

// convertTrials stores what earlier releases did not about the trials of each search.
func (m *Migrator) convertTrials(ctx context.Context) error {
	all, err := m.DB.ListSearches(ctx)
	if err != nil {
		return err
	}
	loader := jobs.LoaderOf(m.services.Advisor.Runs)
	return forEach(ctx, m, all, func(s *karasuv1.Search) error {
		return m.tolerate(ctx, jobOf(s), errors.Join(m.markTrials(ctx, loader, s), m.countEarlierTrials(ctx, loader, s)))
	})
}

// markTrials marks the trials of a search of release 0.5.0 or earlier, which has no result: its reports, and
// the logs of the runs that karasu search run launched.
func (m *Migrator) markTrials(ctx context.Context, loader *jobs.Loader, stored *karasuv1.Search) error {
	if stored.GetResult() != nil {
		return nil
	}
	s, searchErr := (&searches.Keeper{Store: m.DB, Jobs: loader}).Resume(ctx, stored)
	runs, runsErr := loader.Runs(ctx, jobOf(stored))
	if err := errors.Join(searchErr, runsErr); err != nil {
		return err
	}
	isReported := map[string]bool{}
	for _, r := range s.Reports {
		isReported[r.ID()] = true
	}
	wasLaunched := func(r *model.Run) bool {
		if r.Origin == "" || wire.FromTime(r.Start.Add(r.Runtime())) < s.CreatedUnixMillis {
			return false
		}
		log, err := m.DB.GetExecution(ctx, r.ID())
		return err == nil && naming.IsTrial(&log.Execution) // most runs with an origin but no log were never trials
	}
	var ids []string
	for _, r := range runs {
		if !r.Trial && (isReported[r.ID()] || wasLaunched(&r)) {
			ids = append(ids, r.ID())
		}
	}
	return m.DB.MarkTrials(ctx, ids)
}

// countEarlierTrials stores how many trials were made for earlier versions of a job. Releases up to 0.13.0 only noted
// that those no longer count, as they did after an edit, which must not renew the money of a job's only version.
func (m *Migrator) countEarlierTrials(ctx context.Context, loader *jobs.Loader, s *karasuv1.Search) error {
	logbook, err := m.DB.GetLogbook(ctx, jobOf(s))
	if err != nil || logbook.TrialsBeforeVersion != nil {
		return err
	}
	var uncounted uint32
	for i, trial := range logbook.GetTrials() {
		if trial.GetUncounted() {
			uncounted = uint32(i + 1)
		}
	}
	if uncounted == 0 {
		return nil
	}
	workload, workloadErr := wire.ToWorkload(s.GetSettings().GetWorkload())
	job, jobErr := loader.Open(ctx, jobOf(s))
	if err := errors.Join(workloadErr, jobErr); err != nil {
		return err
	}
	if len(job.Versions(workload)) == 1 {
		uncounted = 0
	}
	logbook.TrialsBeforeVersion = &uncounted
	return m.DB.PutLogbook(ctx, jobOf(s), logbook)
}

// adoptSpool stores what releases up to 0.8.0 kept of the home's searches in its spool, so that a backup has it.
// What cannot be moved now is moved by the job's next command.
func (m *Migrator) adoptSpool(ctx context.Context) error {
	spool := wrapper.NewSpool(m.options.Home.DataDir, "")
	if !spool.HasSetups() {
		return nil
	}
	withRuns, jobsErr := m.DB.Jobs(ctx)
	all, searchesErr := m.DB.ListSearches(ctx)
	if err := errors.Join(jobsErr, searchesErr); err != nil {
		return err
	}
	// The spool has only the hashes of names. A job may have runs without a search, or a search without runs.
	var names []string
	for _, job := range withRuns {
		names = append(names, job.Name)
	}
	for _, s := range all {
		names = append(names, jobOf(s))
	}
	director := m.services.Advisor.TrialService()
	return forEach(ctx, m, names, func(job string) error { return m.tolerate(ctx, job, spool.MoveSearch(ctx, director, job)) })
}

// storeResults evaluates the searches that releases up to 0.5.0 stored without a result.
func (m *Migrator) storeResults(ctx context.Context) error {
	all, err := m.DB.ListSearches(ctx)
	if err != nil {
		return err
	}
	hasResult := func(s *karasuv1.Search) bool { return s.GetResult().GetBasis() != "" }
	return forEach(ctx, m, slices.DeleteFunc(all, hasResult), func(s *karasuv1.Search) error {
		_, err := m.services.Advisor.Searched(ctx, jobOf(s))
		return m.tolerate(ctx, jobOf(s), err)
	})
}
