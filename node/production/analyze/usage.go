package analyze

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// usage is what spend needs of an application.
type usage struct {
	labels jobs.Labels
	// unfinished is set if it used a cluster but does not count as a run.
	unfinished *jobs.Unfinished
}

type unfinishedRun = jobs.Unfinished

func usageOf(e *model.Execution) usage { return usage{labels: jobs.LabelsOf(e)} }

// unfinishedUsage sizes an unfinished application as if it had ended with its last event.
func unfinishedUsage(e model.Execution, name func(*model.Execution) (model.Run, error)) usage {
	u := usageOf(&e)
	u.unfinished = jobs.UnfinishedOf(e, naming.Hints{}, func(e model.Execution, _ naming.Hints) (model.Run, error) { return name(&e) })
	return u
}

// usages provides what runs lack.
type usages interface {
	// labels returns the labels of a job's latest runs, by origin.
	labels(ctx context.Context, job string, latest []model.Run) (map[string]jobs.Labels, error)
	// unfinished returns the applications that do not count as runs, by origin. The caller must not modify them.
	unfinished(ctx context.Context) ([]*jobs.Unfinished, error)
}

// loggedUsages are the usages of logs, by origin.
type loggedUsages map[string]usage

// withUsages gives a service the usages of a finished set.
func (s *Service) withUsages(set *logSet) *Service {
	all := loggedUsages{}
	for origin, app := range set.byOrigin {
		if app.reason == "" {
			app.usage.unfinished = nil
		}
		all[origin] = app.usage
	}
	s.usages = all
	return s
}

func (l loggedUsages) labels(_ context.Context, _ string, latest []model.Run) (map[string]jobs.Labels, error) {
	out := map[string]jobs.Labels{}
	for i := range latest {
		out[latest[i].Origin] = l[latest[i].Origin].labels
	}
	return out, nil
}

func (l loggedUsages) unfinished(context.Context) (out []*jobs.Unfinished, _ error) {
	for _, u := range l {
		if u.unfinished != nil {
			out = append(out, u.unfinished)
		}
	}
	slices.SortFunc(out, jobs.ByOrigin)
	return out, nil
}

func (s stored) labels(ctx context.Context, job string, latest []model.Run) (map[string]jobs.Labels, error) {
	out := map[string]jobs.Labels{}
	return out, s.db.EachExecutionOf(ctx, private.Filter{Job: job, Latest: len(latest)}, func(e private.StoredExecution) error {
		out[e.Execution.Origin] = jobs.LabelsOf(&e.Execution)
		return nil
	})
}

func (s stored) unfinished(ctx context.Context) ([]*jobs.Unfinished, error) { return s.Unfinished(ctx) }
