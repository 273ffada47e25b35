// Package pairing finds the stored runs that the rows of a table correct.
//
// The ID of a run from a table covers its result, so a corrected row has another ID. Rows of one table never correct
// each other, and neither do the undated rows of one command's files. The candidates are therefore the stored runs that the table lacks, and the first rule that applies decides:
//
//  1. A row has the origin of a run, or answers a question that was left open when it was stored.
//  2. It has a run's start, size and runtime, but was read with other columns.
//  3. It has a run's size and runtime, but was read in another time zone.
//  4. It has a run's start and runtime, but another size, and chance does not explain that.
//  5. It has a run's start and size, but another result.
//  6. Neither has a start, the run came from this table, and the row has its size or its runtime.
//
// Mere absence from a table means nothing.
package pairing

import (
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

// Table is the source of some rows.
type Table struct {
	// NameChecksum identifies the file's base name. It is 0 for a stream.
	NameChecksum uint32
	// PathChecksum is its NameChecksum in a command that has other files with its base name.
	PathChecksum uint32
	// OtherFiles has the NameChecksum of the other files of the same command, in ascending order.
	OtherFiles []uint32
	// ContinuesNewJob is true if all stored runs of the rows' job are from this import of the table.
	ContinuesNewJob bool
	// DateZone is the time zone of the table's dates, or nil if every start has a time of day.
	DateZone *time.Location
	// IsPartial is true if the table has further rows with the job and the start of these.
	IsPartial bool
	// IsReviewed is true if the job's versions will be compared with the stored table.
	IsReviewed bool
	// Replaces is true if the user has called the table a correction, and KeepsBoth if the user has denied that.
	Replaces, KeepsBoth bool
}

// Resolution is what becomes of a stored run and its row.
type Resolution string

// The resolutions.
const (
	// Replaced deletes the run.
	Replaced Resolution = "replaced"
	// Retired and Resized keep the run stored, but only the row counts. They differ in whether the row has its size.
	Retired Resolution = "kept_both"
	Resized Resolution = "kept_resized"
	// Repeated and OtherSize let both count, although the row may be a correction.
	Repeated  Resolution = "kept_as_repeat"
	OtherSize Resolution = "kept_other_size"
	// Edited refuses the table until the user says whether the row is a correction.
	Edited Resolution = "edited"
	// OtherReading keeps the run, and stores no row that is only another reading of it.
	OtherReading Resolution = "kept_mapping"
	// OtherOutcome does so even under [Table.Replaces], because an unused column agrees with the run.
	OtherOutcome Resolution = "kept_outcome"
	// OtherApplication keeps a run that has its row's origin. Logged does so for one with a log, which no row replaces.
	OtherApplication Resolution = "kept_stored"
	Logged           Resolution = "kept_log"
)

// OmitsRow reports whether the row is not stored.
func (r Resolution) OmitsRow() bool {
	return slices.Contains([]Resolution{OtherReading, OtherOutcome, OtherApplication, Logged}, r)
}

// Retires reports whether the run stays stored, but stops counting.
func (r Resolution) Retires() bool { return r == Retired || r == Resized }

// Job has a table's rows of one job, which are at least one, and the stored runs that may be theirs.
type Job struct {
	Rows, Stored []model.Run
	// Own has the position of each row's own run, or [allocation.NoMatch].
	Own []int
	// IsOfEarlierVersion may be nil if the job has one version.
	IsOfEarlierVersion func(*model.Run) bool
}

// Pair is a stored run and a row that disagrees with it, by their positions.
type Pair struct {
	Job, Row, Run int
	Resolution    Resolution
}

// Find returns the pairs of some jobs. A run is in at most one.
func Find(t Table, jobs []Job, machines *catalog.Catalog) (pairs []Pair) {
	all := make([]*pairing, len(jobs))
	for i, j := range jobs {
		all[i] = newPairing(t, j, machines)
		if all[i].pairOwnRuns(); !t.KeepsBoth {
			all[i].pairSameResults()
			all[i].pairMovedStarts()
		}
	}
	if !t.KeepsBoth && !t.IsPartial {
		pairOtherSizes(all)
	}
	for i, p := range all {
		if !t.KeepsBoth {
			p.pairOtherResults()
		}
		for _, pair := range p.pairs {
			pair.Job = i
			pairs = append(pairs, pair)
		}
	}
	return pairs
}

// pairing is the state of one job.
type pairing struct {
	Table
	Job
	machines *catalog.Catalog
	pairs    []Pair
	// isFree is true for a stored run that the table lacks, and that has no pair yet. isPaired is by row.
	isFree, isPaired []bool
	// storedRows counts the rows that have their own runs, or are other readings of runs.
	storedRows int
	// sameSizes remembers the results of [pairing.haveSameSize].
	sameSizes map[[2]allocation.Shape]bool
}

func newPairing(t Table, j Job, machines *catalog.Catalog) *pairing {
	p := &pairing{Table: t, Job: j, machines: machines, isFree: make([]bool, len(j.Stored)), isPaired: make([]bool, len(j.Rows)), sameSizes: map[[2]allocation.Shape]bool{}}
	for i := range j.Stored {
		// An origin identifies its run, a dump's rows have their own rules, and a guess gives way to a confirmed reading as a whole.
		r := &j.Stored[i]
		isOtherKind := r.Doubts.Has(model.DoubtGuessedReading) && !j.Rows[0].Doubts.Has(model.DoubtGuessedReading)
		_, isOfOtherFile := slices.BinarySearch(t.OtherFiles, r.TableChecksum) // only undated runs have a checksum
		p.isFree[i] = r.Origin == "" && (t.Replaces || !r.Allocation.FromDump) && !isOtherKind && !isOfOtherFile
	}
	for row, run := range j.Own {
		if p.isPaired[row] = j.Rows[row].Origin != "" || j.Rows[row].Allocation.FromDump; run != allocation.NoMatch {
			p.isFree[run], p.storedRows = false, p.storedRows+1
		}
	}
	return p
}

// add pairs a row and a run. With [Table.Replaces], the run is deleted instead if the row is known to stand for it.
func (p *pairing) add(row, run int, how Resolution) {
	isRetired := p.Stored[run].Doubts.Has(model.DoubtReplaced)
	p.isFree[run] = false
	switch identifiesRun := how == OtherReading || how == OtherApplication || how.Retires() && !p.Rows[row].Start.IsZero(); {
	case p.Replaces && identifiesRun:
		how = Replaced
	case isRetired && !how.OmitsRow():
		return
	}
	p.isPaired[row], p.pairs = true, append(p.pairs, Pair{Row: row, Run: run, Resolution: how})
}

// addReading pairs a run with its row in another reading.
func (p *pairing) addReading(row, run int) {
	if p.Own[row] == allocation.NoMatch {
		p.storedRows++
	}
	if p.Rows[row].Doubts.Has(model.DoubtUnsuccessful) && p.Stored[run].Outcome != model.OK {
		p.add(row, run, OtherOutcome)
	} else {
		p.add(row, run, OtherReading)
	}
}

// isNew reports whether a row is unpaired, and has no run that counts. An export's row may say that it does not count.
func (p *pairing) isNew(row int) bool {
	own := p.Own[row]
	return !p.isPaired[row] && !p.Rows[row].Doubts.Has(model.DoubtReplaced) && (own == allocation.NoMatch || p.Stored[own].Doubts.Has(model.DoubtReplaced))
}

// counts reports whether a run is free, and no earlier row has corrected it.
func (p *pairing) counts(run int) bool {
	return p.isFree[run] && !p.Stored[run].Doubts.Has(model.DoubtReplaced)
}

// isStoredTable reports whether the table was imported before, and has since had a few edits at most.
func (p *pairing) isStoredTable() bool { return 2*p.storedRows > len(p.Rows) }

// pairOwnRuns applies rule 1.
func (p *pairing) pairOwnRuns() {
	for row, run := range p.Own {
		if run == allocation.NoMatch || p.Rows[row].Allocation.FromDump || p.Stored[run].Doubts.Has(model.DoubtGuessedReading) {
			continue
		}
		switch r, stored := &p.Rows[row], &p.Stored[run]; {
		case r.Origin != "" && ContentID(*r) != ContentID(*stored):
			p.add(row, run, OtherApplication)
		case !stored.Allocation.FromDump && settle(r, stored):
			p.add(row, run, OtherReading)
		}
	}
}

// settle reports whether a row ends the ambiguity of its run's time or reading. The row then takes over what else is
// known against the run.
func settle(row, run *model.Run) bool {
	settlesTime := run.Timing == model.TimingAmbiguous && !row.Timing.Partial()
	answersQuestion := hasOpenQuestion(run) && !hasOpenQuestion(row)
	if answersQuestion && !settlesTime && run.Timing.Partial() {
		row.Timing = run.Timing
	}
	if settlesTime && !answersQuestion && len(run.Doubts) > 0 {
		row.Doubts = run.Doubts
	}
	return settlesTime || answersQuestion
}

// ContentID is the ID that a run would have without an origin or an allocation, in any spelling of its machine type.
func ContentID(r model.Run) string {
	r.Origin, r.Allocation = "", model.Allocation{}
	r.Configuration.MachineType = strings.ToLower(r.Configuration.MachineType)
	return r.ID()
}

// group is some rows and some free runs, by their positions.
type group struct{ rows, runs []int }

// groupsOf returns the groups with equal keys that have both, in the order of their first runs.
func groupsOf[K comparable](p *pairing, keyOf func(*model.Run) K) (groups []*group) {
	byKey := map[K]*group{}
	for run := range p.Stored {
		if !p.isFree[run] {
			continue
		}
		key := keyOf(&p.Stored[run])
		if byKey[key] == nil {
			byKey[key] = new(group)
			groups = append(groups, byKey[key])
		}
		byKey[key].runs = append(byKey[key].runs, run)
	}
	for row := range p.Rows {
		if g := byKey[keyOf(&p.Rows[row])]; g != nil && !p.isPaired[row] {
			g.rows = append(g.rows, row)
		}
	}
	return slices.DeleteFunc(groups, func(g *group) bool { return len(g.rows) == 0 })
}

func where(positions []int, test func(int) bool) []int {
	return slices.DeleteFunc(slices.Clone(positions), func(at int) bool { return !test(at) })
}
