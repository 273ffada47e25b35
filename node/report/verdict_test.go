package report_test

import (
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

func TestAppliedCheckpointsAreNotCalledWorthless(t *testing.T) {
	if got := report.CheckpointVerdict(false, report.HasCheckpointCode); !strings.HasPrefix(got, "Nothing to add: ") {
		t.Error(got)
	}
}
