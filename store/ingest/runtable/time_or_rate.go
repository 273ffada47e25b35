package runtable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// checkTimeOrRate refuses a table whose times may be speeds, as under "t/s". stated is what the user has said.
//
// Physicists write a time in seconds that way, so a scaling study on CPUs is read as times unless they rise with the size.
// A comparison of machines has no such check, and neither has a study of GPUs: a language model is often slower on two.
func (t *Table) checkTimeOrRate(p *plan, s *sample, header []string, stated Reading) error {
	at, inFile := p.at["runtime_s"]
	if !inFile || p.rate != nil || t.opts.Reading.Time == "" || stated.TimeUnit != "" {
		return nil
	}
	name := strings.TrimSpace(header[at])
	question := askTimeOrRate(name)
	if question == nil {
		return nil
	}
	records := s.runRecords(p)
	hasBareNumber := func(record []string) bool { return !strings.ContainsAny(lower(p.get(record, "runtime_s")), ":smh") }
	if !slices.ContainsFunc(records, hasBareNumber) {
		return nil
	}
	comparesModels := p.gpus != nil
	lacksCheck := t.account.AssumesOneNode || t.opts.Reading.countsGPUs() || t.hasGPUMachines(p, records)
	isGuessed := stated.Time == ""
	if !comparesModels && !(isGuessed && (lacksCheck || guess.Rises(p.completedRows(s, "machine_type").runs))) {
		return nil
	}
	return question
}

// askTimeOrRate names the flags for both readings of a column. It is nil if the name has only one.
func askTimeOrRate(name string) error {
	asTime, asRate, mayBeRate := heading.MayBeRate(name)
	if !mayBeRate {
		return nil
	}
	return fmt.Errorf("%w: the column %q may hold speeds or times; add --time %s if higher is faster, or --time %s if lower is faster",
		ErrHeader, model.Clip(name), shellQuoted(name+"="+asRate), shellQuoted(name+"="+asTime))
}

// numberWithUnit matches a cell such as "140 tok/s".
var numberWithUnit = lazyregexp.New(`^\d[\d.,]* ?(\pL[\pL/]*)$`)

// checkRateInCells refuses a column in which most cells spell out a rate. No flag alone makes those readable.
func checkRateInCells(c guess.Column) error {
	var example, rate string
	var filled, rates int
	for _, cell := range c.Cells {
		if units.IsNull(cell) || guess.IsOutOfMemory(cell) {
			continue
		}
		filled++
		m := numberWithUnit.FindStringSubmatch(cell)
		if m == nil {
			continue
		}
		unit := m[1]
		if _, asRate, mayBeRate := heading.MayBeRate(unit); mayBeRate {
			unit = asRate
		}
		if (Reading{TimeUnit: unit}).statesRate() && heading.MeasuresProgress("("+unit+")") {
			example, rate, rates = cmp.Or(example, cell), cmp.Or(rate, unit), rates+1
		}
	}
	if 2*rates <= filled {
		return nil
	}
	return fmt.Errorf("%w: the column %q has a unit in its cells, as in %q; leave only the numbers there, and import it with --time %s",
		ErrHeader, model.Clip(c.Name), model.Clip(example), shellQuoted(c.Name+"="+rate))
}

func (t *Table) hasGPUMachines(p *plan, records [][]string) bool {
	return t.opts.NodeSize != nil && slices.ContainsFunc(records, func(record []string) bool {
		return t.opts.NodeSize(p.infrastructureOf(record), p.get(record, "machine_type")).GPUs > 0
	})
}
