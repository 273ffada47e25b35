// Package failure estimates why a job fails on some sizes, and how likely it is to fail on others.
//
// A job may have three independent constraints: a minimum of memory, GPU memory or ranks, a maximum of ranks, and a
// form that its number of ranks must have. A run that satisfies all three can still fail, because the program rejects that one
// number of ranks, by chance, or because the job is broken. [Fit] conditions these hypotheses on the job's runs.
// Other jobs of the program set a bounded prior. docs/design/search.md has an overview.
//
// MPI jobs, training jobs and jobs of an unknown framework have ranks: one for each GPU, or else for each vCPU. A data
// framework demands no form, and rarely has a maximum. Only memory can explain a failure with a stated lack of it. The
// priors were chosen on the tables PB3Opt and scout, and on stand-in programs.
package failure

import (
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Size is a configuration with the resources of one of its nodes.
type Size struct {
	Configuration model.Configuration
	Resources     model.Resources
}

// Run is the end of one run. A stopped run counts as one that did not fail.
type Run struct {
	Size
	Failed bool
	// LackedMemory is true if a scheduler or a log states that as the cause of the failure.
	LackedMemory bool
}

// Job describes the job whose failures are modelled.
type Job struct {
	// HasRanks is false for a data framework, which divides its work among any number of workers.
	HasRanks bool
	// MemoryShare is the prior probability that the job fails below some amount of memory, from 0 to 1.
	MemoryShare float64
	// InputBytes is 0 if it is unknown.
	InputBytes float64
	// IsSearched is true if the model chooses trials, where a failure costs no production run.
	IsSearched bool
}

// HasRanks reports whether a framework's programs may need certain numbers of processes.
func HasRanks(f model.Framework) bool { return f.Style == model.ComputeBound || !f.Known() }

// Risk has the probability that a run fails, and that each cause is present. Several causes can be.
type Risk struct {
	Total float64
	// TooSmall is a lack of memory or ranks, and TooLarge an excess of ranks.
	TooSmall, TooLarge float64
	// Rejected is a number of ranks that the program does not accept.
	Rejected float64
	// Chance does not depend on the size. It includes a job that is broken.
	Chance float64
}

// OfSize returns the probability that a run fails because of its size.
func (r Risk) OfSize() float64 { return max(0, 1-(1-r.Total)/(1-r.Chance)) }

// MostlyChance reports whether chance would be the likeliest cause of a failure.
func (r Risk) MostlyChance() bool { return r.Chance > max(r.TooSmall, r.TooLarge, r.Rejected) }

// Model is the posterior for one job. It is immutable.
type Model struct {
	evidence *evidence
	// groups has the hypotheses about each constraint.
	groups [constraints][]group
	worlds []world
	// peersFailed is true if a failure of another job has informed the prior.
	peersFailed bool
}

// Fit returns the posterior given a job's runs, and other jobs of its program. Sizes with unknown resources are ignored.
func Fit(job Job, runs []Run, peers []Peer) *Model {
	own := evidenceOf(runs)
	witnesses := witnessesOf(job, own, peers)
	onGPUs := own.knowsGPUMemory() || slices.ContainsFunc(witnesses, witness.knowsGPUMemory)
	generic := priorOf(job, onGPUs)
	m := condition(generic.informedBy(witnesses), own)
	m.peersFailed = slices.ContainsFunc(witnesses, func(w witness) bool { return len(w.failed) > 0 })
	return m
}

// HasFailed reports whether most of the job's runs on some size have failed.
func (m *Model) HasFailed() bool { return len(m.evidence.failed) > 0 }

// PeersFailed reports the same of the other jobs.
func (m *Model) PeersFailed() bool { return m.peersFailed }

// Risk forecasts a run on an untried size. It is zero if the size's resources are unknown.
func (m *Model) Risk(size Size) Risk {
	at, isKnown := pointOf(size, m.evidence.failedGPUs)
	if !isKnown {
		return Risk{}
	}
	var violated [constraints][]float64
	for c, groups := range m.groups {
		violated[c] = make([]float64, len(groups))
		for i := range groups {
			violated[c][i] = groups[i].failureRate(&at)
		}
	}
	count := m.evidence.rankCounts[at[ranks]]
	var risk Risk
	for i := range m.worlds {
		w := &m.worlds[i]
		tooSmall := violated[minimum][w.groups[minimum]]
		tooLarge := violated[maximum][w.groups[maximum]]
		accepted := (1 - violated[form][w.groups[form]]) * (1 - w.background.rejects(count, w.unexplained))
		completes := (1 - tooSmall) * (1 - tooLarge) * accepted * (1 - w.background.chance)
		risk.Total += w.weight * (1 - completes)
		risk.TooSmall += w.weight * tooSmall
		risk.TooLarge += w.weight * tooLarge
		risk.Rejected += w.weight * (1 - accepted)
		risk.Chance += w.weight * w.background.chance
	}
	return risk
}

// Remedies returns the probability that all of the job's failed sizes were too small, and that another one is not.
func (m *Model) Remedies(size Size) (probability float64) {
	at, isKnown := pointOf(size, m.evidence.failedGPUs)
	if !isKnown || !m.HasFailed() {
		return 0
	}
	for _, g := range m.groups[minimum] {
		if g.explains != m.evidence.allFailures() {
			continue
		}
		for _, h := range g.members {
			probability += g.posterior * h.weight * (1 - h.violatedBy(&at))
		}
	}
	return probability
}
