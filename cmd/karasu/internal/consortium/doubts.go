package consortium

import (
	"context"
	"errors"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/rationale"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A benchmark takes a node's advice as a user gets it. It confirms no doubt, and counts the answers that have one.

// DoubtCount counts the answers that a benchmark has scored. It is not safe for concurrent use.
type DoubtCount struct {
	Answers int `json:"answers"`
	InDoubt int `json:"in_doubt"`
}

type doubtCountKey struct{}

// CountDoubts returns a context in which any benchmark of this package adds its answers to the count.
func CountDoubts(ctx context.Context) (context.Context, *DoubtCount) {
	count := &DoubtCount{}
	return context.WithValue(ctx, doubtCountKey{}, count), count
}

func countAnswer(ctx context.Context, isInDoubt bool) {
	count, isCounting := ctx.Value(doubtCountKey{}).(*DoubtCount)
	if !isCounting {
		return
	}
	count.Answers++
	if isInDoubt {
		count.InDoubt++
	}
}

// recommend returns the size of a node's answer. If a step leaves the job without one, it is the slow size that the message
// offers as a baseline, because a benchmark confirms no runs.
func (d *daemon) recommend(ctx context.Context, s *karasuv1.SearchSettings) (model.Configuration, error) {
	res, err := d.api().Recommend(ctx, connect.NewRequest(&karasuv1.RecommendRequest{Settings: s}))
	if err != nil {
		return model.Configuration{}, err
	}
	countAnswer(ctx, res.Msg.GetInDoubt())
	named := res.Msg.GetAnswer().GetPrediction()
	if step := rationale.StepAgainst(res.Msg.GetDoubts(), nil); named == nil && step != nil {
		return model.ParseConfiguration(step.GetSlowSize())
	}
	if named == nil {
		return model.Configuration{}, errors.New("no size was recommended")
	}
	return wire.ToConfiguration(named.GetConfiguration())
}
