package conflict

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// standings compares rows with their own stored runs in what is no part of an ID. The maps' keys are contents.
type standings struct {
	// partial has the rows that are no measurements, and ambiguous the stored runs that a row may settle.
	partial   map[uint64]bool
	ambiguous map[uint64]model.Run
	demoted   int
	settled   []Conflict
}

func newStandings() standings {
	return standings{partial: map[uint64]bool{}, ambiguous: map[uint64]model.Run{}}
}

func (s *standings) indexRow(row model.Run, content uint64) {
	if row.Timing.Partial() {
		s.partial[content] = true
	}
}

// addStored takes a stored run that the table has too.
func (s *standings) addStored(run model.Run, content uint64) {
	if s.partial[content] && !run.Timing.Partial() {
		s.demoted++
	}
	if run.Timing == model.TimingAmbiguous || runtable.HasOpenQuestion(run) {
		s.ambiguous[content] = run
	}
}

func (s *standings) addRow(row model.Run, content uint64) {
	run, isAmbiguous := s.ambiguous[content]
	if !isAmbiguous {
		return
	}
	settlesTime := run.Timing == model.TimingAmbiguous && !row.Timing.Partial()
	answersQuestion := runtable.HasOpenQuestion(run) && !runtable.HasOpenQuestion(row)
	if !settlesTime && !answersQuestion {
		return
	}
	// What else is known against the run still holds.
	if !settlesTime && run.Timing.Partial() {
		row.Timing = run.Timing
	}
	if !answersQuestion && len(run.Doubts) > 0 {
		row.Doubts = run.Doubts
	}
	s.settled = append(s.settled, Conflict{Evidence: Remapped, Stored: []model.Run{run}, Rows: []model.Run{row}})
}
