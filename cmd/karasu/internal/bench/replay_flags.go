package bench

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/replay"
)

// replayFlags are common to all replays of searches and of tuning.
type replayFlags struct {
	Runs string `help:"Run table (CSV)." placeholder:"FILE" type:"path" required:""`
	cmdutil.TableFlags
	Catalog   []string `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Supports  string   `help:"Draw peers' workloads from this run table instead of --runs." placeholder:"FILE" type:"path"`
	Runtimes  string   `help:"What peers publish: relative runtimes (the default policy) or absolute." enum:"relative,absolute" default:"relative"`
	Unrounded bool     `help:"Do not round peers' runtimes as publishing does."`
	Scenarios []string `help:"Scenarios to replay; see karasu bench search --help." placeholder:"NAMES"`
	Seeds     int      `help:"Number of seed sets, each with 15 searches per workload." default:"3"`
	Seed      uint64   `help:"Seed of the first set." default:"1"`
	cmdutil.JSONFlag
}

// methodsFlag selects the search methods to compare.
type methodsFlag struct {
	Methods []string `help:"Methods to compare: evidence, karasu, karasu-trees, cherrypick, arrow, random." default:"${methods}" placeholder:"NAMES"`
}

func (f replayFlags) config(a *cmdutil.App, methods []string) (replay.Config, error) {
	config := replay.Config{
		Objective: search.Cost, Seed: f.Seed, SeedSets: f.Seeds, Centred: f.Runtimes == "relative",
		Baseline: replayed("cherrypick"), Progress: cmdutil.Progress(a, "searches"),
	}
	if f.Seeds < 1 {
		return config, cmdutil.Usagef("--seeds must be 1 or more: %d", f.Seeds)
	}
	if !f.Unrounded {
		config.Quantum = share.LogStep
	}
	if err := f.readTables(a, &config); err != nil {
		return config, err
	}
	for _, name := range methods {
		if _, err := search.New(name); err != nil {
			return config, cmdutil.Usagef("--methods: %w", err)
		}
		if slices.ContainsFunc(config.Methods, func(m replay.Method) bool { return strings.EqualFold(m.Name, name) }) {
			return config, cmdutil.Usagef("--methods: %s is listed twice", name)
		}
		config.Methods = append(config.Methods, replayed(name))
	}
	for _, name := range f.Scenarios {
		scenarios, err := replay.ScenariosByName(name)
		if err != nil {
			return config, cmdutil.Usagef("--scenarios: %w", err)
		}
		for _, one := range scenarios {
			if slices.ContainsFunc(config.Scenarios, func(s replay.Scenario) bool { return s.Name == one.Name }) {
				return config, cmdutil.Usagef("--scenarios: %s is listed twice", one.Name)
			}
			config.Scenarios = append(config.Scenarios, one)
		}
	}
	return config, nil
}

// replayed is a method by its name, which is known to exist.
func replayed(name string) replay.Method {
	return replay.Method{Name: strings.ToLower(name), New: func() search.Method {
		m, err := search.New(name)
		if err != nil {
			panic(fmt.Sprintf("method %q was checked before: %v", name, err))
		}
		return m
	}}
}

// loadCatalog extends the built-in catalog by the files of --catalog.
func loadCatalog(paths []string) (known *catalog.Catalog, err error) {
	known = catalog.Builtin()
	for _, path := range paths {
		if known, err = catalog.Load(known, path); err != nil {
			return nil, fmt.Errorf("--catalog: %w", err)
		}
	}
	return known, nil
}

func (f replayFlags) readTables(a *cmdutil.App, config *replay.Config) error {
	known, err := loadCatalog(f.Catalog)
	if err != nil {
		return err
	}
	read := func(flag, path string) ([]model.Run, []search.Candidate, error) {
		runs, err := f.ReadWith(a, known, flag, path)
		if err != nil {
			return nil, nil, err
		}
		candidates, err := replay.Candidates(known, runs)
		return runs, candidates, err
	}
	if config.Runs, config.Candidates, err = read("--runs", f.Runs); err != nil || f.Supports == "" {
		return err
	}
	config.SupportRuns, config.SupportCandidates, err = read("--supports", f.Supports)
	return err
}
