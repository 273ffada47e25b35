package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	spell "github.com/karasu-project/karasu/model/spelling"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// resolve fills in the labels that a request omits, and returns the runs of that workload's current version.
// A job without runs must have all three labels.
func (a *Advisor) resolve(ctx context.Context, j jobs.Job, m *karasuv1.Workload) ([]model.Run, error) {
	stated := wire.ToLabels(m.GetJob(), m)
	resolved, found := j.Resolve(stated)
	if !found {
		if lacksLabel := stated.Infrastructure == "" || stated.Framework == "" || stated.Algorithm == ""; lacksLabel && stated.Job != "" {
			return nil, a.unknownJob(ctx, stated.Job, j.Runs)
		}
		return nil, nil
	}
	w := resolved.Workload
	m.Infrastructure, m.Framework, m.Algorithm, m.Dataset = w.Infrastructure, w.Framework, w.Algorithm, w.Dataset
	return resolved.Runs, nil
}

// MergePeaks applies [job.MergePeaks] to stored runs of one job.
func (a *Advisor) MergePeaks(ctx context.Context, runs []model.Run) error {
	logged, err := a.jobs.WithLogs(ctx, runs)
	history.MergePeaks(logged)
	copy(runs, history.Plain(logged))
	return err
}

// unknownJob explains why none of a job's runs, if it has any, fits a request.
func (a *Advisor) unknownJob(ctx context.Context, name string, runs []model.Run) error {
	if n := len(runs); n > 0 {
		return badInput("job", fmt.Sprintf("%q has %s, but none on that infrastructure with that framework and algorithm; its latest run is %s",
			name, english.Plural(n, "run", ""), report.TopicTitle(runs[n-1].Workload.Topic().String())))
	}
	similar, err := a.similarJobs(ctx, name)
	if err != nil {
		return err
	}
	return badInput("job", fmt.Sprintf("%q has no stored runs%s", name, cmp.Or(didYouMean(similar),
		"; see `karasu jobs list`, or give the infrastructure, framework and algorithm of a new job (for a prediction, instead of its name)")))
}

func (a *Advisor) similarJobs(ctx context.Context, name string) ([]string, error) {
	all, err := a.Runs.SelectWorkloads(ctx, private.Filter{JobPrefix: users.Of(name).Prefix()})
	names := make([]string, 0, len(all))
	for i := range all {
		if other := all[i].Workload.Job; other != name {
			names = append(names, other)
		}
	}
	return users.SimilarJobs(name, names), err
}

// similarAlgorithms lists known algorithms spelled like the workload's, if that is unknown.
func (a *Advisor) similarAlgorithms(ctx context.Context, w model.Workload) ([]string, error) {
	program := a.programOf(w)
	published, err := a.peers.Of(program)
	if err != nil || published.HasRecords() {
		return nil, err
	}
	ownPrograms, err := a.ownPrograms(ctx)
	if err != nil || len(ownPrograms[program]) > 0 {
		return nil, err
	}
	elsewhere := a.unstored()
	if len(elsewhere.spellingsOf(program)) > 0 {
		return nil, nil
	}
	own, err := a.Runs.SelectWorkloads(ctx, private.Filter{Framework: w.Framework})
	if err != nil {
		return nil, err
	}
	var names []string
	for i := range own {
		names = append(names, own[i].Workload.Algorithm)
	}
	for _, l := range slices.Concat(a.peers.Labels(), elsewhere.labels) {
		if l.Framework == w.Framework {
			names = append(names, l.Algorithm)
		}
	}
	slices.Sort(names)
	return spell.Nearest(w.Algorithm, slices.Compact(names)), nil
}

// suggestAlgorithm adds known algorithms of similar spelling to an error, if there are any.
func (a *Advisor) suggestAlgorithm(ctx context.Context, w model.Workload, cause error) error {
	similar, err := a.similarAlgorithms(ctx, w)
	if cause == nil || err != nil || len(similar) == 0 {
		return cause
	}
	return fmt.Errorf("%w%s", cause, didYouMean(similar))
}

// typos returns notes on names of a workload without runs that resemble known ones.
func (a *Advisor) typos(ctx context.Context, w model.Workload) ([]string, error) {
	var notes []string
	algorithms, err := a.similarAlgorithms(ctx, w)
	if len(algorithms) > 0 {
		notes = append(notes, fmt.Sprintf("algorithm %q is unknown%s", w.Algorithm, didYouMean(algorithms)))
	}
	if err != nil || w.Job == "" {
		return notes, err
	}
	jobs, err := a.similarJobs(ctx, w.Job)
	if len(jobs) > 0 {
		notes = append(notes, fmt.Sprintf("job %q has no stored runs%s", w.Job, didYouMean(jobs)))
	}
	return notes, err
}

// didYouMean returns a suffix for a message, or "" without names.
func didYouMean(names []string) string {
	if len(names) == 0 {
		return ""
	}
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%q", name)
	}
	return "; did you mean " + strings.Join(quoted, " or ") + "?"
}
