package policy

import (
	"math"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/backtest"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
	"github.com/karasu-project/karasu/optimizer/sizing/rules"
)

func onNodes(n int) model.Configuration {
	return model.Configuration{MachineType: "m5.xlarge", ScaleOut: n}
}

// lateOnEverySize has a target of 1,000 s. It takes 1,500 s on its own 8 nodes, 1,600 s on 4 and 1,100 s on 32.
func lateOnEverySize() *Planner {
	h := history.History{Baseline: onNodes(8)}
	seconds := map[int]float64{4: 1600, 8: 1500, 32: 1100}
	for day := range 18 {
		nodes := []int{4, 32, 8}[day%3]
		h.Runs = append(h.Runs, &history.Run{Run: model.Run{
			Configuration: onNodes(nodes), RuntimeSeconds: seconds[nodes], Outcome: model.OK, Start: time.Date(2026, time.March, 3+day, 2, 0, 0, 0, time.UTC),
		}})
	}
	wanted := facts.Goal{Stance: facts.Experimental}
	wanted.Deadline = 1000
	machines := func(string) cluster.Machine {
		return cluster.Machine{Resources: model.Resources{VCPUs: 4, MemoryGiB: 16}}
	}
	j := facts.New(h, wanted, machines, facts.ArgumentEffect{})
	use := memory.UseOf(j)
	forecasts := forecast.New(j, use, forecast.Knowledge{})
	tester := backtest.New(j, forecasts)
	return New(j, use, forecasts, tester, rules.New(j, use, forecasts, tester))
}

func TestAMissIsDearerTheNearerItBringsASuspension(t *testing.T) {
	p := lateOnEverySize()
	for _, c := range []struct {
		name          string
		nodes, misses int
		// want is the price of harm, in late runs.
		want float64
	}{
		{"the first miss", 4, 0, 0.25},
		{"the second", 4, 1, 1},
		{"the third", 4, 2, 2.25},
		{"the baseline does no harm", 8, 2, 0},
		{"nor does a clearly faster size", 32, 2, 0},
	} {
		size := onNodes(c.nodes)
		b, f := p.weigh(p.job.TriedSizes, c.misses), p.forecasts.Of(size)
		lateRuns := (b.lossAt(size, f)(f.Seconds) - p.forecasts.CostAt(size)(f.Seconds)) / b.price
		if got := lateRuns - p.lateness(f, f.Seconds); math.Abs(got-c.want) > 0.05 {
			t.Errorf("%s: harm is priced at %.2f late runs, want %.2f", c.name, got, c.want)
		}
	}
}

func TestALateJobRisksNoSuspensionForASaving(t *testing.T) {
	p := lateOnEverySize()
	sizes := []model.Configuration{onNodes(4), onNodes(8)}
	if got := p.weigh(sizes, 2).best(sizes, onNodes(8)); got != onNodes(8) {
		t.Errorf("the job moves to %s, where its next run would be its third miss", got)
	}
}
