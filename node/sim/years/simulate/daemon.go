package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/sim/years"
	"github.com/karasu-project/karasu/node/sim/years/lives"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/commons/commonstest"
	"github.com/karasu-project/karasu/store/private"
)

// daemon is the daemon's tuning service on a real database, with a simulated clock and no network.
type daemon struct {
	*tuning.Service
	now      time.Time
	db       *private.DB
	advisor  *advisor.Advisor
	received published
}

// live runs one year on a daemon of its own.
func live(ctx context.Context, y *years.Year) (*years.Life, error) {
	return withDaemon(ctx, publish(y.PeerRuns()), func(d *daemon) (*years.Life, error) { return years.Live(ctx, y, d) })
}

// tune runs one life on a daemon of its own.
func tune(ctx context.Context, l *lives.Life) (*lives.Record, error) {
	return withDaemon(ctx, published{}, func(d *daemon) (*lives.Record, error) { return lives.Live(ctx, l, d) })
}

func withDaemon[T any](ctx context.Context, received published, use func(*daemon) (*T, error)) (_ *T, err error) {
	dir, err := os.MkdirTemp("", "karasu-year")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	d := &daemon{received: received}
	if d.db, err = private.Open(filepath.Join(dir, "private"), private.Options{}); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.db.Close()) }()
	defer d.stop()
	if err := d.Restart(ctx); err != nil {
		return nil, err
	}
	return use(d)
}

// StartSearch implements [lives.Daemon].
func (d *daemon) StartSearch(ctx context.Context, settings *karasuv1.SearchSettings) (*karasuv1.SearchState, error) {
	return d.advisor.StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: settings})
}

// ReportTrial implements [lives.Daemon].
func (d *daemon) ReportTrial(ctx context.Context, report *karasuv1.ReportRunRequest) (*karasuv1.SearchState, error) {
	return d.advisor.Report(ctx, report)
}

// SetClock implements [years.Daemon].
func (d *daemon) SetClock(now time.Time) { d.now = now }

// Restart implements [years.Daemon].
func (d *daemon) Restart(ctx context.Context) (err error) {
	d.stop()
	d.advisor, err = advisor.New(advisor.Options{ //nolint:contextcheck // its background work ends with Close
		Organisation: "acme", Self: func() commons.Writer { return commons.Writer{} }, Runs: jobs.Share(d.db), Commons: d.received, RuntimeModels: d.received,
		Catalog: catalog.Builtin(), Lookup: lookup, Pseudonyms: share.NewPseudonymizer(make([]byte, 32)),
		Join: func(context.Context, model.Topic) {}, Now: func() time.Time { return d.now },
		Doubts: sharing.NewChecker(d.db, catalog.Builtin()).RaisedDoubts,
	})
	if err != nil {
		return err
	}
	logs, err := importer.New(config.Home{}, config.Default("acme"), catalog.Builtin(), d.db, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	d.Service, err = tuning.New(ctx, d.db, d.advisor, logs)
	return err
}

// Upgrade implements [years.Daemon]. The sizes and verdicts so far remain those of today's engine.
func (d *daemon) Upgrade(ctx context.Context) error {
	d.stop()
	state, err := d.db.GetTuning(ctx, years.JobName)
	if err != nil {
		return err
	}
	old := &karasuv1.StoredTuning{
		Status: state.GetStatus(), Settings: state.GetSettings(), Generation: state.GetGeneration(), Archived: state.GetArchived(),
		ReviewUnixMillis: state.GetReviewUnixMillis(), SuspensionsExpire: true, // or else a past suspension would wait for the user
	}
	for _, e := range old.GetStatus().GetHistory() {
		// Earlier releases did not mark quiet runs, but neither did they give them sizes of their own.
		e.Expected, e.Quiet = nil, e.GetQuiet() && !e.GetOnBaseline()
	}
	if err := d.db.PutTuning(ctx, old, nil, nil); err != nil {
		return err
	}
	if err := d.Restart(ctx); err != nil {
		return err
	}
	return d.MigrateSlowdowns(ctx, years.JobName)
}

func (d *daemon) stop() {
	if d.advisor != nil {
		d.advisor.Close()
		d.advisor = nil
	}
}

func lookup(infrastructure, name string) (resources model.Resources, public, known bool) {
	resources, known = catalog.Builtin().ResourcesOf(infrastructure, name)
	return resources, true, known
}

// published holds the summaries of peers' runs, as the commons would.
type published struct{ commonstest.Records }

func publish(byPeer [][]model.Run) (p published) {
	for i, runs := range byPeer {
		name := fmt.Sprint("peer", i)
		drafts, _ := share.Prepare(runs, share.Policy{Mode: share.Both, MinimumRuns: 3}, share.NewPseudonymizer([]byte(name)), lookup)
		for _, d := range drafts {
			r := &commons.Record{ID: sha256.Sum256(fmt.Append(nil, name, d.Key)), Author: peer.ID(name), Organisation: name}
			r.Topic, r.Kind, r.Key, r.Body = d.Topic, d.Kind, d.Key, d.Body
			p.Records = append(p.Records, r)
		}
	}
	return p
}

// For returns no runtime models, since the peers publish none.
func (published) For(model.Topic, commons.Writer, func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error) {
	return nil, nil, nil
}
