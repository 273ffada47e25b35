package short

import (
	_ "embed" // for watch.sh
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// The layout of the folder that a trial adds to its copy:
//
//	submit/NAME  the batch script that Slurm runs, with the name and the directives of the user's
//	script       the user's script
//	bin/sbatch   the substitute for sbatch
//	chain        a line for each call of the substitute
//	sizes        the samples of watch.sh
//	cut          created when the trial's time is over
const (
	notesDir  = ".karasu-trial"
	chainFile = "chain"
	sizesFile = "sizes"
	cutFile   = "cut"
)

//go:embed watch.sh
var watchScript string

// substituteScript takes the path of the chain file.
const substituteScript = `#!/bin/sh
echo "$*" >>%s
case " $* " in *" --parsable "*) echo 0 ;; *) echo Submitted batch job 0 ;; esac
`

// sampleInterval returns the seconds between two samples of a trial. Listing files often would burden a shared file system.
func sampleInterval(trialSeconds float64) float64 {
	const samples, shortest, longest = 150, 0.25, 5
	return min(max(trialSeconds/samples, shortest), longest)
}

// install adds the watcher of a script to a copy, and returns the path of the batch script to submit.
func install(copyDir string, script Script, seconds float64) (string, error) {
	notes := filepath.Join(copyDir, notesDir)
	submitted := filepath.Join(notes, "submit", script.Name)
	for path, text := range map[string]string{
		submitted:                             watcher(script, notes, seconds),
		filepath.Join(notes, "script"):        script.Text,
		filepath.Join(notes, "bin", "sbatch"): fmt.Sprintf(substituteScript, quote(filepath.Join(notes, chainFile))),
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
func watcher(script Script, notes string, seconds float64) string {
	// The interpreter is named, since a scratch file system may not allow programs to be executed.
	var command []string
	for _, word := range append(script.interpreter(), filepath.Join(notes, "script")) {
		command = append(command, quote(word))
	}
	slurmPath := "/usr/bin"
	if squeue, err := exec.LookPath("squeue"); err == nil { // the job may not inherit $PATH
		slurmPath = filepath.Dir(squeue)
	}
	pattern := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(notes)
	variables := fmt.Sprintf("notes=%s notes_pattern=%s seconds=%.0f interval=%.2f slurm_path=%s\nscript=(%s)\n",
		quote(notes), quote(pattern), seconds, sampleInterval(seconds), quote(slurmPath), strings.Join(command, " "))
	return "#!/bin/bash\n" + script.header() + variables + watchScript
}

// quote protects any text from a POSIX shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
