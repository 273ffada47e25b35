package prediction

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/structured"
	"github.com/karasu-project/karasu/node/base/users"
)

const (
	// fitLimit bounds a fit, which takes a second for hundreds of contexts.
	fitLimit = time.Minute
	// keptFits and keptRefits bound the models that stay in memory; one of 1,000
	// medians, the most that is taken, has 8 MB.
	keptFits   = 4
	keptRefits = 6
)

// Scope selects the own runs that a general runtime model is fitted to. It covers all infrastructures.
type Scope struct {
	Framework, Algorithm string
	// Without is the identity of a workload whose runs are omitted; "" is none.
	Without string
	// WithoutJobs omits all workloads of some jobs.
	WithoutJobs JobSet
	// Job limits the model to one job's runs; "" is all.
	Job string
	// User limits the model to one user's runs. A model reveals single runs and their arguments, so
	// colleagues contribute only summaries.
	User users.User
	// Accelerated selects the runs on machines with accelerators, or else the others.
	Accelerated bool
}

// ScopeOf returns the scope of all runs of a workload's algorithm on one kind of machine.
func ScopeOf(ctx context.Context, w model.Workload, accelerated bool) Scope {
	scope := Scope{Framework: w.Framework, Algorithm: w.Algorithm, User: users.Asking(ctx, w.Job), Accelerated: accelerated}
	if w.Algorithm == model.Unlabelled { // such jobs have nothing in common
		scope.Job = w.Job
	}
	return scope
}

// IsPrior reports whether the model only serves as the prior of what it omits.
func (s Scope) IsPrior() bool { return s.Without != "" || s.WithoutJobs != "" }

// JobSet is some names of jobs in a form that can be compared. The zero value is empty.
type JobSet string

// JobSetOf returns the set of some names.
func JobSetOf(names ...string) JobSet {
	return JobSet("\x00" + strings.Join(slices.Sorted(slices.Values(names)), "\x00") + "\x00")
}

// Has reports whether a job is in the set.
func (s JobSet) Has(job string) bool { return strings.Contains(string(s), "\x00"+job+"\x00") }

// ownModels keeps the general models of the organisation's own runs.
type ownModels struct {
	mu sync.Mutex
	// programs has the runs behind the priors of each program's jobs, by a scope that omits nothing.
	programs *lru.Cache[Scope, *ownRuns]
	// fits are most recently used first.
	fits []*ownFit
	// background are the fits that run, which stop ends.
	background sync.WaitGroup
	stop       context.CancelFunc
	running    context.Context
}

// ownFit is the general model of one algorithm.
type ownFit struct {
	scope Scope
	// revision is that of [Sources.Revision].
	revision  uint64
	histories []predict.History
	skipped   predict.Skipped
	// apart is the number of runs on machines of the other kind.
	apart int
	// done is closed when general and err are set. general is nil without histories.
	done    chan struct{}
	general predict.General
	err     error

	mu     sync.Mutex
	refits []refit
	// trials are by infrastructure.
	trials map[string]*trials
}

// refit is the model without one context, so that the runs of that context can be
// conditioned on.
type refit struct {
	without int
	general predict.General
}

// ownFit returns the model of an algorithm's runs as they are now. It is fitted in the
// background, once for all who wait for it; who gives up waiting does not stop it.
func (a *Models) ownFit(ctx context.Context, of Scope) (*ownFit, error) {
	f, err := a.currentFit(ctx, of)
	if err != nil {
		return nil, err
	}
	select {
	case <-f.done:
	case <-ctx.Done():
		return nil, fmt.Errorf("fit of the runtime model: %w", ctx.Err())
	}
	if f.err != nil {
		return nil, fmt.Errorf("fit of the runtime model: %w", f.err)
	}
	return f, nil
}

func (a *Models) currentFit(ctx context.Context, of Scope) (*ownFit, error) {
	revision, err := a.Revision(ctx, of) // first, so that a change during the reading outdates the result
	if err != nil {
		return nil, err
	}
	m := &a.own
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.fits, func(f *ownFit) bool { return f.scope == of })
	if i >= 0 {
		f := m.fits[i]
		m.fits = slices.Insert(slices.Delete(m.fits, i, i+1), 0, f)
		if f.revision == revision && !f.failed() {
			return f, nil
		}
	}
	histories, skipped, apart, err := a.histories(ctx, of, revision)
	if err != nil {
		return nil, err
	}
	if i >= 0 {
		if f := m.fits[0]; !f.failed() && reflect.DeepEqual(f.histories, histories) {
			f.revision, f.skipped, f.apart = revision, skipped, apart
			return f, nil
		}
		m.fits = m.fits[1:]
	}
	f := &ownFit{scope: of, revision: revision, histories: histories, skipped: skipped, apart: apart, done: make(chan struct{})}
	m.fits = slices.Insert(m.fits, 0, f)
	m.fits = m.fits[:min(len(m.fits), keptFits)]
	m.background.Go(func() { //nolint:contextcheck // who asked first may give up while others wait
		defer close(f.done)
		if len(histories) == 0 {
			return
		}
		ctx, cancel := context.WithTimeout(m.running, fitLimit)
		defer cancel()
		f.general, f.err = learner().Fit(ctx, histories)
	})
	return f, nil
}

// learner is the model of one's own runs.
func learner() predict.Learner { return structured.New("default", structured.Options{}) }

// failed says whether the fit ended with an error.
func (f *ownFit) failed() bool {
	select {
	case <-f.done:
		return f.err != nil
	default:
		return false
	}
}

// find returns the index of the history of a context; -1 where there is none.
func (f *ownFit) find(c predict.Context) int {
	c = plain(c.Spelled(predict.TextArguments(f.histories)))
	return slices.IndexFunc(f.histories, func(h predict.History) bool { return plain(h.Context).Equal(c) })
}

// spelling is the own model, which knows some arguments as texts that others know as
// numbers.
type spelling struct {
	predict.General
	texts map[string]bool
}

// Condition implements [predict.General].
func (s spelling) Condition(c predict.Context, runs []predict.Observation) (predict.Predictor, error) {
	return s.General.Condition(s.spelled(c), runs)
}

// Target implements [predict.Targeter].
func (s spelling) Target(c predict.Context) (predict.Target, error) {
	return s.General.(predict.Targeter).Target(s.spelled(c))
}

func (s spelling) spelled(c predict.Context) predict.Context { return c.Spelled(s.texts) }

// plain returns the context with all arguments essential: which are optional depends
// on other contexts and does not tell two apart.
func plain(c predict.Context) predict.Context {
	c.Arguments = slices.Clone(c.Arguments)
	for i := range c.Arguments {
		c.Arguments[i].Optional = false
	}
	return c
}

// without returns the general model of all contexts but one; -1 is none. It is nil
// where there is nothing to predict from: no other context, and no run of this one.
func (f *ownFit) without(i int) (predict.General, error) {
	if i < 0 || f.general == nil {
		return f.general, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.refits {
		if r.without == i {
			return r.general, nil
		}
	}
	g, err := f.general.(predict.Refitter).Refit(slices.Delete(slices.Clone(f.histories), i, i+1))
	if err != nil {
		return nil, err
	}
	f.refits = append(f.refits, refit{i, g})
	if len(f.refits) > keptRefits {
		f.refits = f.refits[1:]
	}
	return g, nil
}
