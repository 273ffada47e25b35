package searches

import (
	"cmp"
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Opener locks and loads a job's search. The caller must close the session.
type Opener func(ctx context.Context, job string) (*Session, error)

// Session is a locked search.
type Session struct {
	*Search
	// Evaluate returns the state of the search as it is now, and the gate that it was evaluated with.
	Evaluate func(context.Context) (*karasuv1.SearchState, Gate, error)
	Save     func(context.Context) error
	Close    func()
}

// Director implements the TrialService. It is safe for concurrent use.
type Director struct {
	keeper *Keeper
	open   Opener
	leases *leases
}

// NewDirector returns a director that reads the time from now.
func NewDirector(keeper *Keeper, open Opener, now func() time.Time) *Director {
	return &Director{keeper: keeper, open: open, leases: newLeases(now)}
}

// update applies a change to a job's search, and stores the search if it differs afterwards.
func (d *Director) update(ctx context.Context, job string, change func(*Session) error) error {
	s, err := d.open(ctx, job)
	if err != nil {
		return err
	}
	defer s.Close()
	before := s.encode()
	if err := change(s); err != nil {
		return err
	}
	if proto.Equal(before, s.encode()) && proto.Equal(s.logbook, s.storedLogbook) {
		return nil
	}
	return s.Save(ctx)
}

func respond[T any](message *T, err error) (*connect.Response[T], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(message), nil
}

// GetLogbook implements the TrialService.
func (d *Director) GetLogbook(ctx context.Context, req *connect.Request[karasuv1.GetLogbookRequest]) (*connect.Response[karasuv1.GetLogbookResponse], error) {
	job := model.NormalizeName(req.Msg.GetJob())
	if err := checkJob(job); err != nil {
		return nil, err
	}
	logbook, err := d.keeper.Logbook(ctx, job)
	if err != nil {
		return nil, err
	}
	out := &karasuv1.GetLogbookResponse{Logbook: logbook, SilentSeconds: map[string]float64{}}
	for _, t := range claimedTrials(logbook) {
		out.SilentSeconds[t.GetId()] = d.silence(job, t, req.Msg.GetRunning()).Seconds()
	}
	if req.Msg.GetSetupOnly() {
		out.Logbook = &karasuv1.Logbook{Setup: logbook.GetSetup()}
	}
	return connect.NewResponse(out), nil
}

// silence renews the lease of a trial that is among the running ones, and returns the time since its last renewal.
func (d *Director) silence(job string, t *karasuv1.LoggedTrial, running []string) time.Duration {
	if slices.Contains(running, t.GetId()) {
		d.leases.renew(job, t.GetId())
		return 0
	}
	return d.leases.silence(job, t.GetId())
}

// SaveSetup implements the TrialService.
func (d *Director) SaveSetup(ctx context.Context, req *connect.Request[karasuv1.SaveSetupRequest]) (*connect.Response[karasuv1.SaveSetupResponse], error) {
	if err := cmp.Or(checkJob(req.Msg.GetJob()), checkSetup(req.Msg.GetSetup())); err != nil {
		return nil, err
	}
	err := d.keeper.EditLogbook(ctx, req.Msg.GetJob(), func(logbook *karasuv1.Logbook) { logbook.Setup = req.Msg.GetSetup() })
	return respond(new(karasuv1.SaveSetupResponse), err)
}

// ReviewTrials implements the TrialService.
func (d *Director) ReviewTrials(ctx context.Context, req *connect.Request[karasuv1.ReviewTrialsRequest]) (*connect.Response[karasuv1.ReviewTrialsResponse], error) {
	if err := checkTerms(req.Msg.GetTerms()); err != nil {
		return nil, err
	}
	out := &karasuv1.ReviewTrialsResponse{StopAfterSeconds: map[string]float64{}}
	return respond(out, d.update(ctx, req.Msg.GetJob(), func(s *Session) error {
		s.SetTerms(req.Msg.GetTerms())
		for _, t := range claimedTrials(s.logbook) {
			if d.silence(s.Job(), t, req.Msg.GetRunning()) >= LeaseTerm {
				s.LogTrial(&karasuv1.LoggedTrial{Id: t.GetId(), Phase: karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN})
				out.Released = append(out.Released, t)
			}
		}
		state, gate, err := s.Evaluate(ctx)
		if err != nil {
			return err
		}
		l := limits{state, s.logbook}
		out.State, out.Listed, out.Best = state, jobs.FromConfigurations(gate.listed), l.best()
		out.TimedOut, out.PostponedBelow = gate.timedOut(), uint32(gate.postponedBelow())
		out.Concluded = l.end(gate, "", 0) == karasuv1.TrialsEnd_TRIALS_END_CONCLUDED
		for _, t := range claimedTrials(s.logbook) {
			out.StopAfterSeconds[t.GetId()] = l.stopAfter(gate, t)
		}
		return nil
	}))
}

// ClaimTrial implements the TrialService.
func (d *Director) ClaimTrial(ctx context.Context, req *connect.Request[karasuv1.ClaimTrialRequest]) (*connect.Response[karasuv1.ClaimTrialResponse], error) {
	m := req.Msg
	if err := cmp.Or(checkTerms(m.GetTerms()), checkName("trial_id", m.GetTrialId()), checkText("host", m.GetHost())); err != nil {
		return nil, err
	}
	out := new(karasuv1.ClaimTrialResponse)
	return respond(out, d.update(ctx, m.GetJob(), func(s *Session) error {
		if slices.ContainsFunc(s.logbook.GetTrials(), func(t *karasuv1.LoggedTrial) bool { return t.GetId() == m.GetTrialId() }) {
			return invalid("trial_id", "is that of an earlier trial")
		}
		s.SetTerms(m.GetTerms())
		state, gate, err := s.Evaluate(ctx)
		if err != nil {
			return err
		}
		l := limits{state, s.logbook}
		out.End = l.end(gate, m.GetFutility(), m.GetRefusals())
		if out.End != karasuv1.TrialsEnd_TRIALS_END_UNSPECIFIED {
			return nil
		}

		t, next := l.nextTrial(), state.GetNext()
		t.Id, t.Host = m.GetTrialId(), m.GetHost()
		if size, reason := gate.Required(sizeOfStep(l.best())); size == sizeOf(t) {
			out.Remark = reason
		} else if jobs.Configuration(s.Check.GetAwaited()) == sizeOf(t) {
			out.Remark = s.Check.GetState().GetNotice()
		} else if next.GetRepeat() || next.GetChecksRelated() || next.GetChecksBaseline() || next.GetChecksWork() {
			out.Remark = next.GetReason()
		}
		for _, step := range state.GetSteps() {
			if sizeOfStep(step) == sizeOf(t) {
				out.EarlierRuns++
			}
		}
		t.StartUnixMillis = wire.FromTime(d.leases.now())
		s.Claim(sizeOf(t), next.GetRepeat())
		s.LogTrial(t)
		d.leases.renew(s.Job(), t.GetId())
		out.Trial, out.StopAfterSeconds = t, l.stopAfter(gate, t)
		return nil
	}))
}

// SaveTrial implements the TrialService.
func (d *Director) SaveTrial(ctx context.Context, req *connect.Request[karasuv1.SaveTrialRequest]) (*connect.Response[karasuv1.SaveTrialResponse], error) {
	t := req.Msg.GetTrial()
	if err := checkTrial(t); err != nil {
		return nil, err
	}
	return respond(new(karasuv1.SaveTrialResponse), d.update(ctx, req.Msg.GetJob(), func(s *Session) error {
		s.LogTrial(t)
		d.leases.renew(s.Job(), t.GetId())
		return nil
	}))
}

// EndTrials implements the TrialService.
func (d *Director) EndTrials(ctx context.Context, req *connect.Request[karasuv1.EndTrialsRequest]) (*connect.Response[karasuv1.EndTrialsResponse], error) {
	m := req.Msg
	if err := cmp.Or(checkText("futility", m.GetFutility()), checkFailure(m.GetFailure())); err != nil {
		return nil, err
	}
	out := new(karasuv1.EndTrialsResponse)
	return respond(out, d.update(ctx, m.GetJob(), func(s *Session) error {
		terms := proto.CloneOf(s.logbook.GetTerms())
		hadUnavailable := len(terms.GetUnavailable()) > 0
		if m.GetCommandUnproven() && hadUnavailable {
			terms.Unavailable = nil
			s.SetTerms(terms)
		}
		state, gate, err := s.Evaluate(ctx)
		if err != nil {
			return err
		}

		reason, closed := cmp.Or(m.GetFutility(), limits{state, s.logbook}.describeEnd(m.GetEnd())), gate.Closed()
		halts := reason != ""
		switch m.GetEnd() {
		case karasuv1.TrialsEnd_TRIALS_END_CONCLUDED, karasuv1.TrialsEnd_TRIALS_END_BLOCKED:
			// Without closed sizes, the search has either stopped by itself or waits for somebody else's claims.
			halts = m.GetFutility() != "" || hadUnavailable || len(closed) > 0
		}
		if halts {
			s.Halt(reason, jobs.FromConfigurations(closed))
			s.halt.isAtLimit = isLimit(m.GetEnd()) && m.GetFutility() == ""
		}
		if halts && s.Remeasurement() != nil { // the halt may end it
			if state, _, err = s.Evaluate(ctx); err != nil {
				return err
			}
		}
		s.logbook.Failure = m.GetFailure()
		s.Describe(state)
		out.StopReason = cmp.Or(reason, state.GetStopReason())
		return nil
	}))
}
