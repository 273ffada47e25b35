package slurm

import (
	"context"
	"errors"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// ErrNotSubmitted means that the job has no ID, because Slurm has not accepted it, or not yet.
	ErrNotSubmitted = errors.New("the job is not in Slurm's queue")
	// ErrForgotten means that neither the controller nor accounting has the job.
	ErrForgotten = errors.New("neither squeue nor sacct knows the job any more")
)

// Job is one that Karasu has submitted, or is submitting. It can be stored as JSON.
type Job struct {
	Client Client
	// Tag ends the comment of a job of srun or salloc, which do not reliably print its ID. It is "" for sbatch.
	Tag string
	// ID is "" until it is known.
	ID string
	// Session is that of the process that submitted the job, once it is known. It tells the job from
	// a later one with the same ID.
	Session string
	// GPUType is the one that the job asks for, or "".
	GPUType string `json:",omitempty"`
	// IsStandIn is true if the job runs a [StandIn], which ends its steps by killing them.
	IsStandIn bool `json:",omitempty"`
}

// Batch reports whether the job runs without the process that submitted it.
func (j *Job) Batch() bool { return j.Tag == "" }

// receipt matches the line that sbatch prints for a job, without and with --parsable.
var receipt = lazyregexp.New(`^(?:Submitted batch job (\d+)(?: on cluster \S+)?|(\d+)(?:;\S+)?)$`)

// SubmittedID returns the job ID in a line of sbatch's output, or "".
func SubmittedID(line string) string {
	m := receipt.FindStringSubmatch(strings.TrimSpace(line))
	if m == nil {
		return ""
	}
	return m[1] + m[2]
}

// Status asks the controller about the job, and then accounting if the controller has forgotten it.
// Errors other than [ErrNotSubmitted] and [ErrForgotten] may be temporary.
func (j *Job) Status(ctx context.Context) (Status, error) {
	if err := j.identify(ctx); err != nil {
		return Status{}, err
	}
	lines, err := j.squeue(ctx, "--jobs="+j.ID, "--Format=AllocSID:|,State:|,TimeUsed:|,NumNodes:|,Partition:|,NodeList:|,exit_code:|,Reason:|,DerivedEC:|,tres-alloc:|,QOS:|,Account:|")
	if printed(err, "Invalid job id") || err == nil && len(lines) == 0 {
		return j.accounted(ctx)
	}
	if err != nil {
		return Status{}, err
	}
	session, fields, _ := strings.Cut(lines[0], "|")
	status, ok := parseStatus(fields)
	if !ok {
		return Status{}, unexpected("squeue", lines[0])
	}
	if j.Session != "" && session != j.Session {
		return Status{}, ErrForgotten
	}
	j.Session = session
	return status, nil
}

// identify finds the ID of a job with a tag.
func (j *Job) identify(ctx context.Context) error {
	if j.ID != "" {
		return nil
	}
	if j.Batch() {
		return ErrNotSubmitted
	}
	lines, err := j.squeue(ctx, "--me", "--Format=Comment:|,JobID:|")
	if err != nil {
		return err
	}
	tagged := regexp.MustCompile(regexp.QuoteMeta(j.Tag) + `\|(\d+)\|$`)
	for _, line := range lines {
		if m := tagged.FindStringSubmatch(line); m != nil {
			j.ID = m[1]
			return nil
		}
	}
	return ErrNotSubmitted
}

// timeLayout is that of Slurm's times, which are local.
const timeLayout = "2006-01-02T15:04:05"

// clockSlack is how far the controller's clock may be behind this host's.
const clockSlack = time.Minute

// SubmittedBy returns the ID of the user's job that a session has submitted since a time, or "". It finds a
// job whose sbatch gave up before the controller answered. The session must submit no other job.
func (j *Job) SubmittedBy(ctx context.Context, session int, since time.Time) (string, error) {
	lines, err := j.squeue(ctx, "--me", "--Format=AllocSID:|,SubmitTime:|,JobID:|,State:|,NodeList:|")
	for _, line := range lines {
		fields := strings.Split(line, "|")
		if len(fields) < 5 || positive(fields[0]) != session {
			continue
		}
		if wasRejected := fields[3] == "FAILED" && fields[4] == ""; wasRejected { // the controller lists those too
			continue
		}
		submitted, invalid := time.ParseInLocation(timeLayout, fields[1], time.Local)
		if invalid == nil && submitted.After(since.Add(-clockSlack)) {
			return fields[2], nil
		}
	}
	return "", err
}

func (j *Job) squeue(ctx context.Context, arguments ...string) ([]string, error) {
	return j.Client.run(ctx, "squeue", append([]string{"--noheader", "--all", "--noconvert", "--states=all"}, arguments...)...)
}

// accounted returns the status of the job's last attempt, which has ended.
func (j *Job) accounted(ctx context.Context) (Status, error) {
	lines, err := j.Client.run(ctx, "sacct", "--noheader", "--allocations", "--noconvert", "--parsable", "--jobs="+j.ID,
		"--format=State,Elapsed,NNodes,Partition,NodeList,ExitCode,Reason,DerivedExitCode,AllocTRES,QOS,Account")
	if errors.Is(err, exec.ErrNotFound) || printed(err, "accounting storage is disabled") || err == nil && len(lines) == 0 {
		return Status{}, ErrForgotten
	}
	if err != nil {
		return Status{}, err
	}
	line := lines[len(lines)-1]
	status, ok := parseStatus(line)
	if !ok {
		return Status{}, unexpected("sacct", line)
	}
	if !status.Ended() {
		return Status{}, errors.New("sacct does not have the job's result yet")
	}
	return status, nil
}

func printed(err error, text string) bool {
	var failure *commandError
	return errors.As(err, &failure) && strings.Contains(failure.printed, text)
}

// Cancel cancels a job whose present status is not final. Unless isDone is true, it must be called again while the job runs.
func (j *Job) Cancel(ctx context.Context, s Status) (isDone bool, err error) {
	if j.IsStandIn {
		return false, j.askToEnd(ctx, s)
	}
	_, err = j.Client.run(ctx, "scancel", j.ID)
	return err == nil, err
}
