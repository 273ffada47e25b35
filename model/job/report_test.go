package job

import (
	"testing"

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
