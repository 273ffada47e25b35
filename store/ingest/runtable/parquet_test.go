package runtable_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/karasu-project/karasu/store/ingest/runtable"
)

type shortRow struct {
	Job     string  `parquet:"job"`
	Nodes   int64   `parquet:"nodes"`
	Seconds float64 `parquet:"runtime_s"`
}

func parquetOf[Row any](t *testing.T, rows []Row, options ...parquet.WriterOption) string {
	t.Helper()
	var file bytes.Buffer
	if err := parquet.Write(&file, rows, options...); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func TestParquetPageMustMatchItsChecksum(t *testing.T) {
	stored := func(seconds float64) string {
		return string(binary.LittleEndian.AppendUint64(nil, math.Float64bits(seconds)))
	}
	intact := parquetOf(t, []shortRow{{"etl", 2, 900}, {"etl", 4, 500}, {"etl", 8, 300}})
	if report, err := collect(t, intact, withDefaults(runtable.Options{})); err != nil || len(report.Runs) != 3 {
		t.Fatalf("the intact file gave %+v, %v", report, err)
	}
	changed := strings.Replace(intact, stored(500), stored(250), 1) // they differ in one bit
	if _, err := collect(t, changed, withDefaults(runtable.Options{})); !errors.Is(err, runtable.ErrDamaged) || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("got %v, want a damaged page", err)
	}
}

func TestParquetWithManyRowGroups(t *testing.T) {
	type wideRow struct {
		shortRow
		A, B, C, D, E, F, G, H, I, J, K, L, M int64
	}
	rows := make([]wideRow, 8000)
	for i := range rows {
		rows[i].shortRow = shortRow{"etl", 2, 900 + float64(i)}
	}
	report, err := collect(t, parquetOf(t, rows, parquet.MaxRowsPerRowGroup(1)), withDefaults(runtable.Options{}))
	if err != nil {
		t.Fatal(err)
	}
	if runs := report.Runs; len(runs) != len(rows) || runs[len(runs)-1].RuntimeSeconds != 8899 {
		t.Errorf("got %d runs, want %d, of which the last takes 8899 s", len(runs), len(rows))
	}
}

func TestIntactParquetBeyondALimitIsTooLarge(t *testing.T) {
	for limit, file := range map[string]string{
		"footer is longer": parquetOf(t, []shortRow{{"etl", 2, 900}}, parquet.KeyValueMetadata("notes", strings.Repeat("x", 32<<20))),
		"value is longer":  parquetOf(t, []shortRow{{strings.Repeat("x", runtable.MaxLine+1), 2, 900}}),
	} {
		_, err := collect(t, file, withDefaults(runtable.Options{}))
		if !errors.Is(err, runtable.ErrTooLarge) || errors.Is(err, runtable.ErrDamaged) || !strings.Contains(err.Error(), limit) {
			t.Errorf("got %v, want too large because the %s", err, limit)
		}
	}
}
