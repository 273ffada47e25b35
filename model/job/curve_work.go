package job

import (
	"cmp"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// benchmarkSizes is the number of configurations from which a pattern among them is no coincidence.
const benchmarkSizes = 3

// work is equal for runs whose runtimes can be compared without a model.
type work struct {
	inputBytes float64
	// settings and amounts are the keys of the arguments with those roles.
	settings, amounts string
	period            int
}

// measurement is a completed or stopped run.
type measurement struct {
	*model.Run
	// index is its position in time.
	index int
	work  work
	// measured is ln(runtime in seconds). converted is that for the curve's input and the latest amounts.
	measured, converted float64
	// isScheduled is true for a run of a recurring job that has its day to itself; see [markScheduled].
	isScheduled bool
}

func (r *measurement) size() model.Configuration { return r.Configuration }

func (r *measurement) input() float64 { return r.work.inputBytes }

func hasRuntime(r *model.Run) bool {
	return r.Outcome != model.Failed && r.RuntimeSeconds > 0 && r.Configuration.ScaleOut > 0
}

// role is what an argument says about a run's work.
type role uint8

const (
	// A label says nothing. It names the run, as a date does, or describes its size, as a number of threads does.
	label role = iota
	// A setting has a few values, each of which is other work.
	setting
	// An amount is a number that varies from run to run, as an input may.
	amount
)

func (m *Model) roleOf(a argument) role {
	switch {
	case m.describesSize(a.Name):
		return label
	case a.discrete:
		return setting
	case a.Number > 0:
		return amount
	}
	return label
}

// describesSize reports whether an argument has several values, but only one on each configuration.
func (m *Model) describesSize(name string) bool {
	valueOn, values := map[model.Configuration]model.Argument{}, map[model.Argument]bool{}
	for i := range m.samples {
		r := m.samples[i].run
		value, isStated := r.Workload.Arguments.Get(name)
		if !isStated {
			continue
		}
		if earlier, hasRun := valueOn[r.Configuration]; hasRun && earlier != value {
			return false
		}
		valueOn[r.Configuration], values[value] = value, true
	}
	return len(values) >= benchmarkSizes
}

// measurements returns the runs that have a runtime, oldest first and all in one period.
func (m *Model) measurements(inputBytes float64) (runs []*measurement) {
	for i := range m.runs {
		if r := &m.runs[i]; hasRuntime(r) {
			logRuntime := math.Log(r.RuntimeSeconds)
			runs = append(runs, &measurement{Run: r, measured: logRuntime, converted: logRuntime})
		}
	}
	if m.Runs() > 0 {
		m.describeWork(runs, inputBytes)
	}
	slices.SortFunc(runs, func(a, b *measurement) int {
		return cmp.Or(a.Start.Compare(b.Start), bySize(a.Configuration, b.Configuration), cmp.Compare(a.measured, b.measured),
			cmp.Compare(a.work.inputBytes, b.work.inputBytes), cmp.Compare(a.work.settings, b.work.settings))
	})
	for i, r := range runs {
		r.index = i
	}
	return runs
}

// describeWork sets each run's work and its converted runtime. An argument that a run omits has its latest value.
func (m *Model) describeWork(runs []*measurement, inputBytes float64) {
	var roles []role
	for _, a := range m.design.arguments {
		roles = append(roles, m.roleOf(a))
	}
	for _, r := range runs {
		var stated [amount + 1]model.Arguments
		for i, latest := range m.design.arguments {
			a, isStated := r.Workload.Arguments.Get(latest.Name)
			if !isStated {
				a = latest.Argument
			}
			stated[roles[i]] = append(stated[roles[i]], a)
		}
		r.work = work{inputBytes: r.Workload.InputBytes, settings: stated[setting].Key(), amounts: stated[amount].Key()}
		from := m.design.row(r.Configuration, r.Workload.InputBytes, r.Workload.Arguments)
		to := m.design.row(r.Configuration, inputBytes, slices.Concat(stated[label], stated[setting]).Normalize())
		r.converted += m.fit.mean(&to) - m.fit.mean(&from)
	}
}
