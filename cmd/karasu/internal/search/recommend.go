package search

import (
	"bytes"
	"cmp"
	"errors"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// RecommendCmd is the command karasu recommend.
type RecommendCmd struct {
	Job      string              `help:"Name of the job. A stored job needs no other flag." placeholder:"NAME"`
	Baseline *cmdutil.ConfigFlag `help:"Size to compare with. Default: that of the latest completed run." placeholder:"CONFIG"`
	cmdutil.WorkloadFlags
	cmdutil.SettingsFlags
	Explain    bool   `help:"Also show why cheaper candidates were ruled out, the value of another trial and the model weights."`
	SVG        string `name:"svg" help:"Plot the Pareto front of several objectives, or speed-up and efficiency, to this file." placeholder:"FILE" type:"path"`
	Format     string `help:"Print settings for a platform: ${enum}." enum:"text,spark-conf,emr,databricks,dataproc,spark-operator,env,emr-serverless,glue,sbatch" default:"text"`
	Definition string `help:"Print this JSON or YAML definition with the recommended size. Needs --format." placeholder:"FILE"`
	csvFlag
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (RecommendCmd) Help() string {
	return `Recommends a size from your runs and peers' published records. For a job
imported from Spark event logs it prints the advice of karasu analyze. Otherwise,
or given candidates, a budget, a confidence or another objective, it ranks
configurations. With several objectives it shows their Pareto front. If the job
has a search, its goal applies, and its result comes first once it has stopped.

Examples:

  karasu recommend --job nightly-orders
  karasu recommend --job nightly-orders --format spark-conf
  karasu recommend --job nightly-orders --format emr --definition cluster.json
  karasu recommend --job nightly-orders --objective cost,runtime --svg front.svg
  karasu recommend --job md --efficiency 70% --svg scaling.svg
  karasu recommend --framework spark --algorithm pagerank --target 15m
  karasu recommend --infrastructure aws-ec2 --framework spark --algorithm join \
      --input 200GB --objective energy --json`
}

// Run asks for a recommendation.
func (c RecommendCmd) Run(a *cmdutil.App) error {
	if c.Job == "" && c.Algorithm == "" {
		return cmdutil.Usagef("name a stored job with --job, or describe a new one with --algorithm")
	}
	if c.Format != "text" && (c.JSON || c.Explain) {
		return cmdutil.Usagef("--format cannot be combined with --json or --explain")
	}
	if c.Definition != "" && (c.Format == "text" || c.Format == "env") {
		return cmdutil.Usagef("--definition needs its platform, such as --format emr")
	}
	if err := c.checkSVG(); err != nil {
		return err
	}
	definition, err := c.readDefinition()
	if err != nil {
		return err
	}
	client, err := a.Client()
	if err != nil {
		return err
	}
	w := c.WorkloadFlags.Message(c.Job)
	settings, err := c.SettingsFlags.Message(a, w)
	if err != nil {
		return err
	}
	if err := c.label(a, settings); err != nil {
		return err
	}
	searched, err := c.searched(a)
	if err != nil {
		return err
	}
	res, err := c.ask(a, client, settings, searched)
	if connect.CodeOf(err) == connect.CodeInvalidArgument && c.Job != "" {
		return c.adviseOnRequest(a, err)
	}
	if err != nil {
		return err
	}
	a.NotePrices(report.Answered(settings, res.Msg), report.Suggesting(res.Msg).GetPredictions()...)
	if err := errors.Join(c.writeSVG(a, w, res.Msg), c.writeCSV(res.Msg.GetScaling())); err != nil {
		return err
	}
	if c.Format != "text" {
		a.NoteDoubts(res.Msg.GetDoubts())
		if res.Msg.GetUnmeasuredCommand() {
			a.Note("warning: %s", report.UnmeasuredCommand)
		}
	}
	if c.Definition != "" {
		return c.printDefinition(a, client, settings, searched, res.Msg, definition)
	}
	if c.Format != "text" {
		return c.printFormat(a, settings, searched, res.Msg)
	}
	noteBesideText(a, searched, res.Msg)
	measured := c.measuredGPUs(a, settings, report.Suggesting(res.Msg))
	return c.Show(a, res.Msg, func(w *bytes.Buffer) {
		report.PrintComparison(w, settings, res.Msg, measured)
		printPlatformNotes(w, settings.GetWorkload(), res.Msg)
		if isSetAside := len(res.Msg.GetSuggested()) > 0; isSetAside || report.AdvisesOnlyRequest(res.Msg.GetAnswer()) { // the rest would argue for a size
			return
		}
		chart.PrintTradeOff(w, res.Msg)
		if c.Explain {
			comparedCosts := res.Msg.GetAnalysis() != nil || len(res.Msg.GetRuledOut()) > 0
			if res.Msg.GetBacktest() != nil && comparedCosts {
				report.PrintRuledOut(w, res.Msg.GetRuledOut())
			}
			report.PrintReasons(w, settings, res.Msg)
			report.EnsembleOfAnswer(res.Msg).Print(w)
			report.PrintSources(w, res.Msg.GetSources())
		}
	})
}

func (c RecommendCmd) writeSVG(a *cmdutil.App, w *karasuv1.Workload, r *karasuv1.RecommendResponse) error {
	if c.SVG == "" {
		return nil
	}
	inheritsTradeOff := report.Several(r.GetGoal().GetObjective()) || r.GetGoal().GetMinEfficiency() > 0
	if !c.statesTradeOff() && !inheritsTradeOff {
		return noTradeOff()
	}
	name, curve := cmp.Or(c.Job, c.Algorithm), r.GetScaling()
	if curve == nil {
		return chart.WriteTradeOffSVG(c.SVG, name, r)
	}
	if !report.IsAsRanked(r.GetAnswer()) {
		curve = chart.WithoutAnswer(curve)
	}
	infrastructure, err := newjob.InfrastructureOf(a, c.Job, w.GetInfrastructure())
	if err != nil {
		return err
	}
	return chart.WriteScalingSVG(c.SVG, name, cmp.Or(infrastructure, model.Unlabelled), curve)
}

func (c RecommendCmd) checkSVG() error {
	if c.SVG == "" {
		return nil
	}
	if mayInheritGoal := c.Job != ""; !mayInheritGoal && !c.statesTradeOff() {
		return noTradeOff()
	}
	return cmdutil.CanWrite("--svg", c.SVG)
}

func (c RecommendCmd) statesTradeOff() bool {
	return report.Several(string(c.Objective)) || c.Efficiency > 0
}

func noTradeOff() error {
	return cmdutil.Usagef("--svg plots a trade-off, so it needs several objectives, such as --objective cost,runtime, or --efficiency")
}

func (c RecommendCmd) current() *karasuv1.Configuration {
	if c.Baseline == nil {
		return nil
	}
	return c.Baseline.Message()
}

// label completes the description of a new job. The daemon fills in the labels of a stored one.
func (c RecommendCmd) label(a *cmdutil.App, settings *karasuv1.SearchSettings) error {
	if c.Algorithm == "" || c.Framework != "" && c.Infrastructure != "" {
		return nil
	}
	if c.Job != "" {
		if latest, err := newjob.LatestRun(a, c.Job); err != nil || latest != nil {
			return err
		}
	}
	return newjob.LabelForAdvice(a, settings)
}
