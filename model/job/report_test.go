package job

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

func TestNoImportedRunIsTheRunOfAShortTrial(t *testing.T) {
	imported := model.Run{Outcome: model.OK, RuntimeSeconds: 600}
	reported := imported
	if !SameRun(&reported, &imported) {
		t.Fatal("equal runs do not match")
	}
	reported.Timing = model.TimingExtrapolated
	if SameRun(&reported, &imported) {
		t.Error("an extrapolated runtime matches a real run")
	}
}

func TestAnUndatedRunMatchesOnlyItsOwnRoundedRuntime(t *testing.T) {
	for _, c := range []struct {
		reported, imported float64
		want               bool
	}{{40.4, 40, true}, {40.7, 40, true}, {40.2, 41, true}, {40, 41, false}, {17, 16, false}} {
		reported, imported := model.Run{Outcome: model.OK, RuntimeSeconds: c.reported}, model.Run{Outcome: model.OK, RuntimeSeconds: c.imported}
		if got := SameRun(&reported, &imported); got != c.want {
			t.Errorf("a report of %g s and a row of %g s: got %t", c.reported, c.imported, got)
		}
	}
}

func TestNoUndatedRunReplacesATrialThatASearchHasTimed(t *testing.T) {
	imported := model.Run{Outcome: model.OK, RuntimeSeconds: 600}
	reported := imported
	reported.Timing = model.TimingUnstated
	if SameRun(&reported, &imported) {
		t.Error("a row with the trial's runtime is taken for that trial")
	}
}

func TestNoProductionRunIsATrialThatASearchHasTimed(t *testing.T) {
	start := time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	production := model.Run{Outcome: model.OK, RuntimeSeconds: 600, Start: start, Origin: ProductionOrigin + "1"}
	for delay := time.Minute; delay < sameWeek; delay *= 2 {
		for _, timing := range []model.Timing{model.TimingMeasured, model.TimingStated, model.TimingUnstated} {
			reported := model.Run{Outcome: model.OK, RuntimeSeconds: 600, Start: start.Add(delay), Timing: timing}
			isByHand := timing == model.TimingMeasured
			if got := SameRun(&reported, &production); got != isByHand {
				t.Errorf("a report with the timing %s after %s: got %t", timing, delay, got)
			}
		}
	}
}
