package catalog

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
)

// Columns of a CSV file and keys of a TOML file.
const (
	fieldCloud     = "cloud"
	fieldName      = "machine_type"
	fieldVCPUs     = "vcpus"
	fieldMemory    = "memory_gib"
	fieldGPUs      = "gpus"
	fieldGPUModel  = "gpu_model"
	fieldPrice     = "usd_per_hour"
	fieldPriceDate = "price_date"
	fieldIdle      = "idle_watts"
	fieldFull      = "full_watts"
	fieldPublic    = "public"
)

// fields returns all columns, in the order that messages name them.
func fields() []string {
	return []string{fieldCloud, fieldName, fieldVCPUs, fieldMemory, fieldGPUs, fieldGPUModel, fieldPrice, fieldPriceDate, fieldIdle, fieldFull, fieldPublic}
}

// parseCSV reads rows under a header. Lines that start with # are comments, an
// empty field says nothing. Columns may stand in any order; cloud and
// machine_type must be there.
func parseCSV(name string, in io.Reader) ([]row, error) {
	r, err := delimited.Open(in, delimited.Options{Comment: '#', Known: func(cell string) bool { return fieldNamed(cell) != "" }})
	if errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: is empty; the first line must name the columns: %s", name, strings.Join(fields(), ","))
	}
	if err != nil {
		return nil, csvError(name, err)
	}
	header, line := r.Header, r.HeaderLine
	columns := make([]string, len(header))
	for i, h := range header {
		if slices.Contains([]string{"", "comment", "note", "remark", "description"}, strings.TrimSuffix(delimited.Key(h), "s")) {
			continue // free text, a trailing separator, or the index of a data frame
		}
		if columns[i] = fieldNamed(h); columns[i] == "" {
			return nil, fmt.Errorf("%s:%d: unknown column %q (known: %s)", name, line, model.Clip(h), strings.Join(fields(), ", "))
		}
		if slices.Contains(columns[:i], columns[i]) {
			return nil, fmt.Errorf("%s:%d: column %s appears twice", name, line, columns[i])
		}
	}
	for _, needed := range []string{fieldCloud, fieldName} {
		if !slices.Contains(columns, needed) {
			return nil, fmt.Errorf("%s:%d: column %s is missing", name, line, needed)
		}
	}
	return parseRecords(name, r, columns)
}

// fieldNamed returns the field that a header cell names, such as "Memory (GiB)", or "".
func fieldNamed(cell string) string {
	key := delimited.Key(cell)
	for _, field := range fields() {
		if delimited.Key(field) == key {
			return field
		}
	}
	return ""
}

func parseRecords(name string, r *delimited.Reader, columns []string) ([]row, error) {
	var rows []row
	for {
		record, line, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return nil, csvError(name, err)
		}
		if len(record) != len(columns) {
			return nil, fmt.Errorf("%s:%d: %w", name, line, csv.ErrFieldCount)
		}
		parsed, err := parseRecord(name, line, r.Separator, columns, record)
		if err != nil {
			return nil, err
		}
		rows = append(rows, parsed)
	}
}

func csvError(name string, err error) error {
	var p *csv.ParseError
	if errors.As(err, &p) {
		return fmt.Errorf("%s:%d: %w", name, p.Line, p.Err)
	}
	return fmt.Errorf("%s: %w", name, err)
}

func parseRecord(name string, line int, separator rune, columns, record []string) (row, error) {
	r := row{where: func(string) string { return fmt.Sprintf("%s:%d", name, line) }}
	numbers := map[string]**float64{fieldVCPUs: &r.vcpus, fieldMemory: &r.memory, fieldGPUs: &r.gpus, fieldPrice: &r.price, fieldIdle: &r.idle, fieldFull: &r.full}
	for i, field := range columns {
		if field == "" {
			continue
		}
		v := strings.TrimSpace(record[i])
		if err := delimited.CheckCell(v); err != nil {
			return r, r.fieldError(field, "%v", err)
		}
		switch {
		case v == "" && (field == fieldCloud || field == fieldName):
			return r, r.fieldError(field, "is missing")
		case field == fieldCloud:
			r.cloud = v
		case field == fieldName:
			r.name = strings.Clone(v)
		case units.IsNull(v):
		case field == fieldGPUModel:
			r.gpuModel = v
		case field == fieldPublic:
			isPublic, err := parseYesOrNo(v)
			if err != nil {
				return r, r.fieldError(field, "%v", err)
			}
			r.public = isPublic
		case field == fieldPriceDate:
			d, err := time.Parse(time.DateOnly, v) // much faster, for the built-in tables
			if err != nil {
				d, err = units.ParseTime(v)
			}
			if err != nil {
				return r, r.fieldError(field, "%v", err)
			}
			r.priceDate = &d
		default:
			n, err := parseQuantity(field, v, separator)
			if err != nil {
				return r, r.fieldError(field, "%v", err)
			}
			*numbers[field] = &n
		}
	}
	return r, nil
}

// parseQuantity parses a number that may carry its field's unit.
func parseQuantity(field, v string, separator rune) (float64, error) {
	var locale units.Locale
	switch {
	case separator != ';':
	case field != fieldPrice:
		locale.Decimal = units.DecimalUnknown // 1.024 GiB
	case strings.Contains(v, ","):
		locale.Decimal = units.DecimalComma // 1,008 is about one dollar, not a thousand
	}
	switch field {
	case fieldPrice:
		v = strings.Trim(strings.TrimSuffix(v, "USD"), "$ ")
	case fieldIdle, fieldFull:
		v = strings.TrimSuffix(v, "W")
	}
	n, err := locale.Number(v)
	if err != nil && field == fieldMemory {
		n, err = locale.Bytes(v)
		n /= 1 << 30
	}
	return n, err
}
