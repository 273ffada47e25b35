package node

import (
	"context"

	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/checkpoint"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/commons"
)

// PeerModels gives the methods for checkpoints and training what peers have published, and first fetches it if necessary.
type PeerModels struct {
	follower *interest.Follower
	sharing  *sharing.Service
}

// StagePredictors implements [checkpoint.Predictors].
func (p PeerModels) StagePredictors(ctx context.Context, framework string) ([]checkpoint.Shared, error) {
	p.follower.FetchProgram(ctx, commons.StageTopic("", framework))
	return p.sharing.StagePredictors(ctx, framework)
}

// Knowledge implements [elastic.Peers].
func (p PeerModels) Knowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	p.follower.FetchProgram(ctx, j.Topic)
	return p.sharing.Knowledge(ctx, j)
}

// PeerModels returns those of the node.
func (a *App) PeerModels() PeerModels { return PeerModels{&a.follower, a.sharing} }
