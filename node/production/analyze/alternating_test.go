package analyze

import (
	"math"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Every second run has 16 nodes, and the others have fewer than the 12 that are proposed.
func TestAnAlternatingJobSavesOnlyOnTheRunsOfItsCurrentSize(t *testing.T) {
	runs := tableRuns("alternating", 0, 28, 0)
	for day := range runs {
		nodes := []int{4, 16}[day%2]
		if day < 8 && nodes == 4 {
			nodes = 12
		}
		runs[day].Configuration.ScaleOut = nodes
		runs[day].RuntimeSeconds += 600 + 3000/float64(nodes)
	}
	db := openStore(t)
	store(t, db, runs)
	j := fleet(t, New(db, catalog.Builtin(), nil), nil).GetJobs()[0]
	perRun, perMonth := j.GetAdvice().GetSavingUsd(), j.GetAdvice().GetMonthlySavingUsd()
	if want := perRun * j.GetRunsPerMonth() / 2; perRun <= 0 || math.Abs(perMonth/want-1) > 0.02 {
		t.Errorf("it saves $%.3f per run and $%.3f per month, want $%.3f", perRun, perMonth, want)
	}
	isExplanation := func(f *karasuv1.AnalysisFinding) bool { return f.GetKind() == "alternating-sizes" }
	if warnings := j.GetAdvice().GetWarnings(); !slices.ContainsFunc(warnings, isExplanation) {
		t.Errorf("no warning says which runs the saving covers: %v", warnings)
	}
}
