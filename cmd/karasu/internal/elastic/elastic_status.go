package elastic

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type elasticStatusCmd struct {
	Job      string `arg:"" optional:"" help:"Show details of this job." placeholder:"JOB" names:"elastic names"`
	Finished bool   `help:"Include finished jobs; with JOB, show the latest finished job of that name."`
	SVG      string `name:"svg" help:"Plot one job's speeds and plans to this file." placeholder:"FILE" type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (elasticStatusCmd) Help() string {
	return `Compare reported workers (RUNNING) with the plan (PLANNED). WAITS marks jobs that are waiting for
cluster capacity. For one job, PUSHES/S is gradient updates per second (steps per second with a
global batch), measured over MINUTES (at most 60 per size); FITTED is the model's estimate.

Examples:

  karasu elastic status
  karasu elastic status cnn-7
  karasu elastic status cnn-7 --svg cnn-7.svg
  karasu elastic status --finished --json`
}

// Run lists jobs or shows one.
func (c elasticStatusCmd) Run(a *cmdutil.App) error {
	if c.SVG != "" {
		if c.Job == "" {
			return cmdutil.Usagef("--svg requires a job name")
		}
		if err := cmdutil.CanWrite("--svg", c.SVG); err != nil {
			return err
		}
	}
	if c.Job != "" {
		res, err := cmdutil.Call(a, cmdutil.Daemon.GetElasticJob, &karasuv1.GetElasticJobRequest{Job: c.Job, Finished: c.Finished})
		if err != nil {
			return err
		}
		if c.SVG != "" {
			if err := chart.WriteElasticSVG(c.SVG, res.GetStatus()); err != nil {
				return err
			}
		}
		return c.Show(a, res, func(w *bytes.Buffer) {
			printElasticJob(w, res.GetStatus())
			if c.SVG != "" {
				fmt.Fprintf(w, "\nwritten: %s\n", report.Clean(c.SVG))
			}
		})
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListElasticJobs, &karasuv1.ListElasticJobsRequest{Finished: c.Finished})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		t := report.NewTable("JOB", "MODEL", ">RUNNING", ">PLANNED", ">SERVERS", ">STEP", ">STEPS/S", ">REPORTS", "WAITS", "FINISHED", ">CHANGES", "LAST CHANGE", "WHY")
		for _, j := range res.GetJobs() {
			r := j.GetLastReport()
			running, step := report.Unknown, report.Unknown
			if r != nil {
				running, step = report.Number(r.GetWorkers()), fmt.Sprintf("%.0f", r.GetStep())
			}
			d := j.GetLastChange()
			t.Add(j.GetJob().GetId(), j.GetJob().GetTopic().GetFramework()+"/"+j.GetJob().GetTopic().GetAlgorithm(),
				running, report.Number(j.GetPlan().GetWorkers().GetReplicas()), servers(j.GetPlan()), step, perSecond(r.GetStepsPerSecond()),
				report.Number(j.GetReports()), waits(j), timeOf(j.GetFinished()),
				report.Number(d.GetNumber()), cmp.Or(d.GetKind(), report.Unknown), report.Shorten(report.Clean(d.GetReason()), 60))
		}
		t.HideUnknown("WAITS", "FINISHED", "SERVERS").Print(w, "No training jobs. Start one with: karasu elastic plan --start --job NAME")
	})
}

func waits(s *karasuv1.ElasticStatus) string {
	if s.GetWaits() {
		return "for capacity"
	}
	return report.Unknown
}

func servers(p *karasuv1.ElasticPlan) string {
	if p.GetServers().GetReplicas() == 0 {
		return report.Unknown
	}
	return report.Number(p.GetServers().GetReplicas())
}

// printElasticJob shows all of a job but its decisions.
func printElasticJob(w *bytes.Buffer, s *karasuv1.ElasticStatus) {
	j, d := s.GetJob(), s.GetLastDecision()
	topic := j.GetTopic()
	fmt.Fprintf(w, "job       %s: %s/%s/%s, %s", report.Clean(j.GetId()), topic.GetInfrastructure(), topic.GetFramework(), topic.GetAlgorithm(), j.GetMode())
	if j.GetMachineType() != "" {
		fmt.Fprintf(w, ", on %s", report.Clean(j.GetMachineType()))
	}
	fmt.Fprintf(w, "\nstarted   %s, based on %s\n", timeOf(s.GetStarted()), report.Clean(s.GetHistory()))
	if s.GetFinished() != nil {
		fmt.Fprintf(w, "finished  %s\n", timeOf(s.GetFinished()))
	}
	fmt.Fprintf(w, "plan      %s\n", report.ElasticPlan(s.GetPlan()))
	if s.GetFinished() == nil && d.GetCost() != nil {
		fmt.Fprintf(w, "cost      %s\n", report.ElasticCost(d))
	}
	if s.GetWaits() {
		fmt.Fprintf(w, "waits     for cluster capacity\n")
	}
	if r := s.GetLastReport(); r != nil {
		fmt.Fprintf(w, "reported  %s at %s: step %.0f, %s steps/s with %s\n", report.Plural(s.GetReports(), "report, the last", "reports, the last"),
			timeOf(r.GetTime()), r.GetStep(), perSecond(r.GetStepsPerSecond()), report.Plural(r.GetWorkers(), "worker", "workers"))
	} else {
		fmt.Fprintf(w, "reported  nothing yet\n")
	}
	fmt.Fprintf(w, "decided   %s at %s: %s\n", d.GetKind(), timeOf(d.GetTime()), report.Clean(d.GetReason()))
	if len(s.GetSpeeds()) == 0 {
		return
	}
	fmt.Fprintln(w)
	t := report.NewTable(">WORKERS", ">MINUTES", ">PUSHES/S", ">FITTED")
	for _, v := range s.GetSpeeds() {
		t.Add(report.Number(v.GetWorkers()), minutesText(v.GetMinutes()), perSecond(v.GetPushesPerSecond()), report.Optional(v.Fitted, perSecond))
	}
	t.HideUnknown("FITTED").Print(w, "")
}

// minutesText of a size that was measured, of which maxMinutes count.
func minutesText(v float64) string {
	const maxMinutes = 60
	if v >= maxMinutes {
		return "60 or more"
	}
	return fmt.Sprintf("%.1f", v)
}

type elasticExplainCmd struct {
	Job      string `arg:"" help:"Name of the job." placeholder:"JOB" names:"elastic names"`
	Finished bool   `help:"Show the latest finished job of that name, even if another is running."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (elasticExplainCmd) Help() string {
	return `List the last 100 plan changes, oldest first, and the latest check that changed nothing.

Each comes with its evidence; estimates have an 80% interval. Sizes are total worker cores or GPUs.
Pushes are gradient updates that reach the parameter servers.

Examples:

  karasu elastic explain cnn-7
  karasu elastic explain cnn-7 --json`
}

// Run shows every decision.
func (c elasticExplainCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.GetElasticJob, &karasuv1.GetElasticJobRequest{Job: c.Job, Finished: c.Finished})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		s := res.GetStatus()
		for i, d := range s.GetDecisions() {
			if i > 0 {
				fmt.Fprintln(w)
			}
			explainDecision(w, d)
		}
		if d := s.GetLastDecision(); d.GetKind() == "none" {
			fmt.Fprintf(w, "\nLast check, %s: no change, %s\n", timeOf(d.GetTime()), report.Clean(d.GetReason()))
		}
	})
}

func explainDecision(w *bytes.Buffer, d *karasuv1.ElasticDecision) {
	fmt.Fprintf(w, "%d. %s, %s: %s\n", d.GetNumber(), d.GetKind(), timeOf(d.GetTime()), report.Clean(d.GetReason()))
	if before := report.ElasticPlan(d.GetBefore()); d.GetKind() != "start" && before != report.ElasticPlan(d.GetPlan()) {
		fmt.Fprintf(w, "   from %s\n", before)
	}
	fmt.Fprintf(w, "   to   %s\n", report.ElasticPlan(d.GetPlan()))
	if d.GetCost() != nil {
		fmt.Fprintf(w, "   cost %s\n", report.ElasticCost(d))
	}
	report.PrintEvidence(w, d)
}
