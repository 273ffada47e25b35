package report

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestDoubtsAreWordedFromTheirValues also gives each doubt as a daemon up to 0.14.0 sends it.
func TestDoubtsAreWordedFromTheirValues(t *testing.T) {
	guessed := model.GuessedReading("runs.csv", 7)
	for _, c := range []struct {
		reason          doubt.Reason
		assumesCores    bool
		stored          string
		public, private string
	}{
		{doubt.ReasonGuessedReading, false, guessed, "Importing the table again", ""},
		{doubt.ReasonGuessedReading, true, guessed + "; " + doubt.AssumedCores, "Importing the table again", "For j, " + doubt.AssumedCores + "."},
		{doubt.ReasonOnlyMeasured, false, doubt.OnlyMeasured, "private, because they were measured while", ""},
		{doubt.ReasonOnlyMeasured, false, doubt.OnlyMeasured + ` (dataset "d")`, "private, because they were measured while", ""},
		{doubt.ReasonAdoptedLabels, false, doubt.AdoptedLabels, "held from publication", ""},
		{doubt.ReasonMixedGPUs, false, `the column "alloctres" ` + model.MixedGPUsClaim, "To keep the models apart", "To keep the models apart"},
		{doubt.ReasonOther, false, "it is flat", "If they are right", "If they are right"},
	} {
		typed := &karasuv1.Doubt{Job: "j", Finding: "some text", Reason: string(c.reason), AssumesCores: c.assumesCores}
		for _, d := range []*karasuv1.Doubt{typed, {Job: "j", Finding: c.stored}} {
			public, private := strings.Join(DescribeDoubts([]*karasuv1.Doubt{d}), ""), strings.Join(DescribeOwnDoubts([]*karasuv1.Doubt{d}), "")
			if !strings.Contains(public, c.public) || !strings.Contains(private, c.private) || c.private == "" && private != "" {
				t.Errorf("%v is described as %q, and in a private home as %q", d, public, private)
			}
		}
	}
}
