package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// recentFailures bounds the failed runs whose stages are read.
	recentFailures = 10
	// priorRuns with half a failure are added to a job's record, so that a single failed log
	// gives a failure in about 1 of 8 runs rather than in every run.
	priorRuns = 10
	// logResolution is that of Spark's timestamps, in seconds.
	logResolution = 1e-3
)

// interrupted returns the positions of the stages that were running when a run failed, those that
// failed first. A failed stage that others followed was handled by the program.
func interrupted(stages []model.Stage) (at []int) {
	lastStart := 0.0
	for _, s := range stages {
		lastStart = max(lastStart, s.StartSeconds)
	}
	for i, s := range stages {
		switch {
		case s.Outcome == model.OK, s.Outcome != 0 && s.EndSeconds < lastStart:
		case s.FailedTasks > 0:
			at = slices.Insert(at, 0, i)
		default:
			at = append(at, i)
		}
	}
	return at
}

// untilFailure adapts the stages of an unfinished Spark run, in order of ID, so that exactly the
// completed ones can be before a cut. Interrupted stages last until the end; if the log has none,
// a placeholder follows. They read the shuffles whose reader was never submitted.
func untilFailure(e *model.Execution, stages []model.Stage) []model.Stage {
	if e.Outcome == model.OK || e.Framework != "spark" {
		return stages
	}
	end, read := 0.0, map[int]bool{}
	for _, s := range stages {
		end = max(end, s.EndSeconds)
		for _, p := range s.Parents {
			read[p] = true
		}
	}
	last, open := stages[len(stages)-1], interrupted(stages)
	if len(open) == 0 {
		rest := model.Stage{ID: last.ID + 1, Name: "(not in the log)", Query: -1, StartSeconds: end}
		if last.ShuffleWriteBytes > 0 {
			rest.Query = last.Query
		}
		open, stages, end = []int{len(stages)}, append(stages, rest), max(end, e.RuntimeSeconds())
	}
	for _, i := range open {
		if !read[stages[i].ID] {
			stages[i].EndSeconds = end + logResolution
		}
	}
	if reader := &stages[slices.Max(open)]; !read[reader.ID] {
		for _, s := range stages {
			if s.Outcome == model.OK && s.ShuffleWriteBytes > 0 && !read[s.ID] && s.Query == reader.Query {
				reader.Parents = append(reader.Parents, s.ID)
			}
		}
	}
	return stages
}

// failureRecord is how often one job has failed.
type failureRecord struct {
	runs int
	own  optimizer.Exposure
	// failed are its recent failed runs, the latest first.
	failed []*model.Execution
}

// failureRecord collects the outcomes of an execution's job among entries, which are the oldest first.
func (a *Advisor) failureRecord(ctx context.Context, entries []entry, e *entry) (*failureRecord, error) {
	r := &failureRecord{}
	for _, o := range slices.Backward(entries) {
		if r.runs == maxRuns || o.outcome == 0 || o.id != e.id && !o.sameJob(e) {
			continue
		}
		r.runs++
		if r.own.Add(o.seconds, o.outcome != model.OK); o.outcome == model.OK || r.own.Failures > recentFailures {
			continue
		}
		x, err := a.load(ctx, &o)
		if errors.Is(err, private.ErrNoRun) {
			continue // deleted since it was listed
		}
		if err != nil {
			return nil, err
		}
		r.failed = append(r.failed, x)
	}
	return r, nil
}

// failuresBefore is the record that advice would have had when a run started. It is empty for
// objectives whose cuts do not depend on failures.
func (a *Advisor) failuresBefore(ctx context.Context, ix *index, g *goal, e *entry, start time.Time) (*failureRecord, error) {
	if !g.restarts() {
		return &failureRecord{}, nil
	}
	earlier := slices.DeleteFunc(slices.Clone(ix.entries), func(o entry) bool { return !o.sameJob(e) || o.end().After(start) })
	return a.failureRecord(ctx, earlier, e)
}

// given returns the goal with the failure rate of all jobs refined by how often and where one job has failed.
func (g *goal) given(r *failureRecord, job *jobGraph) (*goal, error) {
	out := *g
	f, own, runs := &out.failure, r.own, r.runs
	var places []string
	for _, x := range r.failed {
		if id, seconds, place := job.failurePoint(x); job.graph.Seconds() > 0 {
			f.stages, f.shares = append(f.stages, uint32(id)), append(f.shares, min(1, seconds/job.graph.Seconds()))
			places = appendNew(places, place)
		}
	}
	rate, err := optimizer.Prior{Failures: .5, Hours: priorRuns * max(1, job.graph.Seconds()) / 3600}.Fit(own)
	record := fmt.Sprintf("%d of %s of this job failed", own.Failures, english.Plural(runs, "run", ""))
	if len(places) > 0 {
		record += " (" + strings.Join(places, ", ") + ")"
	}
	switch {
	case f.source != "given" && runs > 0 && (own.Failures > 0 || rate.PerHour < f.rate.PerHour):
		f.rate, f.source = rate, "fitted"
		f.summary = fmt.Sprintf("%s; an estimated %.2g%% of runs fail", record, 100*f.probability(job.graph.Seconds()))
	case own.Failures > 0:
		f.summary += "; " + record
	}
	return &out, err
}

// failurePoint maps the failure of a run to a stage and a positive time of this graph. A failure
// without a matching stage counts as one at the start, which no checkpoint helps.
func (j *jobGraph) failurePoint(failed *model.Execution) (id int, seconds float64, place string) {
	stages, err := stagesOf(failed)
	if err != nil {
		return j.ids[0], logResolution, "before the first stage"
	}
	own := make([]model.Stage, len(j.ids))
	for i, id := range j.ids {
		own[i] = j.stages[id]
	}
	open := interrupted(stages)
	at := append(open, len(stages)-1)[0]
	match := slices.Index(templates(own), templates(stages)[at])
	if match < 0 {
		return j.ids[0], logResolution, "in a stage that this run lacks"
	}
	s := j.separate[j.ids[match]]
	if len(open) == 0 {
		return s.ID, s.End + max(logResolution, failed.RuntimeSeconds()-stages[at].EndSeconds), fmt.Sprintf("after stage %d", s.ID)
	}
	return s.ID, s.Start + max(logResolution/2, min(stages[at].RuntimeSeconds(), s.End-s.Start-logResolution/2)), fmt.Sprintf("in stage %d", s.ID)
}
