package short

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

// Survey is what the user must know before the first trial.
type Survey struct {
	Folder string
	// Bytes is the size of one copy, and Copies the most that exist at once.
	Bytes  float64
	Copies int
	// Exits are the lines, arguments and links that may lead out of a copy, and need the user's consent.
	Exits []string
	// Special are the entries that a copy lacks, and Linked those that it shares with the real folder.
	Special, Linked []string
}

// Survey checks that the job's folder can be copied for some parallel trials.
func (s *Study) Survey(parallel int, getenv func(string) string) (Survey, error) {
	t, err := s.readFolder()
	if err != nil {
		return Survey{}, s.cannotCopy(err)
	}
	for _, pattern := range s.NotCopied {
		if matches, _ := fs.Glob(os.DirFS(s.folder), pattern); len(matches) == 0 { // a malformed pattern has none
			return Survey{}, fmt.Errorf("--no-copy: %s has nothing named %s", s.folder, pattern)
		}
	}
	s.job = batch.Read(wrapper.BatchScript(s.Script), s.folder, getenv)
	exits := s.job.Exits(t.hasFile)
	if len(exits.Refused) > 0 {
		return Survey{}, fmt.Errorf("a trial would change the real folder, because a file that is not copied names it (%s); "+
			"write a relative path or $SLURM_SUBMIT_DIR there, or move that file into the folder", report.Clean(exits.Refused[0]))
	}
	found := Survey{
		Folder: s.folder, Bytes: float64(t.bytes), Copies: parallel + 1,
		Exits: slices.Concat(exits.Asked, t.exits), Special: t.special, Linked: t.linked,
	}
	if s.job.Unread != "" {
		found.Exits = append(found.Exits, "any path in "+s.job.Unread+" or later files, since the job names too many files to read them all")
	}
	if err := s.checkSpace(found); err != nil {
		return found, s.cannotCopy(err)
	}
	return found, nil
}

// checkSpace refuses copies that would fill the disk or the user's quota, since a production job would then die too.
func (s *Study) checkSpace(found Survey) error {
	const remedy = "free some space, lower --parallel, leave large inputs out with --no-copy, or choose another place with --copy-dir"
	parent := filepath.Dir(s.OutputDir())
	_ = os.MkdirAll(parent, 0o700) // the probe shows whether that has worked
	probe, err := os.CreateTemp(parent, ".karasu-")
	if err != nil {
		return fmt.Errorf("copies are made in %s, which is not writable; choose another place with --copy-dir", parent)
	}
	defer func() { _ = probe.Close() }() // its content is not needed
	// Without a name, the probe cannot outlast a crash.
	if err := os.Remove(probe.Name()); err != nil {
		return err
	}
	missing := max(found.Copies-s.existingCopies(), 0)
	needed := found.Bytes * float64(missing)
	if free, isKnown := freeBytes(parent); isKnown && free < needed {
		return fmt.Errorf("%d copies need %s, but %s has only %s free; %s", missing, report.BinarySize(needed), parent, report.BinarySize(free), remedy)
	}
	if s.exceedsQuota(probe, int64(needed)) {
		return fmt.Errorf("%d copies need %s, which is more than your quota allows in %s; %s", missing, report.BinarySize(needed), parent, remedy)
	}
	return nil
}

// existingCopies counts those of an interrupted command, which have their space already.
func (s *Study) existingCopies() (n int) {
	parent, name := filepath.Split(s.OutputDir())
	entries, _ := os.ReadDir(parent) // without a listing, none is assumed
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), name+"-size-") {
			n++
		}
	}
	if exists(s.snapshotDir()) {
		n++
	}
	return n
}

// exceedsQuota reserves space for an empty file, since the free space of a file system does not show a quota.
// Where that is not supported, the quota stays unknown: writing until it is full would harm a running job.
func (s *Study) exceedsQuota(probe *os.File, bytes int64) bool {
	err := s.reserve(probe, bytes)
	return errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.ENOSPC)
}

func (s *Study) cannotCopy(cause error) error {
	return fmt.Errorf("the folder %s cannot be copied for short trials: %w", s.folder, cause)
}

// NeedsConsent reports whether a survey has exits that the user has not accepted before.
func (s *Study) NeedsConsent(found Survey) bool {
	return len(found.Exits) > 0 && s.Accepted != found.digest()
}

// digestVersion begins each [Plan.Accepted], which is stored.
const digestVersion = "2:"

func (found Survey) digest() string {
	return digestVersion + digest(found.Folder+strings.Join(found.Exits, "\n"))
}

// Admit allows trials in the folder of a survey, which the user has seen.
func (s *Study) Admit(found Survey) { s.isAdmitted, s.Accepted = true, found.digest() }
