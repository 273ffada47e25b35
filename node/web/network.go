package web

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// networkView is the daemon's place in the network.
type networkView struct {
	Status *karasuv1.StatusResponse
	// Peers are the first of TotalPeers, those that are connected or have a problem first.
	Peers      []*karasuv1.Peer
	TotalPeers uint32
	Topics     paged[*karasuv1.Topic]
	Families   []*karasuv1.FamilySpeed
	// Worth says what peers' records were worth to the user's forecasts.
	Worth []string
	// IsIgnored is true for the ids of the organisations whose records are in no answer.
	IsIgnored map[string]bool
	// Advised are the first of the Changed jobs whose advice peers changed; Pending are not analyzed yet.
	// Tuned is empty unless peers changed a tuned run.
	Advised          []*karasuv1.JobAnalysis
	Changed, Pending int
	Tuned            string
	// Searches are the first of the WarmStarts searches whose first trial peers changed.
	Searches   []*karasuv1.SearchState
	WarmStarts int
	// Informed are some of the other searches that can use peers' records.
	Informed []*karasuv1.SearchState
	// Problems are the doctor's warnings and failures, Checks its other findings.
	Problems, Checks []*karasuv1.Check
}

func (s *site) network(ctx context.Context, r request) (*page, error) {
	peers, peersErr := call(ctx, s.main.ListPeers, &karasuv1.ListPeersRequest{})
	topics, topicsErr := call(ctx, s.main.ListTopics, &karasuv1.ListTopicsRequest{All: true, CompareForecasts: true})
	families, familiesErr := call(ctx, s.families.ListFamilySpeeds, &karasuv1.ListFamilySpeedsRequest{})
	diagnosis, diagnosisErr := call(ctx, s.main.Diagnose, &karasuv1.DiagnoseRequest{})
	ignored, ignoredErr := call(ctx, s.evidence.ListIgnored, &karasuv1.ListIgnoredRequest{})
	shown, pageErr := paginate(r.query, report.ByProgram(topics.GetTopics()))
	if err := errors.Join(peersErr, topicsErr, familiesErr, diagnosisErr, ignoredErr, pageErr); err != nil {
		return nil, err
	}
	v := networkView{Status: r.status, Peers: firstPeers(peers.GetPeers()), TotalPeers: uint32(len(peers.GetPeers())), Topics: shown, Families: families.GetFamilies()}
	v.Worth, v.IsIgnored = report.WorthOfPeers(topics), map[string]bool{}
	for _, entry := range ignored.GetIgnored() {
		if isWholeOrganisation := entry.GetOrganisationId() != "" && entry.GetWorkload() == ""; isWholeOrganisation {
			v.IsIgnored[entry.GetOrganisationId()] = true
		}
	}
	if err := s.peerEffects(ctx, &v); err != nil {
		return nil, err
	}
	checks := diagnosis.GetChecks()
	if s.CheckHome != nil {
		checks = append(s.CheckHome(ctx), checks...)
	}
	for _, c := range checks {
		if c.GetState() == karasuv1.CheckState_CHECK_STATE_FAILED || c.GetState() == karasuv1.CheckState_CHECK_STATE_WARNING {
			v.Problems = append(v.Problems, c)
		} else {
			v.Checks = append(v.Checks, c)
		}
	}
	return &page{Title: "Network", template: "network", view: v}, nil
}

func firstPeers(all []*karasuv1.Peer) []*karasuv1.Peer {
	var notable, others []*karasuv1.Peer
	for _, p := range all {
		if hasProblem := p.GetGreylistedSeconds() > 0 || p.GetTurnedAway() > 0 || p.GetLastError() != ""; p.GetConnected() || hasProblem {
			notable = append(notable, p)
		} else {
			others = append(others, p)
		}
	}
	return slices.Concat(notable, others)[:min(len(all), pageSize)]
}

// peerEffects totals the searches, the advice and the tuning decisions that peers' records changed.
func (s *site) peerEffects(ctx context.Context, v *networkView) error {
	const shown, waitMillis = 10, 500
	if v.Status.GetReceivedRecords() > 0 {
		fleet, err := call(ctx, s.analyze.AnalyzeFleet, &karasuv1.AnalyzeFleetRequest{MaxWaitMs: waitMillis})
		if err != nil {
			return err
		}
		changed := slices.DeleteFunc(slices.Clone(fleet.GetJobs()), func(j *karasuv1.JobAnalysis) bool { return j.GetAdvice().GetPeers() == nil })
		v.Advised, v.Changed, v.Pending = changed[:min(len(changed), shown)], len(changed), int(fleet.GetPending())
	}
	list, err := call(ctx, s.main.ListSearches, &karasuv1.ListSearchesRequest{})
	if err != nil {
		return err
	}
	var moved, others []*karasuv1.SearchState
	for _, search := range list.GetSearches() {
		if search.GetWarmStart() != nil {
			moved = append(moved, search)
		} else {
			others = append(others, search)
		}
	}
	if v.Status.GetReceivedRecords() > 0 {
		v.Informed = s.searchesWithPeers(ctx, others)
	}
	v.Searches, v.WarmStarts = moved[:min(len(moved), shown)], len(moved)
	tunings, err := call(ctx, s.tune.ListTunings, &karasuv1.ListTuningsRequest{})
	total := &karasuv1.PeerOutcomes{}
	for _, t := range tunings.GetTunings() {
		o := t.GetPeerOutcomes()
		total.Decisions, total.Trials = total.GetDecisions()+o.GetDecisions(), total.GetTrials()+o.GetTrials()
		total.Cheaper, total.Missed = total.GetCheaper()+o.GetCheaper(), total.GetMissed()+o.GetMissed()
	}
	if total.GetDecisions() > 0 {
		v.Tuned = report.PeerOutcomesText(total)
	}
	return err
}

// searchesWithPeers looks only at the first searches, since each must be evaluated.
func (s *site) searchesWithPeers(ctx context.Context, list []*karasuv1.SearchState) (found []*karasuv1.SearchState) {
	const examined = 5
	for _, listed := range list[:min(len(list), examined)] {
		// A search that cannot be evaluated says so on its own page.
		search, _ := call(ctx, s.main.GetSearch, &karasuv1.GetSearchRequest{Job: listed.GetSettings().GetWorkload().GetJob()})
		if search.GetState().GetPeers() != "" {
			found = append(found, search.GetState())
		}
	}
	return found
}
