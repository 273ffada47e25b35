package checkpoint

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type checkpointAdviseCmd struct {
	Logs []string `arg:"" optional:"" name:"log" help:"Spark event logs, folders or bucket URLs. Default: the daemon's stored runs."`
	targetFlags
	Input     cmdutil.ByteSize `help:"Input size of the next run, such as 20GB. Default: that of the last run." placeholder:"SIZE"`
	Predicted bool             `help:"With --app, use predictions from earlier runs instead of measurements."`
	goalFlags
	rateFlag
	codeFlags
	Explain bool   `help:"Also print the cuts, estimates and assumptions, and the full code even if it is not worth it."`
	SVG     string `name:"svg" help:"Plot the stage timeline and cuts to this file." placeholder:"FILE" type:"path"`
	Dot     string `help:"Write the stage graph and cuts to this Graphviz file." placeholder:"FILE" type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (checkpointAdviseCmd) Help() string {
	return `Report whether checkpointing is worth it and, if so, print the code in the job's language.
--app uses the measurements of a past run; --job predicts the next run.
With event logs, such as that of a failed run, it needs no daemon and the default objective is
restart. Otherwise it is storage.

Examples:

  karasu checkpoint advise /var/log/spark-events/app-20260302030000-0001
  karasu checkpoint advise /var/log/spark-events --job nightly-orders
  karasu checkpoint advise --job nightly-orders --input 200GB
  karasu checkpoint advise --job nightly-orders --objective restart --cuts 3 --failure-rate 0.05
  karasu checkpoint advise --app 3f9a1c20 --durable-bytes 20GB --hotspots node-7,node-9
  karasu checkpoint advise --app 3f9a1c20 --svg cut.svg --dot cut.dot --json`
}

// Run asks for advice.
func (c checkpointAdviseCmd) Run(a *cmdutil.App) error {
	if c.App == "" && c.Job == "" && len(c.Logs) == 0 {
		return cmdutil.Usagef("specify an event log, --app APP for a past run, or --job JOB for the next one")
	}
	if c.SVG != "" && c.SVG == c.Dot {
		return cmdutil.Usagef("--svg and --dot name the same file: %s", c.SVG)
	}
	for _, f := range [][2]string{{"--svg", c.SVG}, {"--dot", c.Dot}} {
		if f[1] == "" {
			continue
		}
		if err := cmdutil.CanWrite(f[0], f[1]); err != nil {
			return err
		}
	}
	res, other, err := c.advise(a)
	if err != nil {
		return err
	}
	if c.SVG != "" {
		if err := chart.WriteCutSVG(c.SVG, res); err != nil {
			return err
		}
	}
	if c.Dot != "" {
		if err := chart.WriteCutDot(c.Dot, res); err != nil {
			return err
		}
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		c.printAdvice(w, res)
		if other.GetWorthwhile() {
			fmt.Fprintf(w, "The advice differs with --objective %s: %s.\n", other.GetGoal().GetObjective(), report.Clean(other.GetVerdict()))
		}
	})
}

// advise also returns the advice for the other default objective, if a checkpoint is not worth it for this one.
func (c checkpointAdviseCmd) advise(a *cmdutil.App) (res, other *karasuv1.AdviseCheckpointResponse, err error) {
	req := &karasuv1.AdviseCheckpointRequest{
		Target: &karasuv1.CheckpointTarget{App: c.App, Job: c.Job, DataSize: float64(c.Input), Predicted: c.Predicted},
		Goal:   c.withCode(c.message("storage", c.FailureRate)),
	}
	ask := func() (*karasuv1.AdviseCheckpointResponse, error) {
		return cmdutil.Call(a, cmdutil.Daemon.AdviseCheckpoint, req)
	}
	otherObjective := checkpoint.Restart
	if len(c.Logs) > 0 {
		advisor, err := advisorOfLogs(a, c.Logs, req.GetTarget())
		if err != nil {
			return nil, nil, err
		}
		defer advisor.Close()
		req.Goal.Objective = cmp.Or(c.Objective, checkpoint.Restart)
		ask = func() (*karasuv1.AdviseCheckpointResponse, error) { return advisor.Advise(a.Ctx, req) }
		otherObjective = checkpoint.Storage
	}
	res, err = ask()
	if errors.Is(err, model.ErrInvalid) {
		return nil, nil, cmdutil.Usagef("%w", err)
	}
	if err != nil || res.GetWorthwhile() || c.Objective != "" || c.JSON {
		return res, nil, err
	}
	// The same runs from the other source would get the other objective. Some flags rule it out, which is no error.
	req = proto.CloneOf(req)
	req.Goal.Objective = otherObjective
	other, _ = ask()
	return res, other, nil
}

func (c checkpointAdviseCmd) printAdvice(w *bytes.Buffer, m *karasuv1.AdviseCheckpointResponse) {
	printVerdict(w, m.GetWorthwhile(), m.GetVerdict())
	fmt.Fprintln(w, describeObjective(m.GetGoal().GetObjective()))
	what := "Application " + report.Clean(m.GetApp()) + " of " + report.Clean(m.GetJob())
	if m.GetBasis().GetSource() != "measured" {
		what = "Predicted run of " + report.Clean(m.GetJob()) + " with the stages of " + report.Clean(m.GetApp())
	}
	fmt.Fprintf(w, "%s, based on %s.\n", what, report.Clean(m.GetBasis().GetSummary()))
	if v := m.GetWorth(); m.GetGoal().GetObjective() != "restart" && v.GetPeakWithoutBytes() > 0 {
		fmt.Fprintf(w, "peak      up to %s of shuffle files; %s if released after each action; %s with the best checkpoint too\n",
			report.Amount(v.GetPeakWithoutBytes()), report.Amount(v.GetPeakReleaseOnlyBytes()), report.Amount(v.GetPeakBytes()))
	}
	if len(m.GetFailures().GetStages()) > 0 && !c.Explain {
		printFailureRate(w, m.GetFailures())
	}
	switch {
	case c.Explain:
		printCuts(w, m)
		printCode(w, m.GetCode())
		printCaveats(w, m.GetBasis().GetAssumptions(), m.GetNotes())
	case m.GetWorthwhile():
		printWrites(w, m.GetWorth(), m.GetJobSeconds(), m.GetGoal())
		code, notes := c.shortened(m.GetCode())
		printCode(w, code)
		printCaveats(w, nil, append(notes, m.GetNotes()...))
	case len(m.GetCuts()) > 0:
		fmt.Fprintln(w, "Add --explain to see the best checkpoint and its code anyway.")
	}
}

// describeObjective names what the verdict is about. The default depends on the source of the runs, and the other
// default may lead to the opposite verdict.
func describeObjective(objective string) string {
	const forRetries = " For shorter retries after a failure, pass --objective restart."
	switch objective {
	case checkpoint.Restart:
		return "The objective is restart: to lose less work in a failure. For less shuffle storage, pass --objective storage."
	case checkpoint.Peak:
		return "The objective is peak: to lower the peak of shuffle storage." + forRetries
	case checkpoint.Mix:
		return "The objective is mix: to free shuffle files early, and to lose less work in a failure."
	}
	return "The objective is storage: to free shuffle files early." + forRetries
}

func printCuts(w *bytes.Buffer, m *karasuv1.AdviseCheckpointResponse) {
	fmt.Fprintf(w, "%s, %s, %s of shuffle output, %s of temporary storage.\n", report.Plural(len(m.GetStages()), "stage", "stages"), report.Instant(m.GetJobSeconds()),
		report.Amount(m.GetOutputBytes()), byteTime(m.GetByteSeconds()))
	if len(m.GetCuts()) == 0 {
		printFailureRate(w, m.GetFailures())
		return
	}
	by := make(map[uint32]*karasuv1.CheckpointStage, len(m.GetStages()))
	for _, s := range m.GetStages() {
		by[s.GetId()] = s
	}
	for _, c := range m.GetCuts() {
		fmt.Fprintf(w, "\nAt %s, after %s, persist:\n\n", report.Instant(c.GetSeconds()), report.Plural(len(c.GetBefore()), "stage", "stages"))
		printPersist(w, c, by)
	}
	fmt.Fprintln(w)
	printWrites(w, m.GetWorth(), m.GetJobSeconds(), m.GetGoal())
	printWorth(w, m.GetWorth())
	printFailureRate(w, m.GetFailures())
	printMarginal(w, m)
	fmt.Fprintf(w, "%s\n", certainty(m))
}

func printPersist(w *bytes.Buffer, c *karasuv1.CheckpointCut, by map[uint32]*karasuv1.CheckpointStage) {
	if len(c.GetPersist()) == 0 {
		fmt.Fprintf(w, "  no new output: no later stage reads %s. The gain requires the code below.\n", stageNumbers(c.GetBefore()))
		return
	}
	t := report.NewTable(">STAGE", ">OUTPUT", ">P10", ">P90", ">ENDS", "KIND", "CALL SITE", "OPERATORS")
	for _, id := range c.GetPersist() {
		s := by[id]
		t.Add(fmt.Sprint(id), report.Amount(s.GetBytes()), report.Optional(s.BytesLow, report.Size), report.Optional(s.BytesHigh, report.Size), report.Instant(s.GetEndSeconds()), s.GetKind(),
			report.Dash(report.CallSite(s.GetName(), 48)), report.Dash(report.Shorten(report.Clean(strings.Join(s.GetOperators(), ", ")), 48)))
	}
	t.HideUnknown("P10", "P90", "OPERATORS").Print(w, "")
}

func printWrites(w *bytes.Buffer, v *karasuv1.CheckpointWorth, length float64, g *karasuv1.CheckpointGoal) {
	fmt.Fprintf(w, "writes    %s, about %s (%s of the runtime; the limit is %s)\n", report.Amount(v.GetDurableBytes()), report.Instant(v.GetWriteSeconds()),
		report.Percent(report.Fraction(v.GetWriteSeconds(), length)), report.Percent(g.GetMaxOverhead()))
}

func printWorth(w *bytes.Buffer, v *karasuv1.CheckpointWorth) {
	fmt.Fprintf(w, "frees     %s of temporary storage (%s)\n", byteTime(v.GetFreedByteSeconds()), report.Percent(v.GetFreedShare()))
	fmt.Fprintf(w, "restart   a failure costs %s on average instead of %s; the retry takes %s instead of %s\n",
		report.Instant(v.GetLostSeconds()), report.Instant(v.GetLostWithoutSeconds()), report.Instant(v.GetRestartSeconds()), report.Instant(v.GetRestartWithoutSeconds()))
	fmt.Fprintf(w, "risk      %s of runs fail\n", finePercent(v.GetFailureProbability()))
}

// finePercent prints small shares with two digits.
func finePercent(share float64) string { return fmt.Sprintf("%.2g%%", 100*share) }

func printFailureRate(w *bytes.Buffer, f *karasuv1.FailureRate) {
	fmt.Fprintf(w, "failures  %s\n", report.Clean(f.GetSummary()))
}

// printMarginal says what each further cut adds.
func printMarginal(w *bytes.Buffer, m *karasuv1.AdviseCheckpointResponse) {
	values := m.GetMarginal()
	if len(values) < 2 {
		return
	}
	print := func(v float64) string { return report.Percent(report.Fraction(v, m.GetByteSeconds())) + " freed" }
	if m.GetGoal().GetObjective() == "restart" {
		print = func(v float64) string { return report.Instant(v) + " saved" }
	}
	parts := make([]string, 0, len(values))
	for i, v := range values {
		parts = append(parts, report.Plural(i+1, "cut", "cuts")+" "+print(v))
	}
	fmt.Fprintf(w, "cuts      %s\n", strings.Join(parts, ", "))
}

// certainty says how good the answer is.
func certainty(m *karasuv1.AdviseCheckpointResponse) string {
	switch {
	case m.GetExact():
		return "solution  optimal for these limits, sizes and times"
	case m.Gap != nil:
		return fmt.Sprintf("solution  within %s of the optimum for these limits, sizes and times", finePercent(m.GetGap()))
	}
	return "solution  heuristic; the distance to the optimum is unknown"
}

func printCaveats(w *bytes.Buffer, assumptions, notes []string) {
	if len(assumptions)+len(notes) > 0 {
		fmt.Fprintln(w)
	}
	for _, t := range assumptions {
		fmt.Fprintf(w, "Assumed: %s.\n", report.Clean(t))
	}
	for _, t := range notes {
		fmt.Fprintf(w, "Note: %s.\n", report.Clean(t))
	}
}
