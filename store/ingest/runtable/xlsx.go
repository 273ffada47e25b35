package runtable

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
)

const (
	// maxSheets bounds the sheets of a workbook.
	maxSheets = 1000
	// uncomputed stands for a formula that was saved without its result. XML cannot contain it.
	uncomputed = "\x00="
	// longestDurationDays separates durations from dates, which are days since 1900 or 1904.
	longestDurationDays = 3650
)

// xlsxRows reads one sheet of a workbook.
type xlsxRows struct {
	book   *workbook
	part   *xmlPart
	names  []string
	ahead  *sample
	row    int
	wanted []int
	// merged is set once cells that span several rows have been seen.
	merged bool
	// shownAsZero marks columns with a fraction that an integer format displays as 0.
	shownAsZero map[int]bool
}

// openXLSX opens the requested sheet, or else the first whose header is about as good as any.
func (t *Table) openXLSX(file io.ReaderAt, size int64) (rows, error) {
	book, err := openWorkbook(file, size)
	if err != nil {
		return nil, xlsxError(err)
	}
	if len(book.sheets) == 0 || len(book.sheets) > maxSheets {
		return nil, fmt.Errorf("%w: a workbook must have 1 to %d sheets", ErrDamaged, maxSheets)
	}
	known := t.headerNames(func(known func(string) bool) [][]string { return book.headers(t.opts.Sheet, known) })
	chosen, err := t.chooseSheet(book, known)
	if err != nil {
		return nil, err
	}
	x, line, err := book.openSheet(chosen, known)
	if err != nil {
		return nil, err
	}
	t.closers = append(t.closers, x.part)
	if len(x.names) == 0 {
		return nil, ErrEmpty
	}
	t.noteHeaderLine(line)
	return x, nil
}

// headers returns that of the named sheet, or of all if the name is empty. Reading a damaged sheet reports it later.
func (b *workbook) headers(name string, known func(string) bool) (headers [][]string) {
	for _, s := range b.sheets {
		if name != "" && !strings.EqualFold(s.name, name) {
			continue
		}
		x, _, err := b.openSheet(s, known)
		if err != nil {
			break
		}
		_ = x.part.Close() // only read
		headers = append(headers, x.names)
	}
	return headers
}

// headerScore counts the known names in a sheet's header.
func (b *workbook) headerScore(s sheet, known func(string) bool) (int, error) {
	x, _, err := b.openSheet(s, known)
	if err != nil {
		return 0, err
	}
	_ = x.part.Close() // only read
	return delimited.Score(x.names, known), nil
}

func (t *Table) chooseSheet(book *workbook, known func(string) bool) (sheet, error) {
	names := make([]string, len(book.sheets))
	for i, s := range book.sheets {
		if names[i] = strconv.Quote(s.name); strings.EqualFold(s.name, t.opts.Sheet) {
			return s, nil
		}
	}
	if t.opts.Sheet != "" {
		return sheet{}, fmt.Errorf("%w: there is no sheet %q; the sheets are %s", ErrOptions, model.Clip(t.opts.Sheet), headerText(names))
	}
	scores := make([]int, len(names))
	for i, s := range book.sheets {
		score, err := book.headerScore(s, known)
		if err != nil {
			return sheet{}, err
		}
		scores[i] = score
	}
	i, _ := delimited.HeaderRow(scores)
	if len(names) > 1 {
		t.note("reading only sheet %s of %s; use --sheet for another", names[i], headerText(names))
	}
	return book.sheets[i], nil
}

// openSheet reads up to and including the header, and returns its row number.
func (b *workbook) openSheet(s sheet, known func(string) bool) (*xlsxRows, int, error) {
	part, err := b.open(s.part, maxSheetBytes)
	if err != nil {
		return nil, 0, xlsxError(err)
	}
	x := &xlsxRows{book: b, part: part, shownAsZero: map[int]bool{}}
	x.ahead = readSample(x.read, delimited.MaxTitleRows+1)
	scores := make([]int, len(x.ahead.rows))
	for i, r := range x.ahead.rows {
		if r.err != nil && !errors.Is(r.err, io.EOF) {
			return nil, 0, r.err
		}
		scores[i] = delimited.Score(r.record, known)
	}
	i, _ := delimited.HeaderRow(scores)
	header := x.ahead.rows[i]
	x.names, x.ahead.rows = header.record, x.ahead.rows[i+1:]
	return x, header.place, nil
}

func xlsxError(err error) error {
	switch {
	case errors.Is(err, ErrTooLarge):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: it is a zip archive but not an .xlsx workbook; unpack it, or save it as .xlsx or CSV", ErrDamaged)
	}
	return fmt.Errorf("%w: the workbook is damaged (%q)", ErrDamaged, model.Clip(err.Error()))
}

func (x *xlsxRows) header() []string { return x.names }

func (x *xlsxRows) want(column int) { x.wanted = append(x.wanted, column) }

func (x *xlsxRows) next() ([]string, int, error) {
	record, row, err := x.ahead.next()
	for _, i := range x.wanted {
		if value(record, i) == uncomputed && summaryLabelAt(record) == absent {
			return nil, 0, &rowError{row, fmt.Sprintf("%q is a formula without a saved result: open and save the workbook in a spreadsheet", model.Clip(x.names[i]))}
		}
	}
	return record, row, err
}

// read returns the next row that is not blank.
func (x *xlsxRows) read() ([]string, int, error) {
	for {
		e, err := x.part.element()
		switch {
		case errors.Is(err, io.EOF):
			return nil, 0, io.EOF
		case err != nil:
			return nil, 0, xlsxError(err)
		case e.Name.Local == "mergeCell":
			from, to, _ := strings.Cut(attribute(e, "ref"), ":")
			x.merged = x.merged || strings.TrimLeftFunc(from, unicode.IsLetter) != strings.TrimLeftFunc(to, unicode.IsLetter)
			continue
		case e.Name.Local != "row":
			continue
		}
		number, _ := strconv.Atoi(attribute(e, "r")) // optional
		x.row = max(x.row+1, number)
		record, err := x.cells()
		if err != nil {
			return nil, 0, xlsxError(err)
		}
		if !delimited.Blank(record) {
			return record, x.row, nil
		}
	}
}

func (x *xlsxRows) cells() ([]string, error) {
	var record []string
	next := 0
	for {
		token, err := x.part.token()
		if end, ok := token.(xml.EndElement); err != nil || ok && end.Name.Local == "row" {
			return record, err
		}
		e, ok := token.(xml.StartElement)
		if !ok || e.Name.Local != "c" {
			continue
		}
		column := next
		if reference := attribute(e, "r"); reference != "" {
			column = columnIndex(reference)
		}
		if column < next || column >= maxSheetColumns {
			return nil, fmt.Errorf("row %d has an invalid cell reference", x.row)
		}
		text, err := x.cell(e, column)
		if err != nil {
			return nil, err
		}
		// A cell that has only a format can lie in the sheet's last column, and must not widen the row.
		if next = column + 1; text != "" {
			record = append(append(record, make([]string, column-len(record))...), text)
		}
	}
}

// columnIndex converts a reference such as "AB7" to 27.
func columnIndex(reference string) int {
	n := 0
	for _, c := range reference {
		if c < 'A' || c > 'Z' || n > maxSheetColumns {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	return n - 1
}

func (x *xlsxRows) cell(e xml.StartElement, column int) (string, error) {
	text, formula, err := x.part.content("c")
	switch kind := attribute(e, "t"); {
	case text == "" && formula && kind != "str":
		return uncomputed, err
	case text == "":
	case kind == "s":
		i, err := strconv.Atoi(text)
		if err != nil || i < 0 || i >= len(x.book.ends)-1 {
			return "", fmt.Errorf("row %d refers to a missing string", x.row)
		}
		text = x.book.text.String()[x.book.ends[i]:x.book.ends[i+1]]
	case kind == "b":
		text = truth(text == "1")
	case kind == "" || kind == "n":
		style, _ := strconv.Atoi(attribute(e, "s")) // the default style is 0
		if v, ok := finite(text); ok && style >= 0 && style < len(x.book.styles) {
			text = x.number(v, x.book.styles[style], column)
		}
	}
	return delimited.Unprotect(text), err
}

func (x *xlsxRows) number(v float64, style numberStyle, column int) string {
	milliseconds := math.Round(v * 86400e3)
	switch {
	case style == styleTime && v < longestDurationDays:
		return strconv.FormatFloat(milliseconds, 'f', -1, 64) + "ms"
	case style == styleTime && v < 1e5:
		t := x.book.epoch.Add(time.Duration(milliseconds) * time.Millisecond)
		return strings.TrimSuffix(t.Format("2006-01-02 15:04:05.999"), " 00:00:00")
	case style == stylePercent:
		return strconv.FormatFloat(v*100, 'g', 15, 64) + "%"
	case style == styleInteger && v > 0 && v < 0.5:
		x.shownAsZero[column] = true
	}
	return strconv.FormatFloat(v, 'f', -1, 64)
}
