// Package conflict finds the stored runs that the rows of a table may correct.
//
// The ID of a run from a table covers its result, so a corrected row is a new run to the store.
// A repeat that began at the same time looks exactly the same, and only the user can tell the
// two apart. This package therefore reports candidates and the evidence for each, and changes
// nothing.
//
// Rows of one table never replace each other. A row with the job, size and start time of a stored run counts in its
// place even without --replace, and the earlier run stays listed. With only a date or no start, it counts as a repeat.
// A token that may report but not read imports tables without this check. In JSON, corrections lists every
// disagreement, with outdated for a run that is stored but does not count.
package conflict

import (
	"hash/maphash"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// Evidence is what a stored run and a row have in common.
type Evidence int

// The kinds of evidence, weakest first.
const (
	// SameSetup is the same workload, arguments, input size and configuration, on the same date
	// or without any start. Ordinary repeats have that in common too.
	SameSetup Evidence = iota + 1
	// SameResult is the same job, start and runtime on another size, for too few runs to rule out chance.
	SameResult
	// Resized is [SameResult] for enough runs.
	Resized
	// SameStart is the same job, dataset, arguments, configuration and start time.
	SameStart
	// SameOrigin is the same application ID. The store keeps only one run of an application.
	SameOrigin
	// SameRow is everything but the outcome, which another reading of one column explains.
	SameRow
	// StoredTwice is [SameRow] for a row that is also stored as it is read now.
	StoredTwice
	// Remapped is the same job, configuration, runtime and start, read with other columns or in another time zone,
	// or a row that an earlier release read with another runtime or size, or one whose runtime or count was ambiguous and no longer is.
	Remapped
)

// Conflict is a set of stored runs that the table lacks, with the rows that may correct them.
type Conflict struct {
	Evidence Evidence
	// Stored and Rows are never empty.
	Stored, Rows []model.Run
	// Column is the one that was read in two ways, with [SameRow] and [StoredTwice].
	Column string
	// chosen is set if the user has said how to read that column.
	chosen bool
	// inKnownTable is set if other rows of the table are stored, so that it is no table of further repeats.
	inKnownTable bool
	// inSameTable is set if most of its rows are, so that it is a stored table with some rows edited.
	inSameTable bool
}

// Replaceable reports whether the rows identify the stored runs well enough to replace them.
// With fewer rows than stored runs, some of those must be repeats from another table.
func (c Conflict) Replaceable() bool {
	switch {
	case c.Column != "":
		return c.chosen // otherwise an unchanged command would change runs after an upgrade
	case c.Evidence == SameSetup:
		// Without a date, the run may be the one that has just left a rolling export.
		return c.inKnownTable && !c.Rows[0].Start.IsZero() && len(c.Stored) == 1 && len(c.Rows) == 1
	case c.Evidence == SameResult:
		return false
	case c.Evidence == Resized, c.Evidence == Remapped: // each stored run is a version of the one row
		return true
	}
	return len(c.Stored) <= len(c.Rows)
}

// Corrected returns the conflict with only those stored runs that still count, and reports whether its rows are
// their corrections. A row and its correction must never both count.
func (c Conflict) Corrected() (_ Conflict, isCorrection bool) {
	c.Stored = slices.DeleteFunc(slices.Clone(c.Stored), func(r model.Run) bool { return r.Doubts.Has(model.DoubtReplaced) })
	switch c.Evidence {
	case SameSetup:
		return c, c.inSameTable && len(c.Stored) == 1 && len(c.Rows) == 1
	case SameStart, Resized:
		return c, c.Replaceable()
	default:
		return c, false
	}
}

// Split divides a replaceable conflict into parts with at most n stored runs and n rows each. Rows
// that no stored run needs may be in no part.
func (c Conflict) Split(n int) []Conflict {
	if len(c.Rows) <= n {
		return []Conflict{c}
	}
	var parts []Conflict
	rows := c.Rows
	for stored := range slices.Chunk(c.Stored, n) {
		part := c
		part.Stored, part.Rows = stored, rows[:min(n, len(rows))]
		parts, rows = append(parts, part), rows[len(part.Rows):]
	}
	return parts
}

// Runs yields runs until its end or its first error.
type Runs = iter.Seq2[model.Run, error]

// Comparison is the result of [Find].
type Comparison struct {
	Conflicts []Conflict
	// Undecided are new rows that must not be stored until the user says how to read a column.
	Undecided []runtable.Doubt
	// Demoted counts the stored measurements that their rows show to be none. Storing the rows corrects them.
	Demoted int
}

// Find compares the distinct rows of a table with the runs that were stored before its import.
// It reads stored once and rows at most twice, in the same order. zone is that of the table's dates, or nil
// if every start has a time of day.
func Find(rows, stored Runs, doubts []runtable.Doubt, reread []runtable.Reread, zone *time.Location) (Comparison, error) {
	f := &finder{zone: zone, seed: maphash.MakeSeed(), groups: map[uint64]*group{}, twins: newTwins(), standings: newStandings()}
	f.simultaneous = simultaneous{rowStarts: map[uint64]bool{}, byStart: map[uint64]*candidates{}}
	f.indexDoubts(doubts)
	f.indexRereads(reread)
	for run, err := range stored {
		if err == nil && f.keys == nil {
			err = f.index(rows)
		}
		if err != nil {
			return Comparison{}, err
		}
		f.addStored(run)
	}
	if len(f.groups)+len(f.twins.byResult)+len(f.standings.ambiguous)+len(f.simultaneous.byStart) > 0 {
		if err := f.addRows(rows); err != nil {
			return Comparison{}, err
		}
	}
	remapped := f.withResized(slices.Concat(f.markPaired(f.rereads.found), f.remapped()))
	conflicts := slices.Concat(f.conflicts(), f.editedFormers(), f.outcomeConflicts(), remapped, f.standings.settled)
	return Comparison{Conflicts: conflicts, Undecided: f.undecided(), Demoted: f.standings.demoted}, nil
}

// key is equal for runs that may be one execution.
type key struct {
	evidence Evidence
	identity string
}

// group holds the runs of one key.
type group struct {
	key key
	// absent are stored and not in the table.
	absent []model.Run
	// newRows are only in the table, and knownRows are also stored.
	newRows, knownRows []model.Run
}

// hashes stand for the key and the content of a run.
type hashes struct{ key, content uint64 }

// finder keeps only hashes of the table, which may have a million rows.
type finder struct {
	zone *time.Location
	seed maphash.Seed
	// keys has the keys of the rows. isStored has their contents, and whether each is stored.
	keys, isStored map[uint64]bool
	groups         map[uint64]*group
	// rows has the hashes of each row, in the table's order.
	rows         []hashes
	ordered      []*group
	doubts       doubts
	twins        twins
	rereads      rereads
	standings    standings
	simultaneous simultaneous
	// importedBefore is set if a row is stored, in any reading.
	importedBefore bool
}

func (f *finder) index(rows Runs) error {
	f.keys, f.isStored = map[uint64]bool{}, map[uint64]bool{}
	for row, err := range rows {
		if err != nil {
			return err
		}
		h := hashes{maphash.Comparable(f.seed, f.keyOf(row)), f.contentOf(row)}
		f.rows = append(f.rows, h)
		f.standings.indexRow(row, h.content)
		f.simultaneous.rowStarts[f.startOf(row)] = true
		f.twins.inTable[f.resultOf(row)] = true
		f.twins.rows[row.Workload.Job]++
		f.keys[h.key], f.isStored[h.content] = true, false
	}
	return nil
}

func (f *finder) addStored(run model.Run) {
	k := f.keyOf(run)
	keyHash := maphash.Comparable(f.seed, k)
	f.twins.countStored(run)
	f.doubts.hadOutcomes = f.doubts.hadOutcomes || isFailedRow(run) && f.twins.rows[run.Workload.Job] > 0
	if f.addFormer(run) {
		return
	}
	if !f.keys[keyHash] && !f.twins.inTable[f.resultOf(run)] {
		f.addEditedFormer(run, k)
		f.addStoredAtStart(run)
		return
	}
	content := f.contentOf(run)
	if _, inTable := f.isStored[content]; inTable {
		f.isStored[content], f.importedBefore = true, true
		f.standings.addStored(run, content)
		f.twins.known++
		return
	}
	if d := f.doubts.byOther[content]; d != nil {
		d.others, f.importedBefore = append(d.others, run), true
		f.twins.known++
		return
	}
	f.addStoredTwin(run)
	f.addStoredAtStart(run)
	g := f.groups[keyHash]
	if g == nil {
		g = &group{key: k}
		f.groups[keyHash] = g
		f.ordered = append(f.ordered, g)
	}
	g.absent = append(g.absent, run)
}

func (f *finder) addRows(rows Runs) error {
	i := 0
	for row, err := range rows {
		if err != nil {
			return err
		}
		f.addRow(row, f.rows[i])
		i++
	}
	return nil
}

func (f *finder) addRow(row model.Run, h hashes) {
	f.standings.addRow(row, h.content)
	d := f.doubts.byRow[h.content]
	hasOwnConflict := d != nil && len(d.others) > 0
	f.twins.addStart(row, h.content, hasOwnConflict || f.isStored[h.content])
	if hasOwnConflict {
		return
	}
	f.addRowTwin(row)
	f.addRowAtStart(row)
	switch g := f.groups[h.key]; {
	case g == nil:
	case f.isStored[h.content]:
		g.knownRows = append(g.knownRows, row)
	default:
		g.newRows = append(g.newRows, row)
		if d != nil {
			d.corrects = g.key.evidence != SameSetup
		}
	}
}

func (f *finder) conflicts() []Conflict {
	var out []Conflict
	for _, g := range f.ordered {
		absent, rows := f.unpaired(g.absent), f.unpaired(g.newRows)
		// An earlier import may have stored the correction beside the run that it corrects.
		if len(rows) == 0 && g.key.evidence == SameStart {
			rows = f.unpaired(g.knownRows)
		}
		if len(rows) > 0 && len(absent) > 0 {
			out = append(out, f.conflictOf(g.key, absent, rows))
		}
	}
	return out
}

func (f *finder) conflictOf(k key, absent, rows []model.Run) Conflict {
	return Conflict{Evidence: k.evidence, Stored: absent, Rows: rows, inKnownTable: f.importedBefore, inSameTable: 2*f.twins.known > len(f.rows)}
}

func (f *finder) keyOf(r model.Run) key {
	if r.Origin != "" {
		return key{SameOrigin, r.Origin}
	}
	r.RuntimeSeconds, r.Outcome = 0, 0
	if !hasTimeOfDay(r.Start, f.zone) {
		return key{SameSetup, contentID(r)}
	}
	r.Workload = model.Workload{Job: r.Workload.Job, Dataset: r.Workload.Dataset, Arguments: r.Workload.Arguments}
	return key{SameStart, contentID(r)}
}

func (f *finder) contentOf(r model.Run) uint64 {
	return maphash.Comparable(f.seed, [2]string{r.Origin, contentID(r)})
}

// contentID is the ID that a run would have without an origin or an allocation. It ignores the case of the
// machine type, which the daemon stores in the catalog's spelling.
func contentID(r model.Run) string {
	r.Origin, r.Allocation = "", model.Allocation{}
	r.Configuration.MachineType = strings.ToLower(r.Configuration.MachineType)
	return r.ID()
}

// hasTimeOfDay is false for an unknown start and, in a table with dates, for midnight, which is how a date is stored.
func hasTimeOfDay(start time.Time, zone *time.Location) bool {
	if zone == nil {
		return !start.IsZero()
	}
	for _, in := range []*time.Location{zone, time.UTC} {
		year, month, day := start.In(in).Date()
		if start.Equal(time.Date(year, month, day, 0, 0, 0, 0, in)) {
			return false
		}
	}
	return true
}
