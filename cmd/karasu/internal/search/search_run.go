package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	defaultMaxRuns = 10
	// defaultMaxCostUSD is what a search may spend unless the user allows more: ten trials of half
	// an hour on 200 vCPUs at $0.05 per vCPU-hour.
	defaultMaxCostUSD = 50
	// maxParallel is far above any useful number, since parallel trials cannot learn from each other.
	maxParallel = 32
	// exitSignal is what a shell adds to the number of the signal that ended a command.
	exitSignal = 128
)

type searchRunCmd struct {
	Command []string `arg:"" help:"The job's command, after --."`
	jobFlag
	MaxRuns      *int                `help:"Maximum number of trials, including those before a resume. Default: 10 for each version of the job, multiplied by --repeats." placeholder:"N"`
	MinRuns      int                 `help:"Make at least this many trials, even if they are not expected to pay off." placeholder:"N"`
	Repeats      int                 `help:"Run each size that decides the result this many times, even if the search has ended. Default: 1." placeholder:"N" default:"1"`
	MaxCost      cmdutil.USD         `help:"Limit on the cost of all trials in USD. A script also needs --stoppable or --no-stoppable. Default: no trial starts after 50 for each version of the job." placeholder:"USD"`
	MaxCoreHours *float64            `help:"Like --max-cost, but in core hours, for machines without prices. Default: no limit." placeholder:"HOURS"`
	Parallel     int                 `help:"Number of trials that run at once. Default: 1." placeholder:"N" default:"1"`
	Exclude      []string            `help:"Machine types on which no trial is started, such as busy ones, named as in --machine-types." placeholder:"NAMES"`
	Stoppable    *bool               `help:"Stop a trial that cannot win or reaches the cost limit. Ending the command must end its job. Default: only for Slurm jobs, and spark-submit in client mode." negatable:""`
	Detached     *bool               `help:"With --no-detached, trust the command's time and exit code, however soon it returns." negatable:""`
	Baseline     *cmdutil.ConfigFlag `help:"The job's present size, which the result must beat. Default: that of spark-submit or the Slurm job, or else of the job's first run before the search." placeholder:"CONFIG"`
	Unit         string              `help:"What the sizes of a Slurm job count: ${enum}. Default: inferred from its options; with --nodes, nodes." enum:"auto,node,task,core,gpu" default:"auto" placeholder:"UNIT"`
	Restart      bool                `help:"Measure the job again. Its earlier trials count until the new search has a result, and stay stored."`
	shortFlags
	cmdutil.WorkloadFlags
	cmdutil.SettingsFlags
	productionRunsFlag
	cmdutil.JSONFlag

	// words are the arguments of karasu.
	words []string
	// asked is what the flags state. Run reads them once, because one may name standard input.
	asked *karasuv1.SearchSettings
	short shortTrials
	// logbook has what the daemon keeps of the job's trials.
	logbook *wrapper.Logbook
	// hasOtherLayout is true if the search's earlier trials had other ranks or threads. Restart is then set too.
	hasOtherLayout bool
}

// Help implements kong's interface for examples.
func (searchRunCmd) Help() string {
	return `Runs the command several times, each time on the search's next size, until another
trial is not expected to pay off or a limit is reached. The job must be safe to repeat.
spark-submit gets executor options, and sbatch, srun and salloc get a number of nodes, tasks,
cores or GPUs. Any other command must apply {nodes}, {ranks} or {machine_type} in its
arguments, and wait for its job. The same command resumes an interrupted search. If the last
trial does not complete, a closing run writes the job's output again.

Examples:

  karasu search run --job solver --efficiency 70% --nodes 1,2,4,8 -- ./solver {ranks}
  karasu search run --job pack --algorithm xz --efficiency 70% -- xz -kf -T{ranks} data.tar
  karasu search run --job segments --algorithm kmeans --input 80GB --target 30m -- \
      spark-submit segments.py
  karasu search run --job md --algorithm gromacs -- sbatch md.sh
  karasu search run --job md --algorithm gromacs --efficiency 70% -- sbatch md.sh
  karasu search run --job md --algorithm gromacs --efficiency 70% --trial-time 15m -- \
      sbatch md.sh`
}

// Run runs the trials of a search, which it starts if necessary.
func (c searchRunCmd) Run(a *cmdutil.App, parsed *kong.Context) error {
	c.words = parsed.Args
	if err := c.check(); err != nil {
		return err
	}
	launcher, err := c.newLauncher(a)
	if err != nil {
		return err
	}
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	spool := a.OpenSpool(home.DataDir, a.API)
	journal, err := spool.OpenJournal(model.NormalizeName(c.Job))
	if errors.Is(err, wrapper.ErrSearchRunning) {
		return &cmdutil.InUseError{Err: fmt.Errorf("%w; to run several trials at once, use --parallel", err)}
	}
	if err != nil {
		return fmt.Errorf("open the journal of trials: %w", err)
	}
	defer func() { _ = journal.Close() }() // it only releases a lock

	if c.asked, err = c.SettingsFlags.Message(a, c.WorkloadFlags.Message(c.Job)); err != nil {
		return err
	}
	c.asked.ProductionRuns = c.ProductionRuns
	if c.logbook, err = c.openLogbook(a, journal); err != nil {
		return err
	}
	if c.short, err = c.planShortTrials(a, launcher, []string{home.ConfigDir, home.DataDir, home.RuntimeDir}); err != nil {
		return err
	}
	if launcher, err = c.locate(a, launcher); err != nil {
		return err
	}
	if c.hasOtherLayout, err = c.findOtherLayout(a, launcher); err != nil {
		return err
	}
	c.Restart = c.Restart || c.hasOtherLayout
	if launcher, err = c.count(a, launcher); err != nil {
		return err
	}
	if err := c.inspectSizes(a, launcher); err != nil {
		return err
	}
	state, err := c.openSearch(a, launcher, journal)
	if err != nil {
		return err
	}
	if launcher, err = timeTrials(a, launcher, state); err != nil {
		return err
	}
	runner, err := c.newRunner(a, launcher, journal, state)
	if err != nil {
		return err
	}
	state = runner.State()
	if err := c.admitIfReopened(a, state); err != nil {
		return err
	}
	a.NotePrices(state.GetSettings(), state.GetNext().GetPrediction())
	c.introduce(a, launcher, state, runner)
	if note := state.GetNext().GetFrameworkNote(); note != "" {
		a.Note("%s", report.Clean(note))
	}
	isRestarting := report.IsRemeasuring(state) && trials.IsRestarted(state)
	if changed := runner.Changed(); changed != nil && !runner.HasPassedCheck() && !isRestarting {
		a.Note("warning: %s", c.describeChange(changed))
	}
	result, err := runner.Run(a.Ctx)
	hasReachedLimit := result.Spent.Trials >= c.maxRuns()
	if hasReachedLimit && result.HasUncheckedChange() && !isRestarting {
		a.Note("warning: the limit of %s leaves none to measure the changed command; raise --max-runs, or use --restart", report.Counted(c.maxRuns(), "trial"))
	}
	if report.IsRemeasuring(result.State) {
		a.Note("the new trials have not decided the search, so production, other commands and peers still use the job's earlier runs")
		result.Changed = nil
	} else if unsaved := c.saveSizes(a, &result); result.Signal == nil { // a logout may have ended the daemon too
		err = cmp.Or(err, unsaved)
	}
	unclosed := c.leaveJobWhole(a, runner, &result, err)
	if lacksConclusion := err != nil || result.Signal != nil; len(result.Killed) > 0 && (lacksConclusion || c.JSON) {
		a.Note("warning: %s", describeKilled(result.Killed))
	}
	if errors.As(err, new(*cmdutil.UnreachableError)) {
		a.Note("the results so far are saved; %s to resume the search", c.repeatAdvice())
	}
	if err != nil {
		return err
	}
	if signal, interrupted := result.Signal.(syscall.Signal); interrupted {
		a.Note("interrupted after %s; %s to resume the search", report.Counted(result.Spent.Trials, "trial"), c.repeatAdvice())
		a.Parser.Exit(exitSignal + int(signal))
	}
	return cmp.Or(c.conclude(a, result.Launcher, result), unclosed)
}

func (c searchRunCmd) check() error {
	switch {
	case model.NormalizeName(c.Job) == "":
		return cmdutil.Usagef("--job must not be empty")
	case c.Repeats < 1 || c.Repeats > report.MaxRepeats:
		return cmdutil.Usagef("--repeats must be between 1 and %d: %d", report.MaxRepeats, c.Repeats)
	case c.MaxCoreHours != nil && !isPositive(*c.MaxCoreHours):
		return cmdutil.Usagef("--max-core-hours must be a positive number: %g", *c.MaxCoreHours)
	case c.maxRuns() < 1:
		return cmdutil.Usagef("--max-runs must be at least 1: %d", c.maxRuns())
	case c.MinRuns < 0 || c.MinRuns > c.maxRuns():
		return cmdutil.Usagef("--min-runs must be between 0 and the %d of --max-runs: %d", c.maxRuns(), c.MinRuns)
	case c.Parallel < 1 || c.Parallel > maxParallel:
		return cmdutil.Usagef("--parallel must be between 1 and %d: %d", maxParallel, c.Parallel)
	}
	return c.shortFlags.check()
}

func (c searchRunCmd) maxRuns() int { return *cmp.Or(c.MaxRuns, new(defaultMaxRuns*c.Repeats)) }

func isPositive(v float64) bool { return v > 0 && !math.IsInf(v, 1) }

// maxCoreHours is 0 without a limit.
func (c searchRunCmd) maxCoreHours() float64 { return *cmp.Or(c.MaxCoreHours, new(0.0)) }

func (c searchRunCmd) maxCostUSD() float64 { return cmp.Or(float64(c.MaxCost), defaultMaxCostUSD) }

func (c searchRunCmd) newRunner(a *cmdutil.App, launcher *wrapper.Launcher, journal *wrapper.Journal, state *karasuv1.SearchState) (*trials.Runner, error) {
	if c.MaxCost > 0 && !trials.Priced(state) {
		return nil, cmdutil.Usagef("--max-cost needs prices; use --max-runs or --max-core-hours, or give prices in a catalog file ([catalog] in config.toml)")
	}
	if c.MaxCoreHours != nil && trials.Priced(state) {
		return nil, cmdutil.Usagef("--max-core-hours is for machines without prices; limit this search with --max-cost")
	}
	if err := cmp.Or(c.checkParallel(launcher, state.GetSettings()), c.checkExcluded(a, state.GetSettings())); err != nil {
		return nil, err
	}
	client, err := a.Client()
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	launch := wrapper.Launch{Supervisor: []string{self, "search", "supervise"}, Stdin: repeatableInput(a), Stdout: a.Stdout, Stderr: a.Stderr}
	if c.JSON {
		launch.Stdout = a.Stderr
	}
	progress := progress{app: a, isBrief: c.isBrief(a)}
	terms := trials.Terms{
		Launcher: launcher, Short: c.short.study, Excluded: c.Exclude, Baseline: c.statedBaseline(launcher), Repeat: c.repeatAdvice(),
		Limits: trials.Limits{
			Runs: c.maxRuns(), HasDefaultRuns: c.MaxRuns == nil, MinRuns: c.MinRuns, Repeats: c.Repeats, Parallel: c.Parallel,
			USD: c.maxCostUSD(), CoreHours: c.maxCoreHours(), HasDefaultCost: c.statedLimit() == "", StopsAtCost: c.stopsAtCost(launcher),
		},
	}
	return trials.New(a.Ctx, state, terms, trials.Options{
		Daemon: client, Journal: journal, Logbook: c.logbook, SharesDaemon: !a.StartsDaemon(), Launch: launch,
		Note: oneLineNotes(a), CountsCoreHours: c.asked.GetObjective() == "core-hours",
		IsBrief: progress.isBrief, Starting: progress.starting, Recorded: progress.recorded, Confirm: c.confirmer(a),
		Move: func(ctx context.Context, allocated *wrapper.Launcher) (*wrapper.Launcher, error) {
			uninterrupted := *a
			uninterrupted.Ctx = ctx
			return c.move(&uninterrupted, allocated, state.GetSettings())
		},
		Relocate: func(ctx context.Context, placed *wrapper.Launcher, begun *karasuv1.SearchSettings) (string, bool, error) {
			uninterrupted := *a
			uninterrupted.Ctx = ctx
			return c.relocate(&uninterrupted, placed, begun)
		},
	})
}

// checkExcluded rejects a misspelled machine type, which would exclude nothing.
func (c searchRunCmd) checkExcluded(a *cmdutil.App, settings *karasuv1.SearchSettings) error {
	if len(c.Exclude) == 0 || a.API != "" { // a remote daemon has its own catalog
		return nil
	}
	machines, err := a.Catalog("")
	if err != nil {
		return err
	}
	for _, name := range c.Exclude {
		if _, err := machines.Lookup(settings.GetWorkload().GetInfrastructure(), name); err != nil {
			return cmdutil.Usagef("--exclude: %w", err)
		}
	}
	return nil
}

// repeatableInput returns standard input if it is a file, since nothing else can be read by several trials.
func repeatableInput(a *cmdutil.App) io.Reader {
	f, ok := a.Stdin.(*os.File)
	if !ok {
		return nil
	}
	info, err := f.Stat()
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		return f
	case info.Mode()&os.ModeNamedPipe != 0:
		a.Note("trials do not read from a pipe; if the command needs standard input, redirect it from a file")
	}
	return nil
}

func oneLineNotes(a *cmdutil.App) func(format string, args ...any) {
	return func(format string, args ...any) { a.Note("%s", cmdutil.OneLine(fmt.Sprintf(format, args...))) }
}

// searchSuperviseCmd is the process that search run starts for each trial.
type searchSuperviseCmd struct {
	Folder string `arg:"" help:"The trial's folder."`
}

// Run runs the trial.
func (c searchSuperviseCmd) Run(a *cmdutil.App) error {
	return wrapper.Supervise(a.Ctx, c.Folder, oneLineNotes(a))
}
