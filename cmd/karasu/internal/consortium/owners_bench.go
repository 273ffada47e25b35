package consortium

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/recordfile"
	"github.com/karasu-project/karasu/model"
)

// Owners leaves out each owner of a table in turn, and measures what the others' record files are worth to it.
// docs/benchmarks/joining.md describes the protocol.
type Owners struct {
	Table *OwnersTable
	// Slack is how far a deadline lies above the runtime of the size that it is set by, as a fraction.
	Slack float64
	// AllCandidates also offers a study the sizes beyond its curve's end, which otherwise hints at the answer.
	AllCandidates bool
	// Progress may be nil.
	Progress func(done, total int)
}

// Run returns the rows for all programs, followed by each program's. It removes the temporary homes that it creates.
func (b Owners) Run(ctx context.Context) ([]OwnersRow, error) {
	var cases []ownersCase
	err := b.eachOwner(ctx, func(d *daemon, owner string) error {
		asked, err := b.ask(ctx, d, owner)
		cases = append(cases, asked...)
		return err
	})
	if err != nil {
		return nil, err
	}
	return b.Table.rows(cases), nil
}

// eachOwner gives each owner in turn a new node with the records of all others.
func (b Owners) eachOwner(ctx context.Context, ask func(d *daemon, owner string) error) (err error) {
	dir, err := os.MkdirTemp("", "karasu-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	owners, steps := b.Table.owners(), 0
	withNode := func(owner string, use func(*daemon) error) error {
		nodeDir := filepath.Join(dir, fmt.Sprint(steps))
		if err := writeCatalog(nodeDir, b.Table.catalogOf(owner)); err != nil {
			return err
		}
		if err := withDaemon(ctx, filepath.Join(nodeDir, fmt.Sprint("owner", steps)), use); err != nil {
			return fmt.Errorf("%s: %w", owner, err)
		}
		if steps++; b.Progress != nil {
			b.Progress(steps, 2*len(owners))
		}
		return nil
	}
	files := make([]bytes.Buffer, len(owners))
	for i, owner := range owners {
		if err := withNode(owner, func(d *daemon) error { return b.export(ctx, d, owner, &files[i]) }); err != nil {
			return err
		}
	}
	for i, owner := range owners {
		err := withNode(owner, func(d *daemon) error {
			if err := d.importFiles(ctx, slices.Concat(files[:i], files[i+1:])); err != nil {
				return err
			}
			return ask(d, owner)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// runs returns a study's runs on one size on consecutive days, each with a factor on the measured runtime.
func (t *OwnersTable) runs(s study, nodes int, factors ...float64) (out []model.Run) {
	today := time.Now().UTC().Truncate(24 * time.Hour)
	for day, factor := range factors {
		out = append(out, model.Run{
			Workload: t.workload(s), Configuration: s.on(nodes), Outcome: model.OK,
			RuntimeSeconds: factor * t.seconds[s][nodes], Start: today.AddDate(0, 0, day-len(factors)),
		})
	}
	return out
}

// export writes the record file that an owner publishes with default settings.
func (b Owners) export(ctx context.Context, d *daemon, owner string, file io.Writer) error {
	var runs []model.Run
	for _, s := range b.Table.studiesOf(owner) {
		for _, nodes := range slices.Sorted(maps.Keys(b.Table.seconds[s])) {
			runs = append(runs, b.Table.runs(s, nodes, 0.99, 1.01)...)
		}
	}
	if err := d.importRuns(ctx, runs); err != nil {
		return err
	}
	envelopes, err := d.export(ctx)
	if err != nil {
		return err
	}
	return recordfile.Write(file, envelopes)
}

func (d *daemon) importFiles(ctx context.Context, files []bytes.Buffer) error {
	var envelopes [][]byte
	for _, file := range files {
		err := recordfile.Read(&file, func(envelope []byte) error {
			envelopes = append(envelopes, envelope)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return d.importEnvelopes(ctx, envelopes)
}

// ask scores the answers for each of an owner's studies, while the node has no runs of the others.
func (b Owners) ask(ctx context.Context, d *daemon, owner string) (cases []ownersCase, err error) {
	for _, s := range b.Table.studiesOf(owner) {
		if !b.Table.isAsked(s) {
			continue
		}
		q := &ownerQuestions{Owners: b, daemon: d, study: s}
		if err := q.askAll(ctx); err != nil {
			return nil, fmt.Errorf("%s with %s on %s: %w", s.algorithm, s.dataset, s.machine.name, err)
		}
		cases = append(cases, q.cases...)
	}
	return cases, nil
}
