package advisor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// minCompared is the number of jobs from which an answer says how many agree. Of two jobs that differ,
// neither is the exception.
const minCompared = 3

// omissionReasons has, for each reason, its name in the API and the rest of a sentence about some jobs.
var omissionReasons = [...]struct{ name, text string }{
	search.OneConfiguration: {"one-configuration", "ran on only one configuration"},
	search.OtherMachines:    {"other-machines", "ran on the other kind of machine, with or without GPUs"},
	search.OverLimit: {"over-limit", fmt.Sprintf("exceeded the limit of %d jobs per organisation or %d in all",
		search.MaxPooledJobsPerOwner, search.MaxPooledJobs)},
}

// sources describes the pool behind a first answer; nil if no job has the label, or the pool was not used.
func (ev *evaluation) sources() *karasuv1.Sources {
	pool := ev.result.Sources
	if pool == nil {
		return nil
	}
	out, byOwner := &karasuv1.Sources{}, map[string]*karasuv1.Sources_Contributor{}
	for _, j := range pool.Jobs {
		c := byOwner[j.Owner]
		if c == nil {
			c = &karasuv1.Sources_Contributor{Organisation: j.Organisation, OrganisationId: j.Owner}
			byOwner[j.Owner], out.Contributors = c, append(out.Contributors, c)
		}
		c.Jobs++
		c.Agreement += (j.Agreement - c.GetAgreement()) / float64(c.GetJobs())
		out.Jobs++
		if j.Agreement >= likelierThanNot {
			out.AgreeingJobs++
		}
	}
	out.Organisations = uint32(len(byOwner))
	slices.SortFunc(out.GetContributors(), func(a, b *karasuv1.Sources_Contributor) int {
		return cmp.Or(cmp.Compare(a.GetAgreement(), b.GetAgreement()), cmp.Compare(a.GetOrganisationId(), b.GetOrganisationId()))
	})
	for reason, words := range omissionReasons {
		if n := pool.Omitted[reason]; n > 0 {
			out.Omitted = append(out.Omitted, &karasuv1.Sources_Omission{Reason: words.name, Jobs: uint32(n), Text: words.text})
		}
	}
	if out.GetJobs() == 0 && len(out.GetOmitted()) == 0 {
		return nil
	}
	return out
}

// omissionCaveats name the jobs with the same label that a first answer does not use.
func omissionCaveats(s *karasuv1.Sources, algorithm string) []string {
	var parts []string
	for _, o := range s.GetOmitted() {
		parts = append(parts, english.Plural(int(o.GetJobs()), algorithm+" job", "")+" that "+o.GetText())
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{"not used to compare sizes: " + english.OxfordWordSeries(parts, "and")}
}

// firstPeerEffect says what peers' summaries made of a first answer; nil if none has weight. A
// runtime model is credited in the answer's basis.
func (ev *evaluation) firstPeerEffect(s *karasuv1.Sources, ranked ranking, alone *option) *karasuv1.PeerEffect {
	var names []string
	peerJobs := 0
	for _, c := range s.GetContributors() {
		if c.GetOrganisationId() != "" {
			names, peerJobs = append(names, c.GetOrganisation()), peerJobs+int(c.GetJobs())
		}
	}
	if peerJobs == 0 || ev.pooledShare() < smallWeight || alone == nil || len(ranked.options) == 0 {
		return nil
	}
	effect := &karasuv1.PeerEffect{
		Alone: alone.Configuration.String(), Joined: ranked.options[0].Configuration.String(), Organisations: uint32(len(names)),
	}
	const maxNames = 3
	slices.Sort(names)
	whose := english.WordSeries(names, "and")
	if len(names) > maxNames {
		whose = english.Plural(len(names), "organisation", "")
	}
	effect.Text = fmt.Sprintf("Based on %s of %s.", english.Plural(peerJobs, ev.problem.Topic.Algorithm+" job", ""), whose) + describeAgreement(s)
	switch {
	case len(ranked.front) > 0: // a front has no single answer to compare
	case effect.GetAlone() == effect.GetJoined():
		effect.Text += " Without any other jobs' runs, the answer is the same."
	default:
		effect.Text += " Without any other jobs' runs, the answer is " + effect.GetAlone() + "."
	}
	return effect
}

// describeAgreement returns a sentence with its leading space, or "".
func describeAgreement(s *karasuv1.Sources) string {
	switch agreeing, all := s.GetAgreeingJobs(), s.GetJobs(); {
	case all < minCompared:
		return ""
	case agreeing == all:
		return " All scale similarly."
	case agreeing < 2:
		return " They scale differently, so they count for little."
	default:
		return fmt.Sprintf(" %d of %d jobs scale similarly, and the others count for little.", agreeing, all)
	}
}

// pooledShare is the total weight of other workloads' summaries in the evaluation.
func (ev *evaluation) pooledShare() (share float64) {
	for _, w := range ev.result.Weights {
		if w.Support == search.OtherPooledJobs || w.Support >= 0 && ev.problem.Supports[w.Support].Author != search.PredictionAuthor {
			share += w.Share
		}
	}
	return share
}
