package node

import (
	"context"

	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/checkpoint"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// PreviewShare shows exactly the records that leave, and what is withheld.
func (a *App) PreviewShare(ctx context.Context) (*karasuv1.PreviewShareResponse, error) {
	return a.PreviewShareAs(ctx, share.Trial{})
}

// PreviewShareAs is [App.PreviewShare] under another policy; the zero trial is the
// policy as configured.
func (a *App) PreviewShareAs(ctx context.Context, trial share.Trial) (*karasuv1.PreviewShareResponse, error) {
	out, err := a.sharing.Preview(ctx, trial)
	if err != nil {
		return nil, err
	}
	_, out.Outdated = a.configChanged()
	if a.config.Network.Role == p2p.Hub {
		out.ForwardedOrganisations = a.forwardedOrganisations()
	}
	for _, addr := range a.network.Addrs() {
		out.Addresses = append(out.Addresses, addr.String())
	}
	return out, nil
}

// Retract withdraws what was shared of a job or a topic and keeps it from leaving, or
// lets it leave again. Unless it undoes a retraction, it waits up to ten seconds for
// the connected peers to confirm the node's retractions.
func (a *App) Retract(ctx context.Context, req *karasuv1.RetractShareRequest) (*karasuv1.RetractShareResponse, error) {
	out, err := a.sharing.Retract(ctx, req)
	if err != nil {
		return nil, err
	}
	if !req.GetUndo() {
		out.Receipts, out.FormerNetworks = a.deliverRetractions(ctx), a.network.Position().Former
	}
	out.UnconfirmedRetractions = uint32(len(a.pendingRetractions()))
	return out, nil
}

// Records describes the records of the commons that a request asks for.
func (a *App) Records(ctx context.Context, req *karasuv1.ListRecordsRequest) (*karasuv1.ListRecordsResponse, error) {
	a.awaitRecords(ctx)
	return a.sharing.Records(ctx, req)
}

// Record decodes and verifies a record of the commons by its id or its first digits.
// The error wraps [api.ErrNoRecord] where there is none, or more than one.
func (a *App) Record(ctx context.Context, digits string) (*karasuv1.GetRecordResponse, error) {
	return a.sharing.Record(ctx, digits)
}

// StagePredictors returns the stage models that peers share for a framework; of
// infrastructures that the node has runs of, the most frequent first, before those of
// others. It implements checkpoint.Predictors.
func (a *App) StagePredictors(ctx context.Context, framework string) ([]checkpoint.Shared, error) {
	a.fetchPrograms(ctx, labels.Of(commons.StageTopic("", framework)))
	return a.sharing.StagePredictors(ctx, framework)
}

// TrainingKnowledge is what peers' training jobs tell of one, as its first plan rests on.
func (a *App) TrainingKnowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	a.fetchPrograms(ctx, labels.Of(j.Topic))
	return a.sharing.Knowledge(ctx, j)
}

// trainingPeers is the node's [elastic.Peers].
type trainingPeers struct{ a *App }

func (p trainingPeers) Knowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	return p.a.TrainingKnowledge(ctx, j)
}
