package doubt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestWhichFlatCurvesTheirBusyCoresExplain(t *testing.T) {
	// A run is CORES:SECONDS:CPU-SECONDS.
	for name, c := range map[string]struct {
		runs string
		edit func(*model.Run)
		want float64
	}{
		"a serial job":                          {runs: "1:20:20 2:21:21", want: 1},
		"threads that contend for a lock":       {runs: "1:10.5:10.5 2:18.5:18.5", edit: func(r *model.Run) { r.Configuration.MachineType = "rank" }, want: 1},
		"a crash on a cluster's smaller size":   {runs: "1:10.5:10.5 2:18.5:18.5"},
		"one of an hour":                        {runs: "1:3610:3610 4:3640:3640", want: 1},
		"a program that always has four":        {runs: "1:100:400 3:100:400", want: 4},
		"a job that stops at a time limit":      {runs: "1:3600:3600 4:3600:14400"},
		"ranks that spin":                       {runs: "1:20:20 2:20:40"},
		"a quick failure that a pipe hides":     {runs: "1:2:2 4:2:2"},
		"ranks that accounting cannot see":      {runs: "1:60:1 4:60:1"},
		"one thread of each core":               {runs: "32:100:1568 64:100:3136"},
		"a size that was not measured":          {runs: "1:20:20 2:20:0"},
		"sizes that hardly differ":              {runs: "3:20:20 4:20:20"},
		"less work on the larger size":          {runs: "1:60:60 4:20:20"},
		"the first of several nodes":            {runs: "1:20:20 4:20:20", edit: func(r *model.Run) { r.Use.HadSeveralNodes = r.Configuration.ScaleOut > 1 }},
		"a job that holds its cores for a GPU":  {runs: "1:20:20 4:20:20", edit: func(r *model.Run) { r.Allocation.GPUs = 1 }},
		"a job that has failed on its only two": {runs: "1:20:20 4:20:20", edit: func(r *model.Run) { r.Outcome = model.Failed }},
	} {
		var runs []model.Run
		for text := range strings.FieldsSeq(c.runs) {
			r := model.Run{Outcome: model.OK, Configuration: model.Configuration{MachineType: "core"}}
			if _, err := fmt.Sscanf(text, "%d:%g:%g", &r.Configuration.ScaleOut, &r.RuntimeSeconds, &r.Use.CPUSeconds); err != nil {
				t.Fatal(err)
			}
			if c.edit != nil {
				c.edit(&r)
			}
			runs = append(runs, r)
		}
		if got := FixedBusyCores(runs, func(model.Configuration) model.Resources { return model.Resources{VCPUs: 1} }); got != c.want {
			t.Errorf("%s keeps %g cores busy on every size, want %g", name, got, c.want)
		}
	}
}

func TestABusyMachineIsTheOneCauseUnlessASizeIsFarTooFast(t *testing.T) {
	doubts := func() []Doubt { return []Doubt{OfSource(model.Doubt{Reason: model.DoubtBusyMachine}), {Kind: Flat}} }
	if got := Explain(doubts(), &Work{}, 0); len(got) != 1 || !got[0].ConcernsOnlyPeers() {
		t.Errorf("the doubts on a busy machine are %v", got)
	}
	if got := Explain(doubts(), &Work{Suspects: []string{"1xrank"}}, 0); len(got) != 2 {
		t.Errorf("with a suspect size, they are %v", got)
	}
}
