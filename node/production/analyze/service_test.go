package analyze

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/private"
)

const sampleLogs = "../../../scripts/sparklogs/sample"

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func openStore(tb testing.TB) *private.DB {
	tb.Helper()
	db, err := private.Open(tb.TempDir(), private.Options{})
	must(tb, err)
	tb.Cleanup(func() { must(tb, db.Close()) })
	return db
}

// tableRuns returns daily runs without stages.
func tableRuns(job string, from, days int, seconds float64) (runs []model.Run) {
	for i := from; i < from+days; i++ {
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql", Job: job},
			Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 8},
			Outcome:       model.OK, Start: firstDay.AddDate(0, 0, i), RuntimeSeconds: seconds + float64(i%3),
		})
	}
	return runs
}

func store(tb testing.TB, db *private.DB, runs ...[]model.Run) {
	tb.Helper()
	for batch := range slices.Chunk(slices.Concat(runs...), 1000) {
		_, _, err := db.AddRuns(tb.Context(), batch)
		must(tb, err)
	}
}

func fleet(tb testing.TB, s *Service, r *karasuv1.AnalyzeFleetRequest) *karasuv1.AnalyzeFleetResponse {
	tb.Helper()
	out, err := s.Fleet(tb.Context(), r)
	must(tb, err)
	return out
}

func TestLogsAndStoreAgree(t *testing.T) {
	t.Run("sample", func(t *testing.T) { compareWithStore(t, sampleLogs) })
	t.Run("public", func(t *testing.T) {
		if testing.Short() {
			t.Skip("reads the public logs twice")
		}
		compareWithStore(t, modeltest.Data(t, "spark-events"))
	})
}

func compareWithStore(t *testing.T, dir string) {
	t.Helper()
	var cfg config.Config
	cfg.Naming.Automatic = true
	db, logs := openStore(t), 0
	im, err := importer.New(config.Home{}, cfg, catalog.Builtin(), db, slog.New(slog.DiscardHandler))
	must(t, err)
	for l, err := range spark.FindPath(t.Context(), dir) {
		must(t, err)
		logs++
		e, err := l.Read(t.Context(), spark.Options{})
		must(t, err)
		_, err = im.ImportBatch(t.Context(), []model.Execution{*e}, naming.Hints{}, importer.Batch{Continued: logs > 1})
		must(t, err)
	}
	s, skipped, err := ReadLogs(t.Context(), []string{dir}, LogOptions{})
	must(t, err)
	got := fleet(t, s, nil)
	if runs := int(got.GetTotals().GetRuns()); runs == 0 || runs+len(skipped) != logs {
		t.Errorf("%d runs and %d skipped of %d logs", runs, len(skipped), logs)
	}
	if diff := cmp.Diff(fleet(t, New(db, catalog.Builtin(), nil), nil), got, protocmp.Transform()); diff != "" {
		t.Errorf("-store +logs:\n%s", diff)
	}
	for _, j := range got.GetJobs() {
		if c := j.GetScaling(); j.GetRuns() > j.GetFailedRuns() &&
			(c[0].GetScaleOut() != max(1, j.GetScaleOut()/4) || c[len(c)-1].GetScaleOut() != 4*j.GetScaleOut()) {
			t.Errorf("%s: the curve does not span a quarter to four times %d: %v", j.GetJob(), j.GetScaleOut(), c)
		}
	}
}

// flatPeers claim that runtime does not depend on size.
type flatPeers map[model.Topic]uint64

func (p flatPeers) PeerRevisions() (map[model.Topic]uint64, error) { return p, nil }

func (flatPeers) PeerScaling(_ context.Context, _ model.Workload, on []model.Configuration) ([]scaling.Estimate, map[string]float64, error) {
	return slices.Repeat([]scaling.Estimate{{Seconds: 10, Low: 9, High: 11}}, len(on)), map[string]float64{"globex": 1}, nil
}

func TestCacheFollowsATunedDeadline(t *testing.T) {
	db := openStore(t)
	store(t, db, tableRuns("a", 0, 5, 900))
	s := New(db, catalog.Builtin(), nil)
	for deadline, want := range map[float64]report.FindingKind{0: report.FindingNoStages, 10: report.FindingDeadlineUnmet} {
		s.Deadline = func(string) float64 { return deadline }
		if got := fleet(t, s, nil).GetJobs()[0].GetAdvice().GetReason(); got.GetKind() != string(want) {
			t.Errorf("deadline %g: %v", deadline, got)
		}
	}
}

func TestCacheFollowsRunsPricesAndPeers(t *testing.T) {
	db, peers := openStore(t), flatPeers{}
	store(t, db, tableRuns("a", 0, 20, 900), tableRuns("b", 24, 3, 600))
	s := New(db, catalog.Builtin(), peers)
	list := func() []*karasuv1.JobAnalysis {
		return fleet(t, s, &karasuv1.AnalyzeFleetRequest{Sort: "job"}).GetJobs()
	}
	before := list()
	if got := brief(before[1].GetAdvice()); got != "none no-stages" {
		t.Errorf("without evidence: %s", got)
	}

	slower := tableRuns("a", 20, 7, 1800)
	store(t, db, slower)
	after := list()
	if a := after[0]; len(a.GetChanges()) != 1 || math.Abs(a.GetRuntimeSeconds()-1800) > 20 {
		t.Errorf("after a slowdown: %g s, changes %v", a.GetRuntimeSeconds(), a.GetChanges())
	}
	if after[1] != before[1] {
		t.Error("an unchanged job was analyzed again")
	}

	half := 50.0
	cheaper, err := catalog.Builtin().WithCosts(map[string]catalog.CostSettings{catalog.AllInfrastructures: {DiscountPercent: &half}})
	must(t, err)
	s.prices.catalog = cheaper
	if got := list()[1].GetCostUsd() / before[1].GetCostUsd(); math.Abs(got-0.5) > 1e-9 {
		t.Errorf("half the price costs %g times as much", got)
	}

	peers[slower[0].Workload.Topic()] = 1
	if b := list()[1]; b.GetScalingBasis() != report.BasisPeers || b.GetAdvice().GetProposed().GetScaleOut() != 5 || !b.GetAdvice().GetTrial() {
		t.Errorf("with peers: %s, %v", b.GetScalingBasis(), b.GetAdvice())
	}
}

func TestRequests(t *testing.T) {
	db := openStore(t)
	store(t, db, tableRuns("etl-a", 0, 1, 100), tableRuns("ETL-b", 0, 1, 300), tableRuns("etl-c", 0, 1, 200), tableRuns("orders", 0, 1, 900))
	s := New(db, catalog.Builtin(), nil)
	for want, r := range map[string]*karasuv1.AnalyzeFleetRequest{
		"4 [orders ETL-b etl-c etl-a]": nil,
		"3 [etl-c]":                    {Filter: "Etl", Sort: "runtime", Offset: 1, Limit: 1},
		"4 [etl-a etl-c]":              {Sort: "cost", Reverse: true, Limit: 2},
		"4 []":                         {Offset: math.MaxUint32, Limit: math.MaxUint32},
		"0 []":                         {Action: report.ActionShrink},
	} {
		out := fleet(t, s, r)
		var names []string
		for _, j := range out.GetJobs() {
			names = append(names, j.GetJob())
		}
		if got := fmt.Sprint(out.GetTotals().GetJobs(), names); got != want {
			t.Errorf("%v: got %s, want %s", r, got, want)
		}
	}
	for _, r := range []*karasuv1.AnalyzeFleetRequest{{Sort: "size"}, {Action: "delete"}} {
		if _, err := s.Fleet(t.Context(), r); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("%v: %v", r, err)
		}
	}
	for _, r := range []*karasuv1.AnalyzeJobRequest{{Job: " "}, {Job: "orders", InputBytes: math.NaN()}, {Job: "orders", DeadlineSeconds: -1}} {
		if _, err := s.Job(t.Context(), r); !errors.Is(err, model.ErrInvalid) {
			t.Errorf("%v: %v", r, err)
		}
	}
	if _, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "ordres"}); !errors.Is(err, ErrUnknownJob) || !strings.Contains(err.Error(), "orders?") {
		t.Errorf("a misspelt job: %v", err)
	}
}

func TestParetoFrontIncludesOtherMachineTypes(t *testing.T) {
	db, dearer, faster := openStore(t), tableRuns("a", 0, 3, 2000), tableRuns("a", 3, 3, 50)
	for i := range dearer {
		dearer[i].Configuration.MachineType, faster[i].Configuration.MachineType = "r5.8xlarge", "c5.4xlarge"
	}
	store(t, db, dearer, faster, tableRuns("a", 6, 3, 900))
	tried := fleet(t, New(db, catalog.Builtin(), nil), nil).GetJobs()[0].GetAlsoTried()
	if len(tried) != 2 || !tried[0].GetPareto() || tried[1].GetPareto() {
		t.Errorf("want c5 on the front and r5 behind it: %v", tried)
	}
}
