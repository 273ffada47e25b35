package runtable

import (
	"context"
	"errors"
	"hash/maphash"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
)

// Slurm writes a row for each attempt of a job that it requeued or resized, and none covers the whole run.
// Equal IDs do not prove this: they recur after a wrap-around, on other clusters and in overlapping exports,
// and other schedulers give one ID to all runs of a recurring job.

const (
	// restartsName is the column of sacct that counts how often a job was requeued.
	restartsName = "restarts"
	// longestRequeue is the wait after which a row with the same ID counts as another job.
	longestRequeue = 30 * 24 * time.Hour
	// maxAttempts bounds the rows that are remembered for one ID.
	maxAttempts = 200
)

// resized ends the row of a Slurm job whose nodes changed. The job goes on in another row.
const resized units.Interruption = "resized"

// namesakeColumns of sacct tell jobs with one ID apart.
var namesakeColumns = []string{"cluster", "jobname"}

// sacctKeys are columns that identify a table as Slurm's.
var sacctKeys = []string{"nnodes", "allocnodes", "ncpus", "alloccpus", "alloctres", "jobidraw", elapsedRawKey, stepsExitKey}

func isSacctColumn(name string) bool { return slices.Contains(sacctKeys, delimited.Key(name)) }

// ending is how an attempt ended.
type ending uint8

const (
	succeeded ending = iota
	failed
	interrupted
)

// attempt is a row of a job that ran. Its start is a Unix time, or 0 if unknown.
type attempt struct {
	start   int64
	seconds float64
	ending  ending
}

// isSameRow allows for exports that have other columns.
func (a attempt) isSameRow(b attempt) bool {
	if (a.ending == interrupted) != (b.ending == interrupted) {
		return false
	}
	if a.start == 0 || b.start == 0 {
		return a.seconds == b.seconds
	}
	return a.start == b.start
}

func (a attempt) isContinuedBy(next attempt) bool {
	wait := float64(next.start-a.start) - a.seconds
	// The rows of a resized job may share their start.
	follows := wait >= 0 || a.ending == interrupted
	return a.ending != succeeded && follows && wait <= longestRequeue.Seconds()
}

// isInChain reports whether an attempt continues the one before it, or is continued by the next.
func (a attempt) isInChain(all []attempt) bool {
	var before, after attempt
	for _, other := range all {
		switch {
		case other.start == 0 || a.isSameRow(other):
		case other.start > a.start:
			if after.start == 0 || other.start < after.start {
				after = other
			}
		case other.start > before.start, other.start == before.start && other.ending != interrupted:
			before = other
		}
	}
	return before.start != 0 && before.isContinuedBy(a) || after.start != 0 && a.isContinuedBy(after)
}

// isOneOfSeveral disregards the order of attempts. An ID under which several are final names a recurring job.
func (a attempt) isOneOfSeveral(all []attempt, isFinal func(attempt) bool) bool {
	hasOthers, hasFinal := false, isFinal(a)
	for _, other := range all {
		if a.isSameRow(other) {
			continue
		}
		if hasFinal && isFinal(other) {
			return false
		}
		hasOthers, hasFinal = true, hasFinal || isFinal(other)
	}
	return hasOthers
}

// Attempts remembers the rows of each job ID across tables. It is not safe for concurrent use.
type Attempts struct {
	seed  maphash.Seed
	byJob map[uint64][]attempt
}

func newAttempts() *Attempts {
	return &Attempts{seed: maphash.MakeSeed(), byJob: map[uint64][]attempt{}}
}

// FindAttempts reads ahead the files and folders that have job IDs, for [Options.Attempts]. It leaves
// pipes unread, and errors to the import itself.
func FindAttempts(ctx context.Context, paths []string, opts Options) *Attempts {
	opts.Attempts, opts.StoredOn = newAttempts(), nil
	for _, path := range paths {
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() && !info.IsDir() {
			continue
		}
		t := Open(path, opts)
		t.onlyAttempts = true
		t.Runs(ctx)(func(model.Run, error) bool { return true })
	}
	return opts.Attempts
}

// readAttempts is the whole reading of a table for [FindAttempts].
func (t *Table) readAttempts(ctx context.Context, in *partitioned) error {
	p, err := t.plan(in)
	if err != nil || p.jobIDAt() == absent {
		return err
	}
	p, source, err := t.prepare(in)
	if err != nil {
		return err
	}
	for ; t.rows < MaxRows && ctx.Err() == nil; t.rows++ {
		record, _, err := source.next()
		if err == nil {
			t.restarts.see(p, record)
		} else if _, isOfRow := errors.AsType[*rowError](err); !isOfRow {
			break
		}
	}
	return nil
}

// restarts recognises the rows of one table that are only one attempt of their job.
type restarts struct {
	// idAt and countAt are the positions of the jobs' IDs and of sacct's Restarts.
	idAt, countAt int
	ofSlurm       bool
	known         *Attempts
}

// findRestarts reads the first rows ahead, since a stream may be sorted in any way.
func (t *Table) findRestarts(p *plan, s *sample) restarts {
	r := restarts{idAt: absent, countAt: absent, known: t.opts.Attempts}
	idAt := p.jobIDAt()
	for name, at := range p.raw {
		r.ofSlurm = r.ofSlurm || isSacctColumn(name)
		switch {
		case slices.Contains(t.excluded, name):
		case at == idAt:
			r.idAt = at
		case name == restartsName:
			r.countAt = at
		}
	}
	if r.idAt != absent && r.countAt != absent {
		t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(name string) bool { return name == restartsName })
	}
	for _, row := range s.rows {
		r.see(p, row.record)
	}
	return r
}

// see remembers a row. It returns the row's attempt and all those of its job, or nil if the row is none.
func (r restarts) see(p *plan, record []string) (attempt, []attempt) {
	if r.idAt == absent || value(record, r.idAt) == "" {
		return attempt{}, nil
	}
	row, ran := p.attemptOf(record)
	if !ran {
		return attempt{}, nil
	}
	job := maphash.String(r.known.seed, r.jobOf(p, record))
	all := r.known.byJob[job]
	if len(all) < maxAttempts && !slices.Contains(all, row) {
		all = append(all, row)
		r.known.byJob[job] = all
	}
	return row, all
}

// jobOf returns what all attempts of a job have in common.
func (r restarts) jobOf(p *plan, record []string) string {
	parts := []string{value(record, r.idAt), p.get(record, "job")}
	for _, name := range namesakeColumns {
		if at, has := p.raw[name]; has && r.ofSlurm {
			parts = append(parts, value(record, at))
		}
	}
	return strings.Join(parts, "\x00")
}

// attemptOf is false for a row that never ran, has not ended or was cancelled.
func (p *plan) attemptOf(record []string) (a attempt, ran bool) {
	outcome, err := p.outcome(record)
	skip, isSkipped := errors.AsType[*skipError](err)
	switch {
	case isSkipped && skip.interruption != "" && skip.interruption != units.Cancelled:
		a.ending = interrupted
	case err != nil:
		return a, false
	case outcome != model.OK:
		a.ending = failed
	}
	start, err := p.start(plainName(p.get(record, "start")))
	if err == nil && !start.IsZero() {
		a.start = start.Unix()
	}
	a.seconds, err = p.runtime(record, start, outcome)
	neverRan := err == nil && a.seconds == 0 && !units.IsNull(p.get(record, "runtime_s"))
	return a, !neverRan
}

// isOneAttempt reports whether a valid row covers only a part of its job.
func (r restarts) isOneAttempt(p *plan, record []string) bool {
	row, all := r.see(p, record)
	switch {
	case r.countsRestart(record):
		return true
	case !r.ofSlurm:
		return row.isOneOfSeveral(all, func(a attempt) bool { return a.ending != interrupted })
	case row.start == 0:
		return row.isOneOfSeveral(all, func(a attempt) bool { return a.ending == succeeded })
	}
	return row.isInChain(all)
}

func (r restarts) countsRestart(record []string) bool {
	if r.idAt == absent || r.countAt == absent {
		return false
	}
	count, isNumber := finite(value(record, r.countAt))
	return isNumber && count > 0
}
