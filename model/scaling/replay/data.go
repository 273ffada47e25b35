// Package replay measures package scaling on applications that ran at several cluster
// sizes, beside simple baselines. The protocol is in docs/benchmarks/predict.md.
package replay

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
)

// Observation is one run. Runs with equal cluster, application and input are comparable.
type Observation struct {
	Cluster, Application, Input, Name string
	// Measured is false if the runtime was derived from measured task times.
	Measured bool
	Profile  *scaling.Profile
}

type record struct {
	Cluster     string  `json:"cluster"`
	Application string  `json:"application"`
	Input       string  `json:"input"`
	Run         string  `json:"run"`
	Size        float64 `json:"size"`
	Slots       float64 `json:"slots"`
	RuntimeMS   float64 `json:"runtime_ms"`
	Measured    bool    `json:"measured"`
	Stages      []struct {
		ID      int     `json:"id"`
		Parents []int   `json:"parents"`
		Tasks   int     `json:"tasks"`
		StartMS float64 `json:"start_ms"`
		EndMS   float64 `json:"end_ms"`
		TaskMS  float64 `json:"task_sum_ms"`
	} `json:"stages"`
}

// Load reads the *.jsonl and *.jsonl.gz files in the folder "scaling" under dir. The error
// wraps [fs.ErrNotExist] if there are none.
func Load(dir string) ([]Observation, error) {
	dir = filepath.Join(dir, "scaling")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var all []Observation
	for _, entry := range entries {
		if !strings.HasSuffix(strings.TrimSuffix(entry.Name(), ".gz"), ".jsonl") {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		runs, err := loadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, runs...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no runs in %s: %w", filepath.Join(dir, "*.jsonl.gz"), fs.ErrNotExist)
	}
	return all, nil
}

func loadFile(path string) (runs []Observation, err error) {
	f, err := os.Open(filepath.Clean(path))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	var in io.Reader = f
	if strings.HasSuffix(path, ".gz") {
		if in, err = gzip.NewReader(f); err != nil {
			return nil, err
		}
	}
	for decoder := json.NewDecoder(in); ; {
		var r record
		if err := decoder.Decode(&r); errors.Is(err, io.EOF) {
			return runs, nil
		} else if err != nil {
			return nil, fmt.Errorf("record %d: %w", len(runs)+1, err)
		}
		stages := make([]model.Stage, len(r.Stages))
		for i, s := range r.Stages {
			stages[i] = model.Stage{ID: s.ID, Parents: s.Parents, Tasks: s.Tasks,
				StartSeconds: s.StartMS / 1000, EndSeconds: s.EndMS / 1000, TaskSeconds: s.TaskMS / 1000}
		}
		p, err := scaling.NewProfile(stages, cmp.Or(r.Slots, r.Size), r.RuntimeMS/1000)
		if err != nil {
			return nil, fmt.Errorf("record %d: %w", len(runs)+1, err)
		}
		runs = append(runs, Observation{r.Cluster, r.Application, r.Input, r.Run, r.Measured, p})
	}
}

// groupBy splits runs by a key, in ascending order of the key.
func groupBy[K cmp.Ordered](runs []Observation, key func(Observation) K) [][]Observation {
	sorted := slices.SortedStableFunc(slices.Values(runs), func(a, b Observation) int {
		return cmp.Or(cmp.Compare(key(a), key(b)), cmp.Compare(a.Name, b.Name))
	})
	var groups [][]Observation
	for i, r := range sorted {
		if i == 0 || key(r) != key(sorted[i-1]) {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], r)
	}
	return groups
}
