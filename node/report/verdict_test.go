package report_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnExtraCostHasARangeOfCosts(t *testing.T) {
	got := report.SavingsHeadline(&karasuv1.RealisedSavings{Runs: 9, SavedUsd: -3, MarginUsd: 1})
	if !strings.HasPrefix(got, "Tuning has cost $3.00 extra") || !strings.HasSuffix(got, "range is $2.00 to $4.00.") {
		t.Error(got)
	}
}

func TestAnExtraCostOfFewRunsSaysWhatItLeavesOut(t *testing.T) {
	for unpriced, want := range map[uint32]int{2: 0, 57: 2} {
		s := &karasuv1.RealisedSavings{Runs: 60, UnpricedRuns: unpriced, SavedUsd: -60}
		var w bytes.Buffer
		report.PrintTunings(&w, &karasuv1.ListTuningsResponse{Total: s, Tunings: []*karasuv1.TuningStatus{{Job: "orders", Savings: s}}})
		if strings.Count(w.String(), "may have saved more") != want {
			t.Errorf("with %d runs of unknown cost:\n%s", unpriced, &w)
		}
	}
}

func TestAppliedCheckpointsAreNotCalledWorthless(t *testing.T) {
	if got := report.CheckpointVerdict(false, report.HasCheckpointCode); !strings.HasPrefix(got, "Nothing to add: ") {
		t.Error(got)
	}
}
