package slurm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// A long job often runs as a chain, in which each job continues the one before. Slurm runs them one at a time if they
// have one name and --dependency=singleton, or if they are an array with %1. A stand-in is no part of that chain.

// serialArray matches an array that runs one task at a time. Its group is the first index.
var serialArray = lazyregexp.New(`^(\d+)[-,:\d]*%1$`)

// IsSerialArray reports whether the job is an array that runs one task at a time.
func (c *Command) IsSerialArray() bool { return serialArray.MatchString(c.value("array")) }

// arrayOfOne matches an array with a single index.
var arrayOfOne = lazyregexp.New(`^\d+$`)

// IsTaskOfArray reports whether the job is an array with one task. Slurm then gives that task the ID of the array.
func (c *Command) IsTaskOfArray() bool { return arrayOfOne.MatchString(c.value("array")) }

// ForTrials returns a command for which a serial array, or one with at most one task, is not [Command.Unsupported].
// The caller must submit only stand-ins for a serial array.
func (c *Command) ForTrials() *Command {
	allowing := *c
	allowing.allowsArray = c.IsSerialArray() || c.IsTaskOfArray() || c.value("array") == ""
	return &allowing
}

func (c *Command) isSingleton() bool { return strings.Contains(c.value("dependency"), "singleton") }

// continuesItself matches a command that queues its own script again.
var continuesItself = lazyregexp.New(`(?m)^[^#\n]*(\bscontrol +requeue\b|\bsbatch .*\$\{?0)`)

// IsChain reports whether the job seems to run until its time is over, and to be continued by another.
func (c *Command) IsChain() bool {
	if c.IsSerialArray() || c.isSingleton() {
		return true
	}
	return continuesItself.MatchString(c.script)
}

// Stop is the time after which GROMACS ends without an error, whatever the job's time limit. It can be stored as JSON.
type Stop struct {
	// Seconds is 0 if there is no such time.
	Seconds float64
	// MayResume is true if the script reads a checkpoint or submits a job, as a part of a chain would.
	MayResume bool
}

var (
	maxHours = lazyregexp.New(`(?m)^(?:[^#\n]*[ \t])?-maxh\s+(\S+)`)
	resumes  = lazyregexp.New(`(?m)^[^#\n]*(-cpi\b|\bsbatch )`)
)

// Stop reads the script's -maxh. A value that the script computes is assumed to be its time limit.
func (c *Command) Stop() Stop {
	option := maxHours.FindStringSubmatch(c.script)
	if option == nil {
		return Stop{}
	}
	stop := Stop{Seconds: c.TimeLimitSeconds(), MayResume: resumes.MatchString(c.script)}
	const longestHours = 1e6
	if hours, err := strconv.ParseFloat(strings.Trim(option[1], `"';`), 64); err == nil && hours < longestHours {
		stop.Seconds = max(hours, 0) * 3600
	}
	return stop
}

func (c *Command) jobName() string {
	script, _, _, _ := c.Script()
	return cmp.Or(c.value("job-name"), script)
}

// outOfChain returns the command for a single job that neither waits for the chain nor makes it wait.
// An empty option overrides a directive.
func (c *Command) outOfChain() *Command {
	if c.IsSerialArray() {
		c = c.with("array", "")
	}
	if !c.isSingleton() {
		return c
	}
	// Commas separate dependencies that must all be met. Of those between question marks, one is enough.
	required := strings.Split(c.value("dependency"), ",")
	others := slices.DeleteFunc(required, func(d string) bool { return strings.Contains(d, "singleton") })
	return c.with("dependency", strings.Join(others, ",")).with("job-name", c.jobName()+"-trial")
}

// ChainVariables returns those that a stand-in lacks because it has left the chain, as NAME=VALUE. Scripts name their files by them.
func (c *Command) ChainVariables() (variables []string) {
	if array := serialArray.FindStringSubmatch(c.value("array")); array != nil {
		variables = append(variables, "SLURM_ARRAY_JOB_ID=0", "SLURM_ARRAY_TASK_ID="+array[1], "SLURM_ARRAY_TASK_MIN="+array[1])
	}
	if c.isSingleton() {
		variables = append(variables, "SLURM_JOB_NAME="+c.jobName())
	}
	return variables
}
