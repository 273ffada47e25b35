package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// namedSettings is the number of a change's settings that its text names.
const namedSettings = 3

func followUp(c *followup.Change) *karasuv1.FollowUp {
	out := &karasuv1.FollowUp{
		Start: Timestamp(c.Start), End: Timestamp(c.End), Cause: string(c.Cause), Verdict: string(c.Verdict), Text: followUpText(c),
		Runs: uint32(c.Runs), FailedRuns: uint32(c.Failures), SavedUsd: c.SavedUSD, Undone: c.Undone,
	}
	for _, d := range c.Differences() {
		out.Settings = append(out.Settings, &karasuv1.SettingChange{Key: d.Key, Before: d.Before, After: d.After})
	}
	if c.Verdict != followup.Failed && c.Verdict != followup.Incomparable {
		out.Before, out.After = side(c.Before), side(c.After)
	}
	if c.Cause == followup.Stage {
		out.Stage = new(uint32(c.Part.Stage))
	}
	return out
}

func side(s followup.Side) *karasuv1.FollowUpRuns {
	return &karasuv1.FollowUpRuns{Runs: uint32(s.Runs), RuntimeSeconds: s.Seconds, CostUsd: s.USD, InputBytes: s.InputBytes}
}

// followUpText says in one line when a job changed, what changed, and with what effect.
func followUpText(c *followup.Change) string {
	const date = "2 January"
	when := "Since " + c.Start.UTC().Format(date)
	if !c.End.IsZero() {
		when = "From " + c.Start.UTC().Format(date) + " to " + c.End.UTC().Format(date)
	}
	switch {
	case c.Cause == followup.Settings:
		return fmt.Sprintf("%s (%s): %s", when, describeChange(c.From, c.To), strings.Join(outcome(c), " "))
	case c.Cause == followup.Input:
		return fmt.Sprintf("%s (%s to %s of input): %s", when, report.Size(c.Before.InputBytes), report.Size(c.After.InputBytes), beforeAndAfter(c))
	case c.Drift == nil:
		when += " (the same settings)"
	case c.Verdict == followup.Incomparable:
		return c.Drift.String() + "."
	default:
		when = c.Drift.String()
	}
	return strings.TrimSpace(when + ": " + beforeAndAfter(c) + " " + describePart(c))
}

// outcome returns the sentences on the effect of a change of settings.
func outcome(c *followup.Change) (out []string) {
	failures := fmt.Sprintf("%d of %s failed.", c.Failures, report.Counted(c.Runs, "run"))
	switch {
	case c.Verdict == followup.Failed, c.Failures == c.Runs:
		out = append(out, failures)
	case c.Verdict == followup.Incomparable && c.Before.InputBytes > 0 && c.After.InputBytes > 0:
		out = append(out, fmt.Sprintf("the input changed too, from %s to %s, so the runs cannot be compared.", report.Size(c.Before.InputBytes), report.Size(c.After.InputBytes)))
	case c.Verdict == followup.Incomparable:
		out = append(out, "the runs cannot be compared.")
	case c.Failures > 0:
		out = append(out, beforeAndAfter(c), failures)
	default:
		out = append(out, beforeAndAfter(c))
	}
	soFar := " so far"
	if !c.End.IsZero() {
		soFar = ""
	}
	add := func(applies bool, sentence string) {
		if applies {
			out = append(out, sentence)
		}
	}
	if saved := c.SavedUSD; saved != nil {
		add(*saved > 0, "Saved"+soFar+": "+report.Dollars(*saved)+".")
		add(*saved < 0, "Extra cost"+soFar+": "+report.Dollars(-*saved)+".")
	}
	add(c.MayBeTuned, "Tuning may have chosen this size, so see karasu tune status for the saving.")
	compared := c.Verdict != followup.Failed && c.Verdict != followup.Incomparable
	add(c.SavedUSD != nil && compared && c.After.InputBytes == 0, "This assumes equal input, whose size is unknown.")
	add(c.Verdict == followup.Unclear, "These runs do not confirm a difference in cost.")
	add(compared && c.After.Seconds > scaling.MaxSlowdown*c.Before.Seconds, fmt.Sprintf("The job takes %.1f times as long.", c.After.Seconds/c.Before.Seconds))
	add(c.Verdict == followup.Costlier && c.Cured, "Fewer runs fail or run out of memory.")
	if wait := c.WaitSeconds; wait != nil && compared {
		out = append(out, "The runs waited unequally for executors, so all figures assume a wait of "+wholeSeconds(*wait)+".")
	}
	add(c.Undone, "The change was undone.")
	return out
}

func beforeAndAfter(c *followup.Change) string {
	before, after := c.Before, c.After
	runtimes := report.Seconds(before.Seconds) + " to " + report.Seconds(after.Seconds)
	if min(before.Seconds, after.Seconds) >= 600 { // whole minutes are then precise enough
		runtimes = fmt.Sprintf("%.0f to %.0f minutes", before.Seconds/60, after.Seconds/60)
	}
	scaled := ""
	if before.Scaled {
		scaled = " (the earlier figures are estimated for the new input of " + report.Size(after.InputBytes) + ")"
	}
	if before.USD == nil || after.USD == nil {
		return runtimes + " a run" + scaled + "."
	}
	return fmt.Sprintf("%s to %s a run, %s%s.", report.Dollars(*before.USD), report.Dollars(*after.USD), runtimes, scaled)
}

// describePart names the part of a job that explains a change, or returns "".
func describePart(c *followup.Change) string {
	p := c.Part
	if p == nil {
		return ""
	}
	subject, unit := "The time outside stages", ""
	if c.Cause == followup.Stage {
		subject = strings.TrimSpace(report.StageFinding("", uint32(p.Stage), p.Site).GetText())
	}
	if p.TaskTime {
		unit = " of task time"
	}
	if p.Before == 0 && c.Cause == followup.Stage {
		return fmt.Sprintf("%s was short or absent, and now takes %s%s.", subject, report.Seconds(p.After), unit)
	}
	return fmt.Sprintf("%s went from %s to %s%s.", subject, wholeSeconds(p.Before), wholeSeconds(p.After), unit)
}

func wholeSeconds(seconds float64) string {
	if seconds < 1 {
		return "0s"
	}
	return report.Seconds(seconds)
}

// describeChange names the size and the settings that differ between two setups.
func describeChange(from, to *history.Setup) string {
	var parts []string
	size := describeSize(from, to)
	if size != "" {
		parts = append(parts, size)
	}
	policyChanged := from.Get(history.KeyAutoscaling) != to.Get(history.KeyAutoscaling)
	for _, d := range from.To(to) {
		switch {
		case d.OfSize() && (size != "" || !d.OfProperty()), d.OfAllocation() && policyChanged:
		case d.OfProperty():
			key := strings.TrimPrefix(strings.TrimPrefix(d.Key, "spark.dynamicAllocation."), sparklog.DatabricksTags)
			parts = append(parts, fmt.Sprintf("%s %s to %s", key, cmp.Or(d.Before, "unset"), cmp.Or(d.After, "unset")))
		case d.After != "":
			parts = append(parts, d.Key+" on")
		default:
			parts = append(parts, d.Key+" off")
		}
	}
	if more := len(parts) - namedSettings; more > 0 {
		parts = append(parts[:namedSettings], "and "+report.Counted(more, "more setting"))
	}
	return strings.Join(parts, ", ")
}

// describeSize returns a change of the workers or of whether they autoscale, or "".
func describeSize(from, to *history.Setup) string {
	differs := func(key string) bool {
		return slices.ContainsFunc(from.To(to), func(d history.Difference) bool { return d.Key == key })
	}
	noun := " " + report.SizeNoun(to.Get(history.KeyMachineType)) + "s"
	if _, shape := model.ParseExecutorShape(to.Get(history.KeyMachineType)); shape {
		noun = " executors"
	}
	before, after := from.Get(history.KeyWorkers), to.Get(history.KeyWorkers)
	autoscaling := func(maximum string) string {
		if maximum == "" {
			return "autoscaling"
		}
		return "autoscaling up to " + maximum
	}
	mayCountGPUs := catalog.ModelOfStandIn(to.Get(history.KeyMachineType)) != "" // or nodes of that name
	switch {
	case differs(history.KeyMachineType), mayCountGPUs && differs(history.KeyWorkers):
		return clusterOf(from) + " to " + clusterOf(to)
	case differs(history.KeyAutoscaling) && to.Get(history.KeyAutoscaling) != "":
		return cmp.Or(before, "fixed") + noun + " to " + autoscaling(after)
	case differs(history.KeyAutoscaling):
		return autoscaling(before) + " to " + cmp.Or(after, "fixed") + noun
	case !differs(history.KeyWorkers):
		return ""
	case to.Get(history.KeyAutoscaling) != "":
		return "a maximum of " + cmp.Or(before, "unlimited") + " to " + cmp.Or(after, "unlimited") + noun
	}
	return before + " to " + after + noun
}

func clusterOf(s *history.Setup) string {
	workers, _ := strconv.ParseUint(s.Get(history.KeyWorkers), 10, 32)
	if workers == 0 {
		return s.Get(history.KeyMachineType)
	}
	return report.ClusterSize(s.Get(history.KeyMachineType), uint32(workers), s.Get(history.KeyAutoscaling) != "")
}
