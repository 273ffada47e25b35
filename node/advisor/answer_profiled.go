package advisor

import "context"

// answerProfiled ranks the candidates by their forecasts. It also answers a new job under a
// method that has no rule for a first run.
func (a *Advisor) answerProfiled(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	ranked := ev.rank()
	peers, err := a.peerEffect(ctx, q, ev, ranked)
	if err != nil {
		return nil, err
	}
	alone, err := a.aloneAfterRuns(ev, ranked, peers)
	if err != nil {
		return nil, err
	}
	return &answer{model: ev, ranking: ranked, credits: a.credits(ev, ranked.options), alone: alone, peers: peers}, nil
}
