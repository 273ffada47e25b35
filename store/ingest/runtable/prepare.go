package runtable

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// prepare plans the table from its header and its first rows.
func (t *Table) prepare(in *partitioned) (*plan, *sample, error) {
	if t.excluded == nil { // the files of a folder share them
		t.dismissed, t.excluded = columnSet{}, columnSet{}
	}
	for _, name := range t.opts.Ignore {
		t.dismiss(name)
	}
	if r := &t.opts.Reading; r.Size != "" && r.SizeUnit == "" {
		r.SizeUnit = lower(string(r.unit()))
	}
	var s *sample
	stated := t.opts.Reading
	p, err := t.plan(in)
	t.isIncomplete = errors.Is(err, ErrHeader) && t.mayGuess()
	if t.isIncomplete {
		s, err = t.completeOptions(in)
	} else if err == nil {
		s = readFirstRows(p, in)
	}
	if err != nil {
		return nil, nil, err
	}
	p, err = t.plan(in) // JSON rows may have added columns
	for err == nil && t.dropFalseAliases(p, s) {
		p, err = t.plan(in)
	}
	if err == nil && t.mayGuess() && t.useGPUModels(p, s, in.header()) {
		p, err = t.plan(in)
	}
	if err != nil {
		return nil, nil, err
	}
	s = t.withStepEndings(p, s)
	if err := t.takeUnitsRow(p, s, in.header()); err != nil {
		return nil, nil, err
	}
	t.noteUnitColumn(p, s)
	t.applyPandasDays(p, in.file)
	t.inferLocale(p, s, in.file)
	t.applyUnitOfWork(p, s)
	if err := t.checkTimeOrRate(p, s, in.header(), stated); err != nil {
		return nil, nil, err
	}
	t.chooseCellReadings(p, s)
	t.account.IsDump = p.dump != nil
	if t.mayGuess() {
		t.identify(p, s)
	}
	if t.mayGuess() && !t.account.IsDump {
		p.unifyCommands(s)
		t.reviewTimeUnit(p, s)
		if t.isIncomplete && len(t.opts.Reading.Series) == 0 {
			err = t.guessSeries(p, s, in)
		} else {
			p = t.reviewValues(p, s, in)
		}
		t.reviewNames(p, s, in.header())
		t.noteHardwareSeries(p, s)
	}
	if c := p.counted; c != nil && c.dividesByThreads() {
		t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(name string) bool { return p.raw[name] == c.threadsAt })
	}
	t.useGPUCounts(p, s, in)
	t.useCoresBesideNodes(p, s, in)
	if err := cmp.Or(err, p.checkPhysicalCores(s), t.checkCoresBesideNodes(p, s)); err != nil {
		return nil, nil, err
	}
	t.reviewOutcomes(p, s)
	t.others = findOtherRows(p, s)
	t.restarts, t.partial = t.findRestarts(p, s), map[model.Timing]partialRuns{}
	return p, s, nil
}

// readFirstRows reads the sample, with the unused columns that describe outcomes and attempts, or may be the time.
func readFirstRows(p *plan, in *partitioned) *sample {
	wantOutcomeCandidates(p, in)
	for _, name := range p.ignored {
		if heading.TimerOf(name) >= heading.PlainTime {
			in.want(p.raw[name])
		}
	}
	if at := p.jobIDAt(); at != absent {
		in.want(at)
	}
	for _, name := range append([]string{restartsName}, namesakeColumns...) {
		if at, has := p.raw[name]; has {
			in.want(at)
		}
	}
	return readSample(in.next, sampleRows)
}

// plan matches the columns, and adopts the result.
func (t *Table) plan(in *partitioned) (*plan, error) {
	p, err := newPlan(in.header(), t.planOptions(), t.presets)
	if err != nil {
		return nil, withHintForFormat(err, in.file)
	}
	t.adopt(p, in)
	return p, nil
}

func (t *Table) planOptions() Options {
	opts := t.opts
	opts.excluded = t.excluded
	return opts
}

// adopt tells the reader which columns a plan needs.
func (t *Table) adopt(p *plan, in *partitioned) {
	t.ignored, t.preset = p.ignored, p.preset
	for _, i := range p.positions() {
		in.want(i)
	}
	p.checked = t.checkedColumns(p, in)
	for _, c := range p.checked {
		in.want(c.at)
	}
}

// withHintForFormat adds to an error about the header where the missing columns may be.
func withHintForFormat(err error, file rows) error {
	if !errors.Is(err, ErrHeader) {
		return err
	}
	if _, isJSON := file.(*jsonRows); isJSON && isSacctHeader(file.header()) {
		return fmt.Errorf("%w; Slurm's accounting is read by karasu import csv, so %s", err, sacctHint)
	}
	if _, isFixed := file.(*fixedRows); isFixed || isSacctHeader(file.header()) {
		return fmt.Errorf("%w; for Slurm's accounting, %s", err, sacctHint)
	}
	switch file := file.(type) {
	case *csvRows:
		if names := file.header(); len(names) == 1 && strings.Contains(names[0], "  ") {
			return fmt.Errorf("%w; spaces do not separate columns; for Slurm's accounting, %s", err, sacctHint)
		}
	case *jsonRows:
		if lists := file.listColumns(); len(lists) > 0 && file.wrappedKey == "" {
			return fmt.Errorf("%w; if the runs are in the list %q, map its keys, or save it as a file of its own", err, lists[0])
		}
	}
	return err
}
