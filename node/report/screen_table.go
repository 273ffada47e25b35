package report

import (
	"cmp"
	"slices"
	"strings"
)

// minorColumns are those that a table may hide in a narrow terminal, from the least important. A table keeps its first column.
var minorColumns = []string{
	"ADDRESS", "SCORE", "RELEASE", "ROUND TRIP", "AUTHOR", "REVISION", "UNTIL", "RECORD", "PEER ID", "CREATED",
	"SOURCE", "PRICE DATE", "FULL", "WATTS IDLE", "CARBON", "ENERGY", "P10", "OPERATORS", "PARENTS",
	"BYTES", "CANDIDATES", "BUDGET", "REPORTS", "CHANGES", "LAST CHANGE", "WAITS", "SERVERS", "MODEL ONLY", "AGE",
	"DATASET", "VERSION", "STAGES", "READ", "WRITTEN", "OUTPUT", "RUNS", "PREDICTED", "COST/RUN", "TRIALS", "ON BASELINE", "INPUT", "TOPIC", "START",
}

// columnGap is the number of spaces between columns.
const columnGap = 2

// tableLayout divides the columns of a table by their positions.
type tableLayout struct {
	// folded columns are written below each row.
	shown, folded, hidden []int
}

// layOut folds the notes and the widest major columns until the others fit, and then adds the minor ones for which there is space.
func (t *Table) layOut(available int) tableLayout {
	widths := t.widths()
	fits := func(positions []int) bool {
		total := -columnGap
		for _, i := range positions {
			total += columnGap + widths[i]
		}
		return total <= available
	}
	importance := func(i int) int { // the two ends of an interval are equal
		return slices.Index(minorColumns, strings.Replace(t.header[i], "P90", "P10", 1))
	}
	var l tableLayout
	var minor []int
	for i := range t.header {
		if i > 0 && importance(i) >= 0 && !t.keepsAll {
			minor = append(minor, i)
		} else {
			l.shown = append(l.shown, i)
		}
	}
	for len(l.shown) > 1 && !fits(l.shown) {
		next := slices.MaxFunc(l.shown[1:], func(i, j int) int { return cmp.Or(widths[i]-widths[j], i-j) })
		if note := slices.Index(t.header, "NOTE"); slices.Contains(l.shown[1:], note) { // few rows have one
			next = note
		}
		l.shown = slices.DeleteFunc(l.shown, func(i int) bool { return i == next })
		l.folded = append(l.folded, next)
	}
	major := slices.Clone(l.shown)
	for _, i := range minor {
		asImportant := slices.DeleteFunc(slices.Clone(minor), func(j int) bool { return importance(j) < importance(i) })
		if fits(slices.Concat(major, asImportant)) {
			l.shown = append(l.shown, i)
		} else {
			l.hidden = append(l.hidden, i)
		}
	}
	slices.Sort(l.shown)
	slices.Sort(l.folded)
	return l
}

// table returns a table that fits the screen. No cell is cut.
func (s Screen) table(t *Table) string {
	t = t.mapped(withoutReservedLabel)
	layout, widths := t.layOut(s.Width), t.widths()
	lines := []string{s.paint(bold, t.line(t.header, layout.shown, widths))}
	for _, row := range t.rows {
		lines = append(lines, t.line(row, layout.shown, widths))
		for _, i := range layout.folded {
			if row[i] != "" && row[i] != Unknown {
				lines = append(lines, s.wrap("    "+strings.TrimPrefix(strings.ToLower(t.header[i])+": ", ": ")+row[i])...)
			}
		}
	}
	var hidden []string
	for _, i := range layout.hidden {
		hasValues := slices.ContainsFunc(t.rows, func(row []string) bool { return row[i] != Unknown })
		if hasValues && !slices.Contains(hidden, t.header[i]) {
			hidden = append(hidden, t.header[i])
		}
	}
	if len(hidden) > 0 {
		lines = append(lines, s.paint(faint, s.wrap("To see "+Listed(hidden)+", widen the terminal or pipe to cat.")...))
	}
	return strings.Join(lines, "\n") + "\n"
}

// mapped returns a copy in which every row has all its cells, each passed through a function.
func (t *Table) mapped(change func(string) string) *Table {
	out := *t
	out.rows = make([][]string, len(t.rows))
	for r, row := range t.rows {
		out.rows[r] = make([]string, len(t.header))
		for i, cell := range row {
			out.rows[r][i] = change(cell)
		}
	}
	return &out
}
