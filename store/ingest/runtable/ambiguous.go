package runtable

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
)

// reviewNames puts the time and the size that names chose to the checks of a guess. Where a bare table
// would end with a question, a labelled one is stored, and its jobs are held with that question.
func (t *Table) reviewNames(p *plan, s *sample, header []string) {
	if t.opts.OnContradiction == nil {
		return
	}
	records := s.runRecords(p)
	columns := t.openColumns(p, header, records)
	if p.guessed["runtime_s"] != "" && p.rate == nil && p.hasOpenTime() {
		used := columnOf(header, records, p.at["runtime_s"])
		if rivals := guess.RivalTimes(used, columns); len(rivals) > 0 {
			t.ask(model.DoubtOf(model.DoubtOtherRuntime, used.Name), whichColumn("time", rivals, timeUnits))
		} else if wait := guess.IncludedWait(used, columns); wait != "" {
			question := fmt.Sprintf("%q may include %q; subtract that in the table, or if it does not, add --time %s", model.Clip(used.Name), model.Clip(wait), shellQuoted(used.Name))
			t.ask(model.DoubtOf(model.DoubtIncludedWait, used.Name), question)
		}
	}
	hasInferredSize := p.counted != nil || p.guessed["nodes"] != ""
	if !hasInferredSize || p.isStated("nodes") {
		return
	}
	used := columnOf(header, records, p.at["nodes"])
	if isReadAsNodes := p.counted == nil; isReadAsNodes {
		if machines := guess.FewerMachines(used, columns); machines != "" {
			t.ask(model.DoubtOf(model.DoubtOtherSize, used.Name), whichColumn("size", []string{machines, used.Name}, sizeUnits))
		}
		return
	}
	if rivals := guess.RivalSizes(used, columns); len(rivals) > 0 {
		t.ask(model.DoubtOf(model.DoubtOtherSize, used.Name), whichColumn("size", rivals, sizeUnits))
	}
	if !p.counted.dividesByThreads() {
		return
	}
	if threads := columnOf(header, records, p.counted.threadsAt); guess.MayBeTotal(threads, used) {
		question := fmt.Sprintf("%q grows in proportion to %q; if it counts all threads, add --size %s, and if it counts those of one rank, --size %s",
			model.Clip(threads.Name), model.Clip(used.Name), shellQuoted(threads.Name), shellQuoted(used.Name+"*"+threads.Name))
		t.ask(model.DoubtOf(model.DoubtTotalThreads, threads.Name), question)
	}
}

// ask holds every job of the table, including those whose rows come after the sample.
func (t *Table) ask(doubt model.Doubt, question string) {
	doubt.Checksum = t.account.Checksum
	t.ambiguity = doubt
	t.note("%s; also add --replace if the table is already stored", question)
}

// IsGuessAtFile reports whether a doubt is that of a guess at a file with this table's name, whatever its rows were.
func (a Account) IsGuessAtFile(d model.Doubt) bool {
	return d.Reason == model.DoubtGuessedReading && d.Subject == a.Doubt.Subject
}
