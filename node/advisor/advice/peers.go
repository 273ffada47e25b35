package advice

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/forecast"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PeersInAdvice says how peers' records changed the advice for a job; nil if they did not.
func PeersInAdvice(j *sizing.Assessment, joined policy.Advice) *karasuv1.PeerEffect {
	if alone := j.Solo(); alone != nil {
		return PeerEffect(j, alone.Advise(alone.Candidates()), joined)
	}
	return nil
}

// PeersInDecision says how peers' records changed a decision of tuning, given the same runs so far.
func PeersInDecision(j *sizing.Assessment, g policy.Guard, joined *policy.Decision) *karasuv1.PeerEffect {
	if joined.State != search.TuningTrial && joined.State != search.TuningSettled {
		return nil
	}
	if alone := j.WithoutPeers(); alone != nil {
		return effect(j, joined.Incumbent, policy.Choice(alone.Tune(g).Configuration), policy.Choice(joined.Configuration), "")
	}
	return nil
}

// PeerEffect compares the advice for a job with that of --solo; nil if they are equal.
func PeerEffect(j *sizing.Assessment, solo, joined policy.Advice) *karasuv1.PeerEffect {
	if j.UsesOwnJobs() {
		return effect(j, j.Current(), solo, joined, "your and ")
	}
	return effect(j, j.Current(), solo, joined, "")
}

// effect compares two choices for a job that is on a configuration now; nil if they are equal.
// besides precedes the peers in the text.
func effect(j *sizing.Assessment, now model.Configuration, alone, joined policy.Advice, besides string) *karasuv1.PeerEffect {
	words := func(a policy.Advice) string {
		verb, c := "try", a.Configuration
		switch {
		case a.Release != nil:
			verb = "release idle workers of"
		case c == now:
			verb = "keep"
		case j.Proven(c):
			verb = "use"
		}
		return verb + " " + report.ClusterSize(c.MachineType, uint32(c.ScaleOut), false)
	}
	if words(alone) == words(joined) {
		return nil
	}
	// Peers can also change a choice by vouching for it, without changing a forecast.
	organisations := cmp.Or(forecast.CountPeers(j.Credits(alone.Size, joined.Size)), j.Organisations())
	e := &karasuv1.PeerEffect{Alone: alone.Configuration.String(), Joined: joined.Configuration.String(), Organisations: uint32(organisations)}
	whose := besides + strings.Replace(report.Counted(e.GetOrganisations(), "organisation")+"'s", "s's", "s'", 1)
	e.Text = fmt.Sprintf("Alone: %s. With %s %s jobs: %s", words(alone), whose, j.Latest.Workload.Algorithm, words(joined))
	cost := func(a policy.Advice) *float64 {
		size := j.Option(a.Size)
		return j.Price(a.Configuration, size.Workers, size.Seconds)
	}
	if before, after := cost(alone), cost(joined); before != nil && after != nil && alone.Release == nil && joined.Release == nil {
		e.Saving = 1 - *after / *before
	}
	if cliff := j.Option(alone.Configuration).Cliff; cliff != forecast.NoCliff && j.Option(joined.Size).Cliff == forecast.NoCliff {
		e.Text += fmt.Sprintf(", because they %s with less memory", cliff.Effect())
	} else if e.GetSaving() >= 0.01 && joined.Configuration != now {
		e.Text += fmt.Sprintf(", about %.0f%% cheaper", math.Round(100*e.GetSaving()))
	}
	e.Text += "."
	return e
}

// PeerOutcomes totals the runs of a history that peers' records changed; nil if there are none. A
// decision that only repeats the previous one counts once.
func PeerOutcomes(runs []*karasuv1.TunedRun) (out *karasuv1.PeerOutcomes) {
	var previous *karasuv1.PeerEffect
	for _, r := range runs {
		e := r.GetPeers()
		if e == nil || e.GetAlone() == previous.GetAlone() && e.GetJoined() == previous.GetJoined() {
			continue
		}
		previous, out = e, cmp.Or(out, &karasuv1.PeerOutcomes{})
		if out.Decisions++; r.GetState() != string(search.TuningTrial) {
			continue
		}
		switch out.Trials++; {
		case harm.Verdict(r.GetVerdict()).Harmful():
			out.Missed++
		case r.GetVerdict() == string(harm.Good) && r.GetCostUsd() < r.GetBaselineCostUsd():
			out.Cheaper++
		}
	}
	return out
}
