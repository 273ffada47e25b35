package jobservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// statedReason is that of a version that the user has begun.
const statedReason = "begun with karasu jobs set"

// UpdateJob implements the JobService.
func (s Service) UpdateJob(ctx context.Context, req *connect.Request[karasuv1.UpdateJobRequest]) (*connect.Response[karasuv1.UpdateJobResponse], error) {
	r := req.Msg
	if err := cmp.Or(s.checkCaller(ctx, r), checkOneChange(r)); err != nil {
		return nil, err
	}
	name := model.NormalizeName(r.GetJob())
	if exported := r.GetExported(); exported != nil {
		if err := s.adoptExport(ctx, name, exported); err != nil {
			return nil, err
		}
		return connect.NewResponse(new(karasuv1.UpdateJobResponse)), nil
	}
	newName := model.NormalizeName(cmp.Or(r.GetName(), name))
	res := new(karasuv1.UpdateJobResponse)
	err := s.change(ctx, name, newName, func(ctx context.Context, j stored) error { return s.update(ctx, j, newName, r, res) })
	if err != nil {
		return nil, err
	}
	if res.Details, err = s.describe(ctx, newName); err == nil {
		err = s.addPublication(ctx, res.GetDetails())
	}
	if err != nil {
		return nil, fmt.Errorf("the job is changed, but cannot be described: %w", err)
	}
	return connect.NewResponse(res), nil
}

// checkCaller allows a token that only reports runs to keep them unpublished, and nothing else.
func (s Service) checkCaller(ctx context.Context, r *karasuv1.UpdateJobRequest) error {
	if api.MayChangeJobs(ctx) {
		return nil
	}
	// The store has a limit on retractions, which such a token must not be able to use up.
	const maxRetractedJobs = 10_000
	retracted, err := s.DB.Retracted(ctx)
	onlyRetracts := r.GetExported().GetRetracted() && len(r.GetExported().GetVersions()) == 0
	if !onlyRetracts || len(retracted.Jobs) >= maxRetractedJobs {
		return connect.NewError(connect.CodePermissionDenied, errors.New("this change of a job needs a token with the scope admin"))
	}
	return err
}

func isMove(r *karasuv1.UpdateJobRequest) bool {
	return r.GetName() != "" || proto.Size(r.GetLabels()) > 0
}

func checkOneChange(r *karasuv1.UpdateJobRequest) error {
	changes := 0
	for _, isAsked := range []bool{isMove(r), r.GetNewVersion(), r.GetUndoVersion(), r.GetRestoreLabels(), r.GetMakeCurrent(), r.GetUseVersion() > 0, r.GetExported() != nil} {
		if isAsked {
			changes++
		}
	}
	switch {
	case changes != 1:
		return api.Invalid("ask for one change: a name and labels, a new or an earlier version, undoing one, restoring labels, or another current workload")
	case r.GetSinceUnixMillis() != 0 && !r.GetNewVersion():
		return api.Invalid("only a new version can have a start")
	case r.GetAwaitApproval() && proto.Size(r.GetLabels()) == 0:
		return api.Invalid("only new labels can await approval")
	}
	return nil
}

func (s Service) update(ctx context.Context, j stored, newName string, r *karasuv1.UpdateJobRequest, res *karasuv1.UpdateJobResponse) error {
	stated := wire.ToLabels(j.name, r.GetWorkload()).Normalize()
	w, _ := j.Identify(stated)
	part, _ := j.Divide(w)
	onlyRenames := r.GetName() != "" && proto.Size(r.GetLabels()) == 0
	switch {
	case len(j.Runs) == 0 && !onlyRenames:
		return api.Invalid("job %q has no runs yet, so only its name can be changed", j.name)
	case len(part.Runs) == 0 && !onlyRenames:
		return api.Invalid("job %q has no such workload; karasu jobs show lists them", j.name)
	case isMove(r):
		return s.move(ctx, j, newName, labelsOf(part, w), r, res)
	case r.GetNewVersion():
		return s.beginVersion(ctx, part, w, r.GetSinceUnixMillis())
	case r.GetUndoVersion():
		return s.undoVersion(ctx, j.Job, w)
	case r.GetUseVersion() > 0:
		return s.loader().UseVersion(ctx, j.Job, w, int(min(r.GetUseVersion(), math.MaxInt32)), s.Advisor.Now())
	case r.GetRestoreLabels():
		if err := s.loader().RestoreLabels(ctx, j.name); err != nil {
			return err
		}
		return s.loader().Choose(ctx, w, s.Advisor.Now(), false) // or the restored runs might become the current workload
	}
	return s.makeCurrent(ctx, j, w)
}

// beginVersion takes the part of a job that belongs to a workload. A start of 0 is now.
func (s Service) beginVersion(ctx context.Context, part jobs.Job, w model.Workload, startUnixMillis float64) error {
	start, err := wire.ToTime("since", startUnixMillis)
	if err != nil {
		return err
	}
	now := s.Advisor.Now()
	start = cmp.Or(start, now)
	switch {
	case start.After(now):
		return api.Invalid("a version cannot begin in the future: %s", start.Format(time.RFC3339))
	case !slices.ContainsFunc(part.WithoutEarlierVersions(), func(r model.Run) bool { return r.Start.Before(start) }):
		return nil // the current version already has no earlier run, so a deployment script may repeat this
	}
	return s.loader().BeginVersion(ctx, jobs.NewVersion{Workload: w, Start: start, Reason: statedReason})
}

// undoVersion first holds the joined runs from publication if they disagree.
func (s Service) undoVersion(ctx context.Context, j jobs.Job, w model.Workload) error {
	counted := map[string]bool{}
	for _, r := range j.RunsOf(w) {
		counted[r.ID()] = true
	}
	joined := j.Undone(w).RunsOf(w)
	later, earlier := partition(joined, func(r *model.Run) bool { return counted[r.ID()] })
	if versions.Disagree(earlier, later) {
		markJoined := func(own model.Doubts) model.Doubts { return own.Or(model.DoubtJoinedVersions) }
		if err := s.loader().SetDoubts(ctx, joined, markJoined); err != nil {
			return err
		}
	}
	return s.loader().UndoVersion(ctx, j, w)
}

func (s Service) makeCurrent(ctx context.Context, j stored, w model.Workload) error {
	current, _ := j.Identify(model.Workload{})
	part, _ := j.Divide(w)
	switch {
	case current.WholeRun().Identity() == w.WholeRun().Identity():
		return nil
	case !slices.ContainsFunc(part.Runs, func(r model.Run) bool { return r.Outcome == model.OK }):
		return api.Invalid("that workload of job %q has no completed run, so it cannot be the current one", j.name)
	case j.tuned != nil && current.Infrastructure != w.Infrastructure:
		return api.Invalid("job %q is tuned on %s; to move it, give karasu run --infrastructure %s and a --baseline there", j.name, current.Infrastructure, w.Infrastructure)
	}
	return s.loader().Choose(ctx, w, s.Advisor.Now(), true)
}
