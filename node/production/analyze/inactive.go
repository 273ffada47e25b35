package analyze

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A job is inactive after twice its longest recent interval between runs plus grace: 5 days for
// a daily job, 17 for a weekly one and 65 for a monthly one. Fewer than minRuns show no interval.
const (
	day     = 24 * time.Hour
	grace   = 3 * day
	minRuns = 3
)

// activity is when a job's latest run ended, and the pause that makes it inactive; 0 is none.
type activity struct {
	last  time.Time
	pause time.Duration
}

func activityOf(j *karasuv1.JobAnalysis, runs []model.Run) (a activity) {
	latest, dated := runs[len(runs)-1], 1
	for i := len(runs) - 1; i > 0 && !runs[i-1].Start.IsZero() && latest.Start.Sub(runs[i].Start) < params.Window; i-- {
		a.pause, dated = max(a.pause, 2*runs[i].Start.Sub(runs[i-1].Start)+grace), dated+1
	}
	if a.last = latest.Start.Add(latest.Runtime()); dated < minRuns && j.RunsPerMonth == nil {
		a.pause = 0
	}
	return a
}

// maxSearchedJobs bounds the jobs whose runs [Service.present] reads. A site may have only studies.
const maxSearchedJobs = 100

// present returns the latest start of a recurring job in production. It stands for today, so that old logs
// can be analyzed, also beside today's trials.
func (s *Service) present(ctx context.Context, jobs []private.Job) (now time.Time, _ error) {
	recurring := slices.DeleteFunc(slices.Clone(jobs), func(j private.Job) bool { return j.Runs < minRuns })
	slices.SortFunc(recurring, func(a, b private.Job) int { return b.Last.Compare(a.Last) })
	for i, j := range recurring {
		if !j.Last.After(now) {
			break
		}
		if i == maxSearchedJobs {
			return j.Last, nil
		}
		runs, err := s.source.runs(ctx, j.Name)
		if err != nil {
			return now, err
		}
		if len(runs) == 0 || !runs[len(runs)-1].Trial {
			return j.Last, nil
		}
		for _, r := range runs {
			if !r.Trial && r.Start.After(now) {
				now = r.Start
			}
		}
	}
	return now, nil
}

func (a activity) ended(now time.Time) bool { return a.pause > 0 && now.Sub(a.last) > a.pause }

// mark returns an inactive job as a copy without monthly figures. An unfinished application keeps it live.
func (a activity) mark(j *karasuv1.JobAnalysis, now time.Time, unfinished []*unfinishedRun) *karasuv1.JobAnalysis {
	if !a.ended(now) || slices.ContainsFunc(unfinished, func(u *unfinishedRun) bool {
		return u.Run.Workload.Job == j.GetJob() && !activity{u.Run.Start.Add(u.Run.Runtime()), a.pause}.ended(now)
	}) {
		return j
	}
	j = proto.CloneOf(j)
	j.RunsPerMonth, j.MonthlyCostUsd, j.Advice.MonthlySavingUsd = nil, nil, nil
	j.Advice.Warnings = append(j.Advice.Warnings, report.Finding(report.FindingInactive, float64(now.Sub(a.last).Round(day)/day)))
	return j
}

// MarkInactive returns an analysis that was made elsewhere, without monthly figures if [Service.Job]
// would omit them because the job has stopped running.
func (s *Service) MarkInactive(ctx context.Context, j *karasuv1.JobAnalysis) (*karasuv1.JobAnalysis, error) {
	runs, err := s.source.runs(ctx, j.GetJob())
	if err != nil || len(runs) == 0 {
		return j, err
	}
	ledger, err := s.source.ledger(ctx, j.GetJob())
	if err != nil {
		return nil, err
	}
	unfinished, err := s.usages.unfinished(ctx)
	if err != nil {
		return nil, err
	}
	all, err := s.source.jobs(ctx)
	if err != nil {
		return nil, err
	}
	now, err := s.present(ctx, all)
	if err != nil {
		return nil, err
	}
	timeline := reportsOf(ledger, true).timeline(runs)
	return activityOf(j, timeline).mark(j, now, unfinished), nil
}
