package runtable

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/delimited"
)

// csvRows reads delimited text.
type csvRows struct{ in *delimited.Reader }

// openCSV reads text that begins with head.
func (t *Table) openCSV(text io.Reader, head []byte) (rows, error) {
	if line := fixedHeaderLine(head, t.knownColumn()); line > 0 {
		return t.openFixed(text, line)
	}
	if isWholeFile := len(head) < sniffSize; isWholeFile && t.mayGuess() {
		if plain, ok := withPlainBorders(string(head)); ok {
			text, head = strings.NewReader(plain), []byte(plain)
		}
		if tabbed, ok := withTabs(string(head)); ok {
			text, head = strings.NewReader(tabbed), []byte(tabbed)
		}
	}
	known := t.headerNames(func(known func(string) bool) [][]string {
		trial, err := delimited.Open(bytes.NewReader(head), delimited.Options{Known: known, OneName: t.opts.Guess})
		if err != nil {
			return nil // reading the whole text reports it
		}
		return [][]string{trial.Header}
	})
	in, err := delimited.Open(text, delimited.Options{Known: known, OneName: t.opts.Guess})
	var syntax *csv.ParseError
	switch {
	case errors.Is(err, io.EOF):
		return nil, ErrEmpty
	case errors.Is(err, delimited.ErrEncoding):
		return nil, fmt.Errorf("%w: %w", ErrHeader, err)
	case errors.As(err, &syntax):
		return nil, fmt.Errorf("%w: %s", ErrHeader, syntaxText(syntax))
	case err != nil:
		return nil, csvError(err)
	case len(in.Header) > maxSheetColumns:
		return nil, fmt.Errorf("%w: more than %d columns", ErrTooLarge, maxSheetColumns)
	}
	t.noteHeaderLine(in.HeaderLine)
	return &csvRows{in}, nil
}

// minHeaderNames is the number of known names that identify a header.
const minHeaderNames = 2

func (t *Table) noteHeaderLine(line int) {
	if line > 1 {
		t.note("the header is in line %d; the lines above it are ignored", line)
	}
}

func (c *csvRows) header() []string { return c.in.Header }

func (c *csvRows) next() ([]string, int, error) {
	record, line, err := c.in.Read()
	for isRuler(record) || err == nil && c.beginsAppendedCall(record) {
		record, line, err = c.in.Read()
	}
	var syntax *csv.ParseError
	switch {
	case errors.Is(err, io.EOF):
		return nil, 0, io.EOF
	case errors.Is(err, csv.ErrBareQuote) && errors.As(err, &syntax) && c.isFromSacct():
		return nil, 0, &rowError{syntax.StartLine, splitBySacct}
	case errors.As(err, &syntax):
		return nil, 0, &rowError{syntax.StartLine, syntaxText(syntax)}
	case err != nil:
		return nil, 0, csvError(err)
	case slices.Equal(c.in.Header, record):
		return nil, 0, &rowError{line, "repeats the header: remove the line"}
	case len(record) > len(c.in.Header) && c.isFromSacct():
		return nil, 0, &rowError{line, splitBySacct}
	case len(record) != len(c.in.Header):
		return nil, 0, &rowError{line, fmt.Sprintf("has %d fields, the header has %d: complete the line, and quote values that contain a separator", len(record), len(c.in.Header))}
	}
	for i, cell := range record {
		record[i] = delimited.Unprotect(cell)
	}
	return record, line, nil
}

// splitBySacct also explains a stray quote, which is an error only in a line with too many or too few pipes.
const splitBySacct = "has a | or a line break inside a value, which sacct cannot quote: " +
	"export the table without columns of free text, such as SubmitLine and Comment"

// beginsAppendedCall recognises the header of a further call of sacct in the same file.
func (c *csvRows) beginsAppendedCall(record []string) bool {
	return slices.Equal(c.in.Header, record) && isSacctHeader(record)
}

func (c *csvRows) isFromSacct() bool {
	return c.in.Separator == '|' && isSacctHeader(c.in.Header)
}

func csvError(err error) error {
	if errors.Is(err, delimited.ErrTooLong) {
		return fmt.Errorf("%w: a line is longer than %d bytes; is a quote not closed?", ErrTooLarge, MaxLine)
	}
	return readError(err)
}

func syntaxText(e *csv.ParseError) string {
	switch {
	case errors.Is(e, csv.ErrQuote) && e.Line > e.StartLine:
		return fmt.Sprintf("opens a quote that is not closed: lines %d to %d cannot be read", e.StartLine, e.Line)
	case errors.Is(e, csv.ErrQuote):
		return "has an unclosed or misplaced quote: double the quotes inside a quoted value"
	case errors.Is(e, csv.ErrBareQuote):
		return "has a quote inside a value: quote the whole value and double the quote inside"
	}
	return "cannot be read: " + e.Err.Error()
}
