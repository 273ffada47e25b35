package advisor_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnAnswerReportsTheConfidenceThatAdmittedIt(t *testing.T) {
	f, own := world{}.open(t), &table{job: "new", inputBytes: 200e9}
	own.ok("4xm7i.2xlarge", 2000)
	own.ok("8xm7i.2xlarge", 1100)
	own.ok("16xm7i.2xlarge", 700)
	f.add(t, own.runs)
	for target := 800.0; target < 2200; target += 100 {
		r := f.recommend(t, newJob("kmeans", 200e9, target))
		required, first := r.GetAnswer().GetRequiredProbability(), r.GetAnswer().GetPrediction()
		stated := fmt.Sprintf("at least %.0f%% likely", 100*required)
		if required != r.GetConfidence() || !strings.Contains(r.GetBasis(), stated) || first.GetProbabilityOfMeetingTarget() < required {
			t.Errorf("target %g: %v needed %g, the confidence is %g, and the basis is: %s", target, first, required, r.GetConfidence(), r.GetBasis())
		}
	}
}
