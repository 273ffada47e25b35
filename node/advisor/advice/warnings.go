package advice

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/training"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/calendar"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// minLostUSD is the cost of failed runs from which checkpoints are suggested.
	minLostUSD = 1
	// notableShuffle is the size of shuffle files per worker, in bytes, that a default disk may not hold.
	notableShuffle = 50e9
)

// The warnings that are worded here.
const (
	alternation     finding.Kind = "alternating-sizes"
	shortTrials     finding.Kind = "short-trials"
	initialFailures finding.Kind = "initial-failures"
	otherRates      finding.Kind = "other-rates"
	tunedSize       finding.Kind = "tuned-size"
)

// Warnings is a list of warnings. Every command takes its own from this file.
type Warnings []*karasuv1.AnalysisFinding

func (w *Warnings) addIf(applies bool, kind report.FindingKind, figures ...float64) {
	if applies {
		*w = append(*w, report.Finding(kind, figures...))
	}
}

func (w *Warnings) addText(kind finding.Kind, text string) {
	*w = append(*w, message(finding.New(kind).With(text)))
}

// Notes returns the warnings as the notes of an answer.
func (w Warnings) Notes() (notes []string) {
	for _, f := range w {
		notes = append(notes, AsClause(f.GetText()))
	}
	return notes
}

// ForecastWarnings qualify every runtime that is stated for a job, also by predict and search.
func ForecastWarnings(j *sizing.Assessment) Warnings {
	w := Warnings(findings(slices.Concat(j.DoubtWarnings(), j.InputMemoryWarnings())))
	runs := history.Chronological(j.History.Runs)
	w.addIf(j.Latest.Workload.IsPerStep(), report.FindingPerStep)
	if training.IsDerived(j.Latest.Workload) {
		text := "The runtimes are extrapolated from the speeds that training jobs reported. They include recurring pauses, but not start-up."
		if lackedMemory := slices.ContainsFunc(runs, func(r *history.Run) bool { return r.Outcome == model.Failed }); lackedMemory {
			text += " A run lacked memory, and more nodes may not help if the job accumulates gradients; karasu elastic plan says what to change."
		}
		w.addText(shortTrials, text)
	} else if slices.ContainsFunc(runs, func(r *history.Run) bool { return r.Timing == model.TimingExtrapolated }) {
		w.addText(shortTrials, "The runtimes of short trials are extrapolated from the beginning of the job.")
	}
	// A lack of memory is not ignored: it still decides the executors' size.
	ignored := slices.DeleteFunc(history.With(j.Judged(), history.InitialFailure), (*history.Run).RanOutOfMemory)
	if n := len(ignored); n > 0 {
		w.addText(initialFailures, fmt.Sprintf("Ignoring %s before the job's first success on the same size.", report.Counted(n, "failed run")))
	}
	if short := history.With(runs, history.Incomplete); len(short) > 0 {
		w = append(w, report.Finding(report.FindingIncomplete, float64(len(short)), float64(short[len(short)-1].Start.Unix())))
	}
	if input := j.InputBytes; input > 0 && j.Runs() > 0 {
		_, largest := j.InputRange()
		completed := history.Completed(j.Counted)
		isReached := slices.ContainsFunc(completed, func(r *history.Run) bool { return input <= r.Input()*params.MaxInputGrowth })
		isUndercut := slices.ContainsFunc(completed, func(r *history.Run) bool { return r.Input() > 0 && input >= r.Input()/params.MaxInputGrowth })
		isInRange := isReached && isUndercut
		w.addIf(largest == 0, report.FindingInputIgnored)
		w.addIf(largest > 0 && !isInRange, report.FindingInputExtrapolated, input, j.TypicalInput())
	}
	return w
}

// SearchWarnings repeat clauses on what a job's search has left open.
func SearchWarnings(clauses []string) (w Warnings) {
	for _, clause := range clauses {
		w.addText(finding.Kind(report.FindingOpenSearch), finding.Sentence(clause))
	}
	return w
}

// MemoryWarnings say why a job may be slower on less memory than predicted.
func MemoryWarnings(j *sizing.Assessment) (w Warnings) {
	use := j.Memory()
	w.addIf(use.Caches, report.FindingCacheRisk)
	w.addIf(use.SpillBytes > 0, report.FindingSpillRisk, use.SpillBytes)
	return w
}

// ProductionWarnings describe how a job runs now. They accompany all advice on its size.
func ProductionWarnings(j *sizing.Assessment) Warnings {
	w := Warnings(findings(j.Warnings()))
	failed, lostUSD := j.LostWork()
	w.addIf(lostUSD >= minLostUSD, report.FindingLostWork, float64(failed), lostUSD)
	w.addIf(j.Latest.Chosen && calendar.Of(j.History).Varies(), report.FindingSizedPerRun)
	hasOtherClass := func(r *history.Run) bool { return r.Billing.Flex != j.Billing().Flex }
	if slices.ContainsFunc(j.Counted, hasOtherClass) {
		w.addText(otherRates, "The job has run both with and without Flex. The backtest prices all runs at the present rate, so its spend differs from your bill.")
	}
	return w
}

// ComparisonWarnings qualify the comparison of a proposal with the job's current size.
func ComparisonWarnings(j *sizing.Assessment, proposed model.Configuration) (w Warnings) {
	w.addIf(j.CurrentIsAssumed(), report.FindingAssumedSize)
	if j.Current() != j.Own() && proposed != j.Current() {
		w.addText(tunedSize, fmt.Sprintf("This compares with the latest run's size, %s, whereas karasu tune status compares with the baseline, %s.", j.Current(), j.Own()))
	}
	return w
}

// alternationWarning explains why the monthly figures of a job that alternates between sizes differ from its backtest.
func alternationWarning(current model.Configuration) *karasuv1.AnalysisFinding {
	return message(finding.New(alternation).With(fmt.Sprintf("The job alternates between sizes. Its monthly cost covers all of them, "+
		"but its saving only the runs on %s. The backtest applies the change to every run.", current)))
}

// warnings returns those of an analysis: first on the proposed settings, and then on the job.
func warnings(j *sizing.Assessment, advice *karasuv1.SizingAdvice, stored int) (w Warnings) {
	v, action := j.Latest.Log, advice.GetAction()
	proposed := model.Configuration{MachineType: advice.GetProposed().GetMachineType(), ScaleOut: int(advice.GetProposed().GetScaleOut())}
	if action == report.ActionShrink && advice.GetTrial() {
		shuffle := j.ShufflePerWorker(proposed.ScaleOut)
		w = MemoryWarnings(j)
		w.addIf(v != nil && v.Interactive, report.FindingInteractive)
		w.addIf(shuffle > notableShuffle, report.FindingShuffleDisk, shuffle)
	}
	w.addIf(action == report.ActionAddMemory && len(advice.GetSettings()) > 0 && !v.Local(), report.FindingMustFit)
	w.addIf(action == report.ActionAutoscale && j.OnNodes() && j.Platform().Workers == "", report.FindingMustShrink)
	w = slices.Concat(w, ProductionWarnings(j), ComparisonWarnings(j, proposed))
	w.addIf(len(j.History.Runs) < stored, report.FindingOtherRuns, float64(stored-len(j.History.Runs)))
	w.addIf(!j.HasRate(j.Current()), report.FindingNoPrice)
	return append(w, ForecastWarnings(j)...)
}
