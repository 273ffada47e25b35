package facts_test

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
)

func sizeOf(n int, machineType string) model.Configuration {
	return model.Configuration{MachineType: machineType, ScaleOut: n}
}

// gpuMachine has one GPU with four CPUs, and a price only if it is named so.
func gpuMachine(name string) cluster.Machine {
	m := cluster.Machine{Resources: model.Resources{VCPUs: 4, MemoryGiB: 16, Accelerated: true, Accelerators: 1, GPUModel: name}}
	if name == "priced" {
		m.Rate.WorkerUSDPerHour = 1
	}
	return m
}

func TestTheBillAppliesUnlessSomethingTakesItsPlace(t *testing.T) {
	bill, coreHours := goal.Bill{sizeOf(1, "v100"): 16, sizeOf(1, "h100"): 300}, goal.Goal{Objectives: []search.Objective{search.CoreHours}}
	for _, c := range []struct {
		name   string
		bill   goal.Bill
		wanted facts.Goal
		unit   goal.Unit
		// The factors are those of two V100s, and of a machine type without a rate.
		factor, ofOther float64
	}{
		{"cost", bill, facts.Goal{}, goal.BillingHours, 4, 75},
		{"core hours in place of cost", bill, facts.Goal{Goal: coreHours, CostReplaced: true}, goal.BillingHours, 4, 75},
		{"core hours on request", bill, facts.Goal{Goal: coreHours}, goal.CoreHours, 1, 1},
		{"a price", bill.With(goal.Bill{sizeOf(1, "priced"): 1}), facts.Goal{}, goal.CoreHours, 1, 1},
		{"no rates", nil, facts.Goal{}, goal.CoreHours, 1, 1},
		{"a study without rates", nil, facts.Goal{Goal: goal.Goal{MinEfficiency: 0.7}}, goal.GPUHours, 1, 1},
	} {
		j := facts.New(history.History{Goal: goal.Stored{Bill: c.bill}}, c.wanted, gpuMachine, facts.ArgumentEffect{})
		size := sizeOf(2, "v100")
		if unit, factor, ofOther := j.UnitOn(size), j.BillingFactor(size), j.BillingFactor(sizeOf(1, "t4")); unit != c.unit || factor != c.factor || ofOther != c.ofOther {
			t.Errorf("%s: the unit is %s, and the factors are %g and %g", c.name, unit, factor, ofOther)
		}
		if factor := j.BillingFactor(sizeOf(1, "priced")); factor != 1 {
			t.Errorf("%s: a price is multiplied by %g", c.name, factor)
		}
		billingHours, gpuHours := j.MeterOn(size).Hours(1800)
		if (billingHours != nil && *billingHours == 16) != (c.unit == goal.BillingHours) || (gpuHours != nil && *gpuHours == 1) != (c.unit == goal.GPUHours) {
			t.Errorf("%s: half an hour costs %v billing hours and %v GPU hours", c.name, billingHours, gpuHours)
		}
	}
}

func TestAJobOnWholeNodesMayLeaveTheirGPUsAlone(t *testing.T) {
	ofPartition := func(name string) cluster.Machine {
		m := gpuMachine(name)
		m.MinNodes, m.MaxNodes = 1, 8
		if name == "small" {
			m.Accelerators = int(m.VCPUs)
		}
		return m
	}
	j := facts.New(history.History{}, facts.Goal{Goal: goal.Goal{MinEfficiency: 0.7}}, ofPartition, facts.ArgumentEffect{})
	for machineType, want := range map[string]goal.Unit{"plain": goal.CoreHours, "small": goal.CoreHours, "plain-4cpu-1gpu": goal.GPUHours} {
		if got := j.UnitOn(sizeOf(2, machineType)); got != want {
			t.Errorf("a study on %s is stated in %s, want %s", machineType, got, want)
		}
	}
}

func TestDifferencesBetweenGPUsAreNoNoise(t *testing.T) {
	var h history.History
	add := func(on model.Configuration, seconds float64, isTrial bool) {
		start := time.Date(2026, time.March, 1+len(h.Runs), 0, 0, 0, 0, time.UTC)
		h.Runs = append(h.Runs, &history.Run{Run: model.Run{Configuration: on, Outcome: model.OK, RuntimeSeconds: seconds, Trial: isTrial, Start: start}})
	}
	for _, n := range []int{1, 4} {
		work := 4800 * (0.1 + 0.9/float64(n))
		add(sizeOf(n, "h100"), work/7, true)
		add(sizeOf(n, "a100"), work/4, true)
		add(sizeOf(n, "v100"), work/2, true)
	}
	before := facts.New(h, facts.Goal{}, gpuMachine, facts.ArgumentEffect{}).Noise()
	h.Baseline = sizeOf(4, "v100")
	add(h.Baseline, 785, false)
	if after := facts.New(h, facts.Goal{}, gpuMachine, facts.ArgumentEffect{}).Noise(); after > before {
		t.Errorf("a run that agrees with its trial raises the noise from %.3f to %.3f", before, after)
	}
}

func TestOnlyTheBillAdmitsSizesWhoseMemoryIsBilled(t *testing.T) {
	h := history.History{Possible: goal.Sizes{MachineTypes: []string{"v100"}, Nodes: []int{4, 8}}, PossibleIfBilled: []int{2}}
	for _, bill := range []goal.Bill{nil, {sizeOf(1, "v100"): 16}} {
		h.Goal.Bill = bill
		j := facts.New(h, facts.Goal{}, gpuMachine, facts.ArgumentEffect{})
		if j.IsUnsuited(sizeOf(2, "v100")) == j.IsBilled() || !j.IsUnsuited(sizeOf(1, "v100")) {
			t.Errorf("with the bill %v, the size 2 is refused because %q, and 1 because %q", bill, j.WhyImpossible(sizeOf(2, "v100")), j.WhyImpossible(sizeOf(1, "v100")))
		}
	}
}
