package wrapper

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The layout of a spool:
//
//	format                   the number of this layout: see [Spool.Migrate]
//	pending/TIME-ID/lock     held by the process that runs or reports the run
//	pending/TIME-ID/report   a PendingRun
//	pending/TIME-ID/events/  the event log, if the wrapper enabled it
//	pending/TIME-ID/runtime  the billed time, if the command stated it
//	rejected/TIME-ID/        what the daemon refused, for inspection
//	last-good/HASH           a BeginRunResponse for each job and baseline, and for an operator's decision
//	searches/HASH/           the [Journal] of a job's search
const (
	pendingDir  = "pending"
	rejectedDir = "rejected"
	lastGoodDir = "last-good"
	searchesDir = "searches"
	reportFile  = "report"
	localName   = "local"

	// logWait is how long the log of a run without a result is waited for.
	logWait = 7 * 24 * time.Hour
)

var (
	errRejected = errors.New("a report was rejected")
	errNoSpool  = errors.New("there is no folder to save it in")
)

// Spool keeps reports until the daemon has them, and each job's last good configuration.
// Several processes may use it at once. The zero value keeps nothing.
type Spool struct{ dir string }

// NewSpool returns the spool under an absolute data folder for the daemon at a URL. The empty
// URL is the home's own daemon.
func NewSpool(dataDir, api string) Spool {
	spools := filepath.Join(dataDir, "spool")
	if api == "" {
		return Spool{filepath.Join(spools, localName)}
	}
	return Spool{filepath.Join(spools, remoteName(spools, api))}
}

// HasRemoteSpool reports whether a data folder has the spool of a daemon other than the home's own.
func HasRemoteSpool(dataDir string) bool {
	spools, _ := os.ReadDir(filepath.Dir(NewSpool(dataDir, "").dir)) // there may be none
	return slices.ContainsFunc(spools, func(spool fs.DirEntry) bool { return spool.IsDir() && spool.Name() != localName })
}

func (s Spool) remote() bool { return filepath.Base(s.dir) != localName }

func digest(text string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))) }

// Flush reports the runs whose wrappers have ended, oldest first, and returns how many were new
// to the daemon. It stops at the first failure other than a rejection.
func (s Spool) Flush(ctx context.Context, d Daemon) (sent int, failures error) {
	if s.dir == "" {
		return 0, nil
	}
	folders, err := os.ReadDir(filepath.Join(s.dir, pendingDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	for _, f := range folders {
		e := &entry{PendingRun: new(karasuv1.PendingRun), dir: filepath.Join(s.dir, pendingDir, f.Name())}
		isNew, err := e.resend(ctx, d)
		if isNew {
			sent++
		}
		if failures = errors.Join(failures, err); err != nil && !errors.Is(err, errRejected) {
			break
		}
	}
	return sent, failures
}

// entry is one run in the spool. With an empty dir it exists only in memory.
type entry struct {
	*karasuv1.PendingRun
	dir  string
	lock *os.File
}

// create returns a locked entry. It can be delivered even if there is an error.
func (s Spool) create(r *karasuv1.FinishRunRequest) (*entry, error) {
	e := &entry{PendingRun: &karasuv1.PendingRun{Report: r}}
	if s.dir == "" {
		return e, errNoSpool
	}
	e.dir = filepath.Join(s.dir, pendingDir, fmt.Sprintf("%.0f-%s", r.GetStartUnixMillis(), r.GetRun().GetRunId()))
	err := os.MkdirAll(e.eventDir(), 0o700)
	if err == nil {
		err = e.acquire()
	}
	if err == nil {
		err = e.save() // Spark must not be sent to a full disk
	}
	if err != nil {
		e.dir = ""
	}
	return e, err
}

func (e *entry) eventDir() string {
	if e.dir == "" {
		return ""
	}
	return filepath.Join(e.dir, "events")
}

func (e *entry) acquire() (err error) {
	if e.lock, err = os.OpenFile(filepath.Join(e.dir, "lock"), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	return tryLock(e.lock)
}

func (e *entry) release() { _ = e.lock.Close() } // nothing was written to it, and nil is allowed

func (e *entry) save() error {
	if e.dir == "" {
		return errNoSpool
	}
	return write(filepath.Join(e.dir, reportFile), e.PendingRun)
}

// resend delivers an entry from disk, unless another process has it.
func (e *entry) resend(ctx context.Context, d Daemon) (isNew bool, err error) {
	defer e.release()
	file := filepath.Join(e.dir, reportFile)
	// The report is written under the lock, so checking for it first never takes a new entry's lock.
	if info, _ := os.Stat(file); info == nil || e.acquire() != nil {
		return false, nil // it is in use
	}
	if err := read(file, e.PendingRun); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, e.reject(err)
	}
	res, err := e.deliver(ctx, d)
	return res != nil && !res.GetDuplicate(), err
}

// deliver reports the run with its log, and deletes the entry unless a log is still expected.
func (e *entry) deliver(ctx context.Context, d Daemon) (*karasuv1.FinishRunResponse, error) {
	if d == nil {
		return nil, errors.New("no connection to the daemon")
	}
	r, now := new(karasuv1.FinishRunRequest), time.Now()
	proto.Merge(r, e.GetReport())
	search, cancel := halfOf(ctx)
	defer cancel()
	logs := findLogs(search, e.PendingRun)
	interrupted := search.Err() != nil
	if len(logs) > 0 && !interrupted { // some contexts without the others would look like a fast run
		r.Execution, r.OtherExecutions = logs[0], logs[1:]
	}
	res, err := d.FinishRun(ctx, connect.NewRequest(r))
	if (refused(err) || connect.CodeOf(err) == connect.CodeResourceExhausted) && r.GetExecution() != nil { // the result is worth more than the log
		r.Execution, r.OtherExecutions = nil, nil
		res, err = d.FinishRun(ctx, connect.NewRequest(r))
	}
	if refused(err) {
		return nil, e.reject(err)
	} else if err != nil {
		return nil, err
	}
	awaited := e.GetLogDir() != "" && r.GetExecution() == nil && !res.Msg.GetRun().GetImported() &&
		(interrupted || r.GetResult() == karasuv1.RunResult_RUN_RESULT_UNKNOWN) && now.Sub(time.UnixMilli(int64(r.GetStartUnixMillis()))) < logWait
	switch {
	case e.dir == "":
	case !awaited:
		err = os.RemoveAll(e.dir)
	case !interrupted && e.GetLogDir() != e.eventDir():
		e.SearchedUnixMillis = max(e.GetSearchedUnixMillis(), now.Add(-fileTimeSlack).UnixMilli())
		err = e.save()
	}
	return res.Msg, err
}

// halfOf returns a context with half the remaining time.
func halfOf(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/2)
	}
	return context.WithCancel(ctx)
}

// refused reports whether sending the same report again is pointless.
func refused(err error) bool { return connect.CodeOf(err) == connect.CodeInvalidArgument }

func (e *entry) reject(cause error) error {
	err := fmt.Errorf("%w: %s", errRejected, message(cause))
	if e.dir == "" {
		return err
	}
	to := filepath.Join(e.dir, "..", "..", rejectedDir, filepath.Base(e.dir))
	return errors.Join(fmt.Errorf("%w (kept in %s)", err, to), os.MkdirAll(filepath.Dir(to), 0o700), os.Rename(e.dir, to))
}

func read(file string, m proto.Message) error {
	data, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return err
	}
	return proto.Unmarshal(data, m)
}

// write replaces a file atomically.
func write(file string, m proto.Message) error {
	data, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	return statefile.Write(file, data)
}
