package web

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// analyzeWhatIf analyzes a job for the input and deadline of the form, and returns the request that it has answered.
// If the form has a problem, that is the usual one.
func (s *site) analyzeWhatIf(ctx context.Context, job string, f *form) (*karasuv1.AnalyzeJobRequest, *karasuv1.JobAnalysis, error) {
	asked := &karasuv1.AnalyzeJobRequest{Job: job, InputBytes: f.bytes("input"), DeadlineSeconds: f.seconds("deadline")}
	if f.err() == nil {
		res, err := call(ctx, s.analyze.AnalyzeJob, asked)
		if report.IgnoresInput(res.GetJob()) {
			f.reject("input", "Leave this empty, because no run of the job has an input size.")
		}
		if err = f.explain(err, map[string]string{"input": "input", "deadline": "deadline"}); f.err() == nil {
			return asked, res.GetJob(), err
		}
	}
	usual := &karasuv1.AnalyzeJobRequest{Job: job}
	res, err := call(ctx, s.analyze.AnalyzeJob, usual)
	return usual, res.GetJob(), err
}

// recommendation is the answer of karasu recommend. Unlike an analysis, that compares machine types which the job
// has not used, and does not limit the slowdown.
type recommendation struct {
	*karasuv1.Prediction
	// IsOther is true if the analysis advises another size.
	IsOther bool
	IsTried bool
	// Slowdown is its runtime divided by that of the advised size, or 0 if that is not clearly above 1.
	Slowdown float64
}

// Chance returns that of meeting the deadline, or "" if there is none.
func (r *recommendation) Chance() string {
	if r.ProbabilityOfMeetingTarget == nil {
		return ""
	}
	return report.Chance(r.GetProbabilityOfMeetingTarget())
}

// recommend asks karasu recommend the question that an analysis has answered. It returns nil if that advises no size.
func (s *site) recommend(ctx context.Context, asked *karasuv1.AnalyzeJobRequest, j *karasuv1.JobAnalysis) (*recommendation, error) {
	settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: j.GetJob(), InputBytes: asked.GetInputBytes()}, TargetSeconds: asked.GetDeadlineSeconds()}
	res, err := call(ctx, s.main.Recommend, &karasuv1.RecommendRequest{Settings: settings})
	switch connect.CodeOf(err) {
	case connect.CodeInvalidArgument, connect.CodeFailedPrecondition, connect.CodeNotFound:
		return nil, nil // a job of unknown size, for example, has no candidates
	}
	answer := res.GetAnswer()
	isGuess := res.GetNoEvidence() || res.GetNeverCompleted() || !res.GetLevelKnown()
	// Such a job only keeps its size, and the page says why.
	hasNoAdvice := res.GetAnalysis().GetAdvice().GetAction() == report.ActionNone || report.IsInDoubt(j) || report.IsOnlyMeasured(res) || report.IsAboutRequest(j)
	if err != nil || isGuess || hasNoAdvice || answer.GetPrediction().GetRuntimeSeconds() == 0 {
		return nil, err
	}
	first, advised := answer.GetPrediction(), j.GetAdvice().GetProposed()
	isFirst := func(c *karasuv1.Configuration) bool { return sameSize(c, first.GetConfiguration()) }
	out := &recommendation{Prediction: first, IsOther: !sameSize(first.GetConfiguration(), advised), IsTried: slices.ContainsFunc(res.GetTried(), isFirst)}
	const clearlySlower = 1.1
	if report.FallsBack(j) {
		out.IsOther = !sameSize(first.GetConfiguration(), report.ProductionConfiguration(j.GetProduction()))
	} else if before := advised.GetRuntimeSeconds(); before > 0 && first.GetRuntimeSeconds() >= clearlySlower*before {
		out.Slowdown = first.GetRuntimeSeconds() / before
	}
	return out, nil
}

// Headline states the advice. That of a job in doubt names no size but the one that it keeps.
func (v *jobView) Headline() string {
	if !report.IsInDoubt(v.JobAnalysis) {
		return prose(report.AdviceHeadline(v.JobAnalysis))
	}
	return prose(report.InDoubtHeadline(v.GetProduction(), nil))
}

// HasInput reports whether the job's runs have input sizes, so that it can be planned for another.
func (v *jobView) HasInput() bool { return v.GetInputBytes() > 0 || v.WhatIf.text("input") != "" }
