package analyze

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// observe stores a ledger with one run a day from a given day on, as the tuning service would.
// Each result is the end of a RunResult's name.
func observe(t *testing.T, s *Service, job string, firstRun int, size *karasuv1.Configuration, results ...string) {
	t.Helper()
	state := &karasuv1.StoredTuning{Status: &karasuv1.TuningStatus{Job: job}, Settings: &karasuv1.BeginRunRequest{}, Generation: 1}
	for i, result := range results {
		state.Status.History = append(state.Status.History, &karasuv1.TunedRun{
			RunId: fmt.Sprint(i), Result: karasuv1.RunResult(karasuv1.RunResult_value["RUN_RESULT_"+result]), Configuration: size, OnBaseline: true,
			StartUnixMillis: wire.FromTime(firstDay.AddDate(0, 0, firstRun+i)), RuntimeSeconds: 600, Generation: 1,
		})
	}
	source := s.source.(stored)
	must(t, source.db.PutTuning(t.Context(), state, nil, nil))
	source.Remember(state)
}

func outcomes(j *karasuv1.JobAnalysis) (all []string) {
	for _, r := range j.GetHistory() {
		all = append(all, r.GetOutcome())
	}
	return all
}

func TestJobsWithoutStoredRunsAreListed(t *testing.T) {
	s := New(openStore(t), catalog.Builtin(), nil)
	observe(t, s, "unsized", 0, nil, "SUCCEEDED", "EXCUSED", "FAILED", "CANCELLED", "UNSPECIFIED")
	observe(t, s, "detached", 0, &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 8}, "UNKNOWN")
	observe(t, s, "running", 0, nil, "UNSPECIFIED")

	all := fleet(t, s, &karasuv1.AnalyzeFleetRequest{By: "user"})
	var got []string
	for _, j := range all.GetJobs() {
		got = append(got, fmt.Sprintf("%s: %d runs, %d failed, %s, %s", j.GetJob(), j.GetRuns(), j.GetFailedRuns(), report.JobStatus(j), report.AdviceLabel(j)))
	}
	want := []string{"unsized: 4 runs, 2 failed, failing, none: unknown size", "detached: 1 runs, 0 failed, live, none: unknown outcome"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	spend := all.GetTotals().GetSpend()
	if spend.GetTotal().GetUnpricedRuns() != 5 || len(spend.GetGroups()) != 1 || spend.GetGroups()[0].GetRuns() != 5 {
		t.Errorf("the spend is %v", spend)
	}

	j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "unsized"})
	must(t, err)
	if got := outcomes(j); !slices.Equal(got, []string{"ok", "excused", "failed", "failed"}) {
		t.Errorf("the outcomes are %q", got)
	}
	var text bytes.Buffer
	report.PrintJobAnalysis(&text, j)
	if !strings.Contains(text.String(), "an unknown size: 10m") || strings.Contains(text.String(), "0 x") {
		t.Error(text.String())
	}
	if _, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "running"}); !errors.Is(err, ErrUnknownJob) {
		t.Errorf("a job without a finished run gives %v", err)
	}
}

func TestUnsizedRunsCountBesideStoredOnes(t *testing.T) {
	db := openStore(t)
	store(t, db, tableRuns("orders", 0, 5, 600))
	s := New(db, catalog.Builtin(), nil)
	before := fleet(t, s, &karasuv1.AnalyzeFleetRequest{}).GetJobs()[0]

	observe(t, s, "orders", 5, nil, "UNKNOWN", "SUCCEEDED", "FAILED", "FAILED")
	after := fleet(t, s, &karasuv1.AnalyzeFleetRequest{}).GetJobs()[0]
	if after.GetRuns() != 8 || after.GetFailedRuns() != 2 || report.JobNote(after) != "FAILED 2x" || after.GetLastRun() <= before.GetLastRun() {
		t.Errorf("the job is %v", after)
	}
	if after.GetCostUsd() != before.GetCostUsd() || after.GetSpend().GetUnpricedRuns() != 3 {
		t.Errorf("the cost changed from %v to %v", before, after)
	}
}

func TestALedgerDoesNotKeepDeletedRunsListed(t *testing.T) {
	db, runs := openStore(t), tableRuns("orders", 0, 1, 600)
	store(t, db, runs)
	s := New(db, catalog.Builtin(), nil)
	observe(t, s, "orders", 0, nil)
	fleet(t, s, &karasuv1.AnalyzeFleetRequest{})
	_, _, err := db.DeleteRuns(t.Context(), []string{runs[0].ID()})
	must(t, err)
	if left := fleet(t, s, &karasuv1.AnalyzeFleetRequest{}).GetJobs(); len(left) > 0 {
		t.Errorf("still listed: %v", left)
	}
}
