package runtable

import (
	"fmt"
	"strings"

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
			t.ask(doubtOf(used.Name, "may not be their runtime"), whichColumn("time", rivals, timeUnits))
		} else if wait := guess.IncludedWait(used, columns); wait != "" {
			question := fmt.Sprintf("%q may include %q; subtract that in the table, or if it does not, add --time %s", model.Clip(used.Name), model.Clip(wait), shellQuoted(used.Name))
			t.ask(doubtOf(used.Name, "may include the wait in a queue"), question)
		}
	}
	hasInferredSize := p.counted != nil || p.guessed["nodes"] != ""
	if !hasInferredSize || p.isStated("nodes") {
		return
	}
	used := columnOf(header, records, p.at["nodes"])
	if isReadAsNodes := p.counted == nil; isReadAsNodes {
		if machines := guess.FewerMachines(used, columns); machines != "" {
			t.ask(doubtOf(used.Name, "may not be their size"), whichColumn("size", []string{machines, used.Name}, sizeUnits))
		}
		return
	}
	if rivals := guess.RivalSizes(used, columns); len(rivals) > 0 {
		t.ask(doubtOf(used.Name, "may not be their size"), whichColumn("size", rivals, sizeUnits))
	}
	if !p.counted.dividesByThreads() {
		return
	}
	if threads := columnOf(header, records, p.counted.threadsAt); guess.MayBeTotal(threads, used) {
		question := fmt.Sprintf("%q grows in proportion to %q; if it counts all threads, add --size %s, and if it counts those of one rank, --size %s",
			model.Clip(threads.Name), model.Clip(used.Name), shellQuoted(threads.Name), shellQuoted(used.Name+"*"+threads.Name))
		t.ask(doubtOf(threads.Name, "may count the threads of all ranks"), question)
	}
}

// ask holds every job of the table, including those whose rows come after the sample.
func (t *Table) ask(doubt, question string) {
	t.ambiguity = doubt + t.account.tableTag()
	t.note("%s; also add --replace if the table is already stored", question)
}

// tableTag ends the doubt of an open question, so that the import which answers it finds the runs. It is stored.
func (a Account) tableTag() string { return fmt.Sprintf("%s%08x)", tableTagStart, a.Checksum) }

const tableTagStart = " (table checksum "

// HasOpenQuestion reports whether a run is in doubt until a flag or the catalog says how to read its table.
func HasOpenQuestion(r model.Run) bool {
	lacksTypeOfGPU := strings.HasSuffix(r.Doubt, model.MixedGPUsClaim) || strings.HasSuffix(r.Doubt, otherGPUClaim)
	hasUnclearGPUs := r.Doubt == model.OtherGPUDoubt || r.Doubt == model.MergedGPUsDoubt || r.Doubt == model.UncountedGPUsDoubt
	return HasAmbiguousCount(r) || lacksTypeOfGPU || hasUnclearGPUs || strings.Contains(r.Doubt, tableTagStart)
}

// WasInQuestion reports whether a stored run is a row of this table whose time or size was ambiguous.
func (a Account) WasInQuestion(r model.Run) bool { return strings.HasSuffix(r.Doubt, a.tableTag()) }
