package runtable

import (
	"context"
	"errors"
	"hash/maphash"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/allocation"
)

const (
	// restartsName is the column of sacct that counts how often a job was requeued.
	restartsName = "restarts"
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

// Attempts remembers the rows of each job ID across tables. It is not safe for concurrent use.
type Attempts struct {
	seed  maphash.Seed
	byJob map[uint64][]allocation.Attempt
}

func newAttempts() *Attempts {
	return &Attempts{seed: maphash.MakeSeed(), byJob: map[uint64][]allocation.Attempt{}}
}

// FindAttempts reads ahead the files and folders that have job IDs, for [Options.Attempts]. It leaves pipes
// unread, errors to the import itself, and the attempts in a dump to the daemon.
func FindAttempts(ctx context.Context, paths []string, opts Options) *Attempts {
	opts.Attempts, opts.HasJob = newAttempts(), nil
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
	if err != nil || p.jobIDAt() == absent || p.dump != nil {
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
		case t.excluded[name]:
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
func (r restarts) see(p *plan, record []string) (allocation.Attempt, []allocation.Attempt) {
	if isLeftToDaemon := p.dump != nil; isLeftToDaemon || r.idAt == absent || value(record, r.idAt) == "" {
		return allocation.Attempt{}, nil
	}
	row, ran := p.attemptOf(record)
	if !ran {
		return allocation.Attempt{}, nil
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
func (p *plan) attemptOf(record []string) (a allocation.Attempt, ran bool) {
	outcome, err := p.outcome(record)
	skip, isSkipped := errors.AsType[*skipError](err)
	switch {
	case isSkipped && skip.interruption != "" && skip.interruption != units.Cancelled:
		a.Ending = allocation.Interrupted
	case err != nil:
		return a, false
	case outcome != model.OK:
		a.Ending = allocation.Failed
	}
	start, err := p.start(plainName(p.get(record, "start")))
	if err == nil && !start.IsZero() {
		a.Start = start.Unix()
	}
	a.Seconds, err = p.runtime(record, start, outcome)
	neverRan := err == nil && a.Seconds == 0 && !units.IsNull(p.get(record, "runtime_s"))
	return a, !neverRan
}

// isOneAttempt reports whether a valid row covers only a part of its job.
func (r restarts) isOneAttempt(p *plan, record []string) bool {
	row, all := r.see(p, record)
	switch {
	case r.countsRestart(record):
		return true
	case !r.ofSlurm:
		return row.IsPartOfJob(all)
	}
	return row.IsPartOfSlurmJob(all)
}

func (r restarts) countsRestart(record []string) bool {
	if r.idAt == absent || r.countAt == absent {
		return false
	}
	count, isNumber := finite(value(record, r.countAt))
	return isNumber && count > 0
}
