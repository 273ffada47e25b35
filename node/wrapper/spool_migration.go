package wrapper

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// spoolFormat is the number in a spool's formatFile. Releases up to 0.15.0 wrote none.
	spoolFormat = 1
	formatFile  = "format"

	// logbookFile had the trials of a search whose daemon was of release 0.8.0 or earlier.
	logbookFile = "logbook"
)

// errJournalInUse postpones a migration, without being a failure.
var errJournalInUse = errors.New("a search is using the journal")

// Migrate converts what earlier releases have left in the spool, and then stamps it with today's format. It needs no
// daemon and waits for nothing. The spool can be used after an error, and the next call does what remains.
//
// Each step replaces one file atomically, and loses nothing if it meets today's files. That makes it safe to
// interrupt, and to run beside other commands. It also lets a new spool get its stamp only from the second command.
func (s Spool) Migrate() error {
	stamp := filepath.Join(s.dir, formatFile)
	var format int
	if _, err := os.Stat(s.dir); err != nil || readJSON(stamp, &format) == nil && format >= spoolFormat {
		return nil //nolint:nilerr // a spool that does not exist has nothing to migrate
	}
	var errs []error
	isComplete := true
	for _, file := range s.list(lastGoodDir) {
		errs = append(errs, dropAllocation(file))
	}
	for _, dir := range s.list(searchesDir) {
		if err := migrateJournal(dir); errors.Is(err, errJournalInUse) {
			isComplete = false
		} else {
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil || !isComplete {
		return err
	}
	return writeJSON(stamp, spoolFormat)
}

// list returns the paths in one of the spool's folders, without the temporary files of other commands.
func (s Spool) list(folder string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Join(s.dir, folder)) // what cannot be listed cannot be used either
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), ".") {
			paths = append(paths, filepath.Join(s.dir, folder, entry.Name()))
		}
	}
	return paths
}

// dropAllocation rewrites a last good size that may be an allocation. Release 0.13.0 gave a single process the part of its
// node that an earlier run had got, such as 1xbatch-4cpu, so an outage would override the CPUs in its script.
//
// The file does not name its job, so this also meets jobs whose own size is one such part. It therefore removes the
// baseline instead of the file. A job that states its size then runs on that, and one that states none can still start.
func dropAllocation(file string) error {
	stored := new(karasuv1.BeginRunResponse)
	// Pins and first sizes are in the same folder, and have no last good size.
	isLastGood := read(file, stored) == nil && stored.GetLastGood() != nil && stored.GetBaseline() != nil
	if !isLastGood || stored.GetBaselineFromSearch() {
		return nil
	}
	sizes := []*karasuv1.Configuration{stored.GetBaseline(), stored.GetLastGood()}
	isPart := func(c *karasuv1.Configuration) bool { return catalog.IsPart(c.GetMachineType()) }
	isSeveral := func(c *karasuv1.Configuration) bool { return c.GetScaleOut() > 1 }
	if !slices.ContainsFunc(sizes, isPart) || slices.ContainsFunc(sizes, isSeveral) {
		return nil
	}
	return write(file, &karasuv1.BeginRunResponse{Configuration: stored.GetBaseline()})
}

// migrateJournal may return errJournalInUse. It does not take the lock of a journal that is in today's format.
func migrateJournal(dir string) error {
	// Releases up to 0.9.0 kept the words of the measured command only in the setup, which the daemon's will replace.
	local := setupCopy{dir}
	setup, _ := local.read() // the daemon's setup also replaces a damaged one
	if err := local.keepWords(setup.GetMeasuredCommand()); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, logbookFile)); err != nil {
		return nil // most journals have none
	}
	lock, err := openLock(dir)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // nothing is written to it
	if tryLock(lock) != nil {
		return errJournalInUse
	}
	return unpackLogbook(dir)
}

// unpackLogbook gives each settled trial in a journal's logbookFile a folder, from which the job's next search command
// moves it to the daemon. The other trials still have theirs. The caller holds the journal's lock.
func unpackLogbook(dir string) error {
	file, logbook := filepath.Join(dir, logbookFile), new(karasuv1.Logbook)
	if err := read(file, logbook); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s cannot be read (%w); delete it to continue that search with fresh limits", file, err)
	}
	for _, logged := range logbook.GetTrials() {
		if logged.GetPhase() != karasuv1.TrialPhase_TRIAL_PHASE_SETTLED || !json.Valid(logged.GetDetails()) {
			continue
		}
		t := &Trial{filepath.Join(dir, filepath.Base(logged.GetId()))}
		if err := os.MkdirAll(t.dir, 0o700); err != nil {
			return err
		}
		if err := statefile.Write(t.path(notesFile), logged.GetDetails()); err != nil {
			return err
		}
	}
	return os.RemoveAll(file)
}

// remoteName returns the name of the spool for a daemon's URL, after which a slash makes no difference. Early releases
// kept a spool for each spelling. Those stay where they are, since detached jobs write their logs to paths in them.
func remoteName(spools, api string) string {
	plain := strings.TrimRight(api, "/")
	for _, spelling := range []string{api, plain, plain + "/"} {
		if _, err := os.Stat(filepath.Join(spools, digest(spelling))); err == nil {
			return digest(spelling)
		}
	}
	return digest(plain)
}
