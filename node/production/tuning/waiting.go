package tuning

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/advisor/choice"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// staysForNow reports whether a job that has waited in production keeps its size. While a doubt about its runs is
// unconfirmed, it moves only to a size that clearly beats that one. The settings of its search may be nil.
func (l *ledger) staysForNow(doubts []*karasuv1.Doubt, better *karasuv1.Configuration, searched *karasuv1.SearchSettings, targetSeconds float64) bool {
	isOpen := func(d *karasuv1.Doubt) bool { return !d.GetConcernsOnlyPeers() && !d.GetConfirmed() }
	present, other := jobs.Configuration(l.status.GetBaseline()), jobs.Configuration(better)
	if !l.state.GetAwaitsSearch() || present == other || !slices.ContainsFunc(doubts, isOpen) || !l.measured(nil) {
		return false
	}
	minEfficiency := searched.GetMinEfficiency()
	measure := func(size model.Configuration) choice.Measurement {
		seconds := l.comparedSeconds(size)
		m := choice.Measurement{Value: seconds, Seconds: seconds, Overrun: seconds / cmp.Or(targetSeconds, math.Inf(1))}
		switch {
		case minEfficiency > 0:
			smallest := l.smallestCompleted(size)
			m.Overrun = minEfficiency * seconds * l.rateOf(size) / (l.comparedSeconds(smallest) * l.rateOf(smallest))
		case searched.GetObjective() != "runtime":
			m.Value *= l.rateOf(size)
		}
		m.IsSure = m.Overrun <= 1
		return m
	}
	isBeaten := l.comparedSeconds(other) > 0 && choice.Overruling(measure(present), []choice.Measurement{measure(other)}) >= 0
	return !isBeaten
}

// smallestCompleted returns the reference of a study on the machine type of a size.
func (l *ledger) smallestCompleted(size model.Configuration) model.Configuration {
	for _, run := range l.comparableRuns() {
		if run.Outcome == model.OK && run.Configuration.MachineType == size.MachineType {
			size.ScaleOut = min(size.ScaleOut, run.Configuration.ScaleOut)
		}
	}
	return size
}

// comparedSeconds returns the median runtime on a size, or 0. It prefers trials and imported runs, since production may have another input.
func (l *ledger) comparedSeconds(size model.Configuration) float64 {
	return cmp.Or(l.medianAmong(size, func(run *model.Run) bool { return !job.IsProduction(run.Origin) }), l.medianSeconds(size))
}

// rateOf returns the price of a size, or else its cores.
func (l *ledger) rateOf(size model.Configuration) float64 {
	w, _ := l.workload()
	machine, _ := l.advisor.Catalog.Lookup(w.Infrastructure, size.MachineType) // the catalog may have lost it
	return float64(size.ScaleOut) * cmp.Or(machine.USDPerHour, machine.VCPUs, 1)
}
