package rationale

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// InDoubt reports whether a job's doubts keep it on the size that it has in production. It alone decides that, for
// every answer and for tuning.
//
// A doubt decides unless it concerns only peers, or the job's owner has confirmed the runs. A job that seeks the lowest
// cost may also move from the sizes that a doubt exempts. A study may not, because it asks for the very shape that is doubted.
func InDoubt(doubts []*karasuv1.Doubt, m Move) bool {
	own, isStudy := m.Own, m.Goal == Study
	size := model.Configuration{MachineType: own.GetMachineType(), ScaleOut: int(own.GetScaleOut())}.String()
	return slices.ContainsFunc(doubts, func(d *karasuv1.Doubt) bool {
		isExempt := !isStudy && own != nil && slices.Contains(d.GetExemptSizes(), size)
		return !d.GetConcernsOnlyPeers() && !d.GetConfirmed() && !isExempt
	})
}

// MayDecide reports whether some doubts could put any move in doubt.
func MayDecide(doubts []*karasuv1.Doubt) bool { return InDoubt(doubts, Move{Goal: Study}) }
