package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ByProgram returns topics with those of each program together.
func ByProgram(topics []*karasuv1.Topic) []*karasuv1.Topic {
	return slices.SortedStableFunc(slices.Values(topics), func(a, b *karasuv1.Topic) int { return cmp.Compare(a.GetProgram(), b.GetProgram()) })
}

// FirstNames lists a few names, and counts the others.
func FirstNames(names []string) string {
	const shown = 4
	if len(names) <= shown+1 {
		return Listed(names)
	}
	return fmt.Sprintf("%s and %s more", strings.Join(names[:shown], ", "), Number(uint32(len(names)-shown)))
}

// ContributorVerdict returns a verdict as one word, or "" if the contributor was not compared.
func ContributorVerdict(v karasuv1.Verdict) string {
	if v == karasuv1.Verdict_VERDICT_UNSPECIFIED {
		return ""
	}
	return strings.ToLower(strings.TrimPrefix(v.String(), "VERDICT_"))
}

// PoolText says what a program's pooled model is based on, whether its organisations agree, and which jobs it omits.
func PoolText(p *karasuv1.PooledProgram) string {
	if p.GetWorkloads() == 0 {
		return fmt.Sprintf("No workload of %s has run on two sizes and completed, so there is no pooled model.", Clean(p.GetName()))
	}
	if len(p.GetOmitted()) == 0 {
		return describePool(p)
	}
	return fmt.Sprintf("%s It omits %s.", describePool(p), Clean(Listed(p.GetOmitted())))
}

func describePool(p *karasuv1.PooledProgram) string {
	organisations := Counted(p.GetOrganisations(), "organisation")
	if p.GetOwnVerdict() != karasuv1.Verdict_VERDICT_UNSPECIFIED {
		organisations += ", including yours"
	}
	text := fmt.Sprintf("The pooled model of %s is based on %s from %s.", Clean(p.GetName()), Counted(p.GetWorkloads(), "workload"), organisations)
	if p.GetOrganisations() < 2 {
		return text
	}
	text += describeVerdicts(p)
	if n := p.GetOwnWorkloads(); n > 0 {
		text += fmt.Sprintf(" This comparison includes the private runs of %s of yours, so other daemons can judge differently.", Counted(n, "workload"))
	}
	return text
}

// describeVerdicts returns sentences with a leading space.
func describeVerdicts(p *karasuv1.PooledProgram) (text string) {
	switch disagreeing := p.GetDisagreeingOrganisations(); {
	case p.GetDisputed():
		text += " They disagree with each other, and the data cannot show which is right."
	case disagreeing == 0 && p.GetTotalOutliers() == 0:
		return " They agree with each other."
	case disagreeing == 0:
		text += " They agree with each other on the whole."
	default:
		text += " " + Plural(disagreeing, "organisation disagrees with the others, and has", "organisations disagree with the others, and have") + " little influence."
	}
	text += describeOutliers(p)
	if p.GetOwnVerdict() == karasuv1.Verdict_VERDICT_DISAGREES {
		text += " Your own jobs do not scale like the others."
	}
	if p.GetIsClass() {
		text += " This label covers many programs, so a difference need not be a mistake."
	}
	return text
}

// describeOutliers names the workloads that disagree although their organisation does not. It returns a
// sentence with its leading space, or "".
func describeOutliers(p *karasuv1.PooledProgram) string {
	var names []string
	for _, o := range p.GetOutliers() {
		if o.GetOrganisationId() == "" {
			names = append(names, "your "+Clean(o.GetWorkload()))
		} else {
			names = append(names, Short(o.GetWorkload())+" of "+Clean(cmp.Or(o.GetOrganisation(), o.GetOrganisationId())))
		}
	}
	if len(names) == 0 {
		return ""
	}
	if more := p.GetTotalOutliers() - uint32(len(names)); more > 0 {
		names = append(names, Number(more)+" more")
	}
	subject := Plural(p.GetTotalOutliers(), "workload does not scale like the others, and has", "workloads do not scale like the others, and have")
	return fmt.Sprintf(" %s little influence: %s.", subject, Listed(names))
}

// RecommendationHeadline is the first sentence of a recommendation with one objective and at least one prediction.
func RecommendationHeadline(settings *karasuv1.SearchSettings, r *karasuv1.RecommendResponse) string {
	return Clean(recommendationHeadline(answeredInUnit(settings, r), r))
}
