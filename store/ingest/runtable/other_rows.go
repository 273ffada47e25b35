package runtable

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model/delimited"
)

const (
	reasonSummary   = "a totals row"
	reasonStep      = "a step of a Slurm job, which is part of that job's run"
	reasonComponent = "a component of a heterogeneous Slurm job, which no single size describes"
)

// otherRows recognises the rows that are no runs, even if they could be read as one.
type otherRows struct {
	// jobIDAt is the position of a scheduler's job IDs, and jobID the latest that was not a step's.
	jobIDAt int
	jobID   string
	// labelled has the columns in which a word such as "mean" is an ordinary value.
	labelled map[int]bool
	used     []int
}

func findOtherRows(p *plan, s *sample) otherRows {
	o := otherRows{jobIDAt: p.jobIDAt(), labelled: map[int]bool{}, used: p.positions()}
	for _, r := range s.rows {
		at := summaryLabelAt(r.record)
		if _, isDecided := o.labelled[at]; at != absent && !isDecided {
			o.labelled[at] = s.isOfLabels(at)
		}
	}
	return o
}

// isOfLabels reports whether a column names a statistic or an operation of each run. Otherwise its
// labels come after the rows that they sum up: each once, or among run numbers and empty cells.
func (s *sample) isOfLabels(column int) bool {
	if isSummaryLabel(value(s.rows[0].record, column)) {
		return true
	}
	labels := slices.DeleteFunc(s.column(column), func(v string) bool { return !isSummaryLabel(v) })
	repeats := len(slices.Compact(slices.Sorted(slices.Values(labels)))) < len(labels)
	isOtherWord := func(v string) bool { return !isSummaryLabel(v) && isWord(v) }
	return repeats && slices.ContainsFunc(s.column(column), isOtherWord)
}

func (p *plan) jobIDAt() int {
	for _, name := range slices.Sorted(maps.Keys(p.raw)) {
		if key := delimited.Key(name); key == "jobid" || key == "jobidraw" {
			return p.raw[name]
		}
	}
	return absent
}

// whyNoRun returns "" for a row that may be a run. It must see the rows in their order.
func (o *otherRows) whyNoRun(record []string) string {
	if o.jobIDAt != absent && o.isStep(value(record, o.jobIDAt)) {
		return reasonStep
	}
	if id, offset, isComponent := strings.Cut(value(record, o.jobIDAt), "+"); isComponent && isDigits(id) && isDigits(offset) {
		return reasonComponent
	}
	at := summaryLabelAt(record)
	if at == absent || o.labelled[at] {
		return ""
	}
	if mayBeName := slices.Contains(o.used, at) && !strings.Contains(lower(record[at]), "total"); mayBeName {
		return ""
	}
	return reasonSummary
}

// isStep recognises IDs such as 71.batch. One such as 71.0 must follow its job, since other schedulers number whole jobs in that way.
func (o *otherRows) isStep(id string) bool {
	job, step, hasStep := strings.Cut(id, ".")
	if !hasStep {
		o.jobID = id
		return false
	}
	return !isWord(job) && (job == o.jobID || slices.Contains([]string{"batch", "extern", "interactive"}, step))
}

// summaryLabelAt returns the position of a label such as "Total" in a row that has no other word, or absent.
func summaryLabelAt(record []string) int {
	at := absent
	for i, cell := range record {
		switch {
		case !isWord(strings.TrimSpace(cell)):
		case isSummaryLabel(cell):
			at = i
		default:
			return absent
		}
	}
	return at
}

func isWord(cell string) bool { return strings.IndexFunc(cell, unicode.IsLetter) == 0 }

var summaryLabels = []string{"total", "totals", "grand total", "subtotal", "sum", "average", "avg", "mean", "median", "min", "minimum", "max", "maximum"}

func isSummaryLabel(cell string) bool {
	return slices.Contains(summaryLabels, strings.TrimSuffix(lower(cell), ":"))
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
