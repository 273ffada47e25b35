package private

import (
	"errors"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Consent belongs to runs, although it is stored by the names of their jobs. A retraction therefore follows runs
// to another job or topic, and an approval ends with its job's last run. Both happen in the transaction of the runs.

// InterpretRetractions sets the test that says whether the stored retractions cover a workload, as a pattern of
// topics may. It is called within transactions, so it must not use the database. Without it, they cover only their jobs.
func (d *DB) InterpretRetractions(covers func(model.Workload) bool) {
	d.writing.Lock()
	defer d.writing.Unlock()
	d.jobs.retracts = covers
}

func retractedJobKey(job string) []byte { return append([]byte{retractedPrefix, retractedJob}, job...) }

func (t *indexTxn) isRetracted(w model.Workload) (bool, error) {
	if t.jobs.retracts != nil && t.jobs.retracts(w) {
		return true, nil
	}
	return t.Has(retractedJobKey(w.Job))
}

// carryRetraction retracts the job that a run moves to, if the run would otherwise escape a retraction.
func (t *indexTxn) carryRetraction(from, to model.Workload) error {
	byName, nameErr := t.Has(retractedJobKey(from.Job))
	wasRetracted, fromErr := t.isRetracted(from)
	staysRetracted, toErr := t.isRetracted(to)
	if err := errors.Join(nameErr, fromErr, toErr); err != nil {
		return err
	}
	// The retraction of a topic may be undone while that of the job is meant to stay.
	if byName {
		staysRetracted, toErr = t.isRetracted(model.Workload{Job: to.Job})
	}
	if toErr != nil || !wasRetracted || staysRetracted {
		return toErr
	}
	return t.Set(retractedJobKey(to.Job), []byte{1})
}

// approvalKeys returns the keys of a job's approval, its suspension and its hold after an upgrade.
func approvalKeys(job string) [][]byte {
	return [][]byte{approvalKey(job), approvalKey(suspension(job)), approvalKey(upgradeHold(job))}
}

// moveApproval gives a new name exactly the approval and the holds of the old one, which loses them.
func (t *indexTxn) moveApproval(from, to string) error {
	targets := approvalKeys(to)
	for i, source := range approvalKeys(from) {
		isSet, err := t.Has(source)
		if err != nil {
			return err
		}
		if isSet {
			err = errors.Join(t.Delete(source), t.Set(targets[i], []byte{1}))
		} else {
			err = t.Delete(targets[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// closeEmptiedJobs ends the approvals of the jobs whose last runs the transaction has deleted, and forgets what
// their records say about runs. The name may be given to another program next.
func (t *indexTxn) closeEmptiedJobs() error {
	isEmptied := map[string]bool{}
	for _, e := range t.changed {
		if e.runs == 0 {
			isEmptied[e.names.Job] = true
		}
	}
	for _, e := range t.changed {
		if e.runs > 0 {
			delete(isEmptied, e.names.Job)
		}
	}
	isUntouched := func(e *workloadEntry) bool { return t.changed[e.id] == nil }
	for job := range isEmptied {
		if isChanging(t.record(job)) || slices.ContainsFunc(t.table.matching(Filter{Job: job}), isUntouched) {
			continue
		}
		if record := t.record(job); record != nil {
			t.edits.records[job] = &karasuv1.StoredJob{Job: job, LogMoves: record.GetLogMoves()}
		}
		if err := t.Delete(approvalKey(job)); err != nil {
			return err
		}
	}
	return nil
}
