package analyze

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/store/wire"
)

// doubtedJobs has the standing of each job with a doubt that may decide.
type doubtedJobs map[string]handover.Standing

// key changes with everything in a job's standing that its runs and its tuning do not show.
func (d doubtedJobs) key(job string) string {
	s, isDoubted := d[job]
	if !isDoubted {
		return ""
	}
	return fmt.Sprint(s.Doubts, s.Kept.Size, s.Usual, s.Script.GetSize())
}

func (s *Service) doubtedJobs(ctx context.Context, job string) (doubtedJobs, error) {
	if s.Production == nil {
		return nil, nil
	}
	return s.Production.DoubtedJobs(ctx, job)
}

// restsOnFailures reports whether advice follows from failed runs, which no doubt concerns.
func restsOnFailures(j *sizing.Assessment, a policy.Advice) bool {
	return j.Runs() == 0 || a.Action == policy.AddMemory || j.WhyTooSmall(j.Current()) != "" || j.WhyFailing() != ""
}

// standingOfLogs returns that of a job which is not stored.
func (s *Service) standingOfLogs(ctx context.Context, j *sizing.Assessment) (standing handover.Standing) {
	counted := slices.DeleteFunc(slices.Clone(j.History.Runs), func(r *history.Run) bool { return r.Verdict != "" })
	if len(counted) == 0 {
		return standing
	}
	standing.Doubts = s.doubtsOfLogs(ctx, counted)
	if size, isKnown := jobs.SizeInProduction(history.Plain(counted)); isKnown {
		standing.Usual = wire.FromConfiguration(size)
	}
	return standing
}

// onKeptSize assesses a job that has only trials again, with the size that it keeps in place of its search's best one.
func onKeptSize(j *sizing.Assessment, request sizing.Request, kept model.Configuration) *sizing.Assessment {
	if !j.Latest.Trial || j.Current() == kept || j.Tried(kept) == 0 {
		return j
	}
	request.History.Runs = slices.Clone(request.History.Runs)
	for i, r := range request.History.Runs {
		marked := *r
		marked.OnSearchedSize = r.Configuration == kept
		request.History.Runs[i] = &marked
	}
	return sizing.Assess(request)
}
