package consortium

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// generalPurposeGiBPerVCPU admits machines with 4 GiB per vCPU, of which some report a little less.
const generalPurposeGiBPerVCPU = 3.5

// FirstAnswers measures what recommend answers for a job without runs.
// docs/benchmarks/joining.md describes the protocol.
type FirstAnswers struct {
	Table *Table
	// Foreign is another table whose jobs peers publish; nil is none.
	Foreign *Table
	// Rounds is how often the peers' jobs and configurations are drawn.
	Rounds int
	Seed   uint64
	// Progress may be nil.
	Progress func(done, total int)
}

// arm is one kind of network.
type arm struct {
	name string
	// published is the table that the peers' jobs are from.
	published *Table
	trials    []trial
}

func (b FirstAnswers) arms(random *rand.Rand) []arm {
	t := b.Table
	alone := trial{}
	for i := range t.workloads {
		alone.asked = append(alone.asked, &t.workloads[i])
	}
	arms := []arm{{"alone", t, []trial{alone}}, {"unrelated jobs", t, t.unrelatedTrials(random)}}
	repeat := func(name string, published *Table, draw func() []trial) {
		a := arm{name: name, published: published}
		for range b.Rounds {
			a.trials = append(a.trials, draw()...)
		}
		arms = append(arms, a)
	}
	repeat("1 job of the program", t, func() []trial { return t.sameProgramTrials(1, random) })
	repeat("3 jobs of the program", t, func() []trial { return t.sameProgramTrials(3, random) })
	if b.Foreign != nil {
		repeat("another table", b.Foreign, func() []trial { return t.foreignTrials(b.Foreign, random) })
	}
	return arms
}

// Run returns a row for each price-list rule and each kind of network that the table allows. It
// removes the temporary homes that it creates.
func (b FirstAnswers) Run(ctx context.Context) ([]AnswerRow, error) {
	random := rand.New(rand.NewPCG(b.Seed, 0))
	arms, done, total := b.arms(random), 0, 0
	for _, a := range arms {
		total += len(a.trials)
	}
	tallies := []*tally{b.Table.priceList("price list", 0), b.Table.priceList("price list, 4 GiB per vCPU", generalPurposeGiBPerVCPU)}
	alone := len(tallies)
	for _, a := range arms {
		answers := newTally(a.name)
		for _, tr := range a.trials {
			if err := b.run(ctx, a.published, tr, random, answers); err != nil {
				return nil, fmt.Errorf("%s: %w", a.name, err)
			}
			if done++; b.Progress != nil {
				b.Progress(done, total)
			}
		}
		tallies = append(tallies, answers)
	}
	var rows []AnswerRow
	for _, answers := range tallies {
		if len(answers.jobs) > 0 {
			rows = append(rows, answers.row(tallies[alone]))
		}
	}
	return rows, nil
}

func (t *Table) priceList(name string, minGiBPerVCPU float64) *tally {
	answers := newTally(name)
	for i := range t.workloads {
		w := &t.workloads[i]
		c := t.byPriceList(w, minGiBPerVCPU)
		answers.add(w, t.score(w, c, 0), t.score(w, c, w.medianSeconds()))
	}
	return answers
}

// run lets a new node receive the records of a trial's peers, and adds its answers to a tally.
func (b FirstAnswers) run(ctx context.Context, published *Table, tr trial, random *rand.Rand, answers *tally) (err error) {
	if len(tr.asked) == 0 {
		return nil
	}
	dir, err := os.MkdirTemp("", "karasu-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	newcomerDir, peersDir := filepath.Join(dir, "own"), filepath.Join(dir, "peers")
	if err := errors.Join(b.Table.writeCatalog(newcomerDir), published.writeCatalog(peersDir)); err != nil {
		return err
	}
	return withDaemon(ctx, filepath.Join(newcomerDir, "newcomer"), func(newcomer *daemon) error {
		for i, jobs := range tr.peers {
			var runs []model.Run
			for _, w := range jobs {
				runs = append(runs, published.peerRuns(w, random, time.Now())...)
			}
			if err := newcomer.learn(ctx, filepath.Join(peersDir, fmt.Sprint("peer", i)), runs); err != nil {
				return err
			}
		}
		for _, w := range tr.asked {
			cheapest, errCheapest := b.Table.ask(ctx, newcomer, w, 0)
			timely, errTimely := b.Table.ask(ctx, newcomer, w, w.medianSeconds())
			if err := errors.Join(errCheapest, errTimely); err != nil {
				return fmt.Errorf("recommend for %s: %w", w.Identity(), err)
			}
			answers.add(w, cheapest, timely)
		}
		return nil
	})
}

// learn receives what a new peer in a directory publishes of some runs.
func (d *daemon) learn(ctx context.Context, dir string, runs []model.Run) error {
	return withDaemon(ctx, dir, func(peer *daemon) error {
		if err := peer.importRuns(ctx, runs); err != nil {
			return err
		}
		if err := peer.publish(ctx); err != nil {
			return err
		}
		return d.receive(ctx, peer)
	})
}

// settings asks about a workload, with the configurations that it was run on as candidates.
func (t *Table) settings(w *workload, target float64) *karasuv1.SearchSettings {
	settings := &karasuv1.SearchSettings{Workload: wire.FromWorkload(t.labels(w)), TargetSeconds: target}
	for _, c := range w.configurations() {
		settings.Configurations = append(settings.Configurations, wire.FromConfiguration(c))
	}
	return settings
}

// ask scores a node's recommendation.
func (t *Table) ask(ctx context.Context, d *daemon, w *workload, target float64) (score, error) {
	c, err := d.recommend(ctx, t.settings(w, target))
	return t.score(w, c, target), err
}
