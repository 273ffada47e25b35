package search

import (
	"bytes"
	"fmt"
	"math"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type searchReportCmd struct {
	jobFlag
	Config      cmdutil.ConfigFlag `help:"Size of the run, such as 8xm4.xlarge." placeholder:"NODESxMACHINE"`
	Runtime     *cmdutil.Duration  `help:"Runtime: 13m20s, 800s or 800." placeholder:"TIME"`
	Input       cmdutil.ByteSize   `help:"Input size of this run, so that runs are compared at equal input: 20GB, 20GiB or bytes." placeholder:"SIZE"`
	Failed      bool               `help:"Report a failed run." xor:"outcome"`
	OutOfMemory bool               `help:"Report a run that failed for a lack of memory." xor:"outcome"`
	Timeout     bool               `help:"Report a run that was stopped; --runtime defaults to the target or budget limit." xor:"outcome"`
	Abandon     bool               `help:"Release a claim (search next --claim) without a run." xor:"outcome"`
	Repeat      bool               `help:"Accept a size that was reported before."`
	Undo        bool               `help:"Delete the last reported run from the search and from your runs."`
	explainFlag
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (searchReportCmd) Help() string {
	return `Imported runs are added to the search automatically. A run that is reported and imported counts once.

Examples:

  karasu search report --job nightly-pagerank --config 8xm4.xlarge --runtime 13m20s --input 95GB
  karasu search report --job nightly-pagerank --config 2xc4.large --failed
  karasu search report --job nightly-pagerank --config 4xc4.large --timeout --runtime 30m
  karasu search report --job nightly-pagerank --undo`
}

// Run reports a run and prints what follows from it.
func (c searchReportCmd) Run(a *cmdutil.App) error {
	switch {
	case c.Undo:
		return c.undo(a)
	case c.Config.MachineType == "":
		return cmdutil.Usagef("--config is missing: give the run's size, such as 8xm4.xlarge")
	}
	req := &karasuv1.ReportRunRequest{
		Job: c.Job, Configuration: c.Config.Message(), RuntimeSeconds: c.Runtime.Seconds(),
		Outcome: karasuv1.Outcome_OUTCOME_OK, Repeat: c.Repeat, Abandon: c.Abandon, InputBytes: float64(c.Input), LackedMemory: c.OutOfMemory,
	}
	switch {
	case c.Failed, c.OutOfMemory:
		req.Outcome = karasuv1.Outcome_OUTCOME_FAILED
	case c.Timeout:
		req.Outcome = karasuv1.Outcome_OUTCOME_TIMEOUT
	case c.Abandon:
	case c.Runtime == nil:
		return cmdutil.Usagef("the outcome is missing: give --runtime TIME, --failed or --timeout")
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.ReportRun, req)
	if err != nil {
		return err
	}
	s := report.InCostUnit(res.GetState())
	if req.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && !c.Abandon {
		noteSurprise(a, c.Job, res.GetExpected(), req.GetRuntimeSeconds())
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		if c.Abandon {
			fmt.Fprintf(w, "Released: %s.\n", report.Configuration(c.Config.Message()))
		} else if n := len(s.GetSteps()); n > 0 {
			printStep(w, s, n-1)
		}
		if s.GetHint() != "" {
			fmt.Fprintf(w, "So far %s.\n", report.Clean(s.GetHint()))
		}
		fmt.Fprintln(w)
		report.PrintReservations(w, s)
		report.PrintSuggestion(w, c.Job, s.GetNext(), report.StandingOf(s).Explained(c.Explain))
	})
}

func printStep(w *bytes.Buffer, s *karasuv1.SearchState, index int) {
	fmt.Fprintf(w, "Run %d: %s%s\n", index+1, describeStep(s, s.GetSteps()[index]), describeRank(s, index))
}

// describeStep says what a run has measured.
func describeStep(s *karasuv1.SearchState, step *karasuv1.SearchStep) string {
	w := new(strings.Builder)
	fmt.Fprintf(w, "%s, %s", report.Configuration(step.GetRun().GetConfiguration()), report.StepOutcome(s.GetSettings(), step))
	if t := step.GetRun().GetRuntimeSeconds(); t > 0 {
		fmt.Fprintf(w, " after %s", report.Seconds(t))
	}
	if isAdjusted(step) {
		fmt.Fprintf(w, " (%s adjusted%s)", report.Seconds(step.GetAdjustedRuntimeSeconds()), toInput(s))
	}
	for _, name := range strings.Split(s.GetSettings().GetObjective(), ",") {
		if v, known := chart.ValueOf(name, step); known && name != "runtime" {
			fmt.Fprintf(w, ", %s", chart.FormatValue(name, v, step))
		}
	}
	if isStudy(s.GetSettings()) {
		w.WriteString(describeEfficiency(s.GetScaling(), step.GetRun()))
	}
	return w.String()
}

// describeRank returns how a run compares with the earlier ones, with a leading colon, or "" unless it is among the best.
func describeRank(s *karasuv1.SearchState, index int) string {
	switch step := s.GetSteps()[index]; {
	case isStudy(s.GetSettings()):
	case report.Several(s.GetSettings().GetObjective()):
		if chart.OnFront(s, step) {
			return ": on the Pareto front"
		}
	case step.GetValid() && isBest(step):
		return ": " + describeBest(s.GetSteps()[:index+1])
	}
	return ""
}

// isAdjusted reports whether input size or a change of the job moved a runtime noticeably.
func isAdjusted(step *karasuv1.SearchStep) bool {
	adjusted := step.GetAdjustedRuntimeSeconds()
	return adjusted > 0 && math.Abs(step.GetRun().GetRuntimeSeconds()/adjusted-1) > 0.005
}

func toInput(s *karasuv1.SearchState) string {
	if size := s.GetJobModel().GetInputBytes(); size > 0 {
		return " to " + report.Size(size)
	}
	return ""
}

// describeBest relates the last run, which has the best value, to the earlier run that first had it.
func describeBest(steps []*karasuv1.SearchStep) string {
	last := steps[len(steps)-1]
	for _, s := range steps[:len(steps)-1] {
		if s.Best == nil || s.GetBest() != last.GetBest() {
			continue
		}
		if size := report.Configuration(s.GetRun().GetConfiguration()); size != report.Configuration(last.GetRun().GetConfiguration()) {
			return "as good as " + size
		}
		return "still the best so far"
	}
	return "the best so far"
}
