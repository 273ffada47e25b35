package units_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

func accepts[T comparable](t *testing.T, parse func(string) (T, error), want T, forms ...string) {
	t.Helper()
	for _, s := range forms {
		if got, err := parse(s); err != nil || got != want {
			t.Errorf("%q = %v, %v; want %v", s, got, err, want)
		}
	}
}

func rejects[T any](t *testing.T, parse func(string) (T, error), ambiguous bool, forms ...string) {
	t.Helper()
	for _, s := range forms {
		if got, err := parse(s); err == nil || errors.Is(err, units.ErrAmbiguous) != ambiguous {
			t.Errorf("%q = %v, %v; want an error, ambiguous = %t", s, got, err, ambiguous)
		}
	}
}

func TestNumbers(t *testing.T) {
	accepts(t, units.ParseNumber, 1234.5, "1234.5", "1234,5", "1,234.5", "1.234,5", "1\u00a0234,5", "1'234.5", "1,2345E+03", "１２３４.５")
	accepts(t, units.Locale{Decimal: units.DecimalComma}.Number, 1812, "1.812", "1812,000")
	accepts(t, units.Locale{Decimal: units.DecimalPoint}.Number, 1812, "1,812")
	accepts(t, units.Locale{Decimal: units.DecimalUnknown}.Number, 0.812, "0.812", "0,812")
	rejects(t, units.Locale{Decimal: units.DecimalUnknown}.Number, true, "1.812", "1,812")
	rejects(t, units.ParseNumber, false, "", ".", "1,2,3", "1 5", "1.2.3", "10⁹", strings.Repeat("1", 600))
}

func TestDurations(t *testing.T) {
	accepts(t, units.ParseSeconds, 5400, "5400", "1h30m", "1h 30m", "90 min", "90 Min.", "1,5 h", "5400 sec", "5400000ms", "1h.5h",
		"1:30:00", "01:30:00.000", "0 days 01:30:00", "0-01:30:00", "PT1H30M", "P0DT1H30M0S", "1hrs, 30mins, 0sec",
		"1 hour and 30 minutes", "INTERVAL '0 01:30:00' DAY TO SECOND", "5400000000µs")
	accepts(t, units.ParseSeconds, 90000, "1 day, 1:00:00", "25:00:00", "1d1h")
	accepts(t, units.ParseDuration, -time.Minute, "-1m")
	rejects(t, units.ParseSeconds, true, "1:30", "1,812 s")
	rejects(t, units.ParseDuration, false, "", "PT", "P1M", "1h30", "1:75:00", "3 months", "-1 days +23:00:00", "NaN", "1e30")
}

func TestSizes(t *testing.T) {
	accepts(t, units.ParseBytes, 1.5e9, "1,5GB", "1.5 G", "1,500MB", "1.5e9", "1,500,000,000 bytes", "1.5 gigabytes")
	accepts(t, units.ParseBytes, 20<<30, "20Gi", "20 GiB", "20gib")
	accepts(t, units.ParseBytes, 4.1e9, "4.1GB")
	rejects(t, units.ParseBytes, false, "", "GB", "-1", "1,5,0GB", "10 lb", "1 Gbit", "NaN")
}

func TestTimes(t *testing.T) {
	noon := time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	accepts(t, units.ParseTime, noon, "2026-03-04T12:00:00.000GMT", "2026-03-04 12:00:00+00", "2026-03-04 12:00:00 UTC",
		"2026-03-04T13:00:00.000+0100", "2026/03/04 12:00:00", "04.03.2026 12:00", "Mar 4, 2026, 12:00 PM", "2026-03-04T12:00",
		"Wed Mar  4 13:00:00 CET 2026", "Wed, 04 Mar 2026 08:30:00 -0330", "2026-03-04 12:00:00,000", "20260304T120000Z",
		"2026-03-04T13:00+01:00[Europe/Berlin]", "2026-03-04 12:00:00 +0000 UTC", "20260304120000",
		"1772625600", "1772625600.0", "1.7726256e+12", "1772625600000000", "1772625600000000000")
	china := units.Locale{DateOrder: units.MonthFirst, Zone: time.FixedZone("CST", 8*3600)}
	accepts(t, china.Time, noon, "3/4/2026 8:00 pm", "2026-03-04 20:00:00 CST", "2026-03-04 12:00:00Z")
	rejects(t, units.ParseTime, true, "03/04/2026", "2026-03-04 12:00:00 CST")
	rejects(t, units.ParseTime, false, "", "46085.5", "2026-02-30", "2026-03-04 25:00")
}

func TestOutcomes(t *testing.T) {
	accepts(t, units.ParseOutcome, model.OK, "OK", "COMPLETE", "Done")
	accepts(t, units.ParseOutcome, model.Failed, "CANCELLED", "canceled", "CANCELLED by 1000", "OOMKilled")
	accepts(t, units.ParseOutcome, model.Timeout, "TIMEDOUT", "timed out")
	rejects(t, units.ParseOutcome, false, "", "RUNNING", "0")
}

// FuzzDuration checks that everything Go's parser accepts keeps its meaning, and that no
// parser's message spans lines.
func FuzzDuration(f *testing.F) {
	for _, s := range []string{"1h30m", "-.5s", "1.s", "1,5GB", "4 Mar 2026 1:00 PM +01"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, err := units.ParseDuration(s)
		if want, goErr := time.ParseDuration(s); goErr == nil && len(s) < 100 && want.Abs() < 1e4*time.Hour && (err != nil || (got-want).Abs() > time.Microsecond) {
			t.Errorf("%q = %v, %v; want %v", s, got, err, want)
		}
		_, sizeErr := units.ParseBytes(s)
		_, timeErr := units.ParseTime(s)
		for _, err := range []error{err, sizeErr, timeErr} {
			if err != nil && strings.Contains(err.Error(), "\n") {
				t.Errorf("%q: %q", s, err)
			}
		}
	})
}

func TestFormatMemory(t *testing.T) {
	const gib = 1 << 30
	for bytes, want := range map[float64]string{
		0: "0 B", 512 << 20: "512 MiB", gib - 1: "1 GiB", 3.75 * gib: "3.75 GiB", 8 * gib: "8 GiB",
		30.52 * gib: "30.5 GiB", 384 * gib: "384 GiB", 1900 * gib: "1900 GiB",
	} {
		if got := units.FormatMemory(bytes); got != want {
			t.Errorf("%g bytes: %q, want %q", bytes, got, want)
		}
	}
}
