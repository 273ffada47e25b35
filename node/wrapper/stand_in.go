package wrapper

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

// BatchScript is the script of a job of sbatch.
type BatchScript struct {
	// Name is that of its file, without the folder.
	Name, Text string
	Arguments  []string
	// Variables are those that the command line or a directive sets for the job, as NAME=VALUE.
	Variables []string
	// WorkDir is the job's --chdir, or "".
	WorkDir string
	// Path is that of its file as the command names it, or "" for --wrap.
	Path string
	// LimitSeconds is the job's --time, or 0.
	LimitSeconds float64
	// Nodes, Tasks, CPUsPerTask and GPUs are what the job asks for in all. Each but the first is 0 unless the job states it.
	Nodes, Tasks, CPUsPerTask, GPUs int
	// ExclusiveCPUsPerGPU is the --cpus-per-gpu that would give the job what --exclusive does, or 0 if there is none.
	ExclusiveCPUsPerGPU int
	// IsArray is true if the job is a chain in the form of an array. Only a [StandIn] can be its trial.
	IsArray bool
	// OfChain are the variables that the script would get as the first job of its chain, which a [StandIn] has left.
	OfChain []string
}

// BatchScript returns that of a command of sbatch, and an error for any other command.
func (l *Launcher) BatchScript() (script BatchScript, err error) {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm {
		return script, errors.New("the command is not sbatch")
	}
	script.WorkDir = c.own.WorkDir()
	script.Variables = slices.DeleteFunc(slices.Concat(c.prefix, c.own.Exported()), func(word string) bool { return !prefixWords["env"].MatchString(word) })
	script.Path, script.LimitSeconds = c.own.ScriptPath(), c.own.TimeLimitSeconds()
	script.Nodes, script.Tasks, script.CPUsPerTask, script.GPUs = c.own.Stated()
	if s := c.site.sizing; s != nil {
		script.ExclusiveCPUsPerGPU = c.own.ExclusiveCPUsPerGPU(s.Node)
	}
	script.IsArray, script.OfChain = c.own.IsSerialArray(), c.own.ChainVariables()
	script.Name, script.Text, script.Arguments, err = c.own.Script()
	return script, err
}

// StandIn is a batch script that a trial submits in place of the job's [BatchScript], with the same arguments.
// It must have that script's directives, and end all of its processes on SIGTERM.
type StandIn struct {
	Script string
	// SubmitDir is the folder in which sbatch runs, and WorkDir that in which the job starts.
	SubmitDir, WorkDir string
	// Output and Error name the files for the job's streams, as sbatch reads them. See [LiteralFileName].
	Output, Error string
	LimitSeconds  float64
	// DoneFile is created by the stand-in before it cancels its own job, which then counts as completed.
	DoneFile string
	// Redirector, unless it is nil, is applied to the command's arguments and to the values of its environment.
	Redirector Redirector
}

// Redirector makes the paths in a text lead into the folder from which a [StandIn] is submitted.
type Redirector interface {
	Redirect(text, submitDir string) string
}

// LiteralFileName protects a path from the replacements that sbatch makes in the names of output files.
func LiteralFileName(path string) string { return slurm.LiteralFileName(path) }

// redirect returns the words of a command, or assignments, as the stand-in gets them.
func (s *StandIn) redirect(words []string) []string {
	if s.Redirector == nil {
		return words
	}
	var redirected []string
	for _, word := range words {
		redirected = append(redirected, s.Redirector.Redirect(word, s.SubmitDir))
	}
	return redirected
}

// redirectedEnvironment returns the inherited variables that must change. Those of Karasu and Slurm's own settings stay.
func (s *StandIn) redirectedEnvironment() (changed []string) {
	inherited := os.Environ()
	for i, assignment := range s.redirect(inherited) {
		stays := strings.HasPrefix(assignment, "KARASU_") || strings.HasPrefix(assignment, "SLURM_CONF=")
		if assignment != inherited[i] && !stays {
			changed = append(changed, assignment)
		}
	}
	return changed
}

// submitting changes the order of a job of sbatch to that of its stand-in.
func (o *order) submitting(s *StandIn, getenv func(string) string) {
	prefix, program := splitPrefix(s.redirect(o.Argv))
	standIn := slurm.StandIn{Script: s.Script, WorkDir: s.WorkDir, Output: s.Output, Error: s.Error, LimitSeconds: s.LimitSeconds}
	o.Argv = slices.Concat(prefix, slurm.Parse(program, getenv).Submitting(standIn).Words())
	// The option --chdir does not change $SLURM_SUBMIT_DIR.
	o.Dir, o.Env = s.SubmitDir, slices.Concat(s.redirectedEnvironment(), o.Env, []string{"PWD=" + s.SubmitDir})
	o.Slurm.IsStandIn, o.Slurm.DoneFile = true, s.DoneFile
}
