package wrapper

import (
	"errors"
	"slices"

	"github.com/karasu-project/karasu/node/internal/slurm"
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
}

// BatchScript returns that of a command of sbatch, and an error for any other command.
func (l *Launcher) BatchScript() (script BatchScript, err error) {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm {
		return script, errors.New("the command is not sbatch")
	}
	script.WorkDir = c.own.WorkDir()
	script.Variables = slices.DeleteFunc(slices.Concat(c.prefix, c.own.Exported()), func(word string) bool { return !prefixWords["env"].MatchString(word) })
	script.Name, script.Text, script.Arguments, err = c.own.Script()
	return script, err
}

// StandIn is a batch script that a trial submits in place of the job's [BatchScript], with the same arguments.
// It must have that script's directives, and end all of its processes on SIGTERM.
type StandIn struct {
	Script string
	// SubmitDir is the folder in which sbatch runs, and WorkDir that in which the job starts.
	SubmitDir, WorkDir string
	// Output and Error name the files for the job's streams, as sbatch reads them.
	Output, Error string
	LimitSeconds  float64
	// DoneFile is created by the stand-in before it cancels its own job, which then counts as completed.
	DoneFile string
}

// submitting changes the order of a job of sbatch to that of its stand-in.
func (o *order) submitting(s *StandIn, getenv func(string) string) {
	prefix, program := splitPrefix(o.Argv)
	standIn := slurm.StandIn{Script: s.Script, WorkDir: s.WorkDir, Output: s.Output, Error: s.Error, LimitSeconds: s.LimitSeconds}
	o.Argv = slices.Concat(prefix, slurm.Parse(program, getenv).Submitting(standIn).Words())
	// The option --chdir does not change $SLURM_SUBMIT_DIR.
	o.Dir, o.Env = s.SubmitDir, append(o.Env, "PWD="+s.SubmitDir)
	o.Slurm.IsStandIn, o.Slurm.DoneFile = true, s.DoneFile
}
