package wire

import (
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// FromDoubts returns the messages of a run's doubts.
func FromDoubts(doubts model.Doubts) (out []*karasuv1.RunDoubt) {
	for _, d := range doubts {
		out = append(out, &karasuv1.RunDoubt{
			Reason: string(d.Reason), Subject: d.Subject, Other: d.Other, Count: uint32(d.Count), Asked: uint32(d.Asked), Checksum: d.Checksum,
		})
	}
	return out
}

// Doubted is a message that states its doubts as values or, if it has none of those, as one text.
type Doubted interface {
	GetDoubts() []*karasuv1.RunDoubt
	GetDoubt() string
}

// ToDoubts returns the doubts of a message. It does not validate them.
func ToDoubts(m Doubted) (out model.Doubts) {
	for _, d := range m.GetDoubts() {
		out = append(out, model.Doubt{
			Reason: model.DoubtReason(d.GetReason()), Subject: d.GetSubject(), Other: d.GetOther(),
			Count: int(d.GetCount()), Asked: int(d.GetAsked()), Checksum: d.GetChecksum(),
		})
	}
	if len(out) == 0 {
		return out.With(model.ParseDoubt(m.GetDoubt()))
	}
	return out
}
