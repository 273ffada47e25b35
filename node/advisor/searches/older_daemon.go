package searches

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/atomicfile"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// OlderDaemon is the [Backend] of a client whose daemon is of release 0.8.0 or earlier. That daemon keeps no
// logbook, so a file does. Nor can it remove a candidate. The only way to get another suggestion from it is to
// claim the present one, so such claims are made, and released again before the request ends.
type OlderDaemon struct {
	Daemon karasuv1connect.KarasuServiceClient
	// File has the logbook of the one job that the backend serves. Only one process may change it at a time.
	File string
}

// Logbook implements [Backend].
func (o OlderDaemon) Logbook(context.Context, string) (*karasuv1.Logbook, error) {
	logbook := new(karasuv1.Logbook)
	data, err := os.ReadFile(o.File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := proto.Unmarshal(data, logbook); err != nil {
		return nil, fmt.Errorf("%s is damaged (%w); delete it to continue with fresh limits", o.File, err)
	}
	return logbook, nil
}

// EditLogbook implements [Backend].
func (o OlderDaemon) EditLogbook(ctx context.Context, job string, edit func(*karasuv1.Logbook)) error {
	logbook, err := o.Logbook(ctx, job)
	if err != nil {
		return err
	}
	edit(logbook)
	return o.write(logbook)
}

func (o OlderDaemon) write(logbook *karasuv1.Logbook) error {
	data, err := proto.Marshal(logbook)
	if err != nil {
		return err
	}
	return atomicfile.Write(o.File, data)
}

// Open implements [Backend].
func (o OlderDaemon) Open(ctx context.Context, job string) (*Session, error) {
	logbook, err := o.Logbook(ctx, job)
	if err != nil {
		return nil, err
	}
	res, err := o.Daemon.GetSearch(ctx, connect.NewRequest(&karasuv1.GetSearchRequest{Job: job}))
	if err != nil {
		return nil, err
	}
	state := res.Msg.GetState()
	s, err := decode(&karasuv1.Search{Settings: state.GetSettings(), Claims: state.GetClaims()}, logbook)
	if err != nil {
		return nil, err
	}
	remote := &remoteSearch{OlderDaemon: o, search: s, state: state}
	return &Session{Search: s, Evaluate: remote.evaluate, Save: remote.save, Close: func() {}}, nil
}

// remoteSearch is a search of an [OlderDaemon].
type remoteSearch struct {
	OlderDaemon
	search *Search
	// state is the daemon's.
	state *karasuv1.SearchState
	// passed are the suggestions that the latest evaluation passed over.
	passed []model.Configuration
}

func (r *remoteSearch) evaluate(ctx context.Context) (*karasuv1.SearchState, Gate, error) {
	var runs []model.Run
	for _, step := range r.state.GetSteps() {
		run := step.GetRun()
		runs = append(runs, model.Run{Configuration: sizeOfStep(step), Outcome: wire.ToOutcome(run.GetOutcome()), RuntimeSeconds: run.GetRuntimeSeconds()})
	}
	gate := r.search.Gate(runs).Among(r.listed())
	required, reason := gate.Required(model.Configuration{})
	next, err := r.passOver(ctx, func(c model.Configuration, seconds float64) bool {
		return gate.Allows(c, seconds) && !r.search.hasClaim(c)
	})
	if err != nil {
		return nil, gate, err
	}
	if reason != "" && !r.search.hasClaim(required) && suggested(next) != required {
		next = &karasuv1.Suggestion{Prediction: &karasuv1.Prediction{Configuration: wire.FromConfiguration(required)}}
	}
	// The daemon does not list its default candidates, so they become known as it suggests them.
	for _, c := range append(slices.Clone(r.passed), suggested(next)) {
		if c.ScaleOut > 0 && !slices.Contains(gate.listed, c) {
			gate.listed = append(gate.listed, c)
		}
	}
	state := proto.CloneOf(r.state)
	state.Next = next
	if gate.isClosed(jobs.Configuration(state.GetSafe().GetConfiguration())) {
		state.Safe = nil
	}
	r.search.Describe(state)
	return state, gate, nil
}

// listed returns the sizes that the search's settings name.
func (r *remoteSearch) listed() (sizes []model.Configuration) {
	settings := r.search.Settings
	for _, c := range settings.GetConfigurations() {
		sizes = append(sizes, jobs.Configuration(c))
	}
	for _, name := range settings.GetMachineTypes() {
		for _, n := range settings.GetScaleOuts() {
			sizes = append(sizes, model.Configuration{MachineType: name, ScaleOut: int(n)})
		}
	}
	return sizes
}

// passOver returns the first suggestion that is accepted, and leaves the daemon's claims as they were.
func (r *remoteSearch) passOver(ctx context.Context, accepts func(c model.Configuration, seconds float64) bool) (_ *karasuv1.Suggestion, err error) {
	r.passed = nil
	next := r.state.GetNext()
	isFinal := func() bool {
		return next.GetPrediction() == nil || accepts(suggested(next), next.GetPrediction().GetRuntimeSeconds())
	}
	if isFinal() {
		return next, nil
	}
	var claimed []model.Configuration
	defer func() { err = cmp.Or(err, r.abandon(ctx, claimed)) }()
	for range search.MaxCandidates + 1 {
		if next, err = r.claim(ctx); err != nil || next.GetPrediction() == nil {
			return next, err
		}
		claimed = append(claimed, suggested(next))
		if isFinal() {
			return next, nil
		}
		r.passed = claimed
	}
	return nil, errors.New("the daemon keeps suggesting sizes that cannot be tried")
}

// save stores the logbook, and repeats the changes to the search at the daemon.
func (r *remoteSearch) save(ctx context.Context) error {
	if err := r.write(r.search.logbook); err != nil {
		return err
	}
	atDaemon := setOf(r.state.GetClaims())
	unwanted := slices.Collect(maps.Keys(atDaemon))
	isNew := func(c model.Configuration) bool { return !atDaemon[c] }
	// The daemon suggests the same sizes as in the evaluation. If a run has arrived since, the trial has no claim there.
	if slices.ContainsFunc(slices.Concat(r.search.Claims, r.search.RepeatClaims), isNew) {
		for range len(r.passed) + 1 {
			next, err := r.claim(ctx)
			if err != nil {
				return err
			}
			if next.GetPrediction() != nil {
				unwanted = append(unwanted, suggested(next))
			}
		}
	}
	if err := r.abandon(ctx, slices.DeleteFunc(unwanted, r.search.hasClaim)); err != nil || r.search.State() != Halted {
		return err
	}
	request := &karasuv1.NextConfigurationRequest{Job: r.search.Job(), AtLimit: true, Unavailable: r.search.unavailable}
	_, err := r.Daemon.NextConfiguration(ctx, connect.NewRequest(request))
	return err
}

func (r *remoteSearch) claim(ctx context.Context) (*karasuv1.Suggestion, error) {
	res, err := r.Daemon.NextConfiguration(ctx, connect.NewRequest(&karasuv1.NextConfigurationRequest{Job: r.search.Job(), Claim: true}))
	if err != nil {
		return nil, err
	}
	return res.Msg.GetSuggestion(), nil
}

func (r *remoteSearch) abandon(ctx context.Context, sizes []model.Configuration) error {
	ctx = context.WithoutCancel(ctx) // an interrupt must leave no claim behind
	for _, c := range sizes {
		request := &karasuv1.ReportRunRequest{Job: r.search.Job(), Configuration: wire.FromConfiguration(c), Abandon: true}
		_, err := r.Daemon.ReportRun(ctx, connect.NewRequest(request))
		if isGone := connect.CodeOf(err) == connect.CodeInvalidArgument; err != nil && !isGone {
			return err
		}
	}
	return nil
}

func suggested(next *karasuv1.Suggestion) model.Configuration {
	return jobs.Configuration(next.GetPrediction().GetConfiguration())
}
