package runtable

import (
	"cmp"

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
