package calendar_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/calendar"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

var (
	firstDay = time.Date(2026, time.January, 5, 0, 0, 0, 0, time.UTC)
	size     = model.Configuration{MachineType: "m5.xlarge", ScaleOut: 8}
)

// schedule returns noisy runs of 1,000 s at some hours of each day, after change has edited each.
func schedule(days int, hours []int, change func(*history.Run)) history.History {
	random := rand.New(rand.NewPCG(1, 2))
	h := history.History{Baseline: size}
	for day := range days {
		for _, hour := range hours {
			r := &history.Run{Run: model.Run{
				Configuration: size, Outcome: model.OK, Start: firstDay.AddDate(0, 0, day).Add(time.Duration(hour) * time.Hour),
				RuntimeSeconds: 1000 * math.Exp(0.05*random.NormFloat64()),
			}}
			change(r)
			h.Runs = append(h.Runs, r)
		}
	}
	return h
}

func lose(r *history.Run, seconds float64) {
	r.Outcome, r.Lost, r.RuntimeSeconds = model.Failed, true, seconds
}

func at(month time.Month, day, hour int) time.Time {
	return time.Date(2026, month, day, hour, 0, 0, 0, time.UTC)
}

func TestNightsDaysAndWeeklyPeaksAreSeparated(t *testing.T) {
	h := schedule(70, []int{3, 15}, func(r *history.Run) {
		if r.Start.Hour() == 3 {
			r.RuntimeSeconds *= 0.5
		}
		if r.Start.Weekday() == time.Friday {
			r.RuntimeSeconds *= 4
		}
		// With a run missing, either time of day can be the majority of its week.
		if r.Start.YearDay()%9 == r.Start.Hour()%9 {
			r.Verdict = history.Excused
		}
	})
	for all, n := h.Runs, 60; n <= len(all); n++ {
		h.Runs = all[:n]
		c := calendar.Of(h)
		night, day, friday := c.Expect(at(time.April, 14, 3)), c.Expect(at(time.April, 14, 15)), c.Expect(at(time.April, 17, 15))
		if night != history.Quiet || day != history.Ordinary || friday != history.Peak {
			t.Fatalf("after %d runs, a night has class %d, a day %d and a Friday %d; peaks: %q", n, night, day, friday, c.Peaks())
		}
		for _, r := range h.Runs {
			fridayNight := r.Start.Weekday() == time.Friday && r.Start.Hour() == 3
			if class := c.ClassOf(r); fridayNight != (class == history.QuietPeak) {
				t.Fatalf("after %d runs, the run of %s has class %d", n, r.Start, class)
			}
		}
	}
}

func TestANightThatStaysLightBeforeAPeakIsQuiet(t *testing.T) {
	c := calendar.Of(schedule(42, []int{3, 15}, func(r *history.Run) {
		switch {
		case r.Start.Hour() == 3:
			r.RuntimeSeconds *= 0.3
		case r.Start.Weekday() == time.Wednesday:
			r.RuntimeSeconds *= 4
		}
	}))
	if night, day := c.Expect(at(time.April, 15, 3)), c.Expect(at(time.April, 15, 15)); night != history.Quiet || day != history.Peak {
		t.Errorf("on a Wednesday, the night has class %d, and the day %d", night, day)
	}
}

func TestASlightlyLightDayDoesNotGetTheSizeForNights(t *testing.T) {
	c := calendar.Of(schedule(42, []int{3, 15}, func(r *history.Run) {
		switch {
		case r.Start.Hour() == 3:
			r.RuntimeSeconds *= 0.3
		case r.Start.Weekday() == time.Wednesday:
			r.RuntimeSeconds *= 0.7
		case r.Start.Weekday() == time.Sunday:
			r.RuntimeSeconds *= 0.3
		}
	}))
	wednesday, sunday := c.Expect(at(time.April, 15, 15)), c.Expect(at(time.April, 19, 15))
	if wednesday != history.Ordinary || sunday != history.Quiet {
		t.Errorf("a Wednesday has class %d, and a Sunday %d", wednesday, sunday)
	}
}

func TestPeaksAreFound(t *testing.T) {
	monthEnd := func(r *history.Run) bool { return r.Start.AddDate(0, 0, 1).Day() == 1 }
	for _, c := range []struct {
		name, want string
		change     func(*history.Run)
	}{
		{"month ends beside a weekday", "on Wednesdays and at month ends", func(r *history.Run) {
			if monthEnd(r) || r.Start.Weekday() == time.Wednesday {
				r.RuntimeSeconds *= 4
			}
		}},
		// The last days of January and February 2026 are Saturdays.
		{"month ends that fall on that weekday", "on Saturdays and at month ends", func(r *history.Run) {
			if monthEnd(r) || r.Start.Weekday() == time.Saturday {
				r.RuntimeSeconds *= 4
			}
		}},
		{"month ends that fail after a long time", "at month ends", func(r *history.Run) {
			if monthEnd(r) {
				r.Outcome, r.RuntimeSeconds = model.Failed, 3000
			}
		}},
		{"month ends that are lost at once", "at month ends", func(r *history.Run) {
			if monthEnd(r) {
				lose(r, 200)
			}
		}},
		{"losses without a pattern", "", func(r *history.Run) {
			if r.Start.YearDay()%23 == 0 {
				lose(r, 200)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := calendar.Of(schedule(96, []int{2}, c.change)).Peaks(); got != c.want {
				t.Errorf("peaks are %q, want %q", got, c.want)
			}
		})
	}
}

// Runs that have left the ledger no longer say how much slower their size is than the baseline.
func TestQuietHoursOutlastTheLedger(t *testing.T) {
	forgotten := firstDay.AddDate(0, 0, 40)
	h := schedule(70, []int{3, 15}, func(r *history.Run) {
		if r.Start.Hour() != 3 {
			return
		}
		r.Configuration.ScaleOut = 2
		if r.Start.After(forgotten) {
			r.Chosen, r.Class, r.Expected.Slowdown = true, history.Quiet, 3.5
		}
	})
	c := calendar.Of(h)
	for _, r := range h.Runs {
		if class := c.ClassOf(r); (r.Start.Hour() == 3) != (class == history.Quiet) {
			t.Fatalf("the run of %s has class %d", r.Start, class)
		}
	}
}

// A job that runs around the clock has no free hour at which its day could begin.
func TestARunJustBeforeAPeaksDayIsSizedForThePeak(t *testing.T) {
	c := calendar.Of(schedule(35, []int{0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22}, func(r *history.Run) {
		if r.Start.Weekday() == time.Friday {
			r.RuntimeSeconds *= 4
		}
	}))
	if early, thursday := c.Expect(at(time.February, 12, 23)), c.Expect(at(time.February, 12, 12)); early != history.Peak || thursday != history.Ordinary {
		t.Errorf("an hour before Friday has class %d, and noon on Thursday %d", early, thursday)
	}
}

// Without a log or an input size, a run on too small a size is as slow as a peak.
func TestALateRunOnTheQuietSizeIsNoEvidenceForPeaks(t *testing.T) {
	h := schedule(35, []int{3}, func(r *history.Run) {
		if r.Start.Weekday() == time.Sunday {
			r.RuntimeSeconds *= 4
		}
	})
	last := h.Runs[len(h.Runs)-1]
	last.Configuration.ScaleOut = 2
	last.Tuning = history.Tuning{Chosen: true, Late: true, Class: history.Quiet, Expected: history.Expectation{Slowdown: 1}}
	if class := calendar.Of(h).ClassOf(last); class != history.Quiet {
		t.Errorf("the run has class %d", class)
	}
	for _, r := range h.Runs {
		r.Workload.InputBytes = 1e8 * r.RuntimeSeconds
	}
	if class := calendar.Of(h).ClassOf(last); class != history.Peak {
		t.Errorf("with the input of a peak, the run has class %d", class)
	}
}

// The ledger no longer says that these runs were late, or which of them were sized for a peak.
func TestArchivedRunsVouchForNoSize(t *testing.T) {
	archivedUntil := firstDay.AddDate(0, 0, 14)
	c := calendar.Of(schedule(42, []int{3}, func(r *history.Run) {
		if r.Start.Weekday() == time.Friday {
			r.RuntimeSeconds *= 4
		}
		if r.Archived = r.Start.Before(archivedUntil); r.Archived && r.Start.Weekday() != time.Monday {
			r.Configuration.ScaleOut = 2
		}
	}))
	for class, want := range map[history.Class]int{history.Ordinary: 26, history.Peak: 4} {
		runs := c.History(class).Runs
		if len(runs) != want || slices.ContainsFunc(runs, func(r *history.Run) bool { return r.Configuration != size }) {
			t.Errorf("class %d has %d runs, want the %d on the baseline", class, len(runs), want)
		}
	}
}

// A larger size hides more of a peak's work behind the job's fixed time. A job returns to its baseline for
// weeks when it is suspended or its settings are edited.
func TestPeaksOutlastAReturnToTheBaseline(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		weekday := time.Weekday(random.IntN(7))
		onBaseline, onTunedSize := 1.6+random.Float64()/2, 3+2*random.Float64()
		returned := firstDay.AddDate(0, 0, 21+random.IntN(42))
		h := schedule(91, []int{3}, func(r *history.Run) {
			load := onBaseline
			if r.Start.Before(returned) {
				load = onTunedSize
				r.Configuration.ScaleOut = 2
				r.Chosen, r.Expected.Slowdown = true, 1.5
				r.RuntimeSeconds *= r.Expected.Slowdown
			}
			if r.Start.Weekday() == weekday {
				r.Class = history.Peak
				r.RuntimeSeconds *= load
			}
		})
		c := calendar.Of(h)
		if got, want := c.Peaks(), "on "+weekday.String()+"s"; got != want {
			t.Errorf("seed %d: peaks are %q, want %q", seed, got, want)
		}
		if i := slices.IndexFunc(h.Runs, func(r *history.Run) bool { return c.ClassOf(r) != r.Class }); i >= 0 {
			t.Errorf("seed %d: run %d has class %d, want %d", seed, i, c.ClassOf(h.Runs[i]), h.Runs[i].Class)
		}
	}
}

func TestAHeavyPeakDoesNotHideALighterOne(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 1))
		loads := map[time.Weekday]float64{time.Monday: 3 + 3*random.Float64(), time.Thursday: 1.4 + random.Float64()/2}
		h := schedule(91, []int{3}, func(r *history.Run) {
			if load, isPeak := loads[r.Start.Weekday()]; isPeak {
				r.Class = history.Peak
				r.RuntimeSeconds *= load
			}
		})
		if peaks := calendar.Of(h).Peaks(); !strings.Contains(peaks, "Mondays") || !strings.Contains(peaks, "Thursdays") {
			t.Errorf("with the loads %v, the peaks are %q", loads, peaks)
		}
	}
}
