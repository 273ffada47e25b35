package wrapper

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// MoveJob calls change, which renames a job at the daemon or, with an empty new name, deletes it. It then does the
// same to what the spool has of the job. If a search is running, it returns [ErrSearchRunning] and does neither.
func (s Spool) MoveJob(name, newName string, change func() error) error {
	if _, err := os.Stat(s.dir); err != nil { // no job has run from this machine
		return change()
	}
	journal, err := s.OpenJournal(name)
	if err != nil {
		return err
	}
	defer func() { _ = journal.Close() }() // it only releases a lock
	trials, err := journal.Trials()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(trials, (*Trial).Running) {
		return ErrSearchRunning
	}
	if err := change(); err != nil {
		return err
	}
	if err := s.moveFiles(name, newName); err != nil {
		return fmt.Errorf("the job is changed, but this machine's copy of its settings is not: %w", err)
	}
	return nil
}

func (s Spool) moveFiles(name, newName string) (err error) {
	targets := s.filesOf(newName)
	for i, source := range s.filesOf(name) {
		if newName == "" {
			err = errors.Join(err, os.RemoveAll(source))
		} else {
			err = errors.Join(err, replaceIfPresent(source, targets[i]))
		}
	}
	// The last good sizes of other baselines cannot be found by the name, so they are marked as out of date.
	return errors.Join(err, s.store(s.controlFile(name), new(karasuv1.BeginRunResponse)))
}

// filesOf returns the paths that follow from a job's name alone.
func (s Spool) filesOf(job string) []string {
	return []string{
		s.journalDir(job), s.observedFile(job), s.firstSizeFile(job), s.controlFile(job),
		s.lastGoodFile(&karasuv1.BeginRunRequest{Job: job}), s.lastGoodFile(&karasuv1.BeginRunRequest{Job: job, VaryMachineType: true}),
	}
}

// replaceIfPresent deletes the target even if there is no source.
func replaceIfPresent(source, target string) error {
	if err := os.RemoveAll(target); err != nil {
		return err
	}
	if err := os.Rename(source, target); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
