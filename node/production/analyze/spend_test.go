package analyze

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// runUSD is the cost of an oversized run: 100 s on 16 executors and a driver.
const runUSD = (16*(4*0.033+20*0.00375) + 0.033 + 1.5*0.00375) * 100 / 3600

// schedule returns n runs of a job, at intervals from a day on. Days count from firstDay.
func schedule(job string, s synthetic, from, interval float64, n int) (out []*model.Execution) {
	for i := range n {
		e := s.execution(0)
		shift := time.Duration((from + float64(i)*interval) * float64(day))
		e.Name, e.Start, e.End = job, e.Start.Add(shift), e.End.Add(shift)
		e.Origin = fmt.Sprint("spark/", job, "/", e.Start.Unix())
		out = append(out, e)
	}
	return out
}

func streams(days int) edit {
	return func(e *model.Execution) { e.Class, e.End = model.ClassStreaming, e.Start.AddDate(0, 0, days) }
}

func running(e *model.Execution) { e.Outcome = 0 }

func putExecutions(t *testing.T, db *private.DB, executions ...*model.Execution) {
	t.Helper()
	o := LogOptions{Rules: naming.Automatic(), Catalog: catalog.Builtin()}
	for _, e := range executions {
		_, err := db.PutExecution(t.Context(), *e, private.Hints{}, func(e model.Execution, _ private.Hints) *model.Run {
			if r, err := o.name(&e); err == nil {
				return &r
			}
			return nil
		})
		must(t, err)
	}
}

func serviceOf(executions ...[]*model.Execution) *Service {
	o, runs, usages := LogOptions{Rules: naming.Automatic(), Catalog: catalog.Builtin()}, inMemory{}, loggedUsages{}
	for _, e := range slices.Concat(executions...) {
		if r, err := o.name(e); err != nil {
			usages[e.Origin] = unfinishedUsage(*e, o.name)
		} else {
			usages[e.Origin], runs[r.Workload.Job] = usageOf(e), append(runs[r.Workload.Job], &history.Run{Run: r, Log: jobs.Examine(e)})
		}
	}
	s := newService(runs, o.Catalog, nil)
	s.usages = usages
	return s
}

func near(got, want float64) bool { return math.Abs(got-want) <= 0.005*want }

func TestSpendIsASumAndOnlyLiveJobsAreProjected(t *testing.T) {
	const month = 730.0 / 24
	session := oversized(func(e *model.Execution) { e.Tags = map[string]string{model.TagCompute: "all-purpose"} })
	s := serviceOf(
		schedule("steady", oversized(), -40, 1, 70), schedule("hourly", oversized(), 0, 1.0/24, 29*24),
		schedule("migration", oversized(), 10, 1.0/12, 16), schedule("burst", oversized(), 28, 1.0/12, 16), schedule("legacy", oversized(), -11, 1, 20),
		schedule("weekly", oversized(), -3, 7, 5), schedule("monthly", oversized(), -25, 31, 2), schedule("once", oversized(), 6, 1, 1),
		schedule("peaks", oversized(), 0, 1, 30), schedule("peaks", busy(), 3.1, 7, 4),
		schedule("flaky", oversized(), 0, 1, 30), schedule("flaky", oversized(fails), 0.1, 1, 17),
		schedule("notebook", session, 0, 1, 30), schedule("stream", oversized(streams(40), running), -10, 1, 1),
	)
	out := fleet(t, s, nil)
	byName := map[string]*karasuv1.JobAnalysis{}
	var batch, saving float64
	for _, j := range out.GetJobs() {
		if byName[j.GetJob()] = j; j.GetJob() != "notebook" {
			batch, saving = batch+j.GetSpend().GetUsd(), saving+j.GetAdvice().GetMonthlySavingUsd()
		}
	}
	// In runs of runUSD. A peak costs 20.
	for name, want := range map[string]struct {
		spent, failed, monthly float64
		status                 string
	}{
		"steady": {30, 0, month, "live"}, "hourly": {29 * 24, 0, 730, "live"},
		"migration": {16, 0, 0, "stopped"}, "burst": {16, 0, 0, "live"}, "legacy": {9, 0, 0, "stopped"},
		"weekly": {4, 0, month / 7, "live"}, "monthly": {1, 0, month / 31, "live"}, "once": {1, 0, 0, "live"},
		"peaks": {110, 0, 110 * month / 29 * 33 / 34, "live"}, "flaky": {47, 17, 46 * month / 29, "live"},
	} {
		j := byName[name]
		if !near(j.GetSpend().GetUsd(), want.spent*runUSD) || !near(j.GetSpend().GetFailedUsd(), want.failed*runUSD) || !near(j.GetMonthlyCostUsd(), want.monthly*runUSD) || report.JobStatus(j) != want.status {
			t.Errorf("%s: %s, %v and %g per month; want %+v times %g", name, report.JobStatus(j), j.GetSpend(), j.GetMonthlyCostUsd(), want, runUSD)
		}
		alone, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: name})
		if must(t, err); alone.GetMonthlyCostUsd() != j.GetMonthlyCostUsd() {
			t.Errorf("%s costs $%g per month alone and $%g in the list", name, alone.GetMonthlyCostUsd(), j.GetMonthlyCostUsd())
		}
	}
	totals, stream := out.GetTotals(), 30*864*runUSD
	spend := totals.GetSpend()
	if kinds := spend.GetKinds(); len(kinds) != 3 || !near(kinds[0].GetUsd(), stream) || !near(kinds[1].GetUsd(), batch) || !near(kinds[2].GetUsd(), 30*runUSD) ||
		!near(spend.GetTotal().GetUsd(), stream+batch+30*runUSD) || spend.GetUnfinished()[0].GetName() != "stream" || spend.GetSince() != "2026-10-01T00:00:00Z" {
		t.Errorf("spend: %v", spend)
	}
	if !near(totals.GetMonthlySavingUsd(), saving) || !near(totals.GetSessionMonthlyCostUsd(), month*runUSD) || totals.GetScheduledJobs() != 6 || totals.GetJobsInactive() != 2 {
		t.Errorf("totals: %v", totals)
	}
	steady := byName["steady"]
	if b := steady.GetAdvice().GetBacktest(); b.GetProjectedUsd() >= b.GetSpentUsd() || !near(steady.GetAdvice().GetMonthlySavingUsd(), steady.GetMonthlyCostUsd()*(1-b.GetProjectedUsd()/b.GetSpentUsd())) {
		t.Errorf("the saving does not follow from the backtest: %v", steady.GetAdvice())
	}
	if s.cache["legacy"].analysis.MonthlyCostUsd == nil {
		t.Error("the cached analysis was modified")
	}
	week := fleet(t, s, &karasuv1.AnalyzeFleetRequest{Filter: "st", Since: "2026-10-05", Until: "2026-10-11"}).GetTotals().GetSpend()
	if !near(week.GetTotal().GetUsd(), (7+7*864)*runUSD) || week.GetTotal().GetRuns() != 8 || report.SpendPeriod(week) != "2026-10-05 to 2026-10-11" {
		t.Errorf("a week of steady and stream: %v", week)
	}
}

func TestASavingThatIsMadeIsNotOfferedAgain(t *testing.T) {
	j := fleet(t, serviceOf(schedule("orders", oversized(), 0, 1, 20), schedule("orders", oversized().on(2), 20, 1, 10)), nil).GetJobs()[0]
	if !near(j.GetMonthlyCostUsd(), j.GetCostUsd()*730/24) || j.GetAdvice().GetMonthlySavingUsd() > j.GetMonthlyCostUsd()/2 || j.GetSpend().GetUsd() < 20*runUSD {
		t.Errorf("$%g per run, $%g per month, $%g to save, %v", j.GetCostUsd(), j.GetMonthlyCostUsd(), j.GetAdvice().GetMonthlySavingUsd(), j.GetSpend())
	}
}

func TestSpendByLabelAgreesAndFollowsTheStore(t *testing.T) {
	owned := func(user, team string) edit {
		return func(e *model.Execution) {
			e.User, e.Queue, e.Tags = user, "etl", map[string]string{"team": team}
		}
	}
	all := slices.Concat(schedule("orders", oversized(owned("a", "=1+1")), -30, 1, 50), schedule("orders", oversized(owned("b", "ads"), fails), 20, 1, 10),
		schedule("@clicks", oversized(), 0, 1, 3), schedule("stream", oversized(owned("b", "ads"), streams(2), running), 20, 1, 1))
	db := openStore(t)
	putExecutions(t, db, all...)
	daemon, logs := New(db, catalog.Builtin(), nil), serviceOf(all)
	for by, want := range map[string]string{"user": "b 11, a 20,  3, ", "queue": "etl 31,  3, ", "tag:team": "ads 11, =1+1 20,  3, ", "": ""} {
		r := &karasuv1.AnalyzeFleetRequest{By: by}
		out, got := fleet(t, daemon, r), ""
		for _, g := range out.GetTotals().GetSpend().GetGroups() {
			got += fmt.Sprintf("%s %d, ", g.GetName(), g.GetRuns())
		}
		if diff := cmp.Diff(out.GetTotals().GetSpend(), fleet(t, logs, r).GetTotals().GetSpend(), protocmp.Transform()); got != want || diff != "" {
			t.Errorf("by %q: got %q, want %q; -store +logs:\n%s", by, got, want, diff)
		}
		var table bytes.Buffer
		must(t, report.ExportFleet(&table, out))
		rows, err := csv.NewReader(&table).ReadAll()
		must(t, err)
		sum := 0.0
		for _, row := range rows[1:] {
			var usd float64
			_, err := fmt.Sscan(row[3], &usd)
			if sum += usd; err != nil || strings.IndexAny(row[0], "=@") == 0 {
				t.Errorf("by %q: row %q: %v", by, row, err)
			}
		}
		if !near(sum, (33+2*864)*runUSD) {
			t.Errorf("by %q: the rows sum to $%g", by, sum)
		}
	}
	longer := schedule("stream", oversized(streams(4), running), 20, 1, 1)[0]
	longer.Quality.Events++
	putExecutions(t, db, longer)
	if got := fleet(t, daemon, nil).GetTotals().GetSpend().GetUnfinished()[0].GetUsd(); !near(got, 4*864*runUSD) {
		t.Errorf("after two more days, the stream has cost $%g", got)
	}
}

func TestSpendNamesWhatItLacks(t *testing.T) {
	db, runs := openStore(t), tableRuns("a", 0, 5, 900)
	runs[0].Start, runs[1].Configuration.MachineType = time.Time{}, "unknown"
	store(t, db, runs)
	s := New(db, catalog.Builtin(), nil)
	if notes := report.SpendNotes(fleet(t, s, nil).GetTotals().GetSpend()); len(notes) != 2 || !strings.Contains(notes[0], "1 run without a price") || !strings.Contains(notes[1], "1 run without a start") {
		t.Errorf("notes: %q", notes)
	}
	for _, r := range []*karasuv1.AnalyzeFleetRequest{{By: "team"}, {By: "tag:"}, {Since: "soon"}, {Until: "0001-01-01"}, {Since: "2026-10-02", Until: "2026-10-01"}} {
		if _, err := s.Fleet(t.Context(), r); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("%v: %v", r, err)
		}
	}
	many := sums{}
	for i := range 2 * maxGroups {
		many.add(fmt.Sprint(i), &karasuv1.Spend{Usd: 1, Runs: 1})
	}
	if list := many.list(); len(list) != maxGroups || list[maxGroups-1].GetUsd() != maxGroups+1 {
		t.Errorf("%d groups, the last %v", len(list), list[len(list)-1])
	}
}

func TestAFailingJobStandsOut(t *testing.T) {
	large := analyzeRuns(t, nil, oversized())
	broken := &karasuv1.JobAnalysis{Job: "broken", Runs: 9, Advice: &karasuv1.SizingAdvice{Action: report.ActionKeep, Warnings: []*karasuv1.AnalysisFinding{report.Finding(report.FindingFailing, 8)}}}
	var text bytes.Buffer
	report.PrintFleet(&text, new(Service).page([]*karasuv1.JobAnalysis{large, broken}, nil, bySaving))
	for _, want := range []string{", 1 failing.", "SAVING\nbroken  FAILED 8x", "\nbroken: The last 8 runs failed."} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("want %q in:\n%s", want, &text)
		}
	}
}
