package trials

import (
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Measured is the command that a job's stored trials ran. It outlasts a deleted search, as the runs do.
type Measured struct {
	// Command may be a hash: see [wrapper.Logbook.Reveal].
	Command []string
	// Fingerprint is that of its launcher, or "" if an earlier release ran it.
	Fingerprint string
	// Input has the dataset and input size. Another input may well need another command.
	Input string
}

func (s *situation) present() Measured {
	w := s.state.GetSettings().GetWorkload()
	return Measured{s.command, s.fingerprint, fmt.Sprintf("%q %g", w.GetDataset(), w.GetInputBytes())}
}

// readMeasured finds what the search's runs have measured, if any of them is a trial.
func (r *Runner) readMeasured() error {
	var stored Measured
	if err := r.Logbook.ReadMeasured(&stored); err != nil {
		return err
	}
	stored.Command = wrapper.WithoutSecrets(stored.Command)
	for _, t := range r.trials {
		if stored.Command == nil && t.Outcome != 0 && !t.Uncounted {
			stored = Measured{Command: t.Command, Input: r.present().Input}
		}
	}
	isTrial := func(step *karasuv1.SearchStep) bool { return step.GetRun().GetTrial() }
	hasTrials := slices.ContainsFunc(r.state.GetSteps(), isTrial) || report.IsRemeasuring(r.state)
	if stored.Input == r.present().Input && hasTrials {
		r.measured = &stored
	}
	return nil
}

// noteMeasured makes the command of a trial that of the search, unless that has one.
func (r *Runner) noteMeasured(ctx context.Context, t *trial) error {
	if r.measured != nil {
		return nil
	}
	r.measured = &Measured{t.Command, t.Fingerprint, r.present().Input}
	return r.Logbook.SaveMeasured(ctx, r.measured)
}

func (m *Measured) differsFrom(command []string, fingerprint string) bool {
	switch {
	case m == nil:
		return false
	case m.Fingerprint == "" || fingerprint == "":
		return !wrapper.SameCommand(m.Command, command)
	}
	return m.Fingerprint != fingerprint
}

// Changed returns what the search's runs have measured, if that is not the present command with its present scripts.
func (r *Runner) Changed() *Measured {
	if now := r.present(); r.measured.differsFrom(now.Command, now.Fingerprint) {
		return r.measured
	}
	return nil
}
