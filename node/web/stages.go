package web

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxStageRows bounds the rows of the timeline. Beyond it, consecutive stages share a row.
const maxStageRows = 60

// stagesView is a job's stage timeline and checkpoint advice. The zero value has no stages.
type stagesView struct {
	Advice  *karasuv1.AdviseCheckpointResponse
	Loading bool
	Problem string
}

// stages asks about the latest run, preferably a successful one, or if that has no log, the next.
// Solving a large graph takes seconds, so the page is first served without this section.
func (s *site) stages(ctx context.Context, r request, j *karasuv1.JobAnalysis) stagesView {
	if stored := r.status.GetExecutions() > 0; !stored || !r.background {
		return stagesView{Loading: stored}
	}
	var shown *karasuv1.AnalyzedRun
	for _, run := range j.GetHistory() {
		if run.GetOutcome() == model.OK.String() || shown.GetOutcome() != model.OK.String() {
			shown = run
		}
	}
	for _, target := range []*karasuv1.CheckpointTarget{{App: shown.GetId()}, {Job: j.GetJob()}} {
		advice, err := call(ctx, s.main.AdviseCheckpoint, &karasuv1.AdviseCheckpointRequest{Target: target, Goal: &karasuv1.CheckpointGoal{Objective: r.Get("objective")}})
		if err == nil {
			return stagesView{Advice: advice}
		}
		if connect.CodeOf(err) != connect.CodeNotFound {
			return stagesView{Problem: message(err)}
		}
	}
	return stagesView{}
}

// Chart draws the stages from top to bottom in the order of their start.
func (v stagesView) Chart() *chart.Chart {
	stages := slices.SortedStableFunc(slices.Values(v.Advice.GetStages()), func(a, b *karasuv1.CheckpointStage) int {
		return cmp.Compare(a.GetStartSeconds(), b.GetStartSeconds())
	})
	var plain, persisted, cuts []chart.Point
	for i, s := range stages {
		bar := chart.Point{X: s.GetStartSeconds(), To: s.GetEndSeconds(), Y: -float64(i * min(len(stages), maxStageRows) / len(stages))}
		bar.Tip = fmt.Sprintf("Stage %d\n%s\n%s to %s, shuffles %s", s.GetId(), report.CallSite(s.GetName(), 60),
			readable(report.Instant(bar.X)), readable(report.Instant(bar.To)), report.Amount(s.GetBytes()))
		if s.GetPersist() {
			persisted = append(persisted, bar)
		} else {
			plain = append(plain, bar)
		}
	}
	for _, cut := range v.Advice.GetCuts() {
		cuts = append(cuts, chart.Point{X: cut.GetSeconds(), Tip: "Checkpoint at " + readable(report.Instant(cut.GetSeconds())) + "\nWrites " + report.Amount(cut.GetDurableBytes())})
	}
	c := &chart.Chart{Title: "Stage timeline", XLabel: "Time since the start", X: chart.Seconds, Y: chart.Row}
	if v.Advice.GetBasis().GetSource() != "measured" {
		c.Title = "Predicted stage timeline"
	}
	c.Add("Stage", chart.Bars, chart.Primary, plain...)
	c.Add("Output to persist", chart.Bars, chart.Warning, persisted...)
	c.Add("Best checkpoint", chart.Vertical, chart.Warning, cuts...)
	return c
}
