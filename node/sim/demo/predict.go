package demo

import (
	"context"
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Predictions is how well jobs that ran on one size are predicted on the other sizes of their machine type.
type Predictions struct {
	Jobs  int `json:"jobs"`
	Sizes int `json:"sizes"`
	// NetworkError and SoloError are the mean absolute errors, relative to the runtime.
	NetworkError float64 `json:"network_error"`
	SoloError    float64 `json:"solo_error"`
}

// predict compares the member's predictions with the table. It returns nil if no job has another size there.
func (m *member) predict(ctx context.Context, jobs []recurringJob) (*Predictions, error) {
	misses := map[bool][]float64{}
	out := &Predictions{}
	for _, j := range jobs {
		others := j.otherSizes()
		for _, r := range others {
			for _, solo := range []bool{false, true} {
				answer, err := m.app.Advisor().Predict(ctx, &karasuv1.PredictRequest{
					Target:      &karasuv1.PredictionTarget{Job: j.usual.Workload.Job, Solo: solo},
					MachineType: r.Configuration.MachineType, Nodes: uint32(r.Configuration.ScaleOut),
				})
				if err != nil {
					return nil, fmt.Errorf("predict %s: %w", j.usual.Workload.Job, err)
				}
				misses[solo] = append(misses[solo], math.Abs(answer.GetPrediction().GetRuntimeSeconds()/r.RuntimeSeconds-1))
			}
		}
		out.Jobs += min(len(others), 1)
		out.Sizes += len(others)
	}
	if out.Sizes == 0 {
		return nil, nil
	}
	out.NetworkError, out.SoloError = stats.Mean(misses[false]), stats.Mean(misses[true])
	return out, nil
}

// otherSizes returns one completed run for each other size of the job's machine type.
func (j recurringJob) otherSizes() (out []model.Run) {
	seen := map[model.Configuration]bool{j.usual.Configuration: true}
	for _, r := range j.completed {
		if c := r.Configuration; c.MachineType == j.usual.Configuration.MachineType && !seen[c] {
			seen[c], out = true, append(out, r)
		}
	}
	return out
}
