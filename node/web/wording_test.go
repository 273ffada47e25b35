package web

import (
	"math"
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestProse(t *testing.T) {
	for text, want := range map[string]string{
		"Use 16xm5.xlarge (trial).":                     "Use 16 × m5.xlarge (trial).",
		"Keep 1xexec-1c-1.5g, not 40xexec-4c-16g.":      "Keep 1 executor (1 core, 1.5 GiB), not 40 executors (4 cores, 16 GiB).",
		"within 1h0m0s (12m57s), 45.2s, 350ms or 0s":    "within 1 h (12 min 57 s), 45.2 s, 350 ms or 0 s",
		"set a deadline with --target.":                 "set a deadline.",
		`karasu run --baseline 8xc5.large --target 30m`: `karasu run --baseline 8xc5.large --target 30m`,
		"the job 24h took 1h0m0s":                       "the job 24h took 1 h",
		`"30m", etl-5m, 512m, 3x and memory=2m stay`:    `"30m", etl-5m, 512m, 3x and memory=2m stay`,
	} {
		if got := prose(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func formWith(text string) *form { return &form{values: url.Values{"f": {text}}} }

func TestAFormAcceptsTheDurationsThatThePagesWrite(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seconds := float64(rapid.IntRange(1, 900*3600).Draw(t, "seconds"))
		want := seconds
		if isInDays := seconds >= 100*3600; isInDays {
			want = 3600 * math.Round(seconds/3600)
		}
		if f := formWith(duration(seconds)); f.seconds("f") != want {
			t.Fatalf("%g seconds are written %q, and read as %g", seconds, duration(seconds), f.seconds("f"))
		}
	})
}

func FuzzForm(f *testing.F) {
	for _, text := range []string{"200", "1e3", "1,812", "２００", "+30", "200 GB", "30 min", "2 - 20", "NaN", "-5m", "0 GB", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_ = prose(text)
		isEmpty, hasNoUnit := strings.TrimSpace(text) == "", strings.Trim(text, "0123456789２０.,+ ") == ""
		for _, parse := range []func(*form, string) float64{(*form).bytes, (*form).seconds} {
			sent := formWith(text)
			amount := parse(sent, "f")
			if isUsable := amount > 0 && !math.IsInf(amount, 1); !isEmpty && isUsable == sent.IsRejected() || hasNoUnit && isUsable {
				t.Errorf("%q is %g, with the problems %v", text, amount, sent.problems)
			}
		}
	})
}

func TestATimeIsShownInEachFormOfTheAPI(t *testing.T) {
	for _, v := range []any{"2027-01-08T12:30:00Z", int64(1799411400000), 1799411400000.0} {
		if got := when(v); got != "2027-01-08 12:30" {
			t.Errorf("%v is shown as %q", v, got)
		}
	}
}
