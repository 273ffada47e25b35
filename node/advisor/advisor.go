// Package advisor answers questions with what the node knows. It speaks the
// messages of the local API and knows nothing of how they travel.
//
// A recommendation, a step of a search and a prediction for a known job take the same steps. Each step
// builds one value from the earlier ones, and no later step changes it:
//
//  1. The request is the validated question: the job, its stored runs, the goal and the method (request.go).
//     Default candidates are then frozen into its settings (space.go).
//  2. The runs are those of the job that count for it (runs.go). For a search they come from its
//     session (session.go), which joins them to the state that package searches keeps.
//  3. The evidence is what the sizing engine concludes from those runs and from related jobs (evidence.go).
//  4. The candidates are the configurations to choose from, with their prices (candidates.go).
//  5. The evaluation has a forecast for each candidate, the best tried one and the next trial (evaluation.go).
//  6. The answer ranks the candidates (answer.go), and is rendered as a message (recommend.go, state.go).
//
// Package peerindex has peers' records and the pooled models.
// Package prediction has the runtime models of other jobs, which steps 3 and 5 consult.
//
// Only package goal decides what a request inherits. What an answer would be without other jobs is computed by
// repeating the request with solo. A method declares its capabilities, and no code compares the names of methods.
// The property tests, starting with laws_test.go, state the laws that answers obey.
package advisor

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// Errors that callers tell apart. Bad input wraps [model.ErrInvalid].
var (
	// ErrNotFound means that no search of that name exists.
	ErrNotFound = errors.New("no such search")
	// ErrExists means that a search of that name exists already.
	ErrExists = errors.New("search already exists")
	// ErrRepeated means that the configuration was reported before.
	ErrRepeated = errors.New("size was already reported")
	// ErrNothingToUndo means that no run has been reported in a search.
	ErrNothingToUndo = errors.New("no run has been reported")
)

// ErrNoModel means that nothing is known that a runtime could be predicted from.
var ErrNoModel = prediction.ErrNoModel

// Runs is what the advisor needs of the private store.
type Runs interface {
	searches.Store
	share.Cache
	Runs(ctx context.Context, f private.Filter) ([]model.Run, error)
	// SelectWorkloads lists workloads without reading their runs.
	SelectWorkloads(ctx context.Context, f private.Filter) ([]private.WorkloadCount, error)
	// SelectSearches lists some searches without reading the others.
	SelectSearches(ctx context.Context, jobPrefix string) ([]*karasuv1.Search, error)
	GetSearch(ctx context.Context, job string) (*karasuv1.Search, error)
	ListSearches(ctx context.Context) ([]*karasuv1.Search, error)
	DeleteSearch(ctx context.Context, job string) error
	// Subscribe signals changes; the function ends the subscription.
	Subscribe() (<-chan struct{}, func())
	DeleteRuns(ctx context.Context, ids []string) (runs, searches int, err error)
}

// Commons is what the advisor needs of the shared records.
type Commons interface {
	peerindex.Commons
	Usable(match func(model.Topic) bool) []commons.Entry
}

// Options of an [Advisor]. All fields but Join, Labels, Methods, FitInBackground, IsHeld, Doubts and MinPublishedRuns are needed.
type Options struct {
	Organisation string
	// Self says in whose name the node signs, which may change.
	Self func() commons.Writer
	Runs Runs
	// TrainingRuns derives runtimes from a finished training job's speeds. It may be nil.
	TrainingRuns func(job string) []model.Run
	Commons      Commons
	// RuntimeModels are those of the same commons.
	RuntimeModels RuntimeModels
	Catalog       *catalog.Catalog
	Lookup        share.MachineLookup
	Pseudonyms    share.Pseudonymizer
	// Labels says which labels name one program.
	Labels labels.Rule
	// Join makes the node interested in a topic and fetches what peers know of it.
	// It returns within a few seconds, with or without an answer.
	Join func(ctx context.Context, t model.Topic)
	// Use, if set, is told of each topic whose program is read without Join. It must not block.
	Use func(model.Topic)
	// WasLate, if set, reports that Join has returned before all records of a topic's program arrived.
	WasLate func(model.Topic) bool
	// Fetch, if set, is like Join for a program whose infrastructure is not known yet. The topic names none.
	Fetch func(ctx context.Context, t model.Topic)
	// Unstored, if set, returns the topics that peers have and the node does not, with their numbers of records. It also
	// reports whether the hub from which the node would fetch them is unreachable. It must not block.
	Unstored func() (records map[model.Topic]int, isHubDown bool)
	Now      func() time.Time
	// Methods are search methods besides those of [search.Names].
	Methods []search.Method
	// FitInBackground fits pooled models when records arrive, until the advisor is closed. Otherwise the
	// first request that needs one fits it. It also stores the results of searches from earlier releases.
	FitInBackground bool
	// MinPublishedRuns is the number of runs from which a job is published; 0 if none ever is.
	MinPublishedRuns int
	// IsHeld reports whether a workload is kept from a site's other users.
	IsHeld func(context.Context, private.WorkloadCount) (bool, error)
	// Doubts returns those that concern a job's own answers. An empty name stands for all jobs.
	Doubts func(ctx context.Context, job string) ([]*karasuv1.Doubt, error)
}

// Advisor is safe for concurrent use.
type Advisor struct {
	Options
	methods   methods
	jobs      *jobs.Loader
	judge     jobs.Judge
	searches  searches.Keeper
	known     knowledge
	peers     *peerindex.Index
	models    *prediction.Models
	ownLabels ownLabels
	// background is the work that no request waits for, which stopBackground ends.
	background     sync.WaitGroup
	stopBackground context.CancelFunc
}

// New returns an advisor.
func New(o Options) (*Advisor, error) {
	all, err := newMethods(o.Methods)
	if err != nil {
		return nil, err
	}
	a := &Advisor{Options: o, jobs: jobs.LoaderOf(o.Runs), methods: all}
	a.searches.Store, a.searches.Jobs = o.Runs, a.jobs
	a.judge = jobs.Judge{Loader: a.jobs, Catalog: o.Catalog, Labels: o.Labels}
	a.models = prediction.New(prediction.Sources{
		Organisation: o.Organisation, Catalog: o.Catalog, Lookup: o.Lookup,
		Runs: a.historyRuns, Revision: a.ModelRevision, PeerModels: a.peersRuntimeModels,
	})
	running, stop := context.WithCancel(context.Background())
	a.stopBackground = stop
	a.ownLabels.changed, a.ownLabels.unsubscribe = o.Runs.Subscribe()
	a.peers = peerindex.New(peerindex.Sources{Commons: o.Commons, Self: o.Self, Labels: o.Labels, Catalog: o.Catalog})
	if o.FitInBackground {
		a.background.Go(func() { a.peers.FitOnChange(running, a.fitPool) })
	}
	return a, nil
}

// Close ends the advisor's subscriptions to the stores and what it computes in
// the background.
func (a *Advisor) Close() {
	a.peers.Close()
	a.ownLabels.unsubscribe()
	a.stopBackground()
	a.background.Wait()
	a.models.Close()
}

func badInput(field, problem string) error { return &model.FieldError{Field: field, Problem: problem} }
