package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// ImportRuns implements the service.
func (s *Service) ImportRuns(ctx context.Context, req *connect.Request[karasuv1.ImportRunsRequest]) (*connect.Response[karasuv1.ImportRunsResponse], error) {
	runs := make([]model.Run, 0, len(req.Msg.GetRuns()))
	for _, r := range req.Msg.GetRuns() {
		run, err := wire.ToRun(r)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	in := private.Import{Runs: runs, Replace: req.Msg.GetReplace(), JobPrefix: req.Msg.GetJobPrefix()}
	if in.Replace && !MayChangeJobs(ctx) {
		return nil, connect.NewError(connect.CodePermissionDenied, errors.New("replacing runs needs a token with the scope admin"))
	}
	for _, m := range req.Msg.GetInterrupted() {
		start, err := wire.ToTime("start", m.GetStartUnixMillis())
		if err != nil {
			return nil, err
		}
		attempt := allocation.AttemptOf(&model.Run{Start: start, RuntimeSeconds: m.GetRuntimeSeconds()})
		attempt.Ending = allocation.Interrupted
		in.Interrupted = append(in.Interrupted, allocation.Interruption{Job: m.GetJob(), JobID: m.GetJobId(), Attempt: attempt, PeakBytes: m.GetPeakBytes(), IsLast: m.GetIsLast()})
	}
	var err error
	if in.Table, err = tableOf(req.Msg); err != nil {
		return nil, err
	}
	joined, err := s.Importer.JoinSweeps(ctx, &in)
	if err != nil {
		return nil, err
	}
	done, err := s.Importer.Import(ctx, in)
	out := &karasuv1.ImportRunsResponse{
		Imported: uint32(done.Added), Unchanged: uint32(done.Unchanged), Restarted: uint32(done.Restarted), Demoted: uint32(done.Demoted),
		Refused: done.IsRefused, JoinedNames: joined,
	}
	for _, c := range done.Corrections {
		switch {
		case MayChangeJobs(ctx):
			m := &karasuv1.RunCorrection{Stored: wire.FromRun(c.Stored), Imported: wire.FromRun(c.Row), Replaced: c.Resolution == pairing.Replaced}
			if !c.Row.Allocation.FromDump {
				m.Resolution = string(c.Resolution)
			}
			out.Corrections = append(out.Corrections, m)
		case c.Row.Allocation.FromDump, c.Resolution.OmitsRow():
			out.Unchanged++
		}
	}
	return reply(out, err)
}

// tableOf returns nil for a request without a table.
func tableOf(req *karasuv1.ImportRunsRequest) (_ *pairing.Table, err error) {
	m := req.GetTable()
	if m == nil {
		return nil, nil
	}
	t := &pairing.Table{NameChecksum: m.GetNameChecksum(), IsPartial: m.GetPartial(), IsReviewed: m.GetReviewed(), Replaces: req.GetReplace(), KeepsBoth: m.GetKeepBoth()}
	t.PathChecksum, t.OtherFiles, t.ContinuesNewJob = m.GetPathChecksum(), m.GetOtherFiles(), m.GetContinuesNewJob()
	slices.Sort(t.OtherFiles)
	if name := m.GetDateZone(); name != "" {
		if t.DateZone, err = time.LoadLocation(name); err != nil {
			return nil, Invalid("the time zone must be a name such as Europe/Berlin: %q", model.Clip(name))
		}
	}
	return t, nil
}
