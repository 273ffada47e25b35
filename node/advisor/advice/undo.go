package advice

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// addUndo completes the advice to undo the change in effect. Its figures are the measured ones, since
// forecasts do not know what settings do.
func addUndo(j *sizing.Assessment, out *karasuv1.JobAnalysis) {
	c, a := j.FollowUp().InEffect(), out.GetAdvice()
	a.Backtest, a.SizeSettings = nil, nil
	a.Settings, a.ClusterChange = restoring(j, c)
	if c.Verdict == followup.Failed {
		return
	}
	p := a.GetProposed()
	factor := c.Before.Seconds / p.GetRuntimeSeconds()
	p.RuntimeSeconds, p.RuntimeLowSeconds, p.RuntimeHighSeconds = c.Before.Seconds, factor*p.GetRuntimeLowSeconds(), factor*p.GetRuntimeHighSeconds()
	p.CostUsd, out.CostUsd, out.RuntimeSeconds = c.Before.USD, c.After.USD, c.After.Seconds
}

// restoring returns the properties to set in order to undo a change, and what else to do, which may be nil.
func restoring(j *sizing.Assessment, c *followup.Change) (set []*karasuv1.SizingSetting, rest *karasuv1.AnalysisFinding) {
	var remove, steps []string
	outsideSpark := false
	for _, d := range c.Differences() {
		// A platform sets the properties of its own size and autoscaling.
		setByPlatform := strings.HasPrefix(d.Key, sparklog.DatabricksTags) || j.Platform().Managed() && (d.OfSize() || d.OfAllocation())
		followsProperties := !j.OnNodes() && (d.OfSize() || d.OfAllocation())
		switch {
		case c.Keeps(d):
		case setByPlatform:
			outsideSpark = true
		case !d.OfProperty():
			outsideSpark = outsideSpark || !followsProperties
		case d.Key == "spark.dynamicAllocation.enabled" && d.Before == "":
			set = append(set, &karasuv1.SizingSetting{Key: d.Key, Value: "false"})
		case history.NeedsAutoscaling(d.Key) && c.From.Get(history.KeyAutoscaling) == "":
			// It has no effect once autoscaling is off.
		case d.Before == "":
			remove = append(remove, d.Key)
		default:
			set = append(set, &karasuv1.SizingSetting{Key: d.Key, Value: d.Before})
		}
	}
	if len(remove) > 0 {
		steps = append(steps, "Remove "+strings.Join(remove, ", ")+".")
	}
	if outsideSpark || len(set)+len(remove) == 0 {
		steps = append(steps, "Restore the cluster's settings ("+describeChange(c.To, c.From)+").")
	}
	if len(steps) > 0 {
		rest = &karasuv1.AnalysisFinding{Kind: report.ActionUndo, Text: strings.Join(steps, " ")}
	}
	return set, rest
}

// limits returns what limits a job, without the remedies that were harmful before.
func limits(j *sizing.Assessment, all []finding.Finding) []finding.Finding {
	all = slices.Clone(all)
	for i, f := range all {
		if c := j.Repeats(f.Settings); c != nil {
			all[i].Remedy, all[i].Settings = "", nil
		}
	}
	return all
}
