package predict

import (
	"bytes"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestTheHeadlineOfASweepAgreesWithItsRows(t *testing.T) {
	row := func(nodes uint32, chance float64, veto string) *karasuv1.RuntimePrediction {
		return &karasuv1.RuntimePrediction{MachineType: "m5.xlarge", Nodes: nodes, RuntimeSeconds: 60, ProbabilityOfMeetingDeadline: &chance, Veto: veto}
	}
	for want, other := range map[string]*karasuv1.RuntimePrediction{
		"The closest is\n  8x":                             row(4, 0.1, ""),
		"confidence. The best for the job's goal is\n  8x": row(12, 0.4, ""),
		"16xm5.xlarge is 96% likely to be in time, but is worse for the rest of the job's goal": row(16, 0.96, ""),
		"16xm5.xlarge is 75% likely to be in time, but is ruled out: a run failed":              row(16, 0.75, "a run failed"),
	} {
		var w bytes.Buffer
		chosen := row(8, 0.3, "")
		printDeadline(&w, &karasuv1.DeadlineAnswer{Choice: chosen, Confidence: 0.9}, []*karasuv1.RuntimePrediction{chosen, other})
		deniesOther := other.GetNodes() == 16 && strings.Contains(w.String(), "None of")
		if deniesOther || !strings.Contains(w.String(), want) {
			t.Errorf("got %q, want %q", w.String(), want)
		}
	}
}

func TestASweepSaysThatItsChoiceMissesTheConfidenceOfABudget(t *testing.T) {
	var w bytes.Buffer
	chosen := &karasuv1.RuntimePrediction{MachineType: "m5.xlarge", Nodes: 4, ProbabilityOfMeetingLimits: new(0.75)}
	printBudgetRisk(&w, &karasuv1.JobGoal{BudgetUsd: 1, Confidence: 0.95}, chosen)
	if want := "4xm5.xlarge is 75% likely to meet the budget, which is below the goal's confidence.\n"; w.String() != want {
		t.Errorf("%q, want %q", w.String(), want)
	}
}
