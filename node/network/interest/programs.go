// Package interest fetches the programs that a node is asked about ahead of all other records, and remembers them for
// a member that keeps no others. A program is fetched under every infrastructure label, and in each spelling that
// peers use.
package interest

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/network/exchange"
)

const (
	// lateFor is how long the status names a program after a question was answered without all of its records. It
	// lets the command that asked find out.
	lateFor = 10 * time.Second
	// maxSettled bounds the programs that are remembered as fetched since the start.
	maxSettled = 4096
	// MaxSpellings limits the labels of one program that are fetched. Module names
	// make dozens normal, but peers can invent any number, and one program must leave others some of [MaxKept].
	MaxSpellings = MaxKept / 2
	// refreshWait is how long a question waits for a program that it has fetched before. It allows two round trips
	// between continents, so that a silent hub delays no answer for long.
	refreshWait = 750 * time.Millisecond
)

// Network is what fetches records.
type Network interface {
	// FetchFirst is [exchange.Exchange.FetchFirst] with the node's hubs.
	FetchFirst(ctx context.Context, patterns []exchange.Pattern) (isComplete bool)
	// Published returns the topics that peers announce or list, each with its number of records if that is known.
	Published() map[model.Topic]int
	// Subscribes and CaughtUp are those of [exchange.Exchange].
	Subscribes(exchange.Pattern) bool
	CaughtUp() bool
	// FirstExchangeUnfinished reports that the home has never received all records that it subscribes to.
	FirstExchangeUnfinished() bool
}

// Options configure [Programs].
type Options struct {
	Network Network
	Labels  labels.Rule
	// KeepsUsedOnly is set for a member that stores only the programs that it uses. It saves them in File, and has agreed
	// that its peers see which they are.
	KeepsUsedOnly bool
	File          string
	// HasJoined reports that the home has peers to wait for, even while none is connected.
	HasJoined bool
	// RefreshAfter, if positive, is how long after a fetch the use of a program fetches it again. Only a fetch returns
	// the hub's list of topics, which may have gained a spelling or lost a program.
	RefreshAfter time.Duration
	Logger       *slog.Logger
}

// Programs is safe for concurrent use. The caller must close it.
type Programs struct {
	Options
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu   sync.Mutex
	kept keptLabels
	// pending has the programs that wait for the next fetch or are in the running one.
	// Each channel is closed when that fetch has ended, successfully or not.
	pending    map[labels.Program]chan struct{}
	isFetching bool
	// settled has the programs that have been fetched since the start, with the time of the latest attempt.
	settled map[labels.Program]time.Time
	// late has the programs whose latest question did not get all of their records.
	late map[labels.Program]lateAnswer
}

type lateAnswer struct {
	label labels.Label
	at    time.Time
}

// New returns programs that can be used even with an error, which means that the saved ones are lost.
func New(o Options) (p *Programs, err error) {
	p = &Programs{Options: o, pending: map[labels.Program]chan struct{}{}, settled: map[labels.Program]time.Time{}, late: map[labels.Program]lateAnswer{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	if o.KeepsUsedOnly {
		p.kept, err = readKept(o.File)
	}
	return p, err
}

// Close ends the running fetch.
func (p *Programs) Close() {
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()
	p.work.Wait()
}

// Patterns returns those of the labels that were asked about, the latest first.
func (p *Programs) Patterns() (patterns []exchange.Pattern) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, k := range slices.Backward(p.kept) {
		patterns = append(patterns, patternOf(k.label()))
	}
	return patterns
}

// Adopt keeps the programs of some stored records, as if they had been asked about.
func (p *Programs) Adopt(stored []labels.Label) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keep(stored, true)
}

// Ask fetches a label's program, unless the node is up to date with it, and waits for that until ctx is done. The fetch
// continues afterwards. Peers learn only of labels that they have published themselves.
func (p *Programs) Ask(ctx context.Context, l labels.Label) {
	program := p.Labels.Program(l)
	isSubscribed := p.Network.Subscribes(patternOf(l))
	switch {
	case p.needsFetch(program):
		select {
		case <-p.enqueue(program):
		case <-ctx.Done():
		}
	case p.needsRefresh(program), !isSubscribed && p.isUnknown(program):
		select {
		case <-p.enqueue(program):
		case <-ctx.Done():
		case <-time.After(refreshWait):
		}
	}
	awaitsRecords := p.HasJoined
	if isSubscribed {
		awaitsRecords = p.Network.FirstExchangeUnfinished()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.noteAnswer(program, l, awaitsRecords)
}

// Use is for work that reads a program's records without waiting for peers. A member that keeps only the programs that
// it uses starts to fetch it.
func (p *Programs) Use(l labels.Label) {
	program := p.Labels.Program(l)
	if !p.KeepsUsedOnly || p.isSettled(program) && !p.needsRefresh(program) {
		return
	}
	p.enqueue(program)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.noteAnswer(program, l, p.HasJoined)
}

func (p *Programs) isSettled(program labels.Program) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.settled[program].IsZero()
}

// isUnknown reports that the node wants no label of a program. Only a fetch shows whether a peer has published it since.
func (p *Programs) isUnknown(program labels.Program) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pending[program] == nil && !p.hasEverFetched(program)
}

// needsRefresh reports that a member that keeps only what it uses last fetched a program over RefreshAfter ago, and is
// not fetching it now.
func (p *Programs) needsRefresh(program labels.Program) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.KeepsUsedOnly && p.RefreshAfter > 0 && p.pending[program] == nil && time.Since(p.settled[program]) > p.RefreshAfter
}

// needsFetch reports whether ordinary reconciliation might not deliver a program in time. That is the case while
// the node catches up, and for any of the program's labels that it does not want yet.
func (p *Programs) needsFetch(program labels.Program) bool {
	if p.Network.Subscribes(patternOf(labels.Label{Framework: exchange.Wildcard, Algorithm: exchange.Wildcard})) {
		return !p.Network.CaughtUp() && !p.isSettled(program)
	}
	if !p.isSettled(program) {
		return true
	}
	wanted := p.labelsOf([]labels.Program{program})
	p.mu.Lock()
	defer p.mu.Unlock()
	isNew := slices.ContainsFunc(wanted, func(l labels.Label) bool { return !p.isFetched(l) })
	if !isNew {
		p.keep(wanted, true) // they are now the last to be dropped
	}
	return isNew
}

// isFetched reports that the node wants a label, and has received all of its records. The caller holds p.mu.
func (p *Programs) isFetched(l labels.Label) bool {
	return slices.Contains(p.kept, keptLabel{l.Framework, l.Algorithm, true})
}

// noteAnswer records whether a question is answered before its program has arrived. The caller holds p.mu.
func (p *Programs) noteAnswer(program labels.Program, l labels.Label, awaitsRecords bool) {
	maps.DeleteFunc(p.late, func(other labels.Program, a lateAnswer) bool { return other == program || !p.isStillLate(other, a) })
	if awaitsRecords && p.settled[program].IsZero() && !p.hasEverFetched(program) {
		p.late[program] = lateAnswer{l, time.Now()}
	}
}

// hasEverFetched reports that the node keeps a program, and has received it under each label. The caller holds p.mu.
func (p *Programs) hasEverFetched(program labels.Program) (found bool) {
	for _, k := range p.kept {
		if p.Labels.Program(k.label()) == program {
			if !k.Fetched {
				return false
			}
			found = true
		}
	}
	return found
}

// isStillLate reports that a command may yet ask about a late answer. The caller holds p.mu.
func (p *Programs) isStillLate(program labels.Program, a lateAnswer) bool {
	return p.pending[program] != nil || time.Since(a.at) < lateFor
}

// WasLate reports that the latest question about a label's program was answered before all of its records had arrived.
func (p *Programs) WasLate(l labels.Label) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, isLate := p.late[p.Labels.Program(l)]
	return isLate
}

// Arriving names the programs for which [Programs.WasLate] is true, if they are still being fetched or were only just
// asked about.
func (p *Programs) Arriving() (names []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for program, a := range p.late {
		if p.isStillLate(program, a) {
			names = append(names, a.label.String())
		}
	}
	slices.Sort(names)
	return names
}

// enqueue has a program fetched, and returns a channel that is closed when that has ended.
func (p *Programs) enqueue(program labels.Program) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return p.ctx.Done()
	}
	if p.pending[program] == nil {
		p.pending[program] = make(chan struct{})
	}
	if !p.isFetching {
		p.isFetching = true
		p.work.Go(p.fetchPending)
	}
	return p.pending[program]
}

// fetchPending fetches all programs that are waiting in one session, until none is left.
func (p *Programs) fetchPending() {
	for batch := p.nextBatch(); len(batch) > 0; batch = p.nextBatch() {
		isComplete := p.fetch(batch)
		p.mu.Lock()
		if len(p.settled) >= maxSettled {
			clear(p.settled)
		}
		for _, program := range batch {
			onlyRefreshFailed := !p.settled[program].IsZero() && p.hasEverFetched(program)
			if isComplete || onlyRefreshFailed {
				p.settled[program] = time.Now()
			} else {
				delete(p.settled, program)
			}
			close(p.pending[program])
			delete(p.pending, program)
		}
		p.mu.Unlock()
	}
}

// nextBatch returns the waiting programs. If there are none, fetchPending must end.
func (p *Programs) nextBatch() []labels.Program {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isFetching = len(p.pending) > 0
	return slices.Collect(maps.Keys(p.pending))
}

// fetch reports whether it has received all records of some programs. The first session also returns the peer's list of
// topics. If that shows further labels of the programs, a second session fetches them.
func (p *Programs) fetch(programs []labels.Program) bool {
	first := p.labelsOf(programs)
	if !p.fetchLabels(first) {
		return false
	}
	further := slices.DeleteFunc(p.labelsOf(programs), func(l labels.Label) bool { return slices.Contains(first, l) })
	return len(further) == 0 || p.fetchLabels(further)
}

// fetchLabels runs as many sessions as some labels need. Without labels it runs one, for the list of topics.
func (p *Programs) fetchLabels(wanted []labels.Label) bool {
	if len(wanted) > MaxKept {
		return p.fetchLabels(wanted[:MaxKept]) && p.fetchLabels(wanted[MaxKept:])
	}
	var patterns []exchange.Pattern
	for _, l := range wanted {
		patterns = append(patterns, patternOf(l))
	}
	p.mu.Lock()
	p.keep(wanted, false) // ordinary sessions complete what this one leaves
	p.mu.Unlock()
	isComplete := p.Network.FetchFirst(p.ctx, patterns)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keep(wanted, isComplete)
	return isComplete
}

// keep adds labels to those that the node wants. The caller holds p.mu.
func (p *Programs) keep(wanted []labels.Label, isFetched bool) {
	before := p.kept
	p.kept = before.with(wanted, isFetched)
	if !p.KeepsUsedOnly || slices.Equal(before, p.kept) {
		return
	}
	if err := writeKept(p.File, p.kept); err != nil {
		p.Logger.Error("cannot save the programs that were asked about; a restart would forget them", "error", err)
	}
}

// labelsOf returns the labels under which to ask for some programs: for each, up to [MaxSpellings] that peers have
// published. The user's own label is not among them unless a peer uses it, since it may be a secret.
// Those that the node keeps already come first, and then those with the most records.
func (p *Programs) labelsOf(programs []labels.Program) (all []labels.Label) {
	records := labels.Votes{}
	for topic, n := range p.Network.Published() {
		records[labels.Of(topic)] += n
	}
	var candidates []labels.Label
	p.mu.Lock()
	for _, k := range p.kept {
		if _, isPublished := records[k.label()]; isPublished {
			candidates = append(candidates, k.label())
			delete(records, k.label())
		}
	}
	p.mu.Unlock()
	remaining := map[labels.Program]int{}
	for _, program := range programs {
		remaining[program] = MaxSpellings
	}
	for _, l := range slices.Concat(candidates, records.Ranked()) {
		if program := p.Labels.Program(l); remaining[program] > 0 {
			all = append(all, l)
			remaining[program]--
		}
	}
	return all
}
