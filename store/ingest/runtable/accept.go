package runtable

import (
	"cmp"
	"errors"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/store/ingest"
)

// run turns one row into a run.
func (t *Table) run(p *plan, record []string, place int) (model.Run, error) {
	if reason := t.others.whyNoRun(record); reason != "" {
		return model.Run{}, &skipError{reason: reason}
	}
	if err := t.undecodedValue(record, place); err != nil {
		return model.Run{}, err
	}
	if err := t.cutValue(record, place); err != nil {
		return model.Run{}, err
	}
	if p.mixesModels(record) {
		return model.Run{}, &skipError{reason: reasonSeveralModels}
	}
	r, err := t.readRow(p, record)
	if err == nil && p.gotNoResources(record, r) {
		return model.Run{}, &skipError{reason: reasonNoResources}
	}
	if err == nil && t.opts.Relabel != nil {
		r.Workload.Infrastructure = t.opts.Relabel(r.Workload.Infrastructure, r.Configuration.MachineType)
	}
	var f *model.FieldError
	var skip *skipError
	switch {
	case err == nil:
		if problem := t.checkMachine(r, place); problem != nil {
			return model.Run{}, problem
		}
		if study := p.get(record, "search_study"); study != "" && t.opts.OnStudy != nil {
			if err := t.opts.OnStudy(r, study); err != nil {
				return model.Run{}, t.problem(place, "search_study", err.Error())
			}
		}
		if err := t.reportJobState(p, record, place, r); err != nil {
			return model.Run{}, err
		}
		if note := t.layouts.see(plainName(p.get(record, "nodes")), r); note != "" {
			t.note("%s", note)
		}
		t.account.StatesDoubts = t.account.StatesDoubts || p.get(record, "run_doubt") != ""
		t.hasDates = t.hasDates || t.mayBeDate(p.get(record, "start"))
		if t.account.Unconfirmed {
			r.Doubts = model.Doubts{t.account.Doubt}.With(r.Doubts...)
		}
		t.hasFailures = t.hasFailures || r.Outcome == model.Failed
		t.markTiming(p, record, place, &r)
		t.noteWeakSeries(p, record, r.Workload.Job)
		if p.dump != nil {
			t.completeFromDump(p, record, place, &r)
			return r, nil
		}
		t.separateRepeat(record, &r)
		if t.ambiguity.Exists() {
			t.opts.OnContradiction(r.Workload.Job, t.ambiguity)
		}
		r.GPUModel = cmp.Or(r.GPUModel, t.modelBesideMachineType(p, record))
		t.holdMixedGPUs(p, record, &r)
		t.doubtOtherGPU(p, record, &r)
		t.noteGPUParts(p, record)
		t.holdUncountedGPUs(p, record, r)
		t.holdRunWithoutGPU(p, record, r)
		t.unused.see(p, record, r)
		return r, nil
	case errors.Is(err, ErrAmbiguous) && summaryLabelAt(record) == absent:
		return model.Run{}, err
	case errors.As(err, &skip):
		t.reportInterruption(p, record, place, skip.interruption)
		return model.Run{}, skip
	case summaryLabelAt(record) != absent:
		return model.Run{}, &skipError{reason: reasonSummary}
	case errors.As(err, &f):
		if p.get(record, "outcome") == stateRunning {
			t.reportInterruption(p, record, place, stillRunning)
		}
		// An unknown machine type is the cause if its cores could not be looked up.
		if p.counted != nil && f.Field == "nodes" {
			if problem := t.checkMachine(r, place); problem != nil {
				return model.Run{}, problem
			}
		}
		return model.Run{}, t.problem(place, f.Field, f.Problem)
	}
	return model.Run{}, t.problem(place, "", err.Error())
}

type machineKey struct{ infrastructure, machineType string }

// checkMachine returns the problem of a row whose machine type is rejected, or nil.
func (t *Table) checkMachine(r model.Run, place int) *ingest.Problem {
	if t.opts.CheckMachine == nil {
		return nil
	}
	key := machineKey{r.Workload.Infrastructure, r.Configuration.MachineType}
	if first := t.unknownMachines[key]; first != nil {
		again := t.problem(place, first.Field, first.Text)
		again.Repeated = true
		return again
	}
	err := t.opts.CheckMachine(key.infrastructure, key.machineType)
	if err == nil {
		return nil
	}
	problem := t.problem(place, "machine_type", err.Error())
	if len(t.unknownMachines) < ingest.MaxShown { // later ones are only counted
		t.unknownMachines[key] = problem
	}
	return problem
}

func (t *Table) problem(line int, field, text string) *ingest.Problem {
	return &ingest.Problem{File: t.opts.Name, Line: line, Field: field, Text: text}
}

// undecodedValue returns the problem of a row in which a column that is used is not UTF-8, or nil.
// Other columns may have any encoding.
func (t *Table) undecodedValue(record []string, place int) error {
	for _, at := range t.others.used {
		if err := delimited.CheckCell(value(record, at)); err != nil {
			return t.problem(place, "", "has a value that "+err.Error())
		}
	}
	return nil
}
