package runtable

import (
	"errors"
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// A rate gives only relative runtimes, and a run has seconds. A rate is therefore read only
// together with the amount of work.

// rateColumn is a rate from which the runtimes are computed.
type rateColumn struct {
	heading.Rate
	name string
	// amount is the work of one run, in the rate's unit.
	amount float64
}

// planRate decides whether the column of the runtimes holds a rate. A unit in a mapping file
// states that it does not.
func (p *plan) planRate(header []string, m *Mapping, work float64) error {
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
	switch {
	case (!isRate || statedAsTime) && work > 0:
		return fmt.Errorf("%w: --work needs a rate, but the runtimes are read from %q; map a column such as ns/day to runtime_s", ErrOptions, name)
	case !isRate, statedAsTime:
		return nil
	case rate.Period == 0, rate.PerNode, work == 0:
		return fmt.Errorf("%w: the column %q is a rate, not a time; %s", ErrHeader, name, rateAdvice(header[i]))
	}
	p.rate = &rateColumn{Rate: rate, name: name, amount: work}
	delete(p.units, "runtime_s")
	delete(p.guessed, "runtime_s")
	return nil
}

// rateAdvice says how to compute runtimes from the named rate.
func rateAdvice(name string) string {
	rate, _ := heading.RateOf(name)
	if rate.PerNode {
		return "to compute runtimes, add a column with the rate of the whole job, map it to runtime_s, and give the work of one run with --work"
	}
	if rate.Period == 0 {
		return "to compute runtimes from it, put its unit in its name, such as images/s, map it to runtime_s, and give the work of one run with --work"
	}
	return fmt.Sprintf("to compute runtimes from it, use --map %q --work N, where N is the work of one run in %s",
		model.Clip(name)+"=runtime_s", model.Clip(rate.Work))
}

// onlyRateError explains a table that has a rate in place of runtimes. It is nil if there is no rate.
func onlyRateError(header []string) error {
	for _, name := range header {
		if heading.KindOf(name) == heading.Throughput {
			return fmt.Errorf("%w: runtime_s missing: the column %q is a rate, which gives no seconds by itself; %s", ErrHeader, model.Clip(name), rateAdvice(name))
		}
	}
	return nil
}

// seconds computes a runtime. A missing one is 0, which only a failed run may have.
func (c *rateColumn) seconds(s string, locale units.Locale) (float64, error) {
	if units.IsNull(s) {
		return 0, nil
	}
	v, err := locale.Number(s)
	if errors.Is(err, units.ErrAmbiguous) {
		return 0, err
	}
	if err != nil || v < 0 {
		return 0, fmt.Errorf("needs a positive rate in the column %q: %q", c.name, model.Clip(s))
	}
	if v == 0 {
		return 0, nil
	}
	seconds := c.Seconds(c.amount, v)
	return seconds, model.ValidateSeconds("", seconds)
}

func (c *rateColumn) note() string {
	return fmt.Sprintf("reading %q as a rate: each runtime is the time for %g %s, without any start-up time that the rate excludes", c.name, c.amount, model.Clip(c.Work))
}
