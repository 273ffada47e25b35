package failure

import (
	"cmp"
	"slices"
)

const (
	// negligibleWeight is the posterior probability, relative to the likeliest world, below which a world is dropped.
	negligibleWeight = 1e-4
	// maxWorlds bounds the time of a forecast.
	maxWorlds = 256
)

// group has the hypotheses about one constraint that explain the same failures. Given its group, a constraint is
// independent of the others, so the posterior needs only the combinations of groups.
type group struct {
	explains failureSet
	// weight is the members' total of prior times likelihood. Their own weights sum to 1.
	weight  float64
	members []hypothesis
	// posterior is the group's marginal probability.
	posterior float64
}

// failureRate returns the probability that the constraint makes a size fail.
func (g *group) failureRate(at *point) (rate float64) {
	if g.posterior == 0 {
		return 0
	}
	for i := range g.members {
		if h := &g.members[i]; h.rule != nil {
			rate += h.weight * h.violatedBy(at) * h.rule.failureRate()
		}
	}
	return rate
}

// world is a combination of one group for each constraint, and a background.
type world struct {
	groups      [constraints]int
	background  *background
	unexplained failureSet
	weight      float64
}

func condition(p prior, e *evidence) *Model {
	m := &Model{evidence: e}
	observed := e.observedValues()
	for c, hypotheses := range p.hypotheses {
		m.groups[c] = groupsOf(hypotheses, e, &observed)
	}
	m.worlds = m.likelyWorlds(p.backgrounds)
	total := 0.0
	for _, w := range m.worlds {
		total += w.weight
	}
	for i := range m.worlds {
		w := &m.worlds[i]
		w.weight /= total
		for c, index := range w.groups {
			m.groups[c][index].posterior += w.weight
		}
	}
	return m
}

func groupsOf(hypotheses []hypothesis, e *evidence, observed *[measures][]float64) (groups []group) {
	var parts []hypothesis
	for i := range hypotheses {
		parts = hypotheses[i].appendParts(parts[:0], observed)
		for _, h := range parts {
			explains, likelihood := e.test(&h)
			h.weight *= likelihood
			if h.weight == 0 {
				continue
			}
			at := slices.IndexFunc(groups, func(g group) bool { return g.explains == explains })
			if at < 0 {
				at = len(groups)
				groups = append(groups, group{explains: explains})
			}
			groups[at].weight += h.weight
			groups[at].members = append(groups[at].members, h)
		}
	}
	for _, g := range groups {
		for i := range g.members {
			g.members[i].weight /= g.weight
		}
	}
	return groups
}

// test returns the failures that a hypothesis explains, and its likelihood given the sizes that survived.
func (e *evidence) test(h *hypothesis) (explains failureSet, likelihood float64) {
	likelihood = 1
	if h.rule == nil {
		return 0, likelihood
	}
	for i := range e.survived {
		likelihood *= 1 - h.violatedBy(&e.survived[i])*h.rule.failureRate()
	}
	for i := range e.failed {
		if h.violatedBy(&e.failed[i]) > 0 {
			explains |= 1 << i
		}
	}
	if !h.rule.measure.isMemory() {
		explains &^= e.lackedMemory
	}
	return explains, likelihood
}

// likelyWorlds returns the likeliest worlds, with weights that are not normalised.
func (m *Model) likelyWorlds(backgrounds []background) (worlds []world) {
	best := 0.0
	addWorlds := func(groups [constraints]int, explained failureSet, weight float64) {
		unexplained := m.evidence.allFailures() &^ explained
		for i := range backgrounds {
			b := &backgrounds[i]
			if weight*b.weight <= negligibleWeight*best { // no likelihood exceeds 1
				continue
			}
			w := world{groups, b, unexplained, weight * b.weight * b.likelihood(m.evidence, unexplained)}
			best = max(best, w.weight)
			if w.weight > negligibleWeight*best {
				worlds = append(worlds, w)
			}
		}
	}
	for i, lower := range m.groups[minimum] {
		for j, upper := range m.groups[maximum] {
			for k, shape := range m.groups[form] {
				addWorlds([...]int{i, j, k}, lower.explains|upper.explains|shape.explains, lower.weight*upper.weight*shape.weight)
			}
		}
	}
	worlds = slices.DeleteFunc(worlds, func(w world) bool { return w.weight <= negligibleWeight*best })
	slices.SortFunc(worlds, func(a, b world) int { return cmp.Compare(b.weight, a.weight) })
	return worlds[:min(len(worlds), maxWorlds)]
}

// marginals returns the posterior probability of each of the prior's hypotheses about a constraint.
func (m *Model) marginals(c constraint, count int) []float64 {
	out := make([]float64, count)
	for _, g := range m.groups[c] {
		for _, h := range g.members {
			out[h.origin] += g.posterior * h.weight
		}
	}
	return out
}
