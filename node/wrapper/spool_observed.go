package wrapper

import (
	"bytes"
	"os"
	"path/filepath"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Releases up to 0.15.0 noted in the spool whether they only observed a job. Its last good size was then never applied,
// and may be any size. The daemon's migration marks such a job, so the note matters until the daemon first answers for it.

// observedNote is how those releases encoded CONVENTIONS_AS_WRITTEN.
const observedNote = "\x08\x01"

func (s Spool) observedFile(job string) string {
	return filepath.Join(s.dir, lastGoodDir, digest("conventions "+job))
}

// wasOnlyObserved reports whether a command must run unchanged while the daemon is unreachable.
func (s Spool) wasOnlyObserved(r *karasuv1.BeginRunRequest) bool {
	if s.dir == "" || !r.GetSlurmWithoutPlaceholder() {
		return false
	}
	note, _ := os.ReadFile(s.observedFile(r.GetJob())) // most jobs have none
	return bytes.Equal(note, []byte(observedNote))
}

// forgetObserved is called once the daemon has replaced a job's last good size.
func (s Spool) forgetObserved(job string) error {
	if s.dir == "" {
		return nil
	}
	return os.RemoveAll(s.observedFile(job))
}
