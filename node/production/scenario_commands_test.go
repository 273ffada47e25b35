package production_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// transcript is the result of a command.
type transcript struct{ strings.Builder }

func (t *transcript) line(format string, args ...any) { _, _ = fmt.Fprintf(t, format+"\n", args...) }

// optional adds a line unless its text is empty.
func (t *transcript) optional(label, text string) {
	if text != "" {
		t.line("%s: %s", label, text)
	}
}

// ruledOut adds the first and the last size of each constraint.
func (t *transcript) ruledOut(all []*karasuv1.RuledOut) {
	for i, r := range all {
		repeated := i > 0 && all[i-1].GetConstraint() == r.GetConstraint()
		continued := i+1 < len(all) && all[i+1].GetConstraint() == r.GetConstraint()
		if !repeated || !continued {
			t.line("not %dx%s (%s): %s", r.GetScaleOut(), r.GetMachineType(), r.GetConstraint(), r.GetReason())
		}
	}
}

func runtimeRange(seconds, low, high float64) string {
	return fmt.Sprintf("%s (%s to %s)", report.Seconds(seconds), report.Seconds(low), report.Seconds(high))
}

func onTime(probability *float64) string {
	if probability == nil {
		return ""
	}
	return fmt.Sprintf(", %.0f%% on time", 100**probability)
}

// streak is consecutive tuned runs with one size, state and verdict, and the reason of the first.
type streak struct {
	runs                   int
	size                   model.Configuration
	state, verdict         string
	reason, peersInfluence string
}

// run makes tuned runs, and prints a line for each streak.
func (o *organisation) run(a arguments) string {
	c, mishap, baselineMishap := o.conditions(a), a.text("tuned", ""), a.text("baseline", "")
	slowTuned, announced := a.number("tuned-slower", 1), a.flag("announce-input")
	var streaks []*streak
	last := &streak{}
	for range c.runs {
		o.now = o.now.Add(c.interval)
		request := proto.CloneOf(o.settings)
		request.RunId = fmt.Sprint("run", o.launches)
		if announced {
			request.InputBytes = c.input
		}
		answer := must(o.tuner.BeginRun(o.ctx, connect.NewRequest(request))).Msg
		l, befalls := o.launch(jobs.Configuration(answer.GetConfiguration()), c), baselineMishap
		if l.size != o.size {
			l.factor, befalls = l.factor*slowTuned, mishap
		}
		verdict := o.finish(request, l, befalls)
		if l.size != last.size || answer.GetState() != last.state || verdict != last.verdict {
			last = &streak{size: l.size, state: answer.GetState(), verdict: verdict, reason: answer.GetReason(), peersInfluence: answer.GetPeers().GetText()}
			streaks = append(streaks, last)
		}
		last.runs++
	}
	var out transcript
	for _, s := range streaks {
		out.line("%s on %s, %s (%s): %s", report.Counted(s.runs, "run"), s.size, s.verdict, s.state, s.reason)
		out.optional("    peers", s.peersInfluence)
	}
	return out.String()
}

// finish reports a launch and returns its verdict.
func (o *organisation) finish(request *karasuv1.BeginRunRequest, l launch, mishap string) string {
	l.fails = mishap == "fails"
	r := &karasuv1.FinishRunRequest{
		Run: request, Configuration: wire.FromConfiguration(l.size), Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED,
		RuntimeSeconds: o.program.seconds(l), InputBytes: l.input,
	}
	switch {
	case mishap == "unreported":
		return "no report"
	case mishap == "preempted":
		r.Result = karasuv1.RunResult_RUN_RESULT_EXCUSED
	case o.program.fails(l):
		r.Result = karasuv1.RunResult_RUN_RESULT_FAILED
	case mishap != "":
		panic("unknown mishap " + mishap)
	}
	if len(o.program.stages) > 0 {
		r.Execution, _ = wire.FromExecution(o.labelled(o.program.log(l), request.GetRunId()))
	}
	return must(o.tuner.FinishRun(o.ctx, connect.NewRequest(r))).Msg.GetRun().GetVerdict()
}

// tune changes the job's controls, as karasu tune does.
func (o *organisation) tune(a arguments) string {
	r := &karasuv1.UpdateTuningRequest{Job: jobName}
	if a.flag("pause") {
		r.Paused = new(true)
	}
	if a.flag("resume") {
		r.Paused = new(false)
	}
	if pin := a.size("pin", model.Configuration{}); pin.ScaleOut > 0 {
		r.Pin = wire.FromConfiguration(pin)
	}
	bounds := &karasuv1.TuningBounds{MinNodes: uint32(a.number("min-nodes", 0)), MachineTypes: a.list("machine-types")}
	if proto.Size(bounds) > 0 {
		r.Bounds = bounds
	}
	must(o.tuner.UpdateTuning(o.ctx, connect.NewRequest(r)))
	return ""
}

func (o *organisation) status(a arguments) string {
	s := must(o.tuner.GetTuning(o.ctx, connect.NewRequest(&karasuv1.GetTuningRequest{Job: jobName}))).Msg.GetTuning()
	var out transcript
	out.line("next %s, %s: %s", jobs.Configuration(s.GetNext()), s.GetState(), s.GetReason())
	out.line("saved %.0f%%; %d runs lost or late, %d excused", 100*s.GetSavings().GetSavedUsd()/s.GetSavings().GetBaselineCostUsd(), s.GetHarmedRuns(), s.GetExcusedRuns())
	out.optional("peaks", s.GetPeaks())
	if a.flag("explain") {
		out.ruledOut(s.GetRuledOut())
	}
	return out.String()
}

func (o *organisation) analyze(a arguments) string {
	j := must(o.analyzer.Job(o.ctx, &karasuv1.AnalyzeJobRequest{Job: jobName, DeadlineSeconds: a.seconds("target", 0), InputBytes: a.bytes("input", 0), Solo: a.flag("solo")}))
	var out transcript
	for advice := j.GetAdvice(); advice != nil; advice = advice.GetAlternative() {
		p := advice.GetProposed()
		out.line("%s %dx%s: %s", advice.GetAction(), p.GetScaleOut(), p.GetMachineType(), runtimeRange(p.GetRuntimeSeconds(), p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds()))
		out.optional("because", advice.GetReason().GetText())
		out.optional("set", report.ConfFlags(advice.GetSettings()))
		out.optional("peers", advice.GetPeers().GetText())
		for _, w := range advice.GetWarnings() {
			out.optional("warning", w.GetText())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(j.GetPeerWeights())) {
		out.line("weight of %s: %.0f%%", name, 100*j.GetPeerWeights()[name])
	}
	if a.flag("explain") {
		out.ruledOut(j.GetAdvice().GetRuledOut())
	}
	return out.String()
}

func (o *organisation) searchSettings(a arguments) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{
		Workload: &karasuv1.Workload{Job: jobName, InputBytes: a.bytes("input", 0)}, TargetSeconds: a.seconds("target", 0), Objective: a.text("objective", ""),
		MachineTypes: a.list("machine-types"), ScaleOuts: a.counts("nodes"), Solo: a.flag("solo"),
	}
}

func (t *transcript) prediction(p *karasuv1.Prediction) {
	t.line("%s: %s%s", jobs.Configuration(p.GetConfiguration()), runtimeRange(p.GetRuntimeSeconds(), p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds()), onTime(p.ProbabilityOfMeetingTarget))
}

func (o *organisation) recommend(a arguments) string {
	r := must(o.advisor.Recommend(o.ctx, o.searchSettings(a), nil))
	var out transcript
	for _, p := range r.GetPredictions() {
		out.prediction(p)
	}
	basis, _, _ := strings.Cut(r.GetBasis(), ". ")
	out.optional("based on", basis)
	out.optional("notes", strings.Join(r.GetNotes(), "; "))
	if a.flag("explain") {
		out.ruledOut(r.GetRuledOut())
	}
	return out.String()
}

func (o *organisation) sweep(a arguments) string {
	r := must(o.advisor.Sweep(o.ctx, &karasuv1.SweepRequest{
		Target:       &karasuv1.PredictionTarget{Job: jobName, InputBytes: a.bytes("input", 0), Solo: a.flag("solo")},
		MachineTypes: a.list("machine-types"), Nodes: a.counts("nodes"), DeadlineSeconds: a.seconds("target", 0),
	}))
	var out transcript
	for _, p := range r.GetPredictions() {
		out.line("%dx%s: %s%s", p.GetNodes(), p.GetMachineType(), runtimeRange(p.GetRuntimeSeconds(), p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds()), onTime(p.ProbabilityOfMeetingDeadline))
		out.optional("    ruled out", p.GetVeto())
	}
	if answer := r.GetAnswer(); answer != nil {
		verdict := map[bool]string{true: "meets", false: "does not meet"}[answer.GetMet()]
		out.line("choice: %dx%s, which %s the target", answer.GetChoice().GetNodes(), answer.GetChoice().GetMachineType(), verdict)
	}
	out.optional("based on", r.GetBasis().GetSummary())
	for _, s := range r.GetBasis().GetSources() {
		if s.GetShare() < 1 {
			out.line("    %s: %.0f%%", cmp.Or(s.GetOrganisation(), s.GetOrigin()), 100*s.GetShare())
		}
	}
	return out.String()
}

// search prints the first suggestion of a new search.
func (o *organisation) search(a arguments) string {
	next := must(o.advisor.StartSearch(o.ctx, &karasuv1.StartSearchRequest{Settings: o.searchSettings(a)})).GetNext()
	must(0, o.db.DeleteSearch(o.ctx, jobName))
	var out transcript
	if next.GetPrediction() != nil {
		out.prediction(next.GetPrediction())
	}
	out.optional("advice", next.GetAdvice())
	return out.String()
}
