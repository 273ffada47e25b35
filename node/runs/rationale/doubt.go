package rationale

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Move is a change of size that an answer would advise.
type Move struct {
	// Own is the job's size in production, or nil if it has none.
	Own *karasuv1.Configuration
	// Named is the size that the answer would name, or nil if that is not known yet.
	Named *karasuv1.Configuration
}

// WithheldBy returns what stands against a move among a job's doubts. Package doubt has decided what each withholds.
func (m Move) WithheldBy(doubts []*karasuv1.Doubt) (against []*karasuv1.Withholding) {
	for _, d := range doubts {
		w := d.GetWithholding()
		isExempt := d.GetConfirmed() || isAmong(m.Own, w.GetClearingSizes()) || isAmong(m.Named, w.GetStep().GetTrustedSizes())
		if w != nil && !isExempt {
			against = append(against, w)
		}
	}
	return against
}

// InDoubt reports whether a job's doubts withhold a move, in any answer or in tuning.
func InDoubt(doubts []*karasuv1.Doubt, m Move) bool { return len(m.WithheldBy(doubts)) > 0 }

// MayDecide reports whether some doubts could put any move in doubt.
func MayDecide(doubts []*karasuv1.Doubt) bool { return InDoubt(doubts, Move{}) }

// StepAgainst returns the step because of which a job may have crashed on a size, or nil. A size that is nil stands for any.
func StepAgainst(doubts []*karasuv1.Doubt, size *karasuv1.Configuration) *karasuv1.RuntimeStep {
	for _, w := range (Move{Named: size}).WithheldBy(doubts) {
		if w.GetStep() != nil {
			return w.GetStep()
		}
	}
	return nil
}

// isAmong reports whether a size, which may be nil, is in a list of a doubt.
func isAmong(size *karasuv1.Configuration, spelled []string) bool {
	return size != nil && slices.Contains(spelled, model.Configuration{MachineType: size.GetMachineType(), ScaleOut: int(size.GetScaleOut())}.String())
}
