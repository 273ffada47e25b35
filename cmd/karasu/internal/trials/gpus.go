package trials

import (
	"context"
	"fmt"
	"strings"
)

// adoptGPUs makes a trial count for the model of GPU that Slurm gave it, if that is not the one of its size.
func (r *Runner) adoptGPUs(ctx context.Context, t *trial) error {
	got := r.Launcher.OnOtherGPUs(t.ending, t.Configuration)
	if got == "" {
		return nil
	}
	r.Note("the trial got %s rather than %s, so it counts for that machine type", got, t.Configuration.MachineType)
	t.Configuration.MachineType, t.Estimate, t.GotOtherGPUs = got, estimate{}, true
	if err := t.SaveNotes(t.notes); err != nil {
		return err
	}
	return r.log(ctx, t)
}

// varyingGPUs describes a search whose trials get different models of GPU, so that their sizes cannot be compared.
func (s *situation) varyingGPUs() futility {
	choices := s.Launcher.GPUNodes()
	for _, t := range s.presentTrials() {
		if t.GotOtherGPUs && len(choices) > 0 {
			return futility{reason: fmt.Sprintf("Slurm gives the job different models of GPU; name one, as in --gres=gpu:MODEL:1, or compare them with --restart --machine-types %s",
				strings.Join(choices, ","))}
		}
	}
	return futility{}
}
