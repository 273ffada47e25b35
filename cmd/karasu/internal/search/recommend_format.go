package search

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// ask requests a recommendation that the format can express, unless the user chose the candidates.
func (c RecommendCmd) ask(a *cmdutil.App, client karasuv1connect.KarasuServiceClient, settings *karasuv1.SearchSettings, searched wrapper.Searched) (*connect.Response[karasuv1.RecommendResponse], error) {
	request := &karasuv1.RecommendRequest{
		Settings: settings, Current: c.current(), Verdicts: c.Explain,
		Script: searched.Script(), UnavailableMachineTypes: a.Spool().UnreachableTypes(a.Ctx, searched, c.Job, a.Getenv),
	}
	res, err := client.Recommend(a.Ctx, connect.NewRequest(request))
	if err != nil || len(settings.GetMachineTypes())+len(settings.GetConfigurations()) > 0 {
		return res, err
	}
	name := platform.RequiredMachineType(c.Format, res.Msg)
	if name == "" {
		return res, nil
	}
	a.Note("considering only %s, because %s cannot change the machine type", report.Clean(name), c.Format)
	settings.MachineTypes = []string{name}
	return client.Recommend(a.Ctx, connect.NewRequest(request))
}

// sizeOnly returns an answer as a format shows it, which is without advice to release idle workers.
func sizeOnly(a *cmdutil.App, r *karasuv1.RecommendResponse) *karasuv1.RecommendResponse {
	if r.GetAnswer().GetFixed() == nil {
		return r
	}
	a.Note("a format sets only the size; karasu analyze --job shows a larger saving: %s", report.AdviceHeadline(r.GetAnalysis()))
	shown := proto.CloneOf(r)
	shown.Analysis = report.SizeOnly(r.GetAnalysis())
	return shown
}

// errNoSize explains an answer that names no size.
func (c RecommendCmd) errNoSize(r *karasuv1.RecommendResponse) error {
	switch why := report.WhyNotAsRanked(r); r.GetAnswer().GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_MIXED_JOB:
		return errors.New(r.GetAnalysis().GetAdvice().GetReason().GetText())
	case karasuv1.AnswerReason_ANSWER_REASON_OUTGROWN:
		return fmt.Errorf("no size is printed, because %s; choose a larger one, or repeat the search with the job's present input", why)
	case karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT:
		return fmt.Errorf("no size is printed, because %s and it has none in production; if they are right: %s", why, report.ConfirmCommand(c.Job))
	case karasuv1.AnswerReason_ANSWER_REASON_SWEEP:
		return fmt.Errorf("no size is printed, because %s", why)
	default:
		return errors.New("there is no size to recommend")
	}
}

// printFormat prints the settings for a platform. The recommendation itself, with its
// warnings, goes to standard error.
func (c RecommendCmd) printFormat(a *cmdutil.App, settings *karasuv1.SearchSettings, searched wrapper.Searched, r *karasuv1.RecommendResponse) error {
	r = sizeOnly(a, r)
	hasSize := report.SizeForScripts(r.GetAnswer()) != nil
	switch describesLatestRun := len(r.GetPredictions()) == 0; {
	case report.AdvisesOnlyRequest(r.GetAnswer()) && !hasSize && c.Format == "sbatch": // the tasks keep their own options
		return cmdutil.ScreenOf(a.Stderr).Print(func(w *bytes.Buffer) { report.PrintRecommendation(w, settings, r) })
	case !report.IsOnlyMeasured(r) && !hasSize:
		return c.errNoSize(r)
	case !report.IsOnlyMeasured(r):
	case describesLatestRun && hasSize && c.Format == "env": // scripts fail on a variable that is unset
		a.Note("warning: these variables describe the job's latest run, and are no advice")
	case describesLatestRun, c.Format == "sbatch": // even its node and partition may have been edited since the latest run
		return cmdutil.ScreenOf(a.Stderr).Print(func(w *bytes.Buffer) { report.PrintRecommendation(w, settings, r) })
	}
	machines, err := a.Catalog("")
	if err != nil {
		return err
	}
	framework, err := frameworkOf(a, settings.GetWorkload())
	if err != nil {
		return err
	}
	noteAnswer(a, searched, r)
	if r.GetAnswer().GetReason() == karasuv1.AnswerReason_ANSWER_REASON_NEVER_COMPLETED {
		source := "of its latest run"
		if r.GetAnswer().GetIsInScript() {
			source = "in its script"
		}
		a.Note("warning: %s, so this is the size %s; read its logs before you pay for another size", report.WhyNotAsRanked(r), source)
	}
	plan, err := platform.NewPlan(r, machines)
	if err != nil {
		return err
	}
	w := settings.GetWorkload()
	if plan.Infrastructure, err = newjob.InfrastructureOf(a, w.GetJob(), w.GetInfrastructure()); err != nil {
		return err
	}
	plan.Framework = framework
	if report.IsOnlyMeasured(r) {
		searched = searched.OnSlurm()
	}
	sizeAsTrials(plan, searched, machines)
	if isForSlurm := c.Format == "sbatch" || c.Format == "env"; isForSlurm && !searched.IsKnown() && r.GetJobModel() != nil {
		runs, err := recentRuns(a, w.GetJob())
		if err != nil {
			return err
		}
		plan.CountNodes(runs)
		plan.SizeAsDump(runs)
	}
	text, err := plan.Format(c.Format)
	if err != nil {
		return err
	}
	advise := func(w *bytes.Buffer) {
		if !isExplained(searched, r) {
			report.PrintRecommendation(w, settings, r)
		}
	}
	if err := cmdutil.ScreenOf(a.Stderr).Print(advise); err != nil {
		return err
	}
	for _, note := range plan.Notes {
		a.Note("%s", note)
	}
	if c.Format == "sbatch" {
		if text, err = c.withTimeLimit(a, searched, r, text); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintln(a.Stdout, text)
	return err
}

// isExplained reports whether the notes of a format have said why an answer departs from the ranking, which it then omits.
func isExplained(searched wrapper.Searched, r *karasuv1.RecommendResponse) bool {
	switch r.GetAnswer().GetReason() {
	case karasuv1.AnswerReason_ANSWER_REASON_UNAVAILABLE, karasuv1.AnswerReason_ANSWER_REASON_ONLY_MEASURED, karasuv1.AnswerReason_ANSWER_REASON_IDLE_CORES:
		return false
	case karasuv1.AnswerReason_ANSWER_REASON_IN_DOUBT:
		return searched.IsKnown()
	default:
		return !report.IsAsRanked(r.GetAnswer())
	}
}

// sizeAsTrials makes a plan use the options and variables with which a job's trials were sized on Slurm.
func sizeAsTrials(plan *platform.Plan, searched wrapper.Searched, machines *catalog.Catalog) {
	plan.TrialOptions = searched.SlurmOptions
	plan.TrialEnvironment = func(size *karasuv1.Configuration) []string {
		if m, _ := machines.Lookup(plan.Infrastructure, size.GetMachineType()); m.Parent != "" && !searched.IsKnown() { // scripts expect a partition
			size = &karasuv1.Configuration{MachineType: catalog.OnNode(m.Name, m.Parent), ScaleOut: size.GetScaleOut()}
		}
		variables, caveat := searched.Environment(size)
		if caveat != "" {
			plan.Notes = append(plan.Notes, caveat)
		}
		return variables
	}
}

// recentRuns returns those of a job's latest runs that count, from the oldest. If all of them are parts of a node in production,
// only older runs can show where that unit has come from, so it returns those too.
func recentRuns(a *cmdutil.App, name string) ([]model.Run, error) {
	const maxRuns = 200
	runs, total, err := countedRuns(a, name, maxRuns)
	showsUnit := func(r model.Run) bool {
		return !job.IsProduction(r.Origin) || !catalog.IsPart(r.Configuration.MachineType)
	}
	if hasOlderRuns := total > maxRuns; hasOlderRuns && len(runs) > 0 && !slices.ContainsFunc(runs, showsUnit) {
		runs, _, err = countedRuns(a, name, 0)
	}
	return runs, err
}

// countedRuns returns those of a job's latest runs that count, and the number of all its runs. A limit of 0 is none.
func countedRuns(a *cmdutil.App, name string, limit uint32) (runs []model.Run, total uint32, _ error) {
	page, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: name, Limit: limit})
	for _, m := range page.GetRuns() {
		if m.GetIgnored() == "" {
			run, _ := wire.ToRun(m) // the daemon has validated it
			runs = append(runs, run)
		}
	}
	return runs, page.GetTotal(), err
}

// frameworkOf returns the framework that was given, or else that of the job's latest run.
func frameworkOf(a *cmdutil.App, w *karasuv1.Workload) (string, error) {
	if w.GetFramework() != "" || w.GetJob() == "" {
		return w.GetFramework(), nil
	}
	latest, err := newjob.LatestRun(a, w.GetJob())
	return latest.GetWorkload().GetFramework(), err
}

// printPlatformNotes says what the first answer for a new job means on its platform. No platform accepts
// an executor shape by name, so that is translated into settings.
func printPlatformNotes(w *bytes.Buffer, workload *karasuv1.Workload, r *karasuv1.RecommendResponse) {
	if r.GetJobModel() != nil || !model.FrameworkOf(workload.GetFramework()).IsSpark() {
		return
	}
	plan, err := platform.NewPlan(r, catalog.Builtin())
	if err != nil {
		return
	}
	plan.Infrastructure = workload.GetInfrastructure()
	first := report.SizeForScripts(r.GetAnswer())
	if _, isShape := model.ParseExecutorShape(first.GetMachineType()); isShape {
		text, err := plan.Format(platform.NativeFormat(plan.Infrastructure))
		if err != nil {
			text = err.Error()
		}
		fmt.Fprintf(w, "Settings for %s: %s\n", report.Configuration(first), strings.Join(strings.Fields(text), " "))
	} else if _, err := plan.Format("env"); err != nil { // this format has only the limits of the platform
		fmt.Fprintf(w, "Note: %v\n", err)
	}
	for _, note := range plan.Notes {
		fmt.Fprintf(w, "Note: %s\n", note)
	}
}
