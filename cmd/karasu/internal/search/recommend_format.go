package search

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// ask requests a recommendation that the format can express, unless the user chose the candidates.
func (c RecommendCmd) ask(a *cmdutil.App, client karasuv1connect.KarasuServiceClient, settings *karasuv1.SearchSettings) (res *connect.Response[karasuv1.RecommendResponse], err error) {
	request := &karasuv1.RecommendRequest{Settings: settings, Current: c.current(), Verdicts: c.Explain}
	if searched, err := a.Searched(c.Job); c.Job != "" && err == nil { // a format reports the error
		request.UnavailableMachineTypes = a.Spool().UnreachableTypes(a.Ctx, searched, c.Job, a.Getenv)
	}
	res, err = client.Recommend(a.Ctx, connect.NewRequest(request))
	defer func() {
		if res != nil && c.Format != "text" {
			sizeOnly(a, res.Msg)
		}
	}()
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

// sizeOnly replaces advice to release idle workers by the best plain size. Scripts apply a format
// unattended, and cannot check the prerequisites of autoscaling.
func sizeOnly(a *cmdutil.App, r *karasuv1.RecommendResponse) {
	j := r.GetAnalysis()
	advice := j.GetAdvice()
	if action := advice.GetAction(); action != report.ActionAutoscale && action != report.ActionIdleTimeout {
		return
	}
	a.Note("a format sets only the size; karasu analyze --job shows a larger saving: %s", report.AdviceHeadline(j))
	if j.Advice = advice.GetAlternative(); j.GetAdvice() == nil {
		j.Advice = &karasuv1.SizingAdvice{Action: report.ActionKeep, Proposed: advice.GetProposed(), SizeSettings: advice.GetSizeSettings()}
	}
	to := j.GetAdvice().GetProposed()
	r.Predictions, r.Backtest = []*karasuv1.Prediction{{Configuration: &karasuv1.Configuration{MachineType: to.GetMachineType(), ScaleOut: to.GetScaleOut()}}}, j.GetAdvice().GetBacktest()
}

// mixedJob returns why no size may be applied if the job mixes programs or workloads: even the latest size may be another's.
func mixedJob(r *karasuv1.RecommendResponse) string {
	if f := r.GetAnalysis().GetAdvice().GetReason(); f.GetKind() == string(report.FindingMixedJob) || f.GetKind() == string(report.FindingTwoWorkloads) {
		return f.GetText()
	}
	return ""
}

// whyNoSize returns why a study's answer names no size, or "". Its ranking is then only that of a typical program.
func whyNoSize(r *karasuv1.RecommendResponse) string {
	if r.GetScaling() != nil && r.GetNeverCompleted() {
		return "no run of the job has completed"
	}
	return ""
}

// keepSize replaces an answer that names no size by the job's own, since a script still needs one.
func (c RecommendCmd) keepSize(a *cmdutil.App, searched wrapper.Searched, r *karasuv1.RecommendResponse) error {
	latest, err := newjob.LatestRun(a, c.Job)
	if err != nil {
		return err
	}
	size, source := latest.GetConfiguration(), "of its latest run"
	if own, isKnown := searched.OwnSize(); isKnown { // the latest run may have been a trial
		size, source = wire.FromConfiguration(own), "in its script"
	}
	a.Note("warning: %s, so this is the size %s; read its logs before you pay for another size", whyNoSize(r), source)
	r.Predictions = []*karasuv1.Prediction{{Configuration: size}}
	return nil
}

// printFormat prints the settings for a platform. The recommendation itself, with its
// warnings, goes to standard error.
func (c RecommendCmd) printFormat(a *cmdutil.App, settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) error {
	if reason := mixedJob(r); reason != "" {
		return errors.New(reason)
	}
	if report.IsOnlyMeasured(r) {
		// Scripts fail on a variable that is unset, so the variables describe the latest run.
		if lacksSize := len(r.GetPredictions()) == 0; lacksSize && c.Format == "env" && r.GetLatest() != nil {
			a.Note("warning: these variables describe the job's latest run, and are no advice")
			r.Predictions = []*karasuv1.Prediction{r.GetLatest()}
		}
		// Even its node and partition may have been edited since the latest run, so sbatch gets no option at all.
		if c.Format == "sbatch" || len(r.GetPredictions()) == 0 {
			return cmdutil.ScreenOf(a.Stderr).Print(func(w *bytes.Buffer) { report.PrintRecommendation(w, settings, r) })
		}
	}
	machines, err := a.Catalog("")
	if err != nil {
		return err
	}
	searched, err := c.searched(a, r)
	if err != nil {
		return err
	}
	framework, err := frameworkOf(a, settings.GetWorkload())
	if err != nil {
		return err
	}
	isReplaced := c.handOver(a, searched, r)
	if cause := r.GetFirstOutgrown(); cause != "" && !isReplaced {
		return fmt.Errorf("no size is printed, because %s; choose a larger one, or repeat the search with the job's present input", report.Clean(cause))
	}
	if !isReplaced && whyNoSize(r) != "" {
		if err := c.keepSize(a, searched, r); err != nil {
			return err
		}
		isReplaced = true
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
		plan.SizeAsDump(runs)
	}
	text, err := plan.Format(c.Format)
	if err != nil {
		return err
	}
	advise := func(w *bytes.Buffer) {
		if !isReplaced {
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

// recentRuns returns those of a job's latest runs that count, from the oldest.
func recentRuns(a *cmdutil.App, job string) (runs []model.Run, _ error) {
	const maxRuns = 200
	page, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: job, Limit: maxRuns})
	for _, m := range page.GetRuns() {
		if m.GetIgnored() == "" {
			run, _ := wire.ToRun(m) // the daemon has validated it
			runs = append(runs, run)
		}
	}
	return runs, err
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
	first := r.GetPredictions()[0].GetConfiguration()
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
