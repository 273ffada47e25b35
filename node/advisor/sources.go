package advisor

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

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
		if agrees(j) {
			c.AgreeingJobs++
			out.AgreeingJobs++
		}
	}
	out.Organisations = uint32(len(byOwner))
	slices.SortFunc(out.GetContributors(), func(a, b *karasuv1.Sources_Contributor) int {
		return cmp.Or(cmp.Compare(a.GetAgreement(), b.GetAgreement()), cmp.Compare(a.GetOrganisationId(), b.GetOrganisationId()))
	})
	out.Omitted = append(omissionsOf(pool, ev.problem.MostlyAccelerated()), unusableOmissions(ev.peerGaps.Unusable)...)
	if out.GetJobs() == 0 && len(out.GetOmitted()) == 0 {
		return nil
	}
	return out
}

// describePeers is "2 kmeans jobs of acme and globex", or "" if no job is a peer's. It also counts those organisations.
func describePeers(jobs []search.PooledJob, algorithm string) (phrase string, organisations int) {
	nameOf, peerJobs := map[string]string{}, 0
	for _, j := range jobs {
		if j.Owner != "" {
			nameOf[j.Owner] = j.Organisation
			peerJobs++
		}
	}
	if peerJobs == 0 {
		return "", 0
	}
	const maxNames = 3
	whose := english.WordSeries(slices.Sorted(maps.Values(nameOf)), "and")
	if len(nameOf) > maxNames {
		whose = english.Plural(len(nameOf), "organisation", "")
	}
	if ownJobs := len(jobs) - peerJobs; ownJobs > 0 {
		whose += fmt.Sprintf(", and %d of yours", ownJobs)
	}
	return english.Plural(peerJobs, algorithm+" job", "") + " of " + whose, len(nameOf)
}

// pooledPeers says whose jobs a search starts from, in the words of the job's first answer.
func (ev *evaluation) pooledPeers() string {
	if ev.problem.Pool == nil {
		return ""
	}
	whose, organisations := describePeers(ev.problem.Pool.Sources().Jobs, ev.problem.Topic.Algorithm)
	if organisations == 0 {
		return ""
	}
	return "Based on " + whose + "."
}

// unweightedPeers names the peers' jobs that the engine accepts, but that are not among some weights of its forecasts.
func (ev *evaluation) unweightedPeers(weights []*karasuv1.Weight) string {
	if !ev.forecastByEngine() {
		return ""
	}
	var unweighted []search.PooledJob
	for _, c := range ev.job.UsableRelated() {
		isIt := func(w *karasuv1.Weight) bool {
			return w.GetAuthor() == c.Author && w.GetWorkload() == c.Summary.Pseudonym
		}
		if c.Author != "" && !slices.ContainsFunc(weights, isIt) {
			unweighted = append(unweighted, search.PooledJob{Owner: c.OwnerID(), Organisation: c.Organisation})
		}
	}
	whose, organisations := describePeers(unweighted, ev.problem.Topic.Algorithm)
	if organisations == 0 {
		return ""
	}
	return "It gives no weight to " + whose + ", whose runs add nothing to this job's own on these sizes."
}

// firstPeerEffect says what peers' summaries made of a first answer; nil if none has weight. A
// runtime model is credited in the answer's basis.
func (ev *evaluation) firstPeerEffect(ranked ranking, alone *option) *karasuv1.PeerEffect {
	if ev.result.Sources == nil || alone == nil || len(ranked.options) == 0 {
		return nil
	}
	jobs := ev.result.Sources.Jobs
	whose, organisations := describePeers(jobs, ev.problem.Topic.Algorithm)
	isNegligible := ev.pooledShare() < smallWeight && alone.Configuration == ranked.options[0].Configuration
	if organisations == 0 || isNegligible {
		return nil
	}
	effect := &karasuv1.PeerEffect{
		Alone: alone.Configuration.String(), Joined: ranked.options[0].Configuration.String(), Organisations: uint32(organisations),
		Text: "Based on " + whose + "." + ev.describeSupport(ranked.options[0].Configuration),
	}
	switch {
	case len(ranked.front) > 0: // a front has no single answer to compare
	case effect.GetAlone() == effect.GetJoined():
		effect.Text += " Without any other jobs' runs, the answer is the same."
	default:
		effect.Text += " Without any other jobs' runs, the answer is " + effect.GetAlone() + "."
	}
	return effect
}

// distanceCaveats say that the answer is extrapolated far from every known input size.
func (ev *evaluation) distanceCaveats() []string {
	const farRatio = 30
	if ev.result.Sources == nil || ev.problem.InputBytes == 0 {
		return nil
	}
	nearest := math.Inf(1)
	for _, j := range ev.result.Sources.Jobs {
		if j.InputBytes == 0 {
			return nil
		}
		if logRatio := math.Log(j.InputBytes / ev.problem.InputBytes); math.Abs(logRatio) < math.Abs(nearest) {
			nearest = logRatio
		}
	}
	ratio, direction := math.Exp(math.Abs(nearest)), "more"
	if math.IsInf(ratio, 1) || ratio < farRatio {
		return nil
	}
	if nearest < 0 {
		direction = "less"
	}
	return []string{fmt.Sprintf("the nearest known job has about %s times %s input, so the size is extrapolated; check --input", humanize.Commaf(roughly(ratio)), direction)}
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
