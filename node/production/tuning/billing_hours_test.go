package tuning

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// billedDaily runs on nodes of 16 cores without a price, for each of which Slurm bills weight.
type billedDaily struct {
	*daily
	weight float64
}

func newBilledDaily(t *testing.T, weight float64) *billedDaily {
	cluster := catalog.Cluster{Infrastructure: "slurm", Partitions: []catalog.Partition{{Name: "batch", VCPUs: 16, MemoryGiB: 64, MinNodes: 1, MaxNodes: 64}}}
	d := &billedDaily{daily: newDailyOn(t, must(catalog.Builtin().WithCluster("sinfo", cluster)))}
	d.request.Infrastructure, d.request.Baseline.MachineType = "slurm", "batch"
	d.setWeight(weight)
	return d
}

func (d *billedDaily) setWeight(weight float64) {
	d.weight, d.request.Billing = weight, &karasuv1.BillingRates{Rates: map[string]float64{"1xbatch": weight}, FollowCores: weight == 16}
}

func (d *billedDaily) report() *karasuv1.FinishRunRequest {
	r := d.begin("")
	r.BillingRate, r.ExcludesQueue = new(d.weight*float64(r.GetConfiguration().GetScaleOut())), true
	return r
}

func (d *billedDaily) nights(n int) *karasuv1.TuningStatus {
	for range n {
		d.finish(d.report())
	}
	return d.get()
}

func isNear(got, want float64) bool { return math.Abs(got-want) <= 1e-6*math.Abs(want)+1e-9 }

func TestSavingsInHoursFollowTheRulesForDollars(t *testing.T) {
	for seed, weight := range []float64{16, 40, 3} {
		d, random := newBilledDaily(t, weight), rand.New(rand.NewPCG(uint64(seed), 9))
		for range 25 {
			d.factor = 1 + 0.05*random.NormFloat64()
			r := d.report()
			r.Result = []karasuv1.RunResult{failed, excused, succeeded}[min(random.IntN(12), 2)]
			d.finish(r)
		}
		l := must(d.open(t.Context(), "orders"))
		hours, unit := l.status.GetSavings().GetHours(), map[bool]string{true: "core-hours", false: "billing-hours"}[weight == 16]
		if len(hours) != 1 || hours[0].GetCostUnit() != unit || hours[0].GetSaved() <= 0 || l.status.GetSavings().GetUnpricedRuns() != 25 || l.status.GetSavings().GetCostUsd() != 0 {
			t.Fatalf("with a weight of %g: %v", weight, l.status.GetSavings())
		}

		// The same runs, had a node cost as many dollars as it has weight.
		prices := filepath.Join(t.TempDir(), "prices.csv")
		must(0, os.WriteFile(prices, fmt.Appendf(nil, "cloud,machine_type,usd_per_hour\nslurm,batch,%g\n", weight), 0o600))
		twin := newDailyOn(t, must(catalog.Load(d.advisor.Catalog, prices)))
		twin.request.Infrastructure, twin.request.Baseline.MachineType = "slurm", "batch"
		for _, e := range l.status.GetHistory() {
			r := twin.begin("")
			r.Configuration, r.Result, r.RuntimeSeconds, r.ExcludesQueue = e.GetConfiguration(), e.GetResult(), e.GetRuntimeSeconds(), true
			twin.finish(r)
		}
		got, want := hours[0], twin.get().GetSavings()
		sameAmounts := isNear(got.GetCost(), want.GetCostUsd()) && isNear(got.GetSaved(), want.GetSavedUsd()) && isNear(got.GetMargin(), want.GetMarginUsd())
		if !sameAmounts || got.GetComparedRuns() != want.GetRuns()-want.GetUnpricedRuns() || len(want.GetHours()) > 0 {
			t.Errorf("with a weight of %g: %v, but with prices %v", weight, got, want)
		}
	}
}

func TestPastRunsKeepTheirRates(t *testing.T) {
	for _, weights := range [][2]float64{{40, 400}, {40, 16}, {16, 40}} { // with 16, the bill follows the cores
		d, weight := newBilledDaily(t, weights[0]), weights[1]
		before := d.nights(20)
		d.setWeight(weight)
		after := d.nights(1)
		for i, e := range before.GetHistory() {
			had, has := e.GetHours(), after.GetHistory()[i].GetHours()
			keepsAmounts := isNear(has.GetCost(), had.GetCost()) && isNear(has.GetBaselineCost(), had.GetBaselineCost())
			if !keepsAmounts || has.GetCostUnit() != had.GetCostUnit() {
				t.Errorf("a weight of %g has changed %v to %v", weight, had, has)
			}
		}
		units := after.GetSavings().GetHours() // the earlier one is the last in the alphabet
		if got, want := units[len(units)-1].GetSaved(), before.GetSavings().GetHours()[0].GetSaved(); want <= 0 || got < want {
			t.Errorf("a weight of %g has reduced the saving from %g to %g", weight, want, got)
		}
	}
}

func TestBillingHoursAreSlurmsOrUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		edit   func(*karasuv1.FinishRunRequest)
		factor float64 // of the expected cost; 0 is unknown
		reason string
	}{
		"as listed":       {func(*karasuv1.FinishRunRequest) {}, 1, ""},
		"earlier release": {func(r *karasuv1.FinishRunRequest) { r.BillingRate = nil }, 0, unrecordedReason},
		"hidden":          {func(r *karasuv1.FinishRunRequest) { *r.BillingRate = 0 }, 0, unrecordedReason},
		"outdated table":  {func(r *karasuv1.FinishRunRequest) { *r.BillingRate *= 2 }, 2, unknownBaselineReason},
		"longer allocation": {func(r *karasuv1.FinishRunRequest) {
			r.Usage = &karasuv1.ResourceUsage{ElapsedSeconds: uint32(2 * r.GetRuntimeSeconds())}
		}, 2, ""},
	} {
		d := newBilledDaily(t, 40)
		d.nights(12)
		d.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 10}})
		r := d.report()
		want := c.factor * r.GetBillingRate() * r.GetRuntimeSeconds() / 3600
		c.edit(r)
		res := d.finish(r)
		got, headline := res.GetRun().GetHours(), report.SavingsHeadline(res.GetTuning().GetSavings())
		if !isNear(got.GetCost(), want) || (got.Cost != nil && got.BaselineCost != nil) != (c.reason == "") || !strings.Contains(headline, c.reason) || strings.Contains(headline, "no price") {
			t.Errorf("%s: want a cost of %g: %v\n%s", name, want, got, headline)
		}
	}
}

func TestAnImpossibleBillingRateIsRefused(t *testing.T) {
	d := newBilledDaily(t, 40)
	r := d.report()
	for _, rate := range []float64{-1, math.NaN(), math.Inf(1)} {
		r.BillingRate = &rate
		if _, err := d.FinishRun(t.Context(), connect.NewRequest(r)); err == nil {
			t.Errorf("%g is accepted", rate)
		}
	}
}
