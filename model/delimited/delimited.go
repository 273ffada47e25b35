// Package delimited opens CSV and similar text tables as spreadsheets, databases and Spark
// write them. It finds the separator and the header; [encoding/csv] does the parsing. Text is
// UTF-8, or UTF-16 with a byte order mark. Run tables and catalog files share it.
package delimited

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// MaxRecord bounds one record, in bytes.
	MaxRecord = 1 << 20
	// MaxTitleRows bounds the rows above the header.
	MaxTitleRows = 50
	// headSize is how much of a file is searched for the header, in bytes.
	headSize = 64 << 10
)

var (
	// ErrTooLong reports a record above [MaxRecord].
	ErrTooLong = errors.New("a record is longer than 1 MiB")
	// ErrEncoding reports a binary file or an unsupported encoding.
	ErrEncoding = errors.New("the file is not text in UTF-8 or UTF-16; save it as CSV UTF-8")
)

// Options of [Open].
type Options struct {
	// Known reports whether a cell is the name of a column; it identifies the header.
	Known func(cell string) bool
	// Comment starts lines that are skipped; 0 is none.
	Comment rune
	// OneName accepts a header with one known name, if no row has more and the next row is equally wide.
	OneName bool
}

// Reader reads the records below the header.
type Reader struct {
	Header []string
	// HeaderLine is the header's line number, from 1.
	HeaderLine int
	Separator  rune

	lines *lineFilter
	csv   *csv.Reader
}

// Open reads up to and including the header. An empty file is [io.EOF].
func Open(in io.Reader, o Options) (*Reader, error) {
	text := bufio.NewReaderSize(UTF8(in), headSize)
	head, err := text.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	titles, separator := sniff(head, o)
	r := &Reader{Separator: separator, lines: newLineFilter(text, separator, titles)}
	r.csv = newCSV(r.lines, separator)
	r.csv.Comment = o.Comment
	first, _, _ := bytes.Cut(head, []byte("\n"))
	if bytes.IndexByte(first, 0) >= 0 {
		return nil, ErrEncoding
	}
	header, line, err := r.Read()
	if err != nil {
		return nil, err
	}
	if !utf8.ValidString(strings.Join(header, ",")) {
		return nil, ErrEncoding
	}
	r.Header, r.HeaderLine = slices.Clone(header), line
	r.lines.fields = len(header)
	return r, nil
}

func newCSV(in io.Reader, separator rune) *csv.Reader {
	r := csv.NewReader(in)
	r.Comma, r.FieldsPerRecord, r.ReuseRecord = separator, -1, true
	r.TrimLeadingSpace = separator != '\t' // it would swallow empty fields
	return r
}

// Read returns the next record that is not blank, valid until the next call, and its line.
// Reading can continue after a [*csv.ParseError].
func (r *Reader) Read() (record []string, line int, err error) {
	for {
		r.lines.size = 0
		if record, err = r.csv.Read(); err != nil {
			return nil, 0, err
		}
		if fence := len(record) == 1 && strings.HasPrefix(record[0], "```"); fence || Blank(record) {
			continue
		}
		line, _ = r.csv.FieldPos(0)
		return record, line, nil
	}
}

// CheckCell refuses a cell that is not UTF-8, such as one in a legacy code page, which cannot be told from
// the others. Call it only for the cells that are used. The error's text follows the name of the cell.
func CheckCell(cell string) error {
	if utf8.ValidString(cell) {
		return nil
	}
	return fmt.Errorf("is not valid UTF-8: %.60q; save the file as CSV UTF-8", cell)
}

// Blank reports whether all cells are empty or white space.
func Blank(cells []string) bool {
	return !slices.ContainsFunc(cells, func(s string) bool { return strings.TrimSpace(s) != "" })
}

// sniff returns the number of lines above the header, and the separator.
func sniff(head []byte, o Options) (titles int, separator rune) {
	var scores, widths []int
	var separators []rune
	for len(head) > 0 && len(scores) <= MaxTitleRows {
		advance, line, _ := scanLine(head, true)
		best, width, separator := 0, 0, ','
		for _, s := range ",;\t|" {
			if !bytes.ContainsRune(line, s) || o.Comment != 0 && rune(line[0]) == o.Comment {
				continue
			}
			cells, _ := newCSV(bytes.NewReader(line), s).Read() // the cells before an error count
			if score := Score(cells, o.Known); score > best || score == best && len(cells) > width {
				best, width, separator = score, len(cells), s
			}
		}
		scores, separators, head = append(scores, best), append(separators, separator), head[advance:]
		widths = append(widths, width)
	}
	if len(scores) == 0 {
		return 0, ','
	}
	titles, found := HeaderRow(scores)
	for i := 0; o.OneName && !found && i+1 < len(scores); i++ {
		if scores[i] == 1 && widths[i] == widths[i+1] {
			titles, found = i, true
		}
	}
	return titles, separators[titles]
}

// Score counts the cells of a row that are known column names.
func Score(cells []string, known func(string) bool) int {
	n := 0
	for _, cell := range cells {
		if known(cell) {
			n++
		}
	}
	return n
}

// HeaderRow picks the header from the [Score] of each leading row: the first with at least two
// names and more than half as many as the best. Without one it returns 0 and false.
func HeaderRow(scores []int) (index int, found bool) {
	i := slices.IndexFunc(scores, func(n int) bool { return n >= 2 && 2*n > slices.Max(scores) })
	return max(i, 0), i >= 0
}

// Key reduces a column name to lower-case letters, digits and %, so that "Machine Type",
// "machineType" and "machine_type" are equal.
func Key(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '%' {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}
