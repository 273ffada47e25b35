package runtable

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A rate gives seconds only together with an amount of work. If the user states none, the rows become
// a job of their own, such as md-per-ns, which does one unit of work. Its seconds thus never mix with
// those of real runs, and the real job learns only relative runtimes from it, as from any related job.

const (
	// minUnitSeconds is the minimum time of the slowest row for a unit of work. One image or GFLOP takes
	// less than [model.MinRuntime], and answers show whole seconds.
	minUnitSeconds = 60
	// unitStep is the ratio between the units that are tried. It is large so that the unit, and thus the
	// job's name, rarely depends on which rows a table has.
	unitStep = 1000
	// maxUnit is an exaFLOP for a rate in FLOPS, times unitStep.
	maxUnit = 1e21
)

// rateColumn is a rate from which the runtimes are computed.
type rateColumn struct {
	heading.Rate
	name string
	// amount is the work of one run, in the rate's unit.
	amount float64
	// perUnit is set if the amount is a unit of work, because the user stated none.
	perUnit bool
}

// inferRate takes the runtimes from a table's only rate, if nothing else provides them.
func (p *plan) inferRate(header []string, excluded columnSet) error {
	if p.provides("runtime_s") {
		return nil
	}
	var usable, unusable []string
	for _, name := range p.ignored {
		spelled := header[p.raw[name]]
		rate, _ := heading.RateOf(spelled)
		switch {
		case excluded[name], !heading.MeasuresProgress(spelled):
		case rate.GivesSeconds():
			usable = append(usable, spelled)
		default:
			unusable = append(unusable, spelled)
		}
	}
	switch {
	case len(usable) == 1:
		p.at["runtime_s"] = p.raw[lower(usable[0])]
		p.ignored = slices.DeleteFunc(p.ignored, func(name string) bool { return name == lower(usable[0]) })
	case len(usable) > 1:
		return fmt.Errorf("%w: runtime_s missing, and the table has several rates (%s); choose one, as with --map %s",
			ErrHeader, headerText(usable), shellQuoted(usable[0]+"=runtime_s"))
	case len(unusable) > 0:
		return fmt.Errorf("%w: runtime_s missing, and the column %q is a rate; %s", ErrHeader, model.Clip(unusable[0]), rateAdvice(unusable[0]))
	}
	return nil
}

// planRate decides whether the column of the runtimes holds a rate. A unit in a mapping file
// states that it does not, and so does that of a [Reading] if the name only implies a rate.
func (p *plan) planRate(header []string, m *Mapping, opts Options) error {
	work := opts.Work
	if work < 0 || math.IsNaN(work) || math.IsInf(work, 0) {
		return fmt.Errorf("%w: --work must be a positive number", ErrOptions)
	}
	i, has := p.at["runtime_s"]
	if !has {
		return nil // reported as missing
	}
	name := model.Clip(header[i])
	rate, isRate := heading.RateOf(header[i])
	stated := m.Columns["runtime_s"]
	statedAsTime := stated.Unit != "" && stated.Column == lower(header[i])
	if _, isDuration := units.DurationUnit(opts.Reading.TimeUnit); isDuration && rate.Implied {
		statedAsTime = true
	}
	switch {
	case heading.IsSpeedup(header[i]) && !statedAsTime:
		return fmt.Errorf("%w: the column %q holds ratios, not times; add a column with the runtimes or with a rate such as ns/day", ErrHeader, name)
	case (!isRate || statedAsTime) && work > 0:
		return fmt.Errorf("%w: --work needs a rate, but the runtimes are read from %q; map a column such as ns/day to runtime_s", ErrOptions, name)
	case !isRate, statedAsTime:
		return nil
	case !rate.GivesSeconds():
		return fmt.Errorf("%w: the column %q is a rate, not a time; %s", ErrHeader, name, rateAdvice(header[i]))
	}
	p.rate = &rateColumn{Rate: rate, name: name, amount: work, perUnit: work == 0}
	delete(p.units, "runtime_s")
	delete(p.guessed, "runtime_s")
	return nil
}

// repeatsRate reports whether a row of units states the rate that the runtimes are computed from.
// Any other rate is an error, since its values would be read as seconds.
func (p *plan) repeatsRate(unitsRow sampledRow, header []string) (bool, error) {
	i, has := p.at["runtime_s"]
	if !has {
		return false, nil
	}
	unit := strings.Trim(value(unitsRow.record, i), "()[]")
	rate, isRate := heading.RateOf(unit)
	switch {
	case !isRate:
		return false, nil
	case p.rate != nil && p.rate.Work == rate.Work && p.rate.Period == rate.Period && p.rate.Inverse == rate.Inverse:
		return true, nil
	}
	return false, fmt.Errorf("%w: line %d gives the column %q the unit %q, which is a rate; put that unit in the column's name",
		ErrHeader, unitsRow.place, model.Clip(header[i]), model.Clip(unit))
}

// rateAdvice says how to compute runtimes from the named rate.
func rateAdvice(name string) string {
	rate, _ := heading.RateOf(name)
	if rate.PerNode {
		return "to compute runtimes, add a column with the rate of the whole job, and map it to runtime_s"
	}
	if rate.Period == 0 {
		return "to compute runtimes from it, put its unit in its name, such as images/s or ns/day, and map it to runtime_s"
	}
	return fmt.Sprintf("to compute runtimes from it, use --map %s, and add --work N if you know the work of a real run in %s",
		shellQuoted(name+"=runtime_s"), model.Clip(rate.Work))
}

// perUnit reports whether the runtimes are those of a unit of work.
func (p *plan) perUnit() bool { return p.rate != nil && p.rate.perUnit }

// applyUnitOfWork gives a rate without stated work its amount. The first rows of a table or folder decide it.
func (t *Table) applyUnitOfWork(p *plan, s *sample) {
	if !p.perUnit() {
		return
	}
	if t.unitOfWork == 0 {
		t.unitOfWork = p.rate.unitFor(s.column(p.at["runtime_s"]), p.locale)
		t.unitOfWork = t.storedUnit(*p.rate, plainName(p.get(s.rows[0].record, "job")))
	}
	p.rate.amount = t.unitOfWork
}

// storedUnit returns the amount of work in the name of the job that an earlier table has begun, or else this table's own.
func (t *Table) storedUnit(rate rateColumn, job string) float64 {
	for _, rate.amount = range []float64{t.unitOfWork, t.unitOfWork / unitStep, t.unitOfWork * unitStep} {
		if t.opts.HasJob != nil && t.opts.HasJob(rate.jobPerUnit(job)) {
			return rate.amount
		}
	}
	return t.unitOfWork
}

// unitFor returns the smallest power of unitStep for which the slowest rate takes minUnitSeconds.
func (c *rateColumn) unitFor(rates []string, locale units.Locale) float64 {
	slowest := 0.0
	for _, s := range rates {
		if v, err := locale.Number(s); err == nil && v > 0 {
			slowest = max(slowest, c.Seconds(1, v))
		}
	}
	unit := 1.0
	for slowest > 0 && unit*slowest < minUnitSeconds && unit < maxUnit {
		unit *= unitStep
	}
	return unit
}

// runPerUnit marks a run whose runtime is that of a unit of work. Like a search's trial, it is evidence
// but not the size in production. It has no start, since a run with one counts as spend.
func (c *rateColumn) runPerUnit(r model.Run) model.Run {
	r.Workload = r.Workload.PerUnit()
	r.Workload.Job = c.jobPerUnit(r.Workload.Job)
	r.Trial = true
	r.Start = time.Time{}
	return r
}

// jobPerUnit names the job that does a unit of another's work.
func (c *rateColumn) jobPerUnit(job string) string {
	if c.amount == 1 {
		return job + "-per-" + c.Work
	}
	return job + "-per-" + c.amountText() + "-" + c.Work
}

func (c *rateColumn) amountText() string { return strconv.FormatFloat(c.amount, 'f', -1, 64) }

// seconds computes a runtime. That of a failed run without a rate is 0.
func (c *rateColumn) seconds(s string, outcome model.Outcome, locale units.Locale) (float64, error) {
	v, err := locale.Number(s)
	unmeasured := units.IsNull(s) || err == nil && v == 0
	switch {
	case unmeasured && outcome == model.Failed:
		return 0, nil
	case unmeasured:
		return 0, fmt.Errorf("needs a positive rate in the column %q: %q; if the run failed, say so in a column outcome", c.name, model.Clip(s))
	case errors.Is(err, units.ErrAmbiguous):
		return 0, err
	case err != nil || v < 0 || math.IsInf(v, 0):
		return 0, fmt.Errorf("needs a positive rate in the column %q: %q", c.name, model.Clip(s))
	}
	seconds := c.Seconds(c.amount, v)
	return seconds, model.ValidateSeconds("", seconds)
}

// note describes the conversion for the rows of a job.
func (c *rateColumn) note(job string) string {
	start := fmt.Sprintf("reading %q as a rate: each runtime is the time for %s %s", c.name, c.amountText(), model.Clip(c.Work))
	if !c.perUnit {
		return start + ", without any start-up time that the rate excludes"
	}
	return fmt.Sprintf("%s, not that of a real run, so the rows are stored without start times as trials of the job %q, "+
		"whose times and costs apply to that amount; to store them under %q, give the work of a real run with --work", start, c.jobPerUnit(job), job)
}
