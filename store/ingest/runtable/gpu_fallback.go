package runtable

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A dump without labels counts GPUs before its machine type is known, and the catalog may give that type none.
// Each run therefore also keeps the size that the dump's other columns give it.

// guessSizeWithoutGPUs finds those columns in a dump whose own size is left to AllocTRES. If that is unclear, they are its nodes.
func (t *Table) guessSizeWithoutGPUs(named *plan, columns []guess.Column) {
	if size, err := guess.SizeOf(t.withoutTime(named, columns)); err == nil {
		t.readingWithoutGPUs = Reading{}.withSize(size)
	}
}

// withoutSeriesOfCountedGPUs drops the candidates that are series only if a dump's GPUs are counted. A series renames
// every job of the dump, and scripts name those jobs.
func (t *Table) withoutSeriesOfCountedGPUs(p *plan, rows completedRows, candidates []guess.Column) []guess.Column {
	if !p.gpus.isOfDump() || len(p.gpus.gpuJobs) == 0 {
		return candidates
	}
	uncounted := slices.Clone(rows.runs)
	for i, record := range rows.records {
		if size := t.sizeWithoutGPUs(p, record); size.ScaleOut > 0 {
			uncounted[i].Size = size.ScaleOut
		}
	}
	series := guess.SeriesOf(uncounted, candidates).Columns
	return slices.DeleteFunc(candidates, func(c guess.Column) bool { return !slices.Contains(series, c.Name) })
}

// sizeWithoutGPUs returns the [model.Run.SizeWithoutGPUs] of a row, which is zero unless it is of a dump and counts GPUs on a stand-in.
func (t *Table) sizeWithoutGPUs(p *plan, record []string) model.Configuration {
	if !p.gpus.isOfDump() || !p.isOnStandIns() {
		return model.Configuration{}
	}
	if countsGPUs := p.gpus.countsRuns || p.standInOf(record) != ""; !countsGPUs {
		return model.Configuration{}
	}
	reading, size := t.opts.Reading, model.Configuration{MachineType: p.constants["machine_type"], ScaleOut: 1}
	if p.gpus.countsRuns {
		reading, size.MachineType = t.readingWithoutGPUs, standIns[heading.Nodes]
		if reading.Size != "" {
			size.MachineType = standIns[reading.unit()]
		}
	}
	var factors []string
	for _, name := range reading.sizeColumns(p.names) {
		factors = append(factors, value(record, p.raw[name]))
	}
	if len(factors) == 0 {
		factors = []string{p.resolve(record, "nodes", maxExpansion)}
	}
	for _, factor := range factors {
		n, err := p.count(plainName(factor))
		size.ScaleOut *= n
		if cmp.Or(err, size.Validate()) != nil {
			return model.Configuration{}
		}
	}
	return size
}
