package search

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// hasImportedRuns reports whether a study rests on runs that were not its trials, and so may have had another time limit.
func hasImportedRuns(state *karasuv1.SearchState) bool {
	isImported := func(step *karasuv1.SearchStep) bool { return !step.GetRun().GetTrial() }
	return isStudy(state.GetSettings()) && slices.ContainsFunc(state.GetSteps(), isImported)
}

// timeTrials gives a study's trials the time limits that its imported runs imply for production.
func timeTrials(a *cmdutil.App, launcher *wrapper.Launcher, state *karasuv1.SearchState) (*wrapper.Launcher, error) {
	if !hasImportedRuns(state) {
		return launcher, nil
	}
	return launcher.WithRuntimes(a.Ctx, state)
}

// saveRuntimes stores what the trials of a Slurm job imply for its production runs, and gives that to the result's launcher.
func (c searchRunCmd) saveRuntimes(a *cmdutil.App, r *trials.Result) error {
	if !r.Launcher.Slurm || len(r.State.GetSteps()) == 0 {
		return nil
	}
	ctx := context.WithoutCancel(a.Ctx) // production may also follow an interrupted search
	addRequest(a, r.State)
	timed, err := r.Launcher.WithRuntimes(ctx, r.State)
	if err != nil {
		return err
	}
	if timed, err = timed.WithHarmlessLines(r.HarmlessLines); err != nil {
		return err
	}
	r.Launcher = timed
	return c.logbook.SaveSizing(ctx, timed)
}

// addRequest completes a search with the advice on its job's request. The runtimes are worth saving without it.
func addRequest(a *cmdutil.App, state *karasuv1.SearchState) {
	res, _ := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: state.GetSettings().GetWorkload().GetJob()})
	state.Request = res.GetState().GetRequest()
}

// productionSize asks the daemon what production gets after a search, and adds that to its state. The size is nil if it gets none.
func (c searchRunCmd) productionSize(a *cmdutil.App, r trials.Result) (wrapper.Handover, error) {
	searched := r.Launcher.Searched()
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job, Script: searched.Script(), CompareForecasts: true})
	decided := res.GetState()
	r.State.Answer, r.State.Production, r.State.Request = decided.GetAnswer(), decided.GetProduction(), decided.GetRequest()
	r.State.ForecastComparison = decided.GetForecastComparison()
	return searched.Explain(decided.GetAnswer()), err
}

// handOver adds what production gets of the best size.
func (out *conclusion) handOver(launcher *wrapper.Launcher, handed wrapper.Handover, r trials.Result) {
	state := r.State
	out.handed = handed
	out.Applied = report.Configuration(out.handed.Size)
	if out.handed.Objection != "" {
		return
	}
	out.Command = launcher.Command(out.handed.Size)
	compared := launcher.CompareWithOwnSize(state.GetScaling())
	if isStudy(state.GetSettings()) || compared.BillDiffers() {
		out.OwnSize = compared
	}
	out.omitsBilledMemory = compared.BillDiffers() && r.Unit != report.InBillingHours
	out.printsOwnSize = out.OwnSize != nil && (isStudy(state.GetSettings()) || out.omitsBilledMemory)
}

// printCommand follows the sentence that names the best size.
func (out *conclusion) printCommand(w *bytes.Buffer) {
	size := "it"
	if out.Applied != out.Best && out.handed.Objection == "" {
		size = out.Applied + ", which suits its request"
	}
	fmt.Fprintf(w, " To run the job on %s:\n  %s\n", size, shellLine(out.Command))
	if out.printsOwnSize {
		fmt.Fprintln(w, out.OwnSize)
	}
	for _, note := range out.handed.Notes {
		fmt.Fprintf(w, "Note: %s.\n", note)
	}
	if out.Applied != out.Best && out.handed.Objection != "" {
		kept := "the script's own size"
		if out.handed.IsBaseline {
			kept = "the job's baseline"
		}
		fmt.Fprintf(w, "karasu run and recommend --format keep %s, %s, because %s.\n", kept, out.Applied, out.handed.Objection)
	}
}

// printMove shows how a job that karasu run has begun on another size gets a study's result.
func (out *conclusion) printMove(w *bytes.Buffer) {
	flags := out.production[:slices.Index(out.production, "--")]
	if isApplicable := out.Applied == out.Best; isApplicable && slices.Contains(flags, "--baseline") {
		fmt.Fprintf(w, "karasu run keeps the job's own size. To move it to this result:\n  %s\n", shellLine(out.production))
	}
}

// withhold replaces the best size of a job in doubt by the one that it keeps, if any.
func (out *conclusion) withhold(launcher *wrapper.Launcher, r trials.Result) {
	out.Suggested, out.Best, out.Applied, out.Command, out.BestCost, out.BillingHours = out.Best, "", "", nil, 0, nil
	if kept := out.handed.Size; kept != nil {
		out.Best, out.Applied, out.Command = report.Configuration(kept), report.Configuration(kept), launcher.Command(kept)
		out.BestCost, _ = measuredCost(r, kept)
	}
}

// printWithheld names the size that the trials of a job in doubt suggest, and the one that it keeps.
func (out *conclusion) printWithheld(w *bytes.Buffer, kept *karasuv1.ProductionSize) {
	fmt.Fprintf(w, "The best measured size is %s, but it is in doubt.", out.Suggested)
	switch origin := rationale.Origin(kept.GetOrigin()); {
	case out.Best == "":
		fmt.Fprintln(w, " No size is recommended.")
	case origin.IsInterim():
		fmt.Fprintf(w, "\nThe job has no size of its own, so karasu run and recommend --format use %s for now. That is %s.\n", out.Best, origin)
	case out.handed.IsBaseline:
		fmt.Fprintf(w, "\nkarasu run and recommend --format keep the job's baseline, %s.\n", out.Best)
	default:
		fmt.Fprintf(w, "\nkarasu run and recommend --format keep the script's own size, %s.\n", out.Best)
	}
}
