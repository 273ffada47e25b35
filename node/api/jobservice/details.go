package jobservice

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// maxWorkloads bounds those that are listed of one job.
const maxWorkloads = 100

// GetJob implements the JobService.
func (s Service) GetJob(ctx context.Context, req *connect.Request[karasuv1.GetJobRequest]) (*connect.Response[karasuv1.GetJobResponse], error) {
	details, err := s.describe(ctx, model.NormalizeName(req.Msg.GetJob()))
	if err == nil && !req.Msg.GetWithoutPublication() {
		err = s.addPublication(ctx, details)
	}
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.GetJobResponse{Details: details}), nil
}

func (s Service) describe(ctx context.Context, name string) (*karasuv1.JobDetails, error) {
	j, err := s.open(ctx, name)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.JobDetails{
		Job: name, Runs: uint32(len(j.Runs)), Workloads: workloadsOf(j.Job),
		Tuning: j.tuned.GetStatus().GetState(), NextRun: j.tuned.GetStatus().GetNext(),
	}
	if result := j.search.GetResult(); j.search != nil {
		out.Search, out.SearchResult = "open", result.GetConfiguration()
		if result.GetStopped() || result.GetAtLimit() {
			out.Search = "ended"
		}
	}
	if pending := j.search.GetCheck().GetRemeasurement(); pending != nil {
		out.Search, out.SearchResult = "open", pending.GetStanding().GetResult().GetConfiguration()
	}
	if j.search != nil {
		if out.SearchCaveats, err = s.Advisor.ChangeCaveats(ctx, name); err != nil {
			return nil, err
		}
	}
	for _, m := range s.DB.JobRecord(name).GetLogMoves() {
		if former := m.GetFromJob(); former != name && !slices.Contains(out.GetFormerNames(), former) {
			out.FormerNames = append(out.FormerNames, former)
		}
	}
	return out, nil
}

func workloadsOf(j jobs.Job) (out []*karasuv1.JobWorkload) {
	for _, entry := range j.List(maxWorkloads) {
		part := entry.Part
		listed := &karasuv1.JobWorkload{Labels: labelsOf(part, entry.Workload), Current: entry.IsCurrent, Versions: entry.Versions}
		for i := range part.Runs {
			if part.HasBorrowedLabels(&part.Runs[i]) {
				listed.BorrowedRuns++
			}
		}
		out = append(out, listed)
	}
	return out
}

// labelsOf returns a workload's labels with the machine type of the latest of its runs. It has a dataset if they share one.
func labelsOf(part jobs.Job, w model.Workload) *karasuv1.JobLabels {
	if len(part.Runs) == 0 {
		return wire.FromLabels(w.WholeRun(), "")
	}
	latest := part.Runs[len(part.Runs)-1]
	if !slices.ContainsFunc(part.Runs, func(r model.Run) bool { return r.Workload.Dataset != latest.Workload.Dataset }) {
		w.Dataset = latest.Workload.Dataset
	}
	return wire.FromLabels(w.WholeRun(), latest.Configuration.MachineType)
}

func (s Service) addPublication(ctx context.Context, details *karasuv1.JobDetails) error {
	if details.GetRuns() == 0 {
		return nil
	}
	listed, err := s.Sharing.ListJobSharing(ctx, connect.NewRequest(&karasuv1.ListJobSharingRequest{Job: details.GetJob()}))
	if err != nil {
		return err
	}
	shared := listed.Msg.GetJobs()[0]
	details.Publication, details.PublicationReasons = shared.GetState(), shared.GetReasons()
	return nil
}
