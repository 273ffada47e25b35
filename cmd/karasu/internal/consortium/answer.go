package consortium

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/stats"
)

// AsNewJobs prepares runs for [FirstAnswers]. Each combination of arguments and input becomes a
// workload of its own. Workloads that completed on fewer than two configurations are omitted and counted.
func AsNewJobs(runs []model.Run) (kept []model.Run, omitted int) {
	kept = slices.Clone(runs)
	completed := map[string]map[model.Configuration]bool{}
	for i := range kept {
		r := &kept[i]
		if w := &r.Workload; len(w.Arguments) > 0 {
			w.Dataset = fmt.Sprint(w.Dataset, w.Arguments, w.InputBytes)
		}
		id := r.Workload.Identity()
		if completed[id] == nil {
			completed[id] = map[model.Configuration]bool{}
		}
		if r.Outcome == model.OK {
			completed[id][r.Configuration] = true
		}
	}
	all := len(completed)
	maps.DeleteFunc(completed, func(_ string, on map[model.Configuration]bool) bool { return len(on) < 2 })
	kept = slices.DeleteFunc(kept, func(r model.Run) bool { return completed[r.Workload.Identity()] == nil })
	return kept, all - len(completed)
}

// configurations returns all that the workload was run on, in a fixed order.
func (w *workload) configurations() (out []model.Configuration) {
	for _, name := range slices.Sorted(maps.Keys(w.curves)) {
		for _, nodes := range slices.Sorted(maps.Keys(w.curves[name])) {
			out = append(out, model.Configuration{MachineType: name, ScaleOut: nodes})
		}
	}
	return out
}

// seconds returns the median runtime on a measured configuration, or 0 if no run completed there.
func (w *workload) seconds(c model.Configuration) float64 { return w.curves[c.MachineType][c.ScaleOut] }

// medianSeconds is the target of a first answer: half of the completing configurations meet it.
func (w *workload) medianSeconds() float64 {
	var all []float64
	for _, c := range w.completed {
		all = append(all, w.seconds(c))
	}
	return stats.Median(all)
}

// program identifies the workloads that run the same program.
func (w *workload) program() string { return w.Framework + "/" + w.Algorithm }

// score is how good first answers are, as a mean over them.
type score struct {
	// excess is the cost over the optimum's, minus 1, up to [ensemble.MaxExcess]. An answer that
	// failed or was late is missed, and has that maximum.
	excess, missed float64
}

// score rates an answer against the cheapest configuration within a target; 0 is no target.
func (t *Table) score(w *workload, answer model.Configuration, target float64) score {
	if !w.meets(answer, target) {
		return score{excess: ensemble.MaxExcess, missed: 1}
	}
	return score{excess: min(t.cost(w, answer)/t.optimum(w, target)-1, ensemble.MaxExcess)}
}

// meets reports whether the workload completes within a target; 0 is no target.
func (w *workload) meets(c model.Configuration, target float64) bool {
	return w.seconds(c) > 0 && (target == 0 || w.seconds(c) <= target)
}

// cost is that of a completed run, in 1/3600 USD.
func (t *Table) cost(w *workload, c model.Configuration) float64 {
	return t.usdPerHour[c.MachineType] * float64(c.ScaleOut) * w.seconds(c)
}

// optimum is the minimum cost within a target.
func (t *Table) optimum(w *workload, target float64) float64 {
	optimum := math.Inf(1)
	for _, c := range w.completed {
		if w.meets(c, target) {
			optimum = min(optimum, t.cost(w, c))
		}
	}
	return optimum
}

// typicalSlope is that of log runtime in log vCPUs, for baselines that know nothing of a job.
const typicalSlope = -0.7

// byPriceList is the baseline without a network: the cheapest configuration if twice the vCPUs save
// 38% of the runtime. It prefers those with a minimum of memory per vCPU.
func (t *Table) byPriceList(w *workload, minGiBPerVCPU float64) model.Configuration {
	const lastResort = 1e6
	cost := func(c model.Configuration) float64 {
		r, nodes := t.resources[c.MachineType], float64(c.ScaleOut)
		usd := t.usdPerHour[c.MachineType] * nodes * math.Pow(nodes*r.VCPUs, typicalSlope)
		if r.MemoryGiB < minGiBPerVCPU*r.VCPUs {
			return lastResort * usd
		}
		return usd
	}
	return slices.MinFunc(w.configurations(), func(a, b model.Configuration) int { return cmp.Compare(cost(a), cost(b)) })
}
