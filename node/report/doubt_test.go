package report

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestDoubtsAreWordedFromTheirValues(t *testing.T) {
	for _, c := range []struct {
		reason          model.DoubtReason
		assumesCores    bool
		public, private string
	}{
		{model.DoubtGuessedReading, false, "Importing the table again", ""},
		{model.DoubtGuessedReading, true, "Importing the table again", "For j, " + doubt.AssumedCores + "."},
		{model.DoubtOnlyMeasured, false, "private, because they were measured while", ""},
		{model.DoubtAdoptedLabels, false, "private, because some were stored without labels", ""},
		{model.DoubtMixedGPUs, false, "To keep the models apart", "To keep the models apart"},
		{model.DoubtStated, false, "If they are right", "If they are right"},
	} {
		source := doubt.OfSource(model.Doubt{Reason: c.reason, Subject: "some text"})
		d := &karasuv1.Doubt{
			Job: "j", Finding: source.Finding, Reason: string(c.reason), Remedy: source.Remedy(), ConcernsOnlyPeers: source.ConcernsOnlyPeers(), AssumesCores: c.assumesCores,
		}
		if !source.ConcernsOnlyPeers() {
			d.Withholding = &karasuv1.Withholding{}
		}
		public, private := strings.Join(DescribeDoubts([]*karasuv1.Doubt{d}), ""), strings.Join(DescribeOwnDoubts([]*karasuv1.Doubt{d}), "")
		if !strings.Contains(public, c.public) || !strings.Contains(private, c.private) || c.private == "" && private != "" {
			t.Errorf("%v is described as %q, and in a private home as %q", d, public, private)
		}
	}
}
