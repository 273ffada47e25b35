package advisor

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
)

// answerProfiled ranks the candidates by their forecasts, after the result of the job's search or a
// size that is not worth leaving. It also answers a new job under a method without a rule for a first run.
func (a *Advisor) answerProfiled(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	concluded, err := a.concludedSearch(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	ranked, keepsSize := ev.rank(), false
	if concluded != nil {
		ranked = ranked.ledBy(concluded.option(concluded.result.Incumbent))
	} else if stay := ev.sizeToKeep(ranked); stay >= 0 {
		keepsSize = ev.configuration(stay) != ranked.options[0].Configuration
		ranked = ranked.ledBy(ev.option(stay))
	}
	alone, err := a.soloAnswer(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	return &answer{
		model: ev, ranking: ranked, credits: a.credits(ev, ranked.options),
		alone: alone, peers: ev.peerEffect(ranked, alone), concluded: concluded, keepsSize: keepsSize, caveats: ev.ownLogCaveats(),
	}, nil
}

// sizeToKeep returns the job's present candidate, or else its best tried one, if that meets the limits and
// the first option saves less than [scaling.MinSaving] over it. It returns -1 otherwise.
func (ev *evaluation) sizeToKeep(ranked ranking) int {
	if !ev.forecastByEngine() || ev.goal.IsFront() || len(ranked.options) == 0 {
		return -1
	}
	first := candidateIndex(ev.problem, ranked.options[0].Configuration)
	keepable := slices.DeleteFunc(slices.Clone(ranked.considered), func(i int) bool {
		adequate := ev.job.Reliable(ev.configuration(i)) && ev.chanceOf(i) >= ev.bar() && !ev.isRuledOut(i)
		return !adequate || ev.expectedObjectives(i) == nil || ev.saving(first, i) > scaling.MinSaving
	})
	present := candidateIndex(ev.problem, cmp.Or(ev.compared, ev.job.Current()))
	// The rows of a table without dates are a comparison, in which no size is the present one.
	hasPresent := ev.compared != model.Configuration{} || !ev.job.CurrentIsAssumed() || ev.job.Tuned()
	switch {
	case hasPresent && slices.Contains(keepable, present):
		return present
	case len(keepable) > 0:
		return keepable[0]
	}
	return -1
}

// saving returns the share of the objective that one candidate saves over another, including the price of lateness.
func (ev *evaluation) saving(candidate, over int) float64 {
	return -math.Expm1(ev.offer(candidate).Priced() - ev.offer(over).Priced())
}
