package analyze

import (
	"bytes"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestUntilIncludesItsDayInEverySpelling(t *testing.T) {
	s, fourth := serviceOf(schedule("daily", oversized(), 0.1, 1, 8)), firstDay.UTC().AddDate(0, 0, 3)
	for layout, want := range map[string]uint32{
		"2006-01-02": 4, "2006/01/02": 4, "2006-1-2": 4, "20060102": 4, "2.1.2006": 4, "Mon, 2 Jan 2006": 4, " January 2, 2006 ": 4,
		"2006-01-02T00:00:00Z": 3, "2006/01/02 00:00": 3, "200601020000": 3,
	} {
		until := fourth.Format(layout)
		if got := fleet(t, s, &karasuv1.AnalyzeFleetRequest{Until: until}).GetTotals().GetSpend().GetTotal().GetRuns(); got != want {
			t.Errorf("until %s: %d runs, want %d", until, got, want)
		}
	}
}

func TestAPeriodAfterTheDataIsOpen(t *testing.T) {
	out := fleet(t, serviceOf(schedule("daily", oversized(), 0, 1, 8)), &karasuv1.AnalyzeFleetRequest{Since: "2100-12-18T06:00:00Z"})
	if got := report.FleetHeadline(out.GetTotals()); !strings.Contains(got, "No run since 2100-12-18.") {
		t.Error(got)
	}
}

func TestASavingOfOtherRunsThanTheSpendSaysSo(t *testing.T) {
	out := fleet(t, serviceOf(schedule("old", oversized(), -400, 1, 1), schedule("new", oversized(), 0, 1, 1)), nil)
	if got := report.FleetHeadline(out.GetTotals()); !strings.Contains(got, "on 1 of 2 runs") || !strings.Contains(got, "also those outside that period") {
		t.Error(got)
	}
}

func TestSpendByTagAndNamespace(t *testing.T) {
	tagged := func(key string) synthetic {
		return oversized(conf("spark.kubernetes.namespace", "growth"), func(e *model.Execution) { e.Tags = map[string]string{key: "growth", "env": "prod"} })
	}
	lower, upper := schedule("a", tagged("team"), 0, 1, 3), schedule("b", tagged("Team"), 0, 1, 3)
	db := openStore(t)
	putExecutions(t, db, append(lower, upper...)...)
	for _, s := range []*Service{serviceOf(lower, upper), New(db, catalog.Builtin(), nil)} {
		for _, by := range []string{"tag:team", "tag:TEAM", "namespace"} {
			spend := fleet(t, s, &karasuv1.AnalyzeFleetRequest{By: by}).GetTotals().GetSpend()
			if g := spend.GetGroups(); len(g) != 1 || g[0].GetName() != "growth" || g[0].GetRuns() != 6 || len(report.SpendNotes(spend)) > 0 {
				t.Errorf("by %s: %v", by, spend)
			}
		}
		var text bytes.Buffer
		report.PrintSpendGroups(&text, fleet(t, s, &karasuv1.AnalyzeFleetRequest{By: "tag:teem"}), 0)
		if !strings.Contains(text.String(), "No run has the tag teem. The tags found are env, team.") {
			t.Error(&text)
		}
	}
}

func TestAPastPeriodHasTheSpendOfAStoppedJobButNoPossibleSaving(t *testing.T) {
	s := serviceOf(schedule("old", oversized(), 0, 1, 8), schedule("new", oversized(), 100, 1, 8))
	for until, spentRuns := range map[string]uint32{"": 0, firstDay.UTC().AddDate(0, 0, 25).Format("2006-01-02"): 8} {
		got := fleet(t, s, &karasuv1.AnalyzeFleetRequest{Until: until, Filter: "old"}).GetTotals()
		if got.GetJobsInactive() != 1 || got.GetSavingUsd()+got.GetMonthlySavingUsd() != 0 || got.GetSpend().GetTotal().GetRuns() != spentRuns {
			t.Errorf("until %q: %v", until, got)
		}
	}
}
