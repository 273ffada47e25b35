package trials

import (
	"errors"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// giveUpError ends a search because further trials would probably fare as its latest did. Those have ended, and nobody
// has asked for the end, so a closing run may follow. After any other error, the job may be running or unwanted.
type giveUpError struct {
	error
	failure *karasuv1.TrialsFailure
}

// giveUp marks an error as a [giveUpError] that a trial has caused.
func (t *trial) giveUp(kind karasuv1.TrialsFailureKind, err error) error {
	failure := &karasuv1.TrialsFailure{Kind: kind, Configuration: wire.FromConfiguration(t.Configuration), ExitCode: uint32(max(t.ending.ExitCode, 0))}
	return &giveUpError{err, failure}
}

// HasGivenUp reports whether an error of [Runner.Run] only says that the search's trials kept failing.
func HasGivenUp(err error) bool { return errors.As(err, new(*giveUpError)) }

// fail prevents further trials. Running trials may finish, because they are paid for. The first error is kept, unless
// the search had only given up: a parallel trial may be cancelled after that.
func (r *Runner) fail(err error) {
	switch {
	case err == nil:
	case r.failure == nil:
		if r.failure = err; len(r.running) > 0 {
			r.Note("after an error, no further trial starts; waiting for those that are running")
		}
	case HasGivenUp(r.failure) && !HasGivenUp(err):
		r.Note("%v", r.failure)
		r.failure = err
	}
}

// storedFailure returns what the daemon keeps of the error that has ended the trials, or nil.
func (r *Runner) storedFailure() *karasuv1.TrialsFailure {
	if r.failure == nil {
		return nil
	}
	if err, hasGivenUp := errors.AsType[*giveUpError](r.failure); hasGivenUp {
		return err.failure
	}
	return &karasuv1.TrialsFailure{Kind: karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_OTHER}
}
