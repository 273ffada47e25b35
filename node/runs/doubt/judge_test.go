package doubt

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
)

// evidenceOf reads a line of runs, as testdata/scenarios.txt describes it.
func evidenceOf(t interface{ Fatal(...any) }, line string) Evidence {
	words := strings.Fields(line)
	e := Evidence{
		Style: model.ComputeBound, IsHistory: func() bool { return words[0] == "history" }, IsOversized: func() bool { return false },
		NodeOf: func(string) model.Resources { return model.Resources{VCPUs: 1, MemoryGiB: 4} },
	}
	if words[1] == "spark" {
		e.Style = model.Caching
	}
	for i, word := range words[2:] {
		parts := append(strings.Split(word, ":"), "")
		if !strings.Contains(parts[0], "x") {
			parts[0] += "xrank"
		}
		size, sizeErr := model.ParseConfiguration(parts[0])
		seconds, err := strconv.ParseFloat(parts[1], 64)
		if sizeErr != nil || err != nil {
			t.Fatal(sizeErr, err)
		}
		r := model.Run{
			Workload: model.Workload{Framework: words[1]}, Configuration: size, RuntimeSeconds: seconds, Outcome: model.OK,
			Trial: words[0] == "search", Start: time.Date(2026, 1, 1+i, 0, 0, 0, 0, time.UTC),
		}
		switch parts[2] {
		case "slow", "cold":
			e.Slow = append(e.Slow, SlowRun{Run: r, HasRepeat: parts[2] == "cold"})
			continue
		case "stopped":
			r.Outcome = model.Timeout
		case "failed":
			r.Outcome = model.Failed
		}
		e.Counted = append(e.Counted, r)
	}
	e.Fitted = e.measuredPoints(e.Counted)
	for _, r := range e.Counted {
		if r.Outcome == model.Failed {
			e.Fitted = append(e.Fitted, model.Point{Configuration: r.Configuration, Failed: 1})
		}
	}
	e.Summarised = e.Fitted
	return e
}

func describe(v Verdict) string {
	var doubts []string
	for _, d := range v.Doubts {
		text, e := string(d.Kind)+" holds it from peers", d.Effect
		switch {
		case e.Step.Exists():
			text += fmt.Sprintf(", withholds all but %v for a step from %s to %s", e.Step.Trusted, e.Step.Fast, e.Step.Slow)
			if len(e.ClearedBy) > 0 {
				text += fmt.Sprintf(" unless the job's own size is in %v", e.ClearedBy)
			}
		case e.FirstTrial.Seconds > 0:
			text += fmt.Sprintf(", withholds all, and needs %s for a target under %g s", e.FirstTrial.Largest, e.FirstTrial.Seconds)
		case len(e.ClearedBy) > 0:
			text += fmt.Sprintf(", withholds all unless the job's own size is in %v", e.ClearedBy)
		case e.Withholds:
			text += ", withholds all"
		}
		if e.EndsStudy {
			text += ", and ends a study"
		}
		doubts = append(doubts, text)
	}
	if len(doubts) == 0 {
		return "sound"
	}
	return strings.Join(doubts, "; ")
}

func TestScenarios(t *testing.T) {
	text, err := os.ReadFile("testdata/scenarios.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
		lines := strings.Split(scenario, "\n")
		if got := describe(Judge(evidenceOf(t, lines[1]))); got != lines[2] {
			t.Errorf("%s\n got: %s\nwant: %s", lines[0], got, lines[2])
		}
	}
}

// The shape of a simulation's curve keeps a job on a measured size of its own only if one size took three times as long as its neighbour.
func TestOnlyAStepOverrulesMeasurements(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seconds := rapid.SliceOfN(rapid.IntRange(10, 200), 2, 6).Draw(t, "seconds")
		line, hasGap := "table mpi", false
		for i, s := range seconds {
			line += fmt.Sprintf(" %d:%d", 1<<i, s)
			hasGap = hasGap || i > 0 && (s >= 3*seconds[i-1] || seconds[i-1] >= 6*s)
		}
		own := model.Configuration{MachineType: "rank", ScaleOut: 1}
		for _, d := range Judge(evidenceOf(t, line)).Doubts {
			if e := d.Effect; e.Withholds && !slices.Contains(e.ClearedBy, own) && (!hasGap || !e.Step.Exists()) {
				t.Fatalf("%s: %+v", line, d)
			}
		}
	})
}
