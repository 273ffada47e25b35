package runtable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/internal/equalwork"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// Each series becomes a job of its own, because the runs of one job are converted into each other.

// seriesColumn is a column whose value is part of the job's name.
type seriesColumn struct {
	name string
	at   int
	// label precedes a value that does not explain itself, such as a number.
	label string
}

func (p *plan) useSeries(names []string) {
	for _, name := range names {
		label := strings.Trim(notInJobName.ReplaceAllString(lower(name), "_"), "_")
		p.series = append(p.series, seriesColumn{name, p.raw[lower(name)], label})
		p.ignored = slices.DeleteFunc(p.ignored, func(other string) bool { return other == lower(name) })
	}
}

// folded gives one spelling to values that differ only in case or width.
func folded(cell string) string { return lower(norm.NFKC.String(plainName(cell))) }

// withSeries returns a name such as runs-wing or runs-threads-4.
func (p *plan) withSeries(job string, record []string) string {
	if job == "" {
		return ""
	}
	for _, c := range p.series {
		cell := strings.Join(strings.Fields(folded(value(record, c.at))), "_")
		if part, isOwn := p.llamaBench.namePart(c.name, cell); isOwn {
			job += part
			continue
		}
		if _, notBoolean := parseBool(cell); !isWord(cell) || notBoolean == nil {
			job += "-" + c.label
		}
		job += "-" + cmp.Or(cell, "empty")
	}
	return job
}

// completedRows are the sampled rows with a successful run.
type completedRows struct {
	records [][]string
	runs    []guess.Run
	jobs    []string
	// isHistory is true if a job ran on one size on many days, so that its work varies anyway.
	isHistory bool
}

// completedRows needs no machine type, so it gives sizes in the table's own unit.
func (p *plan) completedRows(s *sample, setupColumns ...string) (rows completedRows) {
	days := map[guess.Run]map[int64]bool{}
	for _, record := range s.runRecords(p) {
		outcome, _ := p.outcome(record) // an invalid row is reported when it is read
		size, _ := p.count(plainName(p.get(record, "nodes")))
		if g, isKnown, _ := p.gpusOnNodes(record); isKnown {
			size = g.count
		}
		start, _ := p.start(plainName(p.get(record, "start")))
		seconds, _ := p.runtime(record, start, outcome)
		arguments, _ := p.args(record)
		hasValidTime := seconds > 0 && seconds <= model.MaxRuntime.Seconds()
		hasCompleted := outcome == model.OK && !p.showsFailedStep(record)
		if !hasCompleted || size == 0 || !hasValidTime {
			continue
		}
		job := p.jobOf(record)
		run := guess.Run{Setup: job + "\x00" + arguments.Key(), Size: size}
		for _, column := range setupColumns {
			run.Setup += "\x00" + p.get(record, column)
		}
		if days[run] == nil {
			days[run] = map[int64]bool{}
		}
		days[run][start.Truncate(24*time.Hour).Unix()] = true
		rows.isHistory = rows.isHistory || len(days[run]) >= equalwork.MinHistoryDays
		run.Seconds = seconds
		rows.records, rows.runs, rows.jobs = append(rows.records, record), append(rows.runs, run), append(rows.jobs, job)
	}
	return rows
}

// workloadColumns tell the workloads of one job apart.
var workloadColumns = []string{"infrastructure", "framework", "algorithm", "dataset"}

// namesWorkload reports whether a position provides one of the workloadColumns, directly or through a template.
func (p *plan) namesWorkload(at int) bool {
	isInTemplate := func(column string) bool { return slices.Contains(references(p.constants[column]), p.names[at]) }
	return p.reads(at, workloadColumns...) || slices.ContainsFunc(workloadColumns, isInTemplate)
}

// guessSeries splits the jobs of a table for which the user has stated no series.
func (t *Table) guessSeries(p *plan, s *sample, in *partitioned) error {
	header := in.header()
	rows := p.completedRows(s, append([]string{"machine_type"}, workloadColumns...)...)
	if rows.isHistory {
		return nil
	}
	var series []string
	var candidates []guess.Column
	for at, name := range header {
		switch {
		case t.isDismissed(name), s.holdsOutcomes(at):
		case p.namesWorkload(at) && p.constantJob() != "":
			// An answer is about one workload of a job, so each needs a job's name.
			if c := columnOf(header, rows.records, at); len(rows.jobsInWhichVaries(c)) > 0 {
				series = append(series, c.Name)
			}
		case slices.Contains(p.ignored, lower(name)), p.reads(at, "input_bytes"):
			candidates = append(candidates, columnOf(header, rows.records, at))
		}
	}
	if unit := t.opts.Reading.unit(); unit == heading.Threads || unit == heading.Cores {
		candidates = slices.DeleteFunc(candidates, func(c guess.Column) bool { return c.IsFactorOfSize(rows.runs) })
	}
	split := guess.SeriesOf(rows.runs, candidates)
	series = append(series, split.Columns...)
	if split.After >= guess.ClearRatio && !p.provides("input_bytes") {
		t.note("runs on one size typically differ by a factor of %.1f, and no column explains it; "+
			"if they are several series, name the columns with --series, and if they are repeats, add --series %s", split.After, NoSeries)
		t.account.Unconfirmed, t.account.Disagrees = true, true
	}
	t.opts.Reading.Series = series
	t.account.Unconfirmed = t.account.Unconfirmed || len(series) > 0
	p.useSeries(series)
	t.adopt(p, in)
	t.unitOfWork = 0 // the jobs may be stored with another under their new names
	t.applyUnitOfWork(p, s)
	return t.checkSplit(p, rows)
}

// checkSplit refuses a guess of series that would give the rows of a stored job other names, since scripts use its name.
func (t *Table) checkSplit(p *plan, rows completedRows) error {
	if t.opts.HasJob == nil || len(p.series) == 0 {
		return nil
	}
	fewer, guessed := *p, t.opts.Reading.Series
	isStored := func(named *plan, record []string) bool { return t.opts.HasJob(p.storedJob(named.jobOf(record))) }
	for dropped := range len(guessed) + 1 {
		kept := []string{NoSeries}
		if fewer.series = nil; dropped < len(guessed) && len(guessed) > 1 {
			kept, fewer.series = slices.Delete(slices.Clone(guessed), dropped, dropped+1), slices.Delete(slices.Clone(p.series), dropped, dropped+1)
		}
		at := slices.IndexFunc(rows.records, func(record []string) bool { return isStored(&fewer, record) && !isStored(p, record) })
		if at < 0 {
			continue
		}
		product := ""
		if r := t.opts.Reading; r.unit() == heading.Ranks && heading.CountOf(guessed[0]) == heading.Threads {
			product = fmt.Sprintf(", --size %s --replace if they are one study of cores", shellQuoted(r.Size+"*"+guessed[0]+"=cores"))
		}
		return fmt.Errorf("%w: its rows differ by %s, which would split the stored job %q; add %s --replace to split it%s, or %s to keep it",
			ErrAmbiguous, quotedNames(guessed), model.Clip(p.storedJob(fewer.jobOf(rows.records[at]))), seriesFlag(guessed), product, seriesFlag(kept))
	}
	return nil
}

// jobsInWhichVaries returns the jobs whose rows have several values in a column.
func (r completedRows) jobsInWhichVaries(c guess.Column) map[string]bool {
	first, varying := map[string]string{}, map[string]bool{}
	for i, job := range r.jobs {
		if _, seen := first[job]; !seen {
			first[job] = c.Cells[i]
		}
		if first[job] != c.Cells[i] {
			varying[job] = true
		}
	}
	return varying
}

// noteWeakSeries holds the job of a valid row that its series calls weak scaling.
func (t *Table) noteWeakSeries(p *plan, record []string, job string) {
	for _, c := range p.series {
		cell := lower(value(record, c.at))
		if t.opts.OnContradiction != nil && strings.Contains(cell, "weak") && heading.StudyOf(cell) == heading.WeakScaling {
			t.opts.OnContradiction(job, model.DoubtOf(model.DoubtWeakScaling, c.name))
		}
	}
}

// noteHardwareSeries warns if the series seem to differ in their hardware, but share one machine type. Peers
// would take them all for measurements of that type.
func (t *Table) noteHardwareSeries(p *plan, s *sample) {
	if len(p.series) == 0 {
		return
	}
	records := s.runRecords(p)
	hasOtherType := func(record []string) bool { return p.get(record, "machine_type") != p.get(records[0], "machine_type") }
	if slices.ContainsFunc(records, hasOtherType) {
		return
	}
	for _, c := range p.series {
		kind := heading.KindOf(c.name)
		describesHardware := kind == heading.Resource || kind == heading.Allocation
		hasOtherName := func(record []string) bool {
			cell := folded(value(record, c.at))
			return isWord(cell) && cell != folded(value(records[0], c.at))
		}
		switch {
		case !describesHardware || !slices.ContainsFunc(records, hasOtherName):
		case lower(c.name) == "machine_type":
			t.note("to publish each series with the type in its column machine_type, give --infrastructure and no --machine-type")
		default:
			t.note("%q seems to name different hardware, but --machine-type applies to all rows; "+
				"to publish each series with its own type, add a column machine_type to the table", model.Clip(c.name))
		}
	}
}

// holdMixedSeries holds the jobs whose rows are clearly several series. It does not split them, since the
// user has chosen their names.
func (t *Table) holdMixedSeries(p *plan, rows completedRows, unused []guess.Column) {
	split := guess.SeriesOf(rows.runs, unused)
	hasOtherSize := func(r guess.Run) bool { return r.Size != rows.runs[0].Size }
	if !split.IsClear() || !slices.ContainsFunc(rows.runs, hasOtherSize) {
		return
	}
	t.mixedBy = split.Columns
	for _, c := range unused {
		if slices.Contains(split.Columns, c.Name) {
			t.hold(p, rows.jobsInWhichVaries(c), model.DoubtOf(model.DoubtUnequalWork, c.Name))
		}
	}
	ignore := strings.Replace(seriesFlag(split.Columns), "--series", "--ignore", 1)
	t.note("%v: they are several series by %s, whose times differ by a factor of %.1f; to make each a job, add %s --replace; if that does not matter, add %s",
		ErrUnequalWork, quotedNames(split.Columns), split.Before, seriesFlag(slices.Concat(t.opts.Reading.Series, split.Columns)), ignore)
}

func (t *Table) hold(p *plan, jobs map[string]bool, doubt model.Doubt) {
	for job := range jobs {
		t.opts.OnContradiction(p.storedJob(job), doubt)
	}
}

func quotedNames(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%q", model.Clip(name))
	}
	return headerText(quoted)
}
