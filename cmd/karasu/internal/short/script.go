package short

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/wrapper"
)

// Script is the batch script of a job.
type Script wrapper.BatchScript

// check returns why sbatch would reject the script, which it never sees in a short trial.
func (s Script) check() error {
	switch {
	case len(s.interpreter()) == 0:
		return fmt.Errorf("the first line of %s must name an interpreter, as in #!/bin/bash", s.Name)
	case strings.Contains(s.Text, "\r\n"):
		return errors.New(s.Name + " has Windows line ends, which sbatch rejects; convert it with dos2unix")
	}
	return nil
}

// interpreter returns the program of the first line and its optional argument, as Linux splits them.
func (s Script) interpreter() []string {
	first, _, _ := strings.Cut(s.Text, "\n")
	line, isNamed := strings.CutPrefix(first, "#!")
	words := strings.Fields(line)
	if !isNamed || len(words) == 0 {
		return nil
	}
	if argument := strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), words[0])); argument != "" {
		return []string{words[0], argument}
	}
	return words
}

// header returns the comments between the first line and the first command. They contain all directives.
func (s Script) header() string {
	var header strings.Builder
	for _, line := range strings.Split(s.Text, "\n")[1:] {
		if text := strings.TrimSpace(line); text != "" && text[0] != '#' {
			break
		}
		header.WriteString(line + "\n")
	}
	return header.String()
}

var (
	// loadsSoftware matches the lines that only prepare the environment.
	loadsSoftware = regexp.MustCompile(`^(#|(module|ml|source|\.|spack load|conda activate) [^;&|>]*$|(export +)?\w*(_PATH|PYTHONPATH|\bPATH)=[^;&|>]*$)`)
	// absolutePath matches one at the beginning of a word or a value.
	absolutePath = regexp.MustCompile(`(?:^|[\s=<>"':,(]|\s-\w)(/[\w.][^\s"';|&)]*)`)
	// relativeExit matches the parent folder, a home folder, a cd without an argument, and a temporary folder.
	relativeExit = regexp.MustCompile(`(^|[\s=<>"':/])\.\.($|[\s/"';])|(^|[\s=<>:])~|(^|[;&]\s*)cd\s*($|[;&])|\.home\(\)|\b(mktemp|mkdtemp)\b`)
	variable     = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`)
	// placeVariable matches the names that sites give to their file systems, which may be set only within a job.
	placeVariable = regexp.MustCompile(`^(\w*_)?(HOME|P?SCRATCH|WORK(DIR)?|PROJECT|STORE|DATA)(_\w*)?$`)

	// systemFolders have programs and devices, and no results.
	systemFolders = []string{"/bin/", "/dev/", "/etc/", "/opt/", "/proc/", "/sys/", "/usr/"}
	// trialVariables have a path that is safe in a trial.
	trialVariables = []string{"PWD", "SLURM_SUBMIT_DIR", "KARASU_RUNTIME_FILE", "PATH", "SHELL", "LD_LIBRARY_PATH", "PYTHONPATH"}
)

// exits lists the lines, arguments and variables that may lead out of the job's folder. It proves nothing, since a path
// can also be computed, or stand in another file.
func (s Script) exits(getenv func(string) string) (found []string) {
	for i, line := range strings.Split(s.Text, "\n") {
		if line = strings.TrimSpace(line); !loadsSoftware.MatchString(line) && s.leadsOutside(line, getenv) {
			found = append(found, fmt.Sprintf("%s, line %d: %s", s.Name, i+1, clip(line)))
		}
	}
	for _, argument := range s.Arguments {
		if s.leadsOutside(argument, getenv) {
			found = append(found, "argument: "+clip(argument))
		}
	}
	for _, assignment := range s.Variables {
		if s.leadsOutside(assignment, getenv) {
			found = append(found, "variable: "+clip(assignment))
		}
	}
	return found
}

func (s Script) leadsOutside(text string, getenv func(string) string) bool {
	for _, m := range absolutePath.FindAllStringSubmatch(text, -1) {
		if isUserPath(m[1]) {
			return true
		}
	}
	for _, m := range variable.FindAllStringSubmatch(text, -1) {
		name := m[1]
		// The line that assigns a variable is judged by itself.
		isAssigned := regexp.MustCompile(`(?m)^[^#\n]*\b` + name + `=`).MatchString(s.Text)
		isPlace := isUserPath(getenv(name)) || placeVariable.MatchString(name) && !isAssigned
		if isPlace && !slices.Contains(trialVariables, name) {
			return true
		}
	}
	return relativeExit.MatchString(text)
}

func isUserPath(text string) bool {
	return strings.HasPrefix(text, "/") && !slices.ContainsFunc(systemFolders, func(folder string) bool { return strings.HasPrefix(text, folder) })
}

// clip shortens a line for a list.
func clip(line string) string {
	const maxRunes = 160
	if runes := []rune(line); len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "..."
	}
	return line
}
