package rationale

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestWhichMovesADoubtWithholds(t *testing.T) {
	on := func(nodes uint32) *karasuv1.Configuration {
		return &karasuv1.Configuration{MachineType: "batch", ScaleOut: nodes}
	}
	tried := []string{"1xbatch", "2xbatch", "8xbatch"}
	var (
		equal     = &karasuv1.Doubt{Kind: "flat", TriedSizes: tried, Work: &karasuv1.WorkEvidence{EqualRuntimes: true}}
		slower    = &karasuv1.Doubt{Kind: "flat", TriedSizes: tried, Work: &karasuv1.WorkEvidence{}}
		onGPUs    = &karasuv1.Doubt{Kind: "flat"}
		tooFast   = &karasuv1.Doubt{Kind: "too-fast", TriedSizes: tried, Work: &karasuv1.WorkEvidence{SuspectSizes: tried[:1]}}
		confirmed = &karasuv1.Doubt{Kind: "too-fast", TriedSizes: tried, Work: tooFast.GetWork(), Confirmed: true}
		peaked    = &karasuv1.Doubt{Kind: "rising", TriedSizes: tried, Work: tooFast.GetWork(), ScalesUpToFastSize: true}
		chatty    = &karasuv1.Doubt{Kind: "rising", TriedSizes: tried, Work: &karasuv1.WorkEvidence{SuspectSizes: tried[:2], MayBeCommunication: true}}
		oneSize   = &karasuv1.Doubt{Kind: "one-size", TriedSizes: tried}
	)
	for name, c := range map[string]struct {
		doubt *karasuv1.Doubt
		move  Move
		want  bool
	}{
		"equal runtimes, and the own size has run":     {equal, Move{on(8), on(1), LowestCost}, false},
		"equal runtimes, and the own size has not":     {equal, Move{on(16), on(1), LowestCost}, true},
		"equal runtimes, and no own size":              {equal, Move{nil, on(1), LowestCost}, true},
		"equal runtimes, for the least energy":         {equal, Move{on(8), on(1), OtherGoal}, false},
		"equal runtimes, in a study":                   {equal, Move{on(8), on(1), Study}, true},
		"equal runtimes on GPUs":                       {onGPUs, Move{on(8), on(1), LowestCost}, true},
		"slower on more nodes":                         {slower, Move{nil, on(1), LowestCost}, false},
		"slower on more nodes, for the fastest size":   {slower, Move{on(8), on(1), OtherGoal}, true},
		"to a suspect size":                            {tooFast, Move{on(8), on(1), LowestCost}, true},
		"from a size that is as fast":                  {chatty, Move{on(2), on(1), LowestCost}, false},
		"from the slow size across a gap":              {chatty, Move{on(8), on(1), LowestCost}, true},
		"to another measured size":                     {tooFast, Move{on(8), on(2), LowestCost}, false},
		"to a size that suspect runs forecast":         {tooFast, Move{on(8), on(3), LowestCost}, true},
		"to any size, as in tuning":                    {tooFast, Move{on(8), nil, LowestCost}, true},
		"to a suspect size, in a study":                {tooFast, Move{on(8), on(1), Study}, false},
		"to a suspect size that its owner confirmed":   {confirmed, Move{on(8), on(1), LowestCost}, false},
		"to the peak of a curve, for the fastest size": {peaked, Move{on(8), on(1), OtherGoal}, false},
		"away from a size that has failed":             {oneSize, Move{on(8), on(2), LowestCost}, false},
		"away from an untried size, after failures":    {oneSize, Move{on(16), on(2), LowestCost}, true},
	} {
		doubts := []*karasuv1.Doubt{c.doubt}
		if got := InDoubt(doubts, c.move); got != c.want || got && !MayDecide(doubts) {
			t.Errorf("%s: it is withheld: %t", name, got)
		}
	}
}
