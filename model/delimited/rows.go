package delimited

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
)

const maxRows = 1_000_000

// Row is one record of [Each]. Its methods take a column of the header; the first invalid
// cell becomes the row's error.
type Row struct {
	Header []string
	cells  []string
	err    error
}

// Each visits up to a million rows of a table of measurements that has at least the given
// columns. It stops at the first error and adds the line to it.
func Each(in io.Reader, columns []string, visit func(*Row) error) error {
	table, err := Open(in, Options{Known: func(cell string) bool { return slices.Contains(columns, cell) }})
	if errors.Is(err, io.EOF) {
		return errors.New("line 1: no header; the table is empty")
	} else if err != nil {
		return fmt.Errorf("line 1: header: %w", err)
	}
	for _, name := range columns {
		if !slices.Contains(table.Header, name) {
			return fmt.Errorf("line %d: no column %s; the columns must include %s", table.HeaderLine, name, strings.Join(columns, ","))
		}
	}
	for range maxRows + 1 {
		cells, line, err := table.Read()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case len(cells) != len(table.Header):
			return fmt.Errorf("line %d: %d fields, but the header has %d", line, len(cells), len(table.Header))
		}
		row := Row{Header: table.Header, cells: cells}
		if err := visit(&row); err != nil || row.err != nil {
			return fmt.Errorf("line %d: %w", line, cmp.Or(row.err, err))
		}
	}
	return fmt.Errorf("more than %d rows", maxRows)
}

// Text returns a cell as it is. The row is rejected unless the cell is UTF-8.
func (r *Row) Text(column string) string {
	cell := r.cells[slices.Index(r.Header, column)]
	if err := CheckCell(cell); err != nil && r.err == nil {
		r.err = fmt.Errorf("%s %w", column, err)
	}
	return cell
}

// Require rejects the row unless ok; want describes a valid cell.
func (r *Row) Require(ok bool, column, want string) {
	if !ok && r.err == nil {
		r.err = fmt.Errorf("%s: %.60q is not %s", column, r.Text(column), want)
	}
}

// Number parses a finite, non-negative number.
func (r *Row) Number(column string) float64 {
	v, err := strconv.ParseFloat(r.Text(column), 64)
	if r.Require(err == nil && v >= 0 && !math.IsInf(v, 0), column, "a non-negative number"); r.err != nil {
		return 0
	}
	return v
}

// Int parses an integer.
func (r *Row) Int(column string) int {
	v, err := strconv.Atoi(r.Text(column))
	r.Require(err == nil, column, "an integer")
	return v
}

// Ints parses integers separated by spaces.
func (r *Row) Ints(column string) (list []int) {
	for field := range strings.FieldsSeq(r.Text(column)) {
		v, err := strconv.Atoi(field)
		r.Require(err == nil, column, "a list of integers")
		list = append(list, v)
	}
	return list
}
