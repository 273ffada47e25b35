package interest

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/store/commons"
)

// joinWait bounds how long a question waits for peers to answer.
const joinWait = 3 * time.Second

// Files in the data folder.
const askedFile, lastExchangeFile = "asked-programs.json", "last-exchange"

// Follower decides which topics a node joins and keeps, and lets a question wait briefly for their records.
// Its exported fields are set before [Follower.Open], except for Exchange, which only [Follower.Start] needs.
type Follower struct {
	DataDir  string
	Labels   labels.Rule
	Commons  *commons.DB
	Signer   *commons.Signer
	Network  *p2p.Network
	Exchange *exchange.Exchange
	// KeepsUsedOnly is true for a member that stores only the programs that it uses, and KeepIsDefault if its user
	// has not chosen that.
	KeepsUsedOnly, KeepIsDefault bool
	HasBootstrap, IsHub          bool
	// Held reports whether sharing is on hold.
	Held   func() bool
	Logger *slog.Logger

	programs *Programs
	started  time.Time
}

// Open reads the programs that were asked about. A damaged list is logged, and replaced by an empty one.
func (f *Follower) Open(ctx context.Context, syncInterval time.Duration) {
	var err error
	f.programs, err = New(Options{
		Network: f, Labels: f.Labels, KeepsUsedOnly: f.KeepsUsedOnly, File: filepath.Join(f.DataDir, askedFile),
		HasJoined: f.HasBootstrap, Logger: f.Logger, RefreshAfter: cmp.Or(syncInterval, exchange.DefaultSyncInterval),
	})
	watchdog.Complain(ctx, f.Logger, "read the programs that were asked about", err)
}

// Start must precede the network's start. It deletes the records of unused programs.
func (f *Follower) Start(ctx context.Context) {
	f.started = time.Now()
	f.discardUnused(ctx)
}

// Close ends the work in the background. It does nothing before [Follower.Open].
func (f *Follower) Close() {
	if f.programs != nil {
		f.programs.Close()
	}
}

// Programs returns those that the node has been asked about.
func (f *Follower) Programs() *Programs { return f.programs }

// Files returns the paths at which a node remembers what it has asked and received of its network.
func Files(dataDir string) []string {
	return []string{filepath.Join(dataDir, lastExchangeFile), filepath.Join(dataDir, askedFile)}
}

type withoutAskingKey struct{}

// WithoutAsking returns a context in which [Follower.Join] and [Follower.FetchPrograms] do nothing.
func WithoutAsking(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutAskingKey{}, true)
}

func mayAsk(ctx context.Context) bool { return ctx.Value(withoutAskingKey{}) == nil }

// Join asks peers for what they have of a topic's program, and subscribes to the topic if it is published.
func (f *Follower) Join(ctx context.Context, t model.Topic) {
	if !mayAsk(ctx) {
		return
	}
	f.awaitFirstPeer(ctx)
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	// Peers that do not answer are no reason to refuse an answer.
	f.programs.Ask(ctx, labels.Of(t))
	f.catchUp(ctx)
	// The session has also fetched the announcements, which may show further labels of the program.
	f.programs.Ask(ctx, labels.Of(t))
	f.joinForGossip(ctx, append(spellingsToJoin(f.Labels, t, f.Exchange.Known(), f.Exchange.Topics()), t))
}

// Use notes that a topic's program is read without a question to peers.
func (f *Follower) Use(t model.Topic) { f.programs.Use(labels.Of(t)) }

// WasLate is [Programs.WasLate] for a topic's program.
func (f *Follower) WasLate(t model.Topic) bool { return f.programs.WasLate(labels.Of(t)) }

// FetchUnused lets a member that keeps only the programs that it uses answer a query of other topics. It fetches the
// programs of the published topics that match, unless they are more than a query of one program could have.
func (f *Follower) FetchUnused(ctx context.Context, match func(model.Topic) bool) {
	if !f.KeepsUsedOnly {
		return
	}
	matching := map[labels.Program]labels.Label{}
	for t := range f.ListCommunity(ctx) {
		if match(t) {
			matching[f.Labels.Program(labels.Of(t))] = labels.Of(t)
		}
	}
	if len(matching) > labels.MaxFollowed {
		return
	}
	f.FetchPrograms(ctx, slices.Collect(maps.Values(matching))...)
}

// FetchProgram is [Follower.FetchPrograms] for a topic's program.
func (f *Follower) FetchProgram(ctx context.Context, t model.Topic) {
	f.FetchPrograms(ctx, labels.Of(t))
}

// FetchPrograms waits briefly for some programs in a member that keeps only those that it uses. Any other has them.
func (f *Follower) FetchPrograms(ctx context.Context, programs ...labels.Label) {
	if !f.KeepsUsedOnly || !mayAsk(ctx) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	for _, l := range programs {
		f.programs.Ask(ctx, l)
	}
}

// ListCommunity returns the topics that peers announce or store, each with its number of records if that is known. A
// member that keeps only the programs that it uses asks its hub, whose announcement names at most 512 topics.
func (f *Follower) ListCommunity(ctx context.Context) map[model.Topic]int {
	if f.KeepsUsedOnly {
		f.awaitFirstPeer(ctx)
		ctx, cancel := context.WithTimeout(ctx, joinWait)
		defer cancel()
		f.FetchFirst(ctx, nil)
	}
	return f.Published()
}

// AwaitRecords lets a query of the stored records wait briefly for the first exchange since the node's start.
// Joining restarts the node, so the next command would otherwise find an empty community.
func (f *Follower) AwaitRecords(ctx context.Context) {
	if !f.HasBootstrap || f.Exchange.CaughtUp() {
		return
	}
	f.awaitFirstPeer(ctx)
	ctx, cancel := context.WithTimeout(ctx, joinWait)
	defer cancel()
	f.catchUp(ctx)
}

// catchUp fetches what the node's peers have, from a hub if one has it all.
func (f *Follower) catchUp(ctx context.Context) { f.Exchange.CatchUp(ctx, f.hubsWithEverything()) }

// awaitFirstPeer gives a node that has just started a moment to reach its bootstrap peers, so that
// the first answer after joining is not given alone.
func (f *Follower) awaitFirstPeer(ctx context.Context) {
	if !f.HasBootstrap {
		return
	}
	for time.Since(f.started) < joinWait && len(f.Exchange.TopicPeers(commons.ControlTopic())) == 0 {
		select {
		case <-ctx.Done():
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}
