package bench

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ui"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
	"github.com/karasu-project/karasu/node/web"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
)

const (
	// The simulated demo: two workloads of each of 9 algorithms, so that each algorithm that is
	// searched has been run by somebody on another data set.
	demoWorkloads = 18
	demoSeed      = 1
	// demoHistory is how many runs of a workload an organisation holds.
	demoHistory        = 12
	demoInfrastructure = "aws-ec2"
)

// DemoCmd is the command karasu demo.
type DemoCmd struct {
	Runs string `help:"Use a real run table (CSV) instead of simulated runs, split by workload over the organisations." placeholder:"FILE" type:"path"`
	cmdutil.TableFlags
	Searches int  `help:"Maximum number of workloads to search; 0 for all." default:"0"`
	Details  bool `help:"Search every job, and print tables, the advice for each job and a published record."`
	UI       bool `name:"ui" help:"Keep the organisations running and show them in a browser."`
	ui.Flags
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (DemoCmd) Help() string {
	return "Starts a real daemon for each organisation, on loopback in this process, and lets them gossip. It then searches for a new job's size alone and with peers. --details and --json measure all jobs and methods, which takes longer.\n\nExamples:\n\n  karasu demo\n  karasu demo --ui\n  karasu demo --runs scout.csv --json\n  karasu demo --runs history.csv --map node_count=nodes --infrastructure aws-ec2 --framework spark"
}

// Run plays the demo and prints what came of it.
func (c DemoCmd) Run(a *cmdutil.App) error {
	options, err := c.options(a)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "karasu-demo-")
	if err != nil {
		return fmt.Errorf("demo: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	options.Dir = dir
	if cmdutil.IsTerminal(a.Stderr) {
		bar := progressbar.NewOptions(-1, progressbar.OptionSetWriter(a.Stderr), progressbar.OptionClearOnFinish())
		options.Progress = func(done, total int, what string) {
			bar.ChangeMax(total)
			bar.Describe(what)
			_ = bar.Set(done)
		}
	}
	if c.UI {
		return c.serve(a, options)
	}
	if !c.JSON && !c.Details {
		return tour(a, options)
	}
	report, err := play(a.Ctx, options)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	return a.Print(func(w *bytes.Buffer) { printDemo(w, report) })
}

// demoReport is all that the demo found.
type demoReport struct {
	*demo.Report
	// Growth and Bills are present if the runs are simulated.
	Growth []consortium.PeersRow `json:"growth,omitempty"`
	Bills  []consortium.SizeRow  `json:"bills,omitempty"`
}

func play(ctx context.Context, options demo.Options) (out demoReport, err error) {
	start := time.Now()
	if options.Simulated {
		if options.Progress != nil {
			options.Progress(0, 1, "growing communities")
		}
		if out.Growth, out.Bills, err = growCommunities(ctx, options.MaxSearches); err != nil {
			return out, err
		}
	}
	if out.Report, err = demo.Run(ctx, options); err != nil {
		return out, err
	}
	out.WallSeconds = time.Since(start).Seconds()
	return out, nil
}

// serve shows the organisations in the web interface until the command is interrupted.
func (c DemoCmd) serve(a *cmdutil.App, options demo.Options) error {
	return demo.Showcase(a.Ctx, options, func(running []demo.Daemon) error {
		daemons := make([]web.Daemon, len(running))
		for i, d := range running {
			daemons[i] = web.Daemon{Name: d.Organisation, Conn: d.Conn}
			if options.Simulated {
				daemons[i].Notice = simulator.Notice
			}
		}
		return c.Serve(a, daemons...)
	})
}

func (c DemoCmd) options(a *cmdutil.App) (demo.Options, error) {
	if c.UI && (c.JSON || c.Details) {
		return demo.Options{}, cmdutil.Usagef("--ui cannot be combined with --json or --details")
	}
	if !c.UI && c.Flags != (ui.Flags{}) {
		return demo.Options{}, cmdutil.Usagef("--port and --no-open need --ui")
	}
	if c.Searches < 0 {
		return demo.Options{}, cmdutil.Usagef("--searches must be 0 or more: %d", c.Searches)
	}
	if given := c.Given(); c.Runs == "" && len(given) > 0 {
		return demo.Options{}, cmdutil.Usagef("%s: table options require --runs FILE", report.Listed(given))
	}
	if c.Runs == "" {
		runs, err := simulated()
		return demo.Options{Runs: runs, Simulated: true, History: demoHistory, MaxSearches: c.Searches}, err
	}
	runs, err := c.Read(a, c.Runs)
	return demo.Options{Runs: runs, MaxSearches: c.Searches}, err
}

func simulated() ([]model.Run, error) {
	choices, err := catalog.Builtin().DefaultSpace(demoInfrastructure, catalog.Need{})
	if err != nil {
		return nil, err
	}
	return simulator.Runs(simulator.Workloads(demoInfrastructure, demoWorkloads, demoSeed), search.FromCatalog(choices), 0, demoSeed), nil
}
