package runtable

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
)

// reviewValues checks a reading that comes from names or flags against the values of a study. It returns
// the plan to use. A longer table is a history, for which [Table.checkEqualWork] is enough.
func (t *Table) reviewValues(p *plan, s *sample, in *partitioned) *plan {
	isWanted := t.opts.OnContradiction != nil && !slices.Contains(t.opts.Reading.Series, NoSeries)
	isPossible := len(p.ignored) > 0 && s.isComplete()
	if !isWanted || !isPossible {
		return p
	}
	setup := append([]string{"machine_type", "input_bytes"}, workloadColumns...)
	rows := p.completedRows(s, setup...)
	if rows.isHistory || len(rows.runs) == 0 {
		return p
	}
	header := in.header()
	var unused []guess.Column
	for _, name := range p.ignored {
		if !t.isDismissed(name) && !s.holdsOutcomes(p.raw[name]) {
			unused = append(unused, columnOf(header, rows.records, p.raw[name]))
		}
	}
	if size, found := p.hiddenSize(rows, header, unused); found {
		return t.resize(p, s, in, rows, size)
	}
	t.useGPUCounts(p, s, in)
	if t.useCoresBesideNodes(p, s, in); p.gpuCounts != nil || p.cores != nil || p.readsGPUsBesideCores() {
		rows = p.completedRows(s, setup...)
		unused = slices.DeleteFunc(unused, func(c guess.Column) bool { return !slices.Contains(p.ignored, lower(c.Name)) })
	}
	t.holdMixedSeries(p, rows, unused)
	return p
}

// hiddenSize finds the count that a study varies on a constant number of nodes.
func (p *plan) hiddenSize(rows completedRows, header []string, unused []guess.Column) (_ guess.Size, found bool) {
	countsGPUs := p.gpus != nil && p.gpus.countsRuns
	hasOtherSize := func(r guess.Run) bool { return r.Size != rows.runs[0].Size }
	if p.isStated("nodes") || countsGPUs || slices.ContainsFunc(rows.runs, hasOtherSize) {
		return guess.Size{}, false
	}
	times := make([]float64, len(rows.runs))
	for i, r := range rows.runs {
		times[i] = r.Seconds
	}
	if p.gpus != nil {
		unused = besideGPUModels(unused, columnOf(header, rows.records, p.gpus.at))
	}
	columns := append(slices.Clone(unused), columnOf(header, rows.records, p.at["nodes"]))
	size, err := guess.SizeOf(columns, times)
	if err != nil || !size.Shortens(times, columns) {
		return size, false
	}
	count := columnOf(header, rows.records, p.raw[lower(size.Columns[len(size.Columns)-1])])
	varying := rows.jobsInWhichVaries(count)
	return size, !slices.ContainsFunc(rows.jobs, func(job string) bool { return !varying[job] })
}

// resize returns a plan with another size. If that would reject a row, it keeps
// the plan, holds the jobs and says how to state the size.
func (t *Table) resize(p *plan, s *sample, in *partitioned, rows completedRows, size guess.Size) *plan {
	opts := t.planOptions()
	opts.Reading = opts.Reading.withSize(size)
	resized, err := newPlan(in.header(), opts, t.presets)
	countsParts := err == nil && resized.counted != nil && t.opts.NodeSize != nil
	if countsParts {
		resized.locale, resized.formatted, resized.units, resized.rate = p.locale, p.formatted, p.units, p.rate
	}
	if countsParts && t.acceptsAll(resized, rows) {
		t.opts.Reading, t.account.Unconfirmed = opts.Reading, true
		t.adopt(resized, in)
		return t.reviewValues(resized, s, in)
	}
	count := size.Columns[len(size.Columns)-1]
	t.mixedBy = size.Columns
	for _, job := range rows.jobs {
		t.opts.OnContradiction(p.storedJob(job), model.DoubtOf(model.DoubtHiddenSize, count))
	}
	t.note("all runs have one size, but their times fall with %q; if that is their size, add --size %s --replace, and otherwise --ignore %s",
		model.Clip(count), shellQuoted(opts.Reading.Size+"="+cmp.Or(opts.Reading.SizeUnit, "UNIT")), shellQuoted(count))
	return p
}

func (t *Table) acceptsAll(p *plan, rows completedRows) bool {
	for _, record := range rows.records {
		r, err := p.run(record)
		if err != nil || t.opts.NodeSize(r.Workload.Infrastructure, r.Configuration.MachineType) == (NodeSize{}) {
			return false
		}
	}
	return true
}
