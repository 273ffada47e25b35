// Package demo shows Karasu at work in one process: organisations with real nodes
// on loopback, each with private runs, let each other know what their policies
// allow, and then a newcomer without runs searches for workloads that nobody holds,
// with the network and alone.
package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
)

// ErrTable means that a run table cannot be used for the demo.
var ErrTable = errors.New("run table")

const (
	// DefaultSteps is the number of profiling runs of a search.
	DefaultSteps = 10
	// gossipTimeout bounds the wait until all organisations hold all records; on
	// loopback it takes one or two seconds.
	gossipTimeout = 60 * time.Second
	pollInterval  = 20 * time.Millisecond
)

// Newcomer is the organisation that searches and holds no runs.
const Newcomer = "newcomer"

// holders are the organisations that hold runs.
func holders() []string { return []string{"north", "east", "south", "west"} }

// Options of a demo.
type Options struct {
	// Runs is the whole table: what organisations hold and what a search may find.
	Runs []model.Run
	// Simulated says that the runs are made up.
	Simulated bool
	// History bounds the runs a workload that an organisation holds; 0 is all. Those
	// taken are spread evenly over the workload's rows.
	History int
	// Steps is the number of profiling runs a search; 0 is [DefaultSteps].
	Steps int
	// MaxSearches bounds the number of workloads that the newcomer searches; 0 is all.
	MaxSearches int
	// Dir holds the homes; it must exist and is left to the caller.
	Dir string
	// Progress is told after each part of the work; it may be nil.
	Progress func(done, total int, what string)
}

func (o Options) steps() int { return cmp.Or(o.Steps, DefaultSteps) }

// progress returns a function to call after each of so many parts of the work.
func (o Options) progress(total int) func(what string) {
	done := 0
	return func(what string) {
		done++
		if o.Progress != nil {
			o.Progress(done, total, what)
		}
	}
}

// Report is what the demo found. Its JSON form is stable.
type Report struct {
	Simulated bool `json:"simulated"`
	// Advice needs only default sharing.
	Advice        []Advice       `json:"advice"`
	Searches      []Search       `json:"searches"`
	Organisations []Organisation `json:"organisations"`
	// Predictions is absent if no job has a second size, and Checkpoint unless the runs are simulated.
	Predictions *Predictions `json:"predictions,omitempty"`
	Checkpoint  *Checkpoint  `json:"checkpoint,omitempty"`
	// NewJobs is absent unless the runs are simulated.
	NewJobs *NewJobs `json:"new_jobs,omitempty"`
	// Training is played where the runs are simulated, too.
	Training    *Training `json:"training,omitempty"`
	WallSeconds float64   `json:"wall_seconds"`
}

// Search is the trace of one search.
type Search struct {
	Workload string `json:"workload"`
	// Mode is "network" or "solo".
	Mode          string  `json:"mode"`
	TargetSeconds float64 `json:"target_seconds"`
	// Configurations in the order they were tried.
	Configurations []string `json:"configurations"`
	// BestOverOptimum is, after each run, the cost of the best valid run so far over
	// the cost of the best valid configuration there is; null before the first.
	BestOverOptimum []*float64 `json:"best_over_optimum"`
	// Weights of the ensemble after the last run.
	Weights []Weight `json:"weights"`
	// Influence is that of karasu recommend before the first run, and after a few numbers of runs.
	Influence []Influence `json:"influence"`
	// SuggestMillis is the computing time of each suggestion.
	SuggestMillis []float64 `json:"suggest_ms"`
}

// Weight is the share of the ensemble that one origin carries.
type Weight struct {
	Organisation string  `json:"organisation"`
	Topic        string  `json:"topic"`
	Share        float64 `json:"share"`
}

// Influence is how the weight behind an answer is divided. The shares add up to 1.
type Influence struct {
	Runs int `json:"runs"`
	// Own is the share that uses no other job: the prior, and then the job's own runs.
	Own   float64 `json:"own"`
	Peers float64 `json:"peers"`
}

// Organisation says what one organisation gave and got.
type Organisation struct {
	Name            string `json:"name"`
	PrivateRuns     int    `json:"private_runs"`
	RecordsShared   int    `json:"records_shared"`
	BytesShared     int    `json:"bytes_shared"`
	RecordsReceived int    `json:"records_received"`
	// Sample is one of the records that left, decoded.
	Sample string `json:"sample,omitempty"`
}

// member is an organisation with its node.
type member struct {
	name   string
	runs   []model.Run
	app    *node.App
	socket string
	// release removes what the home needs outside its folder.
	release func() error
}

// stop stops the node, even if ctx has ended, and releases its home.
func (m *member) stop(ctx context.Context) error {
	return errors.Join(m.app.Stop(context.WithoutCancel(ctx)), m.release())
}

// Run plays the demo. It closes every node that it opened.
func Run(ctx context.Context, o Options) (report *Report, err error) {
	start := time.Now()
	plan, err := split(o)
	if err != nil {
		return nil, err
	}
	progress := o.progress(len(plan.shared) + 1 + 2*len(plan.searches))
	members, err := startHolders(ctx, o, plan, false, progress)
	defer func() { err = errors.Join(err, stopAll(ctx, members)) }()
	if err != nil {
		return nil, err
	}
	report = &Report{Simulated: o.Simulated}
	if err := askAboutOwnJobs(ctx, o, plan.withheld, members, report); err != nil {
		return nil, err
	}
	for i, w := range plan.searches {
		found, newcomer, err := search(ctx, o, i, w, members, progress)
		if err != nil {
			return nil, err
		}
		report.Searches = append(report.Searches, found...)
		if i == len(plan.searches)-1 {
			report.Organisations = append(report.Organisations, *newcomer)
		}
	}
	if o.Simulated {
		if report.Training, err = training(ctx, o.Dir, members); err != nil {
			return nil, err
		}
		if report.NewJobs, err = predictNewJobs(ctx, o.Dir); err != nil {
			return nil, err
		}
	}
	for _, m := range members {
		summary, err := m.describe(ctx)
		if err != nil {
			return nil, err
		}
		report.Organisations = append(report.Organisations, *summary)
	}
	report.WallSeconds = time.Since(start).Seconds()
	return report, nil
}

// startHolders starts the organisations that hold runs and waits until they have exchanged their
// records. It returns the started ones even on error.
func startHolders(ctx context.Context, o Options, plan plan, api bool, progress func(string)) (members []*member, _ error) {
	for i, name := range holders()[:len(plan.shared)] {
		m, err := openNode(ctx, o.Dir, nodeOptions{name: name, mode: share.Both, api: api}, plan.shared[i])
		if err != nil {
			return members, err
		}
		members = append(members, m)
		if o.Simulated {
			if err := m.train(ctx); err != nil {
				return members, err
			}
		}
		if i > 0 { // a chain: nobody knows everybody
			if err := connect(ctx, m, members[i-1]); err != nil {
				return members, err
			}
		}
		progress(name + " is up")
	}
	if err := settle(ctx, members); err != nil {
		return members, err
	}
	progress("all nodes are in sync")
	return members, nil
}

func stopAll(ctx context.Context, members []*member) (err error) {
	for _, m := range members {
		err = errors.Join(err, m.stop(ctx))
	}
	return err
}

// open starts a node that has no runs and publishes nothing.
func open(ctx context.Context, dir, name string) (*member, error) {
	return openNode(ctx, dir, nodeOptions{name: name, mode: share.Off}, nil)
}

// nodeOptions describe an organisation's node.
type nodeOptions struct {
	name string
	mode share.Mode
	// api serves the API on the home's socket, and runtimeModels opts in to publishing those.
	api, runtimeModels bool
}

// openNode starts an organisation's node in a home of its own and imports its runs.
func openNode(ctx context.Context, dir string, o nodeOptions, runs []model.Run) (_ *member, err error) {
	name := o.name
	folder := filepath.Join(dir, name)
	home, release, err := config.TemporaryHome(folder)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, release())
		}
	}()
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	if err := home.Init(name, config.InitOptions{}); err != nil {
		return nil, err
	}
	// No batches: the demo cannot wait for midnight.
	settings := fmt.Appendf(nil, "organisation = %q\n[network]\nlisten = ['/ip4/127.0.0.1/tcp/0']\n[share]\npolicy = %q\nthroughput = true\nruntime_models = %t\nbatch_interval = '0s'\n",
		name, o.mode, o.runtimeModels)
	if err := os.WriteFile(home.ConfigFile(), settings, 0o600); err != nil {
		return nil, fmt.Errorf("demo: %w", err)
	}
	cfg, err := config.Load(home)
	if err != nil {
		return nil, err
	}
	loopback := p2p.Loopback()
	app, err := node.New(ctx, home, cfg, node.Options{Network: &loopback, NoAPI: !o.api})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	m := &member{name: name, runs: runs, app: app, socket: home.Socket(), release: release}
	if err := app.Start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", name, err), m.stop(ctx))
	}
	const batch = 1000
	for len(runs) > 0 {
		n := min(batch, len(runs))
		if _, _, err := app.Importer().ImportRuns(ctx, runs[:n]); err != nil {
			return nil, errors.Join(fmt.Errorf("import into %s: %w", name, err), m.stop(ctx))
		}
		runs = runs[n:]
	}
	return m, nil
}

// connect lets m dial another member.
func connect(ctx context.Context, m, other *member) error {
	addr := fmt.Sprintf("%s/p2p/%s", other.app.Network().Addrs()[0], other.app.Network().ID())
	if err := m.app.Network().Connect(ctx, addr); err != nil {
		return fmt.Errorf("connect %s to %s: %w", m.name, other.name, err)
	}
	return nil
}

// join dials the last of some connected members, and waits until it has all of their records.
func (m *member) join(ctx context.Context, members []*member) error {
	if err := connect(ctx, m, members[len(members)-1]); err != nil {
		return err
	}
	return settle(ctx, append(slices.Clone(members), m))
}

// settle waits until every member has published all that its runs allow and holds
// what all others published.
func settle(ctx context.Context, members []*member) error {
	ctx, cancel := context.WithTimeout(ctx, gossipTimeout)
	defer cancel()
	for {
		published, err := allPublished(ctx, members)
		if err != nil {
			return err
		}
		if published && allHold(members) {
			return nil
		}
		for _, m := range members {
			if err := m.app.Sync(ctx); err != nil && ctx.Err() != nil {
				return fmt.Errorf("the organisations did not converge within %s: %w", gossipTimeout, err)
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the organisations did not converge within %s: %w", gossipTimeout, ctx.Err())
		case <-time.After(pollInterval):
		}
	}
}

func allPublished(ctx context.Context, members []*member) (bool, error) {
	for _, m := range members {
		preview, err := m.app.Publication().Preview(ctx, share.Trial{})
		if err != nil {
			return false, err
		}
		for _, r := range preview.GetRecords() {
			if !r.GetShared() {
				return false, nil
			}
		}
	}
	return true, nil
}

func allHold(members []*member) bool {
	total := 0
	for _, m := range members {
		own, _ := m.records()
		total += own
	}
	for _, m := range members {
		if own, received := m.records(); own+received != total {
			return false
		}
	}
	return true
}

func (m *member) records() (own, received int) {
	for _, t := range m.app.Commons().Topics() {
		own += t.Own
		received += t.Received
	}
	return own, received
}
