package advice

import (
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Goal describes the goal that an answer follows. It returns nil if the request has stated all of it.
func Goal(g goal.Resolved) *karasuv1.JobGoal {
	if !g.Inherited() {
		return nil
	}
	s := jobs.WithGoal(nil, g.Goal)
	out := &karasuv1.JobGoal{
		Objective: s.GetObjective(), TargetSeconds: g.Deadline, BudgetUsd: g.BudgetUSD, Confidence: g.Confidence, MinEfficiency: g.MinEfficiency,
		MachineTypes: s.GetMachineTypes(), ScaleOuts: s.GetScaleOuts(), Text: report.DescribeAim(s),
	}
	if g.Unpriced {
		pursued, _ := g.WithoutPrices()
		out.Text = report.DescribeAim(report.CostUnit(g.Unit).Settings(jobs.WithGoal(nil, pursued)))
	}
	for _, c := range g.Listed.Configurations {
		out.Configurations = append(out.Configurations, c.String())
	}
	if g.StudiedInputBytes > 0 {
		out.Text += " as studied with " + report.Size(g.StudiedInputBytes) + " of input"
	}
	if !g.Listed.IsZero() {
		out.Text += ", on " + report.DescribeCandidates(s)
	}
	var origins []string
	for _, source := range g.Sources {
		out.Sources = append(out.Sources, string(source))
		origins = append(origins, originOf(source))
	}
	origin := report.Listed(origins)
	if g.OverruledDeadline > 0 {
		origin += ", with the target of its runs instead of the search's " + report.Seconds(g.OverruledDeadline)
	}
	out.Text += " (from " + origin + ")"
	return out
}

func originOf(s goal.Source) string {
	if s == goal.Request {
		return "this request"
	}
	return "the job's " + string(s)
}
