package private

import (
	"cmp"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// jobMover has the steps of a move. Each is one transaction, and repeating it changes nothing.
type jobMover struct {
	move       *karasuv1.StoredMove
	pseudonyms Pseudonyms
}

func (m jobMover) moveRuns(t *indexTxn, runs []model.Run) error {
	newIDs := map[string]string{}
	for i := range runs {
		oldID := runs[i].ID()
		newID, err := m.moveRun(t, oldID)
		if err != nil {
			return err
		}
		if newID != oldID {
			newIDs[oldID] = newID
		}
	}
	return t.relinkTuning(m.move.GetFromJob(), newIDs)
}

// moveRun reads a run again, because an import may have changed it since it was listed. It returns the run's new ID.
func (m jobMover) moveRun(t *indexTxn, id string) (string, error) {
	found, err := findOldRuns(t, []string{id})
	if errors.Is(err, ErrNoRun) {
		return id, nil
	}
	if err != nil {
		return "", err
	}
	old := found[0]
	moved := Moved(old.run, m.move)
	if sameRun(old.run, moved) {
		return id, nil
	}
	m.handOverPseudonym(t, old.run.Workload, moved.Workload)
	if err := errors.Join(t.carryRetraction(old.run.Workload, moved.Workload), removeRun(t, old.id, old.run)); err != nil {
		return "", err
	}
	_, err = insertRun(t, moved)
	return moved.ID(), err
}

// handOverPseudonym lets a workload keep its pseudonym, and thereby its noise and its privacy budget. The old name
// gets the pseudonym of the new one in exchange, so that a job which reuses it is not mistaken for this one.
func (m jobMover) handOverPseudonym(t *indexTxn, from, to model.Workload) {
	target := idOf(to)
	if exists := t.table.get(target) != nil || t.changed[target] != nil; exists {
		return
	}
	t.edits.pseudonyms[target] = m.pseudonyms(from)
	t.edits.pseudonyms[idOf(from)] = m.pseudonyms(to)
}

// relinkTuning gives the entries of the job's ledger the new IDs of their runs.
func (t *indexTxn) relinkTuning(job string, newIDs map[string]string) error {
	if len(newIDs) == 0 {
		return nil
	}
	key, state := tuningKey(job), new(karasuv1.StoredTuning)
	return t.rewrite(key, key, state, func() error {
		for _, e := range state.GetStatus().GetHistory() {
			e.StoredRunId = cmp.Or(newIDs[e.GetStoredRunId()], e.GetStoredRunId())
			replaceIDs(e.GetOtherStoredRunIds(), newIDs)
		}
		return nil
	})
}

func replaceIDs(ids []string, newIDs map[string]string) {
	for i, id := range ids {
		ids[i] = cmp.Or(newIDs[id], id)
	}
}

func (m jobMover) moveSearch(t *indexTxn) error {
	s := new(karasuv1.Search)
	return t.rewrite(searchKey(m.move.GetFromJob()), searchKey(m.move.GetToJob()), s, func() error {
		if err := moveMessage(s, m.move); err != nil {
			return err
		}
		newIDs := map[string]string{}
		for _, report := range s.GetRuns() {
			run, err := wire.ToRun(report)
			if err != nil {
				return err
			}
			newIDs[report.GetId()] = run.ID()
			report.Id = run.ID()
		}
		replaceIDs(s.GetClaimedRuns(), newIDs)
		replaceIDs(s.GetImportedRuns(), newIDs)
		return nil
	})
}

func (m jobMover) moveLogbook(t *indexTxn) error {
	logbook := new(karasuv1.Logbook)
	return t.rewrite(logbookKey(m.move.GetFromJob()), logbookKey(m.move.GetToJob()), logbook, func() error {
		// The trials were priced on other machines, perhaps in core hours. Their runs stay.
		if to := m.move.GetTo(); to.GetInfrastructure() != "" || to.GetMachineType() != "" {
			logbook.Terms, logbook.Trials = nil, nil
		}
		return nil
	})
}

func (m jobMover) moveTuning(t *indexTxn) error {
	state := new(karasuv1.StoredTuning)
	return t.rewrite(tuningKey(m.move.GetFromJob()), tuningKey(m.move.GetToJob()), state, func() error { return moveMessage(state, m.move) })
}

// moveRecord also moves the job's approval, and ends the move. Runs with an allocation then derive their sizes again.
func (m jobMover) moveRecord(t *indexTxn) error {
	from, to := m.move.GetFromJob(), m.move.GetToJob()
	record := t.editRecord(from)
	record.Job, record.PendingMove = to, nil
	record.PendingSizes = record.GetAllocated()
	if current := record.GetCurrent().GetWorkload(); current != nil {
		moveFields(current, m.move)
	}
	for _, version := range record.GetVersions() {
		moveFields(version.GetWorkload(), m.move)
	}
	for _, loan := range record.GetLoans() {
		moveFields(loan.GetBorrowed(), m.move)
	}
	if from == to {
		return nil
	}
	t.deleteRecord(from)
	t.edits.records[to] = record
	t.touchJob(to)
	return errors.Join(t.moveApproval(from, to), t.carryRetraction(model.Workload{Job: from}, model.Workload{Job: to}))
}

// rewrite decodes the value of a key into a message, calls edit, and stores the message under a key that may be
// another. It does nothing if there is no value.
func (t *indexTxn) rewrite(from, to []byte, message proto.Message, edit func() error) error {
	value, err := t.Get(from)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := proto.Unmarshal(value, message); err != nil {
		return fmt.Errorf("%w: %q: %w", ErrCorrupt, from, err)
	}
	if err := edit(); err != nil {
		return err
	}
	if value, err = marshal(message); err != nil {
		return err
	}
	return errors.Join(t.Delete(from), t.Set(to, value))
}
