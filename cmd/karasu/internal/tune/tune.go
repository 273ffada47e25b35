package tune

import (
	"bytes"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Cmd is the tune command.
type Cmd struct {
	Status statusCmd `cmd:"" default:"withargs" help:"Show tuned jobs and their realised savings."`
	Pause  pauseCmd  `cmd:"" help:"Stop trials and keep the best known size."`
	Resume resumeCmd `cmd:"" help:"Resume tuning after pause, pin, rejected trials or a suspension."`
	Pin    pinCmd    `cmd:"" help:"Use one size for every run."`
	Bounds boundsCmd `cmd:"" help:"Limit the sizes and machine types that tuning chooses."`
	Forget forgetCmd `cmd:"" help:"Delete a job's tuning state and savings, but not its runs."`
}

type statusCmd struct {
	Job     string `help:"Show one job with its latest runs." placeholder:"NAME"`
	Explain bool   `help:"Also show why cheaper sizes of --job were ruled out."`
	cmdutil.JSONFlag
}

func (c statusCmd) Run(a *cmdutil.App) error {
	if c.Explain && c.Job == "" {
		return cmdutil.Usagef("--explain needs --job")
	}
	daemon, err := cmdutil.Service(a, karasuv1connect.NewTuneServiceClient)
	if err != nil {
		return err
	}
	sent, err := a.Spool().Flush(a.Ctx, daemon)
	if sent > 0 {
		a.Note("reported %s", report.Counted(sent, "earlier run"))
	}
	if line, code := cmdutil.Describe(err); err != nil && code != cmdutil.ExitUnreachable {
		a.Note("reporting earlier runs: %s", line)
	}
	if c.Job == "" {
		res, err := daemon.ListTunings(a.Ctx, connect.NewRequest(&karasuv1.ListTuningsRequest{}))
		if err != nil {
			return err
		}
		return c.Show(a, res.Msg, func(w *bytes.Buffer) {
			report.PrintTunings(w, res.Msg)
			printStopped(a, w, res.Msg.GetTunings()...)
		})
	}
	res, err := daemon.GetTuning(a.Ctx, connect.NewRequest(&karasuv1.GetTuningRequest{Job: c.Job}))
	if err != nil {
		return err
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		if report.PrintTuning(w, res.Msg.GetTuning()); c.Explain {
			report.PrintRuledOut(w, res.Msg.GetTuning().GetRuledOut())
		}
		printStopped(a, w, res.Msg.GetTuning())
	})
}

// stoppedWaitMillis bounds the analysis of changed jobs that [printStopped] waits for.
const stoppedWaitMillis = 2000

// printStopped names the tuned jobs that no longer run. Only an analysis knows them, and the status does not fail without one.
func printStopped(a *cmdutil.App, w *bytes.Buffer, tunings ...*karasuv1.TuningStatus) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewAnalyzeServiceClient)
	if err != nil || len(tunings) == 0 {
		return
	}
	var analyses []*karasuv1.JobAnalysis
	if len(tunings) == 1 {
		if res, err := daemon.AnalyzeJob(a.Ctx, connect.NewRequest(&karasuv1.AnalyzeJobRequest{Job: tunings[0].GetJob()})); err == nil {
			analyses = append(analyses, res.Msg.GetJob())
		}
	} else if res, err := daemon.AnalyzeFleet(a.Ctx, connect.NewRequest(&karasuv1.AnalyzeFleetRequest{Sort: "job", MaxWaitMs: stoppedWaitMillis})); err == nil {
		analyses = res.Msg.GetJobs()
	}
	for _, j := range analyses {
		isTuned := func(t *karasuv1.TuningStatus) bool { return t.GetJob() == j.GetJob() }
		if text := report.DescribeStopped(j); text != "" && slices.ContainsFunc(tunings, isTuned) {
			fmt.Fprintf(w, "\n%s\n", text)
		}
	}
}

// control is embedded in the commands that change one job.
type control struct {
	Job string `help:"Name of the job." placeholder:"NAME" required:""`
	cmdutil.JSONFlag
}

func (c control) update(a *cmdutil.App, r *karasuv1.UpdateTuningRequest) error {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewTuneServiceClient)
	if err != nil {
		return err
	}
	r.Job = c.Job
	res, err := daemon.UpdateTuning(a.Ctx, connect.NewRequest(r))
	if err != nil {
		return err
	}
	if err := a.Spool().Overrule(r, res.Msg.GetTuning()); err != nil {
		a.Note("the change will not apply on this host while the daemon is unreachable: %v", err)
	}
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		if r.GetForget() {
			fmt.Fprintf(w, "Deleted the tuning state of %s.\n", report.Clean(c.Job))
			return
		}
		report.PrintTuning(w, res.Msg.GetTuning())
	})
}

type pauseCmd struct{ control }

func (c pauseCmd) Run(a *cmdutil.App) error {
	return c.update(a, &karasuv1.UpdateTuningRequest{Paused: new(true)})
}

type resumeCmd struct{ control }

func (c resumeCmd) Run(a *cmdutil.App) error {
	return c.update(a, &karasuv1.UpdateTuningRequest{Paused: new(false), Unpin: true})
}

type pinCmd struct {
	control
	Nodes       uint32 `help:"Number of nodes or executors. Default: the last good one." placeholder:"N"`
	MachineType string `help:"Machine type. Default: the last good one." placeholder:"NAME"`
}

func (c pinCmd) Run(a *cmdutil.App) error {
	return c.update(a, &karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{MachineType: c.MachineType, ScaleOut: c.Nodes}})
}

type boundsCmd struct {
	control
	MinNodes     uint32           `help:"Minimum number of nodes or executors." placeholder:"N"`
	MaxNodes     uint32           `help:"Maximum number of nodes or executors." placeholder:"N"`
	MachineTypes []string         `help:"Allowed machine types." placeholder:"NAME"`
	MaxMemory    cmdutil.ByteSize `help:"Maximum memory of an executor that gets more after running out, overhead included, such as 24GiB. Default: twice its own." placeholder:"SIZE"`
	Clear        bool             `help:"Remove all bounds."`
}

func (boundsCmd) Help() string {
	return `Replaces all earlier bounds. The baseline stays allowed as the fallback.

Examples:

  karasu tune bounds --job orders --min-nodes 4 --max-nodes 32`
}

func (c boundsCmd) Run(a *cmdutil.App) error {
	if given := c.MinNodes > 0 || c.MaxNodes > 0 || c.MaxMemory > 0 || len(c.MachineTypes) > 0; given == c.Clear {
		return cmdutil.Usagef("give either --clear or at least one of --min-nodes, --max-nodes, --max-memory and --machine-types")
	}
	return c.update(a, &karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: c.MinNodes, MaxNodes: c.MaxNodes, MachineTypes: c.MachineTypes, MaxMemoryBytes: float64(c.MaxMemory)}})
}

type forgetCmd struct{ control }

func (c forgetCmd) Run(a *cmdutil.App) error {
	return c.update(a, &karasuv1.UpdateTuningRequest{Forget: true})
}
