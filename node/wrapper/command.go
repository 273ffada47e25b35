package wrapper

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform/slurm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// command is a kind of command line that a configuration can be applied to: Spark's, Slurm's or a plain one.
type command interface {
	// describe adds to a request what the command line shows. It returns why the command must
	// keep its own size, or "".
	describe(*karasuv1.BeginRunRequest) (obstacle string)
	// equip adds to a launcher what the command can do in a search, or returns why it cannot run trials.
	// outlivesCommand is true if Karasu certainly cannot end the job.
	equip(*Launcher) (outlivesCommand bool, err error)
	// build returns how a run is started and measured. eventDir, unless empty, is available for a log
	// that would otherwise not be written.
	build(run *karasuv1.FinishRunRequest, eventDir string) invocation
	// detaches reports whether a run ends without the job's result.
	detaches() (detached, certain bool)
}

// invocation is the command line of one run, and where its result comes from. Without a log or a Slurm
// job, that is the command's time and exit code.
type invocation struct {
	Argv []string
	// LogDir is the local folder of Spark's event log, or "".
	LogDir string
	// Slurm is the job that the command submits, or nil.
	Slurm *slurmJob
	// HidesSlurm is as in [Launcher].
	HidesSlurm bool
}

// parse decides how the job's command gets its size. A spark-submit command with a placeholder is treated
// like any other program: its placeholders are filled, and none of its options is changed.
func (j *Job) parse() command {
	prefix, program := splitPrefix(j.Command)
	getenv := func(name string) string {
		for _, word := range slices.Backward(prefix) {
			if value, ok := strings.CutPrefix(word, name+"="); ok {
				return value
			}
		}
		return j.Getenv(name)
	}
	if isSubmit(program[0]) && !hasPlaceholders(j.Command) {
		s := parseSubmit(program, getenv)
		s.prefix = prefix
		return s
	}
	if _, isSlurm := slurm.ProgramOf(program[0]); isSlurm {
		own := slurm.Parse(program, getenv)
		// A job array cannot be followed, but it can be timed like any command that waits.
		onlyTimed := own.Unsupported() != nil && own.Waits() && hasPlaceholders(j.Command)
		if !own.IsStep() && !onlyTimed {
			// Without --wait, a loop that submits an array task by task expects each call to return at once.
			if awaitsOneTask := own.IsTaskOfArray() && own.Waits(); j.inSearch || awaitsOneTask {
				own = own.ForTrials()
			}
			return &slurmCommand{
				template: j.Command, prefix: prefix, own: own, site: j.Site, getenv: getenv,
				onlySubmits: j.onlySubmits(own), inSearch: j.inSearch,
			}
		}
	}
	return newPlainCommand(j.Command, j.Site, getenv)
}

func isSubmit(program string) bool {
	return slices.Contains([]string{"spark-submit", "spark2-submit", "spark3-submit", "spark-sql"}, filepath.Base(program))
}

// prefixWords matches the arguments of each program that runs another as the same user, in the
// same folder. The options of env are missing because they change where Spark finds its settings.
var prefixWords = map[string]*lazyregexp.Regexp{
	"env": lazyregexp.New(`^\w+=`), "nohup": lazyregexp.New(`^--$`), "timeout": lazyregexp.New(`^(-.*|[\d.]+[smhd]?|[A-Z]+\d?)$`),
	"nice": optionOrNumber, "ionice": optionOrNumber, "time": optionOrNumber, "stdbuf": optionOrNumber,
}

var optionOrNumber = lazyregexp.New(`^(-.*|\d+)$`)

// splitPrefix separates programs such as timeout, with their arguments, from the one that they run.
func splitPrefix(argv []string) (prefix, program []string) {
	var own *lazyregexp.Regexp
	for i, word := range argv {
		if own != nil && own.MatchString(word) {
			continue
		}
		if own = prefixWords[filepath.Base(word)]; own == nil {
			return argv[:i], argv[i:]
		}
	}
	return nil, argv
}
