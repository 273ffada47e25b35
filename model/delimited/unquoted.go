package delimited

import "strings"

// Slurm's sacct, like most programs that separate with pipes, never quotes. Spreadsheets and data frames
// do, so a line is read literally only if that completes a row and CSV does not.

// quoteOrUnescape rewrites a line with pipes and quotes as CSV.
func (f *lineFilter) quoteOrUnescape(line string) string {
	asCSV := f.unescape(line)
	if !f.fillsRow(line) || f.parsesAsRow(asCSV) {
		return asCSV
	}
	_, err := newCSV(strings.NewReader(line+`"`), f.separator).Read()
	if leavesQuoteOpen := err == nil; leavesQuoteOpen && f.nextContinuesValue() {
		return asCSV
	}
	return `"` + quoteCells.Replace(line) + `"`
}

var quoteCells = strings.NewReplacer(`"`, `""`, "|", `"|"`)

// fillsRow reports whether a line has a pipe between any two of the header's fields, and no other.
func (f *lineFilter) fillsRow(line string) bool {
	return strings.Count(line, "|")+1 == f.fields
}

func (f *lineFilter) parsesAsRow(line string) bool {
	cells, err := newCSV(strings.NewReader(line), f.separator).Read()
	return err == nil && len(cells) == f.fields
}

// nextContinuesValue looks at the next line, which [lineFilter.scan] then returns again.
func (f *lineFilter) nextContinuesValue() bool {
	f.scannedAhead = f.scanner.Scan()
	return f.scannedAhead && !f.fillsRow(f.scanner.Text())
}

func (f *lineFilter) scan() bool {
	if f.scannedAhead {
		f.scannedAhead = false
		return true
	}
	return f.scanner.Scan()
}
