package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/jobs"
	"github.com/karasu-project/karasu/node/internal/sizing"
	"github.com/karasu-project/karasu/node/internal/sizing/facts"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// evaluateQuestion is [Advisor.evaluate] for a recommendation. A method without a rule for a first run
// starts with arbitrary runs unless it has a support model, so the default one then answers instead.
func (a *Advisor) evaluateQuestion(ctx context.Context, q question) (*evaluation, error) {
	t, err := a.adviceTask(ctx, q)
	if err != nil {
		return nil, err
	}
	ev, err := a.evaluate(ctx, t)
	if err != nil || t.capabilities().FirstRun || !ev.lacksEvidence() {
		return ev, err
	}
	t.method = a.methods[0]
	return a.evaluate(ctx, t)
}

// adviceTask validates a question, and gives it the job's runs and its candidates.
func (a *Advisor) adviceTask(ctx context.Context, q question) (*task, error) {
	t, err := a.begin(ctx, q.settings, false)
	if err != nil {
		return nil, err
	}
	for _, m := range q.settings.GetConfigurations() {
		c, where := jobs.Configuration(m), t.workload.Infrastructure
		if minimum := sizing.MinWorkers(where, c); c.ScaleOut < minimum {
			return nil, badInput("configurations", fmt.Sprintf("include %s, but %s needs at least %d workers", c, where, minimum))
		}
	}
	if t.compared, err = a.spelled(t, q.baseline); err != nil {
		return nil, err
	}
	t.aimAtAdvice(q.settings)
	if err := a.freeze(ctx, t); err != nil {
		return nil, err
	}
	if err := a.adopt(t, t.history); err != nil {
		return nil, err
	}
	t.comparedAdded, err = a.include(t)
	return t, err
}

// aimAtAdvice sets the goal of a recommendation. A job with logs gets advice that is based on
// evidence, unless the user asks about other machine types.
func (t *task) aimAtAdvice(asked *karasuv1.SearchSettings) {
	t.advising = true
	t.settings.TargetSeconds = cmp.Or(t.settings.GetTargetSeconds(), t.past.Deadline)
	current := t.past.Latest().Configuration.MachineType
	other := func(name string) bool { return !strings.EqualFold(name, current) }
	otherTypes := slices.ContainsFunc(asked.GetMachineTypes(), other) ||
		slices.ContainsFunc(asked.GetConfigurations(), func(c *karasuv1.Configuration) bool { return other(c.GetMachineType()) })
	if slices.ContainsFunc(t.past.Runs, (*history.Run).Logged) && !otherTypes {
		t.stance = facts.Conservative
	}
}

// spelled returns a configuration as the catalog spells it; the zero value where none is
// given.
func (a *Advisor) spelled(t *task, current *karasuv1.Configuration) (c model.Configuration, err error) {
	if current == nil {
		return c, nil
	}
	if c, err = wire.ToConfiguration(current); err != nil {
		return c, err
	}
	m, err := a.Catalog.Lookup(t.workload.Infrastructure, c.MachineType)
	c.MachineType = m.Name
	return c, err
}

// include makes the compared configuration, if there is one, a candidate and says whether
// it was none before.
func (a *Advisor) include(t *task) (added bool, err error) {
	c := t.compared
	if c == (model.Configuration{}) {
		return false, nil
	}
	choices, err := a.space(t)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(choices, func(x catalog.Choice) bool { return x.Configuration == c }) {
		return false, nil
	}
	accelerated := a.Catalog.Accelerated(t.workload.Infrastructure, c.MachineType)
	if !slices.ContainsFunc(choices, func(x catalog.Choice) bool { return x.Machine.Accelerated == accelerated }) {
		return false, badInput("current configuration", fmt.Sprintf("%s is on machines %s and cannot be compared with candidates %s; omit it, or also specify machine types %s",
			c, withOrWithout(accelerated), withOrWithout(!accelerated), withOrWithout(accelerated)))
	}
	s := t.settings
	s.MachineTypes, s.ScaleOuts, s.Configurations = nil, nil, []*karasuv1.Configuration{wire.FromConfiguration(c)}
	for _, x := range choices {
		s.Configurations = append(s.Configurations, wire.FromConfiguration(x.Configuration))
	}
	return true, nil
}
