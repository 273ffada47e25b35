package failure

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize/english"
)

const (
	// minStated is the probability from which a constraint is stated.
	minStated = 0.5
	// maxNamed limits the sizes in one sentence.
	maxNamed = 8
	// rankUnit is the machine type of a job that is sized in ranks.
	rankUnit = "rank"
)

// finding is a rule with the failures that it would explain.
type finding struct {
	rule        *rule
	explains    failureSet
	probability float64
}

// Explain returns a clause for users on each constraint that the job probably has, such as "the job fails on 12 and
// 24 ranks; it may need a power of two".
func (m *Model) Explain() (clauses []string) {
	if e := m.evidence; m.HasFailed() && len(e.survived) == 0 && e.lackedMemory == 0 {
		return nil // the job may just be broken
	}
	for c := range constraints {
		findings := m.findingsAbout(c)
		total := 0.0
		for _, f := range findings {
			total += f.probability
		}
		if total < minStated {
			continue
		}
		likeliest := slices.MaxFunc(findings, func(a, b finding) int { return cmp.Compare(a.probability, b.probability) })
		clauses = append(clauses, m.describe(likeliest))
	}
	return clauses
}

// findingsAbout returns the rules that explain a failure of the job. A form counts without one, since peers can establish it.
func (m *Model) findingsAbout(c constraint) (findings []finding) {
	for _, g := range m.groups[c] {
		for _, h := range g.members {
			isShown := g.explains != 0 || c == form && m.peersFailed
			if h.rule == nil || !isShown {
				continue
			}
			at := slices.IndexFunc(findings, func(f finding) bool { return *f.rule == *h.rule && f.explains == g.explains })
			if at < 0 {
				at = len(findings)
				findings = append(findings, finding{rule: h.rule, explains: g.explains})
			}
			findings[at].probability += g.posterior * h.weight
		}
	}
	return findings
}

func (m *Model) describe(f finding) string {
	e, measured := m.evidence, f.rule.measure
	switch stated := f.explains & e.lackedMemory; {
	case f.explains == 0:
		return fmt.Sprintf("other jobs of the program suggest that its number of %s must be %s", unitOf(measured, 0), f.rule.form.name)
	case stated != 0 && measured.isGPUMemory():
		return fmt.Sprintf("the job ran out of memory on %s; it may %s", e.name(stated, measured), f.rule.consequence())
	case stated != 0:
		return "the job ran out of memory on " + e.name(stated, measured)
	}
	return fmt.Sprintf("the job fails on %s; it may %s", e.name(f.explains, measured), f.rule.consequence())
}

// consequence completes "it may".
func (r *rule) consequence() string {
	switch {
	case r.constraint == form:
		return "need " + r.form.name
	case r.constraint == maximum:
		return "be unable to use that many"
	case r.measure == totalMemory, r.measure == ranks: // on one machine type, nothing tells them apart
		return "need more memory or a larger size"
	case r.measure.isGPUMemory():
		return "need more GPU memory"
	case r.measure == memoryPerNode:
		return "need more memory per node"
	}
	return "need more memory per vCPU or GPU"
}

// name lists some failures by their counts of a measure. It names their sizes instead where the measure may only be assumed:
// memory, and the ranks of a unit such as a worker, whose machine is unknown.
func (e *evidence) name(failures failureSet, m measure) string {
	var sizes []string
	var counts []int
	mayBeAssumed := true
	for i, at := range e.failed {
		if failures.has(i) {
			sizes = append(sizes, e.failedOn[i].String())
			counts = append(counts, int(at[m]))
			mayBeAssumed = mayBeAssumed && at[ranksPerNode] == 1 && e.failedOn[i].MachineType != rankUnit
		}
	}
	if m.isMemory() || mayBeAssumed {
		return english.WordSeries(evenSample(sizes, maxNamed), "and")
	}
	slices.Sort(counts)
	counts = slices.Compact(counts)
	var words []string
	for _, count := range evenSample(counts, maxNamed) {
		words = append(words, strconv.Itoa(count))
	}
	return english.WordSeries(words, "and") + " " + unitOf(m, counts[len(counts)-1])
}

func unitOf(m measure, count int) string {
	switch m {
	case nodes:
		return english.PluralWord(count, "node", "")
	case ranksPerNode:
		return english.PluralWord(count, "rank", "") + " per node"
	default:
		return english.PluralWord(count, "rank", "")
	}
}
