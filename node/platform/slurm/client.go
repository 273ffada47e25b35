package slurm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// queryTimeout bounds one command. Slurm's own MessageTimeout is 10 seconds by default.
const queryTimeout = time.Minute

// userDefaults begin the names of variables that would filter or reformat an answer.
var userDefaults = []string{"SQUEUE_", "SINFO_", "SACCT_", "SCANCEL_", "SCONTROL_", "SLURM_TIME_FORMAT="}

// Client runs Slurm's commands. The zero value uses those in $PATH, for the local cluster.
type Client struct {
	// Dir is the folder in which the commands are looked for first, with its final separator.
	Dir string
	// Env are further variables, as NAME=VALUE.
	Env []string
	// Cluster is the name of another cluster than the local one, or "".
	Cluster string
}

// commandError is the failure of one of Slurm's commands.
type commandError struct {
	program string
	// printed is its standard error.
	printed string
	cause   error
}

func (e *commandError) Error() string {
	lines := strings.Split(strings.TrimSpace(e.printed), "\n")
	return fmt.Sprintf("%s failed: %s", e.program, cmp.Or(lines[len(lines)-1], e.cause.Error()))
}

func (e *commandError) Unwrap() error { return e.cause }

// timedOut also matches the messages of a database or a connection that does not answer.
var timedOut = lazyregexp.New(`(?i)timed out`)

// IsUnanswered reports whether a command has failed for the moment, and not because the site hides what it asked for.
func IsUnanswered(err error) bool {
	failure, isOfCommand := errors.AsType[*commandError](err)
	gotNoAnswer := isOfCommand && (LostController(failure.printed) || timedOut.MatchString(failure.printed))
	return gotNoAnswer || errors.Is(err, context.DeadlineExceeded)
}

// ask is [Client.run] for a question about the cluster, which it repeats once if it gets no answer.
func (c Client) ask(ctx context.Context, program string, arguments ...string) ([]string, error) {
	lines, err := c.run(ctx, program, arguments...)
	if IsUnanswered(err) && ctx.Err() == nil {
		return c.run(ctx, program, arguments...)
	}
	return lines, err
}

// run returns the lines that a command prints. Its error is a *commandError.
func (c Client) run(ctx context.Context, program string, arguments ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	path := c.Dir + program
	if _, err := exec.LookPath(path); err != nil {
		path = program
	}
	if c.Cluster != "" {
		arguments = slices.Insert(arguments, 0, "--clusters="+c.Cluster)
	}
	cmd := exec.CommandContext(ctx, path, arguments...) //nolint:gosec // it is one of Slurm's commands
	cmd.Env = slices.DeleteFunc(append(os.Environ(), c.Env...), isUserDefault)
	var stderr bytes.Buffer
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	out, err := cmd.Output()
	if err != nil {
		return nil, &commandError{program, stderr.String(), cmp.Or(ctx.Err(), err)}
	}
	isHeading := func(line string) bool { return strings.TrimSpace(line) == "" || strings.HasPrefix(line, "CLUSTER: ") }
	return slices.DeleteFunc(strings.Split(string(out), "\n"), isHeading), nil
}

func isUserDefault(variable string) bool {
	return slices.ContainsFunc(userDefaults, func(prefix string) bool { return strings.HasPrefix(variable, prefix) })
}

func unexpected(program, line string) error {
	return fmt.Errorf("%s printed a line that Karasu does not understand: %q", program, model.Clip(line))
}
