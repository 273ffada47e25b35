package trials

import "context"

// adoptMachine moves a search that has no run yet to the machine type that its first trial got.
func (r *Runner) adoptMachine(ctx context.Context, first *trial) error {
	if len(r.state.GetSteps()) > 0 {
		return nil
	}
	launcher, err := r.Launcher.AsAllocated(first.ending, first.Configuration.ScaleOut)
	if err != nil || launcher == nil {
		return err
	}
	expected, got := first.Configuration.MachineType, launcher.Own.MachineType
	if got != expected {
		r.Note("the job got %s rather than %s, so the search continues on that machine type", got, expected)
	}
	if err := r.renameTrials(got); err != nil {
		return err
	}
	if launcher, err = r.Move(ctx, launcher); err != nil {
		return err
	}
	r.Launcher = launcher
	return r.logAgain(ctx)
}

// renameTrials gives all trials a machine type.
func (r *Runner) renameTrials(machineType string) error {
	for _, t := range r.trials {
		if t.Configuration.MachineType == machineType {
			continue
		}
		t.Configuration.MachineType, t.Estimate = machineType, estimate{}
		if t.Phase == settled {
			continue
		}
		if err := t.SaveNotes(t.notes); err != nil {
			return err
		}
	}
	return nil
}

// logAgain gives the trials to a search that has been replaced, and so has lost them.
func (r *Runner) logAgain(ctx context.Context) error {
	for _, t := range r.trials {
		if t.Configuration.ScaleOut == 0 { // an earlier command crashed before it got a size
			continue
		}
		if err := r.log(ctx, t); err != nil {
			return err
		}
	}
	return r.refresh(ctx)
}
