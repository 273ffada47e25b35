package analyze

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAMixedJobGetsNoAdvice(t *testing.T) {
	program := func(path string) edit { return func(e *model.Execution) { e.Program = path } }
	user := func(e *model.Execution) { e.User = "bob" }
	orders, lookup := oversized(program("/orders/main.py")), busy(program("/lookup/main.py"))
	for name, c := range map[string]struct {
		history []synthetic
		mixed   bool
	}{
		"two programs":            {[]synthetic{lookup, orders, lookup, orders}, true},
		"one ran out of memory":   {[]synthetic{lookup, orders, lookup, oversized(program("/orders/main.py"), fails, heapOOM)}, true},
		"two users":               {[]synthetic{busy(), oversized(user), busy(), oversized(user)}, true},
		"a rerun by another user": {[]synthetic{oversized(), oversized(), oversized(user)}, false},
		"a renamed script":        {[]synthetic{orders, orders, oversized(program("/new.py"))}, false},
		"replaced long ago":       {append([]synthetic{lookup, lookup}, slices.Repeat([]synthetic{orders}, 20)...), false},
	} {
		a := analyzeRuns(t, nil, c.history...).GetAdvice()
		if mixed := a.GetReason().GetKind() == string(report.FindingMixedJob); mixed != c.mixed || (a.GetAction() == report.ActionNone) != c.mixed {
			t.Errorf("%s: %s, because %s", name, a.GetAction(), a.GetReason().GetText())
		}
	}
}

func TestTwoWorkloadsUnderOneNameGetNoProposal(t *testing.T) {
	large, small := staged(16, 900).with(reads(64e9)), staged(2, 15).with(reads(1e9))
	for name, c := range map[string]struct {
		history []synthetic
		two     bool
	}{
		"alternating":               {slices.Repeat([]synthetic{large, small}, 10), true},
		"the large one last":        {slices.Repeat([]synthetic{small, large}, 2), true},
		"the large one weekly":      {slices.Repeat(append([]synthetic{large}, times(6, small)...), 4), true},
		"one backfill":              {slices.Concat(times(9, small), times(2, large), times(9, small)), false},
		"the large one has stopped": {append(slices.Repeat([]synthetic{large, small}, 5), times(20, small)...), false},
		"two sizes for equal work":  {slices.Repeat([]synthetic{staged(16, 900), staged(8, 900)}, 5), false},
		"one size for unlike work":  {slices.Repeat([]synthetic{large, staged(16, 15).with(reads(1e9))}, 5), false},
	} {
		j := analyzeRuns(t, nil, c.history...)
		a, latest := j.GetAdvice(), j.GetHistory()[len(c.history)-1]
		if two := a.GetReason().GetKind() == "two-workloads"; two != c.two || two && report.ProposesChange(j) {
			t.Errorf("%s: %s", name, brief(a))
		}
		if c.two && (!near(j.GetRuntimeSeconds(), latest.GetRuntimeSeconds()) || len(j.GetFollowUps()) > 0) {
			t.Errorf("%s: %g s describes no run. %s", name, j.GetRuntimeSeconds(), followUps(j))
		}
	}
}

func TestUnrelatedSessionsAreNoEvidence(t *testing.T) {
	s, _, err := ReadLogs(t.Context(), []string{modeltest.Data(t, "second/spark-events")}, LogOptions{})
	must(t, err)
	j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "Spark shell"})
	must(t, err)
	if got := j.GetAdvice().GetProposed().GetRuntimeSeconds(); got < 0.9*j.GetRuntimeSeconds() || len(j.GetFollowUps()) > 0 {
		t.Errorf("%g s become %g s. %s", j.GetRuntimeSeconds(), got, followUps(j))
	}
}

func TestAVerdictGivesItsRealReason(t *testing.T) {
	s, _, err := ReadLogs(t.Context(), []string{modeltest.Data(t, "second/spark-events/databricks-xgboost.zstd")}, LogOptions{})
	must(t, err)
	if got := fleet(t, s, nil).GetJobs()[0].GetAdvice().GetReason().GetText(); !strings.Contains(got, "the session's queries would take") {
		t.Error(got)
	}
}

func TestAnOfferedSizeIsNotRuledOut(t *testing.T) {
	session := func(e *model.Execution) { e.Name = "livy-session-7" }
	j := analyzeRuns(t, nil, busy(conf("spark.karasu.job", "orders"), session, then(20000, 64, 100)).timed())
	offered := j.GetAdvice().GetAlternative().GetProposed().GetScaleOut()
	if offered == 0 || len(j.GetAdvice().GetRuledOut()) == 0 {
		t.Fatal(j.GetAdvice())
	}
	for _, r := range j.GetAdvice().GetRuledOut() {
		if r.GetScaleOut() >= offered {
			t.Errorf("%d executors are offered, but: %v", offered, r)
		}
	}
}
