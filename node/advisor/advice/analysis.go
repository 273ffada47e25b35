// Package advice presents the results of the sizing engine as messages of the API.
package advice

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Analysis describes a job and the advice for it. stored are all of its runs, at least one,
// oldest first.
func Analysis(j *sizing.Assessment, a policy.Advice, stored []model.Run) *karasuv1.JobAnalysis {
	w, current := j.Latest.Workload, j.Current()
	out := &karasuv1.JobAnalysis{
		Job: w.Job, Infrastructure: w.Infrastructure, Framework: w.Framework, Algorithm: w.Algorithm,
		Runs: uint32(len(stored)), LastRun: Timestamp(stored[len(stored)-1].Start), RunsPerMonth: runsPerMonth(j),
		MachineType: current.MachineType, ScaleOut: uint32(current.ScaleOut), DynamicAllocation: j.Latest.Autoscaled(),
		InputBytes: j.Input(), RuntimeSeconds: j.Latest.RuntimeSeconds, Memory: memoryAdvice(j.Memory()),
	}
	for i := range stored {
		if stored[i].Outcome != model.OK {
			out.FailedRuns++
		}
	}
	for _, c := range j.FollowUp().Drifts {
		out.Changes = append(out.Changes, &karasuv1.RuntimeChange{Start: Timestamp(c.Start), Factor: c.Factor, Text: c.String()})
	}
	for _, c := range j.FollowUp().Changes {
		if a.Reason.Kind == finding.InDoubt { // no saving is stated
			if c.Verdict == followup.Cheaper {
				continue
			}
			c = new(*c)
			c.SavedUSD = nil
		}
		out.FollowUps = append(out.FollowUps, followUp(c))
	}
	if v := j.Busiest(); v != nil {
		out.IdleShare = v.IdleShare
		out.Limits, out.LongestStages = findings(limits(j, v.Limits)), findings(v.LongestStages)
	}
	out.Failures = findings(j.Failures())
	held := j.Latest.MeanScaleOut()
	if j.Runs() > 0 {
		now := j.Option(current)
		out.RuntimeSeconds, held = now.Seconds, now.Workers
	}
	if j.Runs() > 0 && j.Obstacle().Kind != facts.LostEvents {
		addScaling(j, out)
	}
	hours, machine := held*out.GetRuntimeSeconds()/3600, j.Machine(current)
	out.CostUsd, out.VcpuHours, out.GibHours = j.Price(current, held, out.GetRuntimeSeconds()), hours*machine.VCPUs, hours*machine.MemoryGiB
	out.CostUnit = string(j.UnitOn(current))
	out.BillingHours, out.GpuHours = j.MeterOn(current).Hours(out.GetRuntimeSeconds())
	out.Advice = proposal(j, a, out.GetMemory())
	if a.Action == policy.Undo {
		addUndo(j, out)
	}
	out.Advice.Warnings = warnings(j, out.GetAdvice(), len(stored))
	if a.Doubt != nil {
		out.Advice.Warnings = append(out.Advice.Warnings, message(*a.Doubt))
	}
	addSwitch(j, a, out.GetAdvice())
	addSavings(j, out)
	return out
}

func message(f finding.Finding) *karasuv1.AnalysisFinding {
	out := report.Finding(report.FindingKind(f.Kind), f.Figures...)
	if f.Stage != nil {
		out = report.StageFinding(report.FindingKind(f.Kind), uint32(*f.Stage), f.Site, f.Figures...)
	}
	if out.Settings = settings(f.Settings); f.Stage != nil && f.Remedy != "" {
		f.Remedy = "As a separate change: " + strings.ToLower(f.Remedy[:1]) + f.Remedy[1:]
	}
	out.Text = strings.TrimSpace(out.GetText() + " " + f.Remedy + " " + report.ConfFlags(out.GetSettings()))
	return out
}

func findings(all []finding.Finding) (out []*karasuv1.AnalysisFinding) {
	for _, f := range all {
		out = append(out, message(f))
	}
	return out
}

func memoryAdvice(m memory.Assessment) *karasuv1.MemoryAdvice {
	if m.Latest == nil {
		return nil
	}
	now := m.Latest.Cluster.ExecutorMemory
	return &karasuv1.MemoryAdvice{
		HeapBytes: now.HeapBytes, OverheadBytes: now.OverheadBytes, PeakHeapBytes: m.Peak.HeapBytes, OutOfMemory: uint32(m.OOM.Total()),
		Reason: message(m.Reason), Settings: memorySettings(m.Latest, m.Next),
	}
}

// Point returns the forecast for one size.
func Point(j *sizing.Assessment, c model.Configuration) *karasuv1.ScalingPoint {
	executors := c.ScaleOut
	if v := j.Busiest(); v != nil && j.OnNodes() {
		executors = max(executors, c.ScaleOut*v.Cluster.MaxExecutors/j.Current().ScaleOut)
	}
	if v := j.Latest.Log; v != nil && v.UnitExecutors > 0 && c.MachineType == j.Current().MachineType {
		executors = int(math.Ceil(v.UnitExecutors * float64(c.ScaleOut) / float64(j.Current().ScaleOut)))
	}
	o := j.Option(c)
	billingHours, gpuHours := j.MeterOn(c).Hours(o.Seconds)
	return &karasuv1.ScalingPoint{
		MachineType: c.MachineType, ScaleOut: uint32(c.ScaleOut), Executors: uint32(executors), Runs: uint32(j.Tried(c)),
		RuntimeSeconds: o.Seconds, RuntimeLowSeconds: o.Low, RuntimeHighSeconds: o.High, CostUsd: o.CostUSD,
		BillingHours: billingHours, GpuHours: gpuHours,
	}
}

// addScaling adds the scaling curve, the other tried configurations and their Pareto front.
func addScaling(j *sizing.Assessment, out *karasuv1.JobAnalysis) {
	if out.ScalingBasis = string(j.Basis()); j.Basis() == forecast.FromPeers {
		out.PeerWeights = j.PeerWeights()
	}
	var priced []*karasuv1.ScalingPoint
	var objectives [][]float64
	for _, c := range j.Candidates() {
		p, now := Point(j, c), j.Current()
		switch {
		case c.MachineType == now.MachineType && c.ScaleOut >= now.ScaleOut/scaling.MaxFactor && c.ScaleOut <= now.ScaleOut*scaling.MaxFactor:
			out.Scaling = append(out.Scaling, p)
		case p.GetRuns() > 0:
			out.AlsoTried = append(out.AlsoTried, p)
		default:
			continue
		}
		if p.CostUsd != nil {
			priced, objectives = append(priced, p), append(objectives, []float64{p.GetCostUsd(), p.GetRuntimeSeconds()})
		}
	}
	for _, i := range search.NonDominated(objectives) {
		priced[i].Pareto = true
	}
}

func proposal(j *sizing.Assessment, a policy.Advice, executors *karasuv1.MemoryAdvice) *karasuv1.SizingAdvice {
	p := Point(j, a.Size)
	out := &karasuv1.SizingAdvice{Action: string(a.Action), Proposed: p, Reason: message(a.Reason), Backtest: Backtest(j, a)}
	switch a.Action {
	case policy.Keep, policy.None, policy.Undo:
	case policy.AddMemory, policy.ReduceMemory:
		if out.Trial, out.Settings = true, executors.GetSettings(); len(out.GetSettings()) == 0 {
			out.ClusterChange = report.Finding(report.FindingLargerWorkers)
			out.ClusterChange.Text = cmp.Or(j.Platform().MoreMemory, out.GetClusterChange().GetText())
		}
		if c := a.Configuration; c != a.Size {
			p.MachineType, p.Runs, p.CostUsd = c.MachineType, uint32(j.Tried(c)), j.Price(c, j.Option(a.Size).Workers, p.GetRuntimeSeconds())
			out.Trial = p.GetRuns() == 0
		}
	case policy.Autoscale, policy.IdleTimeout:
		workers, seconds := a.Release.Typical.Apply(j.Option(a.Size).Workers, p.GetRuntimeSeconds())
		factor := seconds / p.GetRuntimeSeconds()
		p.RuntimeSeconds, p.RuntimeLowSeconds, p.RuntimeHighSeconds = seconds, factor*p.GetRuntimeLowSeconds(), factor*p.GetRuntimeHighSeconds()
		p.CostUsd, p.Runs, out.Trial, out.Settings = j.Price(a.Size, workers, seconds), 0, true, settings(a.Release.Settings)
		if a.Release.Change != "" {
			out.ClusterChange = &karasuv1.AnalysisFinding{Kind: string(a.Action), Text: a.Release.Change}
		}
		if a.Alternative != nil {
			out.Alternative = proposal(j, *a.Alternative, executors)
			addSwitch(j, *a.Alternative, out.GetAlternative())
		}
	default:
		out.Trial = !j.Proven(a.Size)
		out.Settings, out.ClusterChange = sizeSettings(j, p)
	}
	out.SizeSettings = proposedSize(j, p)
	addChance(j, a, out)
	return out
}

// addChance states how likely the proposed size is to meet each limit, where the forecast can say.
func addChance(j *sizing.Assessment, a policy.Advice, out *karasuv1.SizingAdvice) {
	if !j.Limited() || j.Runs() == 0 || a.Release != nil || a.Action == policy.None {
		return
	}
	o := j.Option(a.Size)
	var clauses []string
	if j.Deadline > 0 {
		out.ProbabilityOfMeetingDeadline = new(o.InTime())
		clauses = append(clauses, report.Chance(o.InTime())+" likely to finish within "+report.Target(j.Deadline))
	}
	if j.BudgetUSD > 0 && o.CostUSD != nil {
		clauses = append(clauses, report.Chance(o.WithinBudget())+" likely to meet the budget")
	}
	if len(clauses) > 0 {
		out.Reason.Text = strings.TrimSpace(fmt.Sprintf("%s A run is %s.", out.GetReason().GetText(), strings.Join(clauses, " and ")))
	}
}
