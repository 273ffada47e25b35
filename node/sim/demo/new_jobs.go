package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasusearch "github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The simulated jobs of one program: a peer has run some, and the newcomer asks about the others.
const (
	modelPublisher                 = "central"
	modelledAlgorithm              = "kmeans"
	modelledJobs, unseenJobs       = 6, 3
	sizesPerModelledJob, modelSeed = 12, 1
)

// NewJobs is how well jobs that the newcomer has never run are predicted from a peer's runtime model.
type NewJobs struct {
	Algorithm string `json:"algorithm"`
	// Peer has fitted the model to PeerJobs other jobs.
	Peer     string `json:"peer"`
	PeerJobs int    `json:"peer_jobs"`
	Jobs     int    `json:"jobs"`
	Sizes    int    `json:"sizes"`
	// Error is the mean absolute error, relative to the runtime.
	Error float64 `json:"error"`
	// First is the first of the predictions.
	First Forecast `json:"first"`
}

// Forecast is a predicted runtime beside the true one.
type Forecast struct {
	InputBytes       float64 `json:"input_bytes"`
	Configuration    string  `json:"configuration"`
	PredictedSeconds float64 `json:"predicted_seconds"`
	ActualSeconds    float64 `json:"actual_seconds"`
}

// predictNewJobs connects a newcomer without runs to a peer that publishes a runtime model. Both are apart from
// the other organisations, so that the searches show what default sharing is worth.
func predictNewJobs(ctx context.Context, dir string) (_ *NewJobs, err error) {
	known, unseen, err := modelledRuns()
	if err != nil {
		return nil, err
	}
	peer, err := openNode(ctx, dir, nodeOptions{name: modelPublisher, mode: share.Models, runtimeModels: true}, known)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, peer.stop(ctx)) }()
	m, err := open(ctx, dir, Newcomer+"-predicts")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop(ctx)) }()
	if err := connect(ctx, m, peer); err != nil {
		return nil, err
	}
	if err := settle(ctx, []*member{peer, m}); err != nil {
		return nil, err
	}
	var forecasts []Forecast
	var misses []float64
	for _, r := range unseen {
		f, err := m.forecast(ctx, r)
		if err != nil {
			return nil, err
		}
		forecasts, misses = append(forecasts, f), append(misses, math.Abs(f.PredictedSeconds/f.ActualSeconds-1))
	}
	return &NewJobs{
		Algorithm: modelledAlgorithm, Peer: modelPublisher, PeerJobs: modelledJobs,
		Jobs: unseenJobs, Sizes: len(forecasts), Error: stats.Mean(misses), First: forecasts[0],
	}, nil
}

// modelledRuns returns the peer's runs, and the completed runs of the jobs that nobody holds.
func modelledRuns() (known, unseen []model.Run, _ error) {
	const infrastructure = "aws-ec2"
	choices, err := catalog.Builtin().DefaultSpace(infrastructure, catalog.Need{})
	if err != nil {
		return nil, nil, err
	}
	profiles := simulator.Profiles()
	profile := profiles[slices.IndexFunc(profiles, func(p simulator.Profile) bool { return p.Algorithm == modelledAlgorithm })]
	jobs := make([]simulator.Workload, modelledJobs+unseenJobs)
	for i := range jobs {
		jobs[i] = profile.Workload(infrastructure, i, modelSeed)
	}
	candidates := karasusearch.FromCatalog(choices)
	known = simulator.Runs(jobs[:modelledJobs], candidates, sizesPerModelledJob, modelSeed)
	unseen = simulator.Runs(jobs[modelledJobs:], candidates, sizesPerModelledJob, modelSeed+1)
	return known, slices.DeleteFunc(unseen, func(r model.Run) bool { return r.Outcome != model.OK }), nil
}

// forecast predicts a run from its labels, its input size and its configuration.
func (m *member) forecast(ctx context.Context, r model.Run) (Forecast, error) {
	w := r.Workload
	target := &karasuv1.PredictionTarget{Infrastructure: w.Infrastructure, Framework: w.Framework, Algorithm: w.Algorithm, InputBytes: w.InputBytes}
	answer, err := m.app.Advisor().Predict(ctx, &karasuv1.PredictRequest{
		Target: target, MachineType: r.Configuration.MachineType, Nodes: uint32(r.Configuration.ScaleOut),
	})
	if err != nil {
		return Forecast{}, fmt.Errorf("predict %s: %w", w.Job, err)
	}
	return Forecast{w.InputBytes, r.Configuration.String(), answer.GetPrediction().GetRuntimeSeconds(), r.RuntimeSeconds}, nil
}
