package short

import (
	_ "embed" // for watch.sh
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/base/terminal"
)

// The layout of the folder that a trial adds to its copy:
//
//	submit/NAME  the batch script that Slurm runs, with the name and the directives of the user's
//	script       the user's script
//	bin/sbatch   the substitute for sbatch
//	python/      the module that Python runs at its start
//	chain        a line for each call of the substitute
//	sizes        the samples of watch.sh
//	cut          created when the trial's time is over
//	shortened    created if Slurm's time limit leaves less than the trial's time
const (
	notesDir      = ".karasu-trial"
	chainFile     = "chain"
	sizesFile     = "sizes"
	cutFile       = "cut"
	shortenedFile = "shortened"
)

//go:embed watch.sh
var watchScript string

// substituteScript takes the path of the chain file.
const substituteScript = `#!/bin/sh
echo "$*" >>%s
case " $* " in *" --parsable "*) echo 0 ;; *) echo Submitted batch job 0 ;; esac
`

// pythonStartup gives a size to the terminal that an unbuffered srun opens for each task. On one without rows, tqdm
// prints nothing. Only the task itself can reach that terminal. The site's own sitecustomize still runs.
const pythonStartup = `import os, sys
if os.isatty(1):
    import fcntl, struct, termios
    fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack("4H", 50, 200, 0, 0))
sys.path[:] = [path for path in sys.path if path != os.path.dirname(__file__)]
this = sys.modules.pop("sitecustomize")
try:
    import sitecustomize
except ImportError:
    sys.modules["sitecustomize"] = this
`

// sampleInterval returns the seconds between two samples of a trial. Listing files often would burden a shared file system.
func sampleInterval(trialSeconds float64) float64 {
	const samples, shortest, longest = 150, 0.25, 5
	return min(max(trialSeconds/samples, shortest), longest)
}

// samplesPerSearch returns how often the growing files are examined for each search of the whole copy. In a
// trial of 15 minutes, that is one search in 50 seconds.
func samplesPerSearch(interval float64) int { return max(1, int(2*interval)) }

// endingSeconds is the time that the watcher needs to end a script, after its last sample.
const endingSeconds = 5

// unbuffered makes srun, Python and GNU Fortran write each line at once. watch.sh uses stdbuf for C and C++.
var unbuffered = []string{"SLURM_UNBUFFEREDIO=1", "PYTHONUNBUFFERED=1", "GFORTRAN_UNBUFFERED_PRECONNECTED=y"}

// liveBars makes Rich, which Lightning prefers, draw its progress bars into a file too.
var liveBars = []string{"TTY_COMPATIBLE=1", "TTY_INTERACTIVE=1"}

// watching is how the watcher runs a script.
type watching struct {
	seconds       float64
	usesContainer bool
	// needsBars is false if a pattern reads the progress, which Rich's colours could keep from matching.
	needsBars bool
}

// install adds the watcher of a script to a copy, and returns the path of the batch script to submit.
func install(copyDir string, script Script, w watching) (string, error) {
	notes := filepath.Join(copyDir, notesDir)
	submitted := filepath.Join(notes, "submit", script.Name)
	for path, text := range map[string]string{
		submitted:                      watcher(script, notes, w),
		filepath.Join(notes, "script"): script.Text,
		filepath.Join(notes, "python", "sitecustomize.py"): pythonStartup,
		filepath.Join(notes, "bin", "sbatch"):              fmt.Sprintf(substituteScript, terminal.Quote(filepath.Join(notes, chainFile))),
	} {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return "", err
		}
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil { //nolint:gosec // they are programs
			return "", err
		}
	}
	return submitted, nil
}

// watcher returns watch.sh with a script's directives, and with the variables that it needs.
func watcher(script Script, notes string, w watching) string {
	// The interpreter is named, since a scratch file system may not allow programs to be executed.
	command := append(script.interpreter(), filepath.Join(notes, "script"))
	slurmPath := "/usr/bin"
	if squeue, err := exec.LookPath("squeue"); err == nil { // the job may not inherit $PATH
		slurmPath = filepath.Dir(squeue)
	}
	exported := slices.Concat(unbuffered, script.OfChain)
	if w.needsBars {
		exported = append(exported, liveBars...)
	}
	interval := sampleInterval(w.seconds)
	variables := []string{
		"karasu_notes=" + terminal.Quote(notes),
		"karasu_slurm_path=" + terminal.Quote(slurmPath),
		fmt.Sprintf("karasu_uses_container=%t", w.usesContainer),
		"karasu_script=" + array(command),
		"karasu_variables=" + array(exported),
		fmt.Sprintf("karasu_seconds=%.0f karasu_margin=%.0f", w.seconds, endingSeconds+2*interval),
		fmt.Sprintf("karasu_interval=%.2f karasu_samples_per_search=%d", interval, samplesPerSearch(interval)),
	}
	return "#!/bin/bash\n" + script.header() + strings.Join(variables, "\n") + "\n" + watchScript
}

// array writes words as an array of Bash.
func array(words []string) string {
	var quoted []string
	for _, word := range words {
		quoted = append(quoted, terminal.Quote(word))
	}
	return "(" + strings.Join(quoted, " ") + ")"
}
