package policy

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// A compute-bound job stops scaling at a size that depends on its problem. Neither the prior nor
// peers know that size, so only the job's own runs justify a large trial.

// reach is the limit of such a job's next trial: a multiple of the vCPUs of a size.
type reach struct {
	from   model.Configuration
	factor float64
}

// Deferral names the trials that such a job's runs do not justify yet.
type Deferral struct {
	Sizes []model.Configuration
	// Reason is a clause for users.
	Reason string
	// Ends is true if no other trial remains. The smallest one is then not among Sizes, for a user who continues anyway.
	Ends bool
}

// Defer applies the limit to the open candidates of a compute-bound job's search.
func (p *Planner) Defer(open []model.Configuration) Deferral {
	r, isLimited := p.reach(open)
	far := calc.Filter(open, func(c model.Configuration) bool { return isLimited && !p.reaches(r, c) })
	if len(far) == 0 {
		return Deferral{}
	}
	smallest := calc.MinBy(far, p.job.Cores)
	d := Deferral{Sizes: far, Ends: len(far) == len(open)}
	d.Reason = fmt.Sprintf("%s and larger sizes are not tried, because no run has been clearly faster than %s", smallest, r.from)
	if d.Ends {
		d.Sizes = calc.Filter(far, func(c model.Configuration) bool { return c != smallest })
	}
	return d
}

// Apply ends a search that has only deferred trials left, and names them if it gives up without a result.
func (d Deferral) Apply(t Trial, hasResult bool) Trial {
	switch {
	case d.Ends && !t.Stop:
		t.Stop, t.Reason = true, d.Reason
	case len(d.Sizes) > 0 && t.Stop && !hasResult:
		t.Reason += "; " + d.Reason
	}
	return t
}

// reach starts from the smallest size that is about as fast as any. If that is late, it starts
// from what would be in time under linear scaling. The next size above all attempts is always within reach.
func (p *Planner) reach(open []model.Configuration) (_ reach, isLimited bool) {
	j := p.job
	if j.Runs() == 0 {
		// A price keeps the first trial small, unless the goal includes the runtime.
		isLimited = len(j.Counted) == 0 && (j.IsFront() || j.Objective() == search.Runtime)
		return reach{calc.MinBy(open, j.Cores), scaling.MaxFactor}, isLimited
	}
	from := p.smallestOfFastest(j.TriedSizes)
	isLarger := func(c model.Configuration) bool { return j.Cores(c) > j.Cores(from) }
	factor := scaling.MaxFactor * max(1, p.forecasts.Of(from).Seconds/j.ApplicationSeconds())
	if larger := calc.Filter(open, isLarger); len(larger) > 0 && !slices.ContainsFunc(j.AttemptedSizes(), isLarger) {
		factor = max(factor, slices.Min(calc.Map(larger, j.Cores))/j.Cores(from))
	}
	return reach{from, factor}, true
}

// smallestOfFastest returns the smallest size that no other clearly beats in runtime, or zero if there are none.
func (p *Planner) smallestOfFastest(sizes []model.Configuration) model.Configuration {
	seconds := func(c model.Configuration) float64 { return p.forecasts.Of(c).Seconds }
	best := calc.MinBy(sizes, seconds)
	return calc.MinBy(calc.Filter(sizes, func(c model.Configuration) bool { return seconds(c) <= params.ClearlySlower*seconds(best) }), p.job.Cores)
}

func (p *Planner) reaches(r reach, c model.Configuration) bool {
	return p.job.Cores(c)/p.job.Cores(r.from) <= r.factor
}
