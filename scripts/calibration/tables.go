package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/replay"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// table is one run table to replay.
type table struct {
	name       string
	runs       []model.Run
	candidates []search.Candidate
}

func load(ctx context.Context, scout, c3o string) ([]table, error) {
	runs, err := readScout(ctx, scout)
	if err != nil {
		return nil, err
	}
	tables := []table{{name: "scout", runs: runs}}
	if c3o != "" {
		if runs, err = readC3O(c3o); err != nil {
			return nil, err
		}
		tables = append(tables, table{name: "c3o", runs: runs})
	}
	for i := range tables {
		if tables[i].candidates, err = replay.Candidates(catalog.Builtin(), tables[i].runs); err != nil {
			return nil, err
		}
	}
	return tables, nil
}

func (t table) outcomes(ctx context.Context, scenarios []replay.Scenario, seed uint64, sets int) (*replay.Outcomes, error) {
	return replay.RunOutcomes(ctx, replay.Config{
		Runs: t.runs, Candidates: t.candidates, Scenarios: scenarios, Seed: seed, SeedSets: sets,
		Methods:  []replay.Method{{Name: "evidence", New: func() search.Method { return search.NewEvidence() }}},
		Baseline: replay.Method{Name: "cherrypick", New: func() search.Method { return search.NewCherryPick() }},
	})
}

func readScout(ctx context.Context, path string) ([]model.Run, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	report, err := ingest.Collect(ctx, runtable.New(f, runtable.Options{
		Name: path, Defaults: map[string]string{"infrastructure": "aws-ec2"},
	}))
	if err != nil {
		return nil, err
	}
	return report.Runs, report.Err()
}

// readC3O reads the five jobs of the C3O tables. A context is all columns that say
// neither what ran nor how long.
func readC3O(dir string) ([]model.Run, error) {
	var runs []model.Run
	for _, job := range []string{"grep", "kmeans", "pagerank", "sgd", "sort"} {
		path := filepath.Join(dir, job+".tsv")
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		err = delimited.Each(bytes.NewReader(text), append([]string{"data_size_MB"}, c3oRunColumns...), func(row *delimited.Row) error {
			runs = append(runs, c3oRun(job, row))
			return runs[len(runs)-1].Validate()
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return runs, nil
}

var c3oRunColumns = []string{"machine_type", "slots", "memory", "instance_count", "gross_runtime"}

func c3oRun(job string, row *delimited.Row) model.Run {
	var described []string
	for _, name := range row.Header {
		if !slices.Contains(c3oRunColumns, name) {
			described = append(described, name+"="+row.Text(name))
		}
	}
	slices.Sort(described)
	return model.Run{
		Workload: model.Workload{
			Infrastructure: "aws-emr", Framework: "spark", Algorithm: job,
			Dataset: strings.Join(described, " "), InputBytes: row.Number("data_size_MB") * 1e6,
		},
		Configuration:  model.Configuration{MachineType: row.Text("machine_type"), ScaleOut: row.Int("instance_count")},
		RuntimeSeconds: row.Number("gross_runtime"), Outcome: model.OK,
	}
}
