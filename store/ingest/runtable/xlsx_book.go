package runtable

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/stream"
)

// Workbooks (ECMA-376) are read with the standard library: only cell values are needed, and
// every part is checked against a limit before it is inflated.
const (
	maxSheetColumns = 16384 // as in Excel
	maxSheetBytes   = 2 << 30
	maxStringsBytes = 64 << 20
	// maxPartBytes bounds the archive's directory, the sheet list and the styles.
	maxPartBytes = 8 << 20
)

// numberStyle is what a cell's format says about its number.
type numberStyle uint8

const (
	styleGeneral numberStyle = iota
	styleInteger
	stylePercent
	styleTime // a date, time of day or duration, in days
)

type sheet struct{ name, part string }

// workbook holds what the sheets of an .xlsx file share.
type workbook struct {
	archive *zip.Reader
	sheets  []sheet // visible ones first
	styles  []numberStyle
	epoch   time.Time
	// Shared string i is text[ends[i]:ends[i+1]].
	text strings.Builder
	ends []uint32
}

// directoryReader bounds what archive/zip reads, and so allocates, for the directory.
type directoryReader struct {
	io.ReaderAt
	read   int
	opened bool
}

func (d *directoryReader) ReadAt(p []byte, offset int64) (int, error) {
	if d.read += len(p); !d.opened && d.read > maxPartBytes {
		return 0, fmt.Errorf("%w: the archive has too many entries", ErrTooLarge)
	}
	return d.ReaderAt.ReadAt(p, offset)
}

func openWorkbook(file io.ReaderAt, size int64) (*workbook, error) {
	bounded := &directoryReader{ReaderAt: file}
	archive, err := zip.NewReader(bounded, size)
	if err != nil {
		return nil, err
	}
	bounded.opened = true
	b := &workbook{archive: archive, epoch: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC), ends: []uint32{0}}
	if err := b.readSheets(); err != nil {
		return nil, err
	}
	for _, read := range []func() error{b.readStyles, b.readStrings} {
		if err := read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return b, nil
}

// xmlPart streams one file of the archive.
type xmlPart struct {
	io.Closer
	budget  stream.Budget
	decoder *xml.Decoder
}

func (b *workbook) open(name string, limit uint64) (*xmlPart, error) {
	i := slices.IndexFunc(b.archive.File, func(f *zip.File) bool { return strings.EqualFold(f.Name, name) })
	if i < 0 {
		return nil, fmt.Errorf("%q: %w", name, fs.ErrNotExist)
	}
	if b.archive.File[i].UncompressedSize64 > limit { // archive/zip enforces the declared size
		return nil, fmt.Errorf("%w: %q is above %d MiB; save the sheet as CSV", ErrTooLarge, name, limit>>20)
	}
	r, err := b.archive.File[i].Open()
	if err != nil {
		return nil, err
	}
	p := &xmlPart{Closer: r, budget: stream.Budget{R: r, Err: errLongRecord}}
	p.decoder = xml.NewDecoder(&p.budget)
	return p, nil
}

// element returns the next start tag and renews the budget for its content. Raw tokens keep
// no stack, so nesting costs no memory.
func (p *xmlPart) element() (xml.StartElement, error) {
	p.budget.Left = MaxLine
	for {
		token, err := p.decoder.RawToken()
		if e, ok := token.(xml.StartElement); ok || err != nil {
			return e, err
		}
	}
}

// escapedCharacter is how workbooks write characters that XML lacks.
var escapedCharacter = lazyregexp.New(`_x[0-9A-F]{4}_`)

// content reads the value of a cell or shared string up to its end tag, without phonetic hints.
func (p *xmlPart) content(end string) (text string, formula bool, err error) {
	var value []byte
	inValue, phonetic := false, false
	for {
		token, err := p.token()
		if err != nil {
			return "", false, err
		}
		switch e := token.(type) {
		case xml.StartElement:
			name := e.Name.Local
			inValue, phonetic, formula = name == "v" || name == "t", phonetic || name == "rPh", formula || name == "f"
		case xml.CharData:
			if inValue && !phonetic {
				value = append(value, e...)
			}
		case xml.EndElement:
			if inValue = false; e.Name.Local == end {
				return unescapeCharacters(string(value)), formula, nil
			}
		}
	}
}

// token reads inside an element, where the part must not end.
func (p *xmlPart) token() (xml.Token, error) {
	token, err := p.decoder.RawToken()
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return token, err
}

func unescapeCharacters(s string) string {
	if !strings.Contains(s, "_x") {
		return s
	}
	return escapedCharacter.ReplaceAllStringFunc(s, func(m string) string {
		code, _ := strconv.ParseUint(m[2:6], 16, 16) // four hex digits
		return string(rune(code))
	})
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// each calls visit for the start tags of a part.
func (b *workbook) each(name string, limit uint64, visit func(*xmlPart, xml.StartElement) error) error {
	p, err := b.open(name, limit)
	for err == nil {
		var e xml.StartElement
		if e, err = p.element(); err == nil {
			err = visit(p, e)
		}
	}
	if errors.Is(err, io.EOF) {
		return p.Close()
	}
	return err
}

func (b *workbook) readSheets() error {
	parts := map[string]string{}
	err := b.each("xl/_rels/workbook.xml.rels", maxPartBytes, func(_ *xmlPart, e xml.StartElement) error {
		target, absolute := strings.CutPrefix(attribute(e, "Target"), "/")
		if !absolute {
			target = path.Join("xl", target)
		}
		parts[attribute(e, "Id")] = target
		return nil
	})
	if err != nil {
		return err
	}
	var hidden []sheet
	err = b.each("xl/workbook.xml", maxPartBytes, func(_ *xmlPart, e xml.StartElement) error {
		s := sheet{attribute(e, "name"), parts[attribute(e, "id")]}
		switch mac := attribute(e, "date1904"); {
		case mac == "1" || mac == "true":
			b.epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
		case e.Name.Local != "sheet":
		case strings.HasSuffix(lower(attribute(e, "state")), "hidden"):
			hidden = append(hidden, s)
		default:
			b.sheets = append(b.sheets, s)
		}
		return nil
	})
	b.sheets = append(b.sheets, hidden...)
	return err
}

func (b *workbook) readStrings() error {
	return b.each("xl/sharedStrings.xml", maxStringsBytes, func(p *xmlPart, e xml.StartElement) error {
		if e.Name.Local != "si" {
			return nil
		}
		text, _, err := p.content("si")
		b.text.WriteString(text)
		b.ends = append(b.ends, uint32(b.text.Len()))
		return err
	})
}

func (b *workbook) readStyles() error {
	custom, ofCells := map[string]numberStyle{}, false
	return b.each("xl/styles.xml", maxPartBytes, func(_ *xmlPart, e xml.StartElement) error {
		switch id := attribute(e, "numFmtId"); e.Name.Local {
		case "numFmt":
			custom[id] = customStyle(attribute(e, "formatCode"))
		case "cellXfs", "cellStyleXfs":
			ofCells = e.Name.Local == "cellXfs"
		case "xf":
			style, ok := custom[id]
			if !ok {
				style = builtinStyle(id)
			}
			if ofCells {
				b.styles = append(b.styles, style)
			}
		}
		return nil
	})
}

// builtinStyle follows ECMA-376 part 1, 18.8.30.
func builtinStyle(id string) numberStyle {
	switch n, _ := strconv.Atoi(id); { // no ID is the general format, 0
	case n == 1:
		return styleInteger
	case n == 9, n == 10:
		return stylePercent
	case n >= 14 && n <= 22, n >= 27 && n <= 36, n >= 45 && n <= 47, n >= 50 && n <= 58:
		return styleTime
	}
	return styleGeneral
}

// formatLiterals matches quoted text, escapes, colours and locales, but not [h], [mm] or [ss].
var formatLiterals = lazyregexp.New(`"[^"]*"|[\\_*].|\[[^\]]{3,}\]`)

func customStyle(code string) numberStyle {
	switch bare := strings.ToLower(formatLiterals.ReplaceAllString(code, "")); {
	case code == "0":
		return styleInteger
	case strings.Contains(bare, "%"):
		return stylePercent
	case strings.ContainsAny(bare, "ymdhs") && !strings.HasPrefix(bare, "0") && !strings.Contains(bare, "#"):
		return styleTime
	}
	return styleGeneral
}
