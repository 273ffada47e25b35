package slurm

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Script returns the name and the text of the job's batch script, and its arguments.
func (c *Command) Script() (name, text string, arguments []string, err error) {
	switch {
	case c.Program != Sbatch:
		return "", "", nil, fmt.Errorf("%s has no batch script", c.Program)
	case c.has("wrap"):
		return "wrap", "#!/bin/sh\n" + c.value("wrap") + "\n", nil, nil
	case c.Unread != nil || len(c.operands()) == 0:
		return "", "", nil, errors.Join(c.Unread, c.unsupported)
	}
	return filepath.Base(c.operands()[0]), c.script, c.operands()[1:], nil
}

// ScriptPath returns the job's batch script as the command names it, or "".
func (c *Command) ScriptPath() string {
	if c.has("wrap") || len(c.operands()) == 0 {
		return ""
	}
	return c.operands()[0]
}

// Stated returns what the job asks for in all. Slurm has variables for its tasks and their CPUs only if the job
// states them, so those are 0 otherwise.
func (c *Command) Stated() (nodes, tasks, cpusPerTask, gpus int) {
	r := c.request()
	if c.statesTasks() {
		tasks = r.tasks
	}
	return r.nodes, tasks, c.count("cpus-per-task"), r.gpus
}

// LiteralFileName escapes a path for --output. Slurm replaces symbols such as %N, even in the folder of a relative
// name, unless the path has a backslash. See "filename pattern" in sbatch(1).
func LiteralFileName(path string) string {
	if strings.Contains(path, `\`) {
		return strings.ReplaceAll(path, `\`, `\\`)
	}
	return strings.ReplaceAll(path, "%", "%%")
}

// WorkDir returns the job's --chdir, or "".
func (c *Command) WorkDir() string {
	for _, o := range slices.Backward(slices.Concat(c.inherited, c.typed)) {
		if o.name == "chdir" || o.name == "D" {
			return o.value
		}
	}
	return ""
}

// Exported returns the items of the job's --export, such as ALL and NAME=VALUE.
func (c *Command) Exported() []string { return strings.Split(c.value("export"), ",") }

// StandIn is a batch script that runs in place of a job's own, with other files and another time limit.
type StandIn struct {
	Script, WorkDir, Output, Error string
	LimitSeconds                   float64
}

// Submitting returns the sbatch command for a stand-in, which gets the script's arguments. Its job is never
// requeued, and gets no warning of its time limit, on which the script might start its next part.
func (c *Command) Submitting(s StandIn) *Command {
	_, _, arguments, _ := c.Script()
	minutes := strconv.Itoa(int(math.Ceil(s.LimitSeconds / 60)))
	c = c.outOfChain().without("wrap").with("time", minutes).with("time-min", minutes).with("signal", "B:CONT@1")
	c = c.with("chdir", s.WorkDir).with("output", s.Output).with("error", s.Error)
	c.typed = append(c.typed, option{name: "no-requeue", words: []string{"--no-requeue"}})
	c.rest = append([]string{s.Script}, arguments...)
	return c
}

// askToEnd cancels a stand-in that has not started, and otherwise lets it end its own processes. Any signal of a
// plain scancel would reach those of the user's script.
func (j *Job) askToEnd(ctx context.Context, s Status) error {
	if s.State == Pending {
		_, _ = j.Client.run(ctx, "scancel", "--state=PENDING", j.ID) // it fails if the job has just started
		return nil
	}
	_, err := j.Client.run(ctx, "scancel", "--batch", "--signal=TERM", j.ID)
	return err
}
