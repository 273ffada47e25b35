package wrapper

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"syscall"
	"time"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// A trial is paid for once it runs, and its own output may fill the disk. The space for its result
// is therefore reserved before its command starts.

const (
	// endingBytes is reserved for an [Ending]. It is one block on common file systems.
	endingBytes = 4096
	// unstatedRuntime occupies the block that the command's runtime will need. No command writes it.
	unstatedRuntime = "\t \n"

	// storePatience is how long a supervisor waits for space that it could not reserve, as on a
	// copy-on-write file system. It tries again after each storePause.
	storePatience, storePause = 24 * time.Hour, time.Second
)

// reserveResult writes the files of a trial's result as they remain if the supervisor is killed.
func (t *Trial) reserveResult() error {
	lost, err := encodeEnding(Ending{Kind: Lost, Start: time.Now()})
	if err != nil {
		return err
	}
	if err := os.WriteFile(t.path(runtimeFile), []byte(unstatedRuntime), 0o600); err != nil {
		return err
	}
	return statefile.Write(t.path(endingFile), lost)
}

// encodeEnding pads the JSON form with spaces, so that any ending can overwrite another.
func encodeEnding(end Ending) ([]byte, error) {
	data, err := json.Marshal(end)
	padding := bytes.Repeat([]byte(" "), max(endingBytes-len(data), 0))
	return append(data, padding...), err
}

// saveEnding replaces the ending atomically if there is space for that, and otherwise in place.
func (t *Trial) saveEnding(end Ending) error {
	data, err := encodeEnding(end)
	if err != nil {
		return err
	}
	if statefile.Write(t.path(endingFile), data) == nil {
		return nil
	}
	f, err := os.OpenFile(t.path(endingFile), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Sync(), f.Close())
}

// store saves the trial's ending. On a full disk it waits for space, until it is interrupted.
func (s *supervisor) store(end Ending, note func(format string, args ...any)) error {
	err := s.trial.saveEnding(end)
	if !isDiskFull(err) {
		return err
	}
	note("the trial has ended, but its result cannot be saved (%v); free some space, and the search continues", err)
	giveUp := time.After(storePatience)
	for isDiskFull(err) {
		select {
		case <-time.After(storePause):
		case <-s.instructions: // a limit no longer matters
		case signal := <-s.signals:
			if Interrupts(signal) || signal == os.Kill {
				return err
			}
		case <-giveUp:
			return err
		}
		err = s.trial.saveEnding(end)
	}
	return err
}

func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
