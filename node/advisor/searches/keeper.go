package searches

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/conceal"
	"github.com/karasu-project/karasu/node/base/joblock"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Store is what a [Keeper] needs of the private store.
type Store interface {
	// PutSearch leaves the logbook as it is if that is nil.
	PutSearch(ctx context.Context, s *karasuv1.Search, logbook *karasuv1.Logbook, runs ...model.Run) error
	GetLogbook(ctx context.Context, job string) (*karasuv1.Logbook, error)
	PutLogbook(ctx context.Context, job string, logbook *karasuv1.Logbook) error
}

// Keeper loads and stores searches. Whoever changes a search holds its job's lock from loading it until saving it.
// It stores no command line that a client sends, because that may hold credentials.
type Keeper struct {
	joblock.Locks
	Store Store
	Jobs  *jobs.Loader
}

// Begin returns a new search, which is not stored yet. Of the job's logbook it keeps only the setup, since
// that describes the job's stored runs, while limits apply to one search.
func (k *Keeper) Begin(ctx context.Context, m *karasuv1.Search) (*Search, error) {
	s, err := k.Resume(ctx, m)
	if err != nil {
		return nil, err
	}
	s.logbook = &karasuv1.Logbook{Setup: s.logbook.GetSetup()}
	return s, nil
}

// Resume returns a stored search together with its logbook.
func (k *Keeper) Resume(ctx context.Context, m *karasuv1.Search) (*Search, error) {
	logbook, err := k.Logbook(ctx, m.GetSettings().GetWorkload().GetJob())
	if err != nil {
		return nil, err
	}
	return decode(m, logbook)
}

// Save stores a search, its logbook and some new runs in one transaction.
func (k *Keeper) Save(ctx context.Context, s *Search, runs ...model.Run) error {
	if s.IsOutgoing {
		return nil
	}
	// The version comes first. If the process dies between the two, the search finds no older runs left to check.
	if s.NewVersion != nil {
		if err := k.Jobs.BeginVersion(ctx, *s.NewVersion); err != nil {
			return err
		}
	}
	acceptCommand := func(own model.Doubts) model.Doubts { return own.Without(model.DoubtChangedCommand) }
	if err := errors.Join(k.Jobs.SetDoubts(ctx, s.Undoubted, acceptCommand), k.Jobs.SetAside(ctx, s.SetAside)); err != nil {
		return err
	}
	if proto.Equal(s.logbook, s.storedLogbook) {
		return k.Store.PutSearch(ctx, s.encode(), nil, runs...)
	}
	conceal.Logbook(s.logbook)
	return k.Store.PutSearch(ctx, s.encode(), s.logbook, runs...)
}

// Logbook returns that of a job, which may be empty.
func (k *Keeper) Logbook(ctx context.Context, job string) (*karasuv1.Logbook, error) {
	return k.Store.GetLogbook(ctx, job)
}

// EditLogbook changes the logbook of a job, which need not have a search. It takes the job's lock.
func (k *Keeper) EditLogbook(ctx context.Context, job string, edit func(*karasuv1.Logbook)) error {
	unlock, err := k.Lock(ctx, job)
	if err != nil {
		return err
	}
	defer unlock()
	logbook, err := k.Store.GetLogbook(ctx, job)
	if err != nil {
		return err
	}
	before := proto.CloneOf(logbook)
	edit(logbook)
	conceal.Logbook(logbook)
	if proto.Equal(before, logbook) {
		return nil
	}
	return k.Store.PutLogbook(ctx, job, logbook)
}
