package batch

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	commandSeparator = lazyregexp.New(`;|&&|\|\|`)
	// callsSbatch has the arguments as its group.
	callsSbatch = lazyregexp.New("(?:^|[\\s(/'\"`])sbatch\\s(.*)")
	// onlyPrints matches a command such as that of a usage message.
	onlyPrints   = lazyregexp.New("^\\W*((then|else|do)\\s+)?(echo|printf)\\b([^$`]|\\$[^(])*$")
	waitsForJob  = lazyregexp.New(`(^|\s)(--wait|-W)(\s|$)`)
	folderOfPath = lazyregexp.New(`\$\(dirname [^)]*\)`)
	ownPath      = lazyregexp.New(`^\$\{?(0|BASH_SOURCE(\[0\])?)\}?$`)
	// outsideTrials matches a test under which no trial runs a command. The script is not in a job yet, or it knows Karasu.
	outsideTrials = lazyregexp.New(`-z\s+"?\$\{?(SLURM_JOB_?ID|KARASU_TRIAL)\b|-n\s+"?\$\{?(SLURM_JOB_?ID|KARASU_TRIAL)\b[^\]]*\]+\s*\|\|`)
	beginsIf      = lazyregexp.New(`^\s*((then|else|do)\s+)?if\s`)
	beginsElse    = lazyregexp.New(`^\s*(else|elif)\b`)
)

// Resubmission quotes the first line with which the job submits its own script again, or returns "". Such a line starts
// a chain of production jobs from every trial. A job that waits for what it submits, or that is requeued, starts none.
func (j *Job) Resubmission() string {
	for _, f := range j.files {
		if !f.isShell {
			continue
		}
		// skipped has an entry for each open if, which is true within a branch that no trial takes.
		var skipped []bool
		continued := ""
		for number, line := range f.lines() {
			line, _, _ = strings.Cut(line, " #")
			if beginning, continues := strings.CutSuffix(line, `\`); continues {
				continued += beginning
				continue
			}
			line, continued = continued+line, ""
			isGuarded := outsideTrials.MatchString(line)
			for _, command := range commandSeparator.Split(line, -1) {
				switch last := len(skipped) - 1; {
				case beginsIf.MatchString(command):
					skipped = append(skipped, isGuarded)
				case last >= 0 && beginsElse.MatchString(command):
					skipped[last], isGuarded = false, false
				case last >= 0 && strings.TrimSpace(command) == "fi":
					skipped = skipped[:last]
				}
				if !isGuarded && !slices.Contains(skipped, true) && j.submitsOwnScript(f, command) {
					return f.quote(number, Clip(line))
				}
			}
		}
	}
	return ""
}

// submitsOwnScript judges one command of a file.
func (j *Job) submitsOwnScript(f *file, command string) bool {
	call := callsSbatch.FindStringSubmatch(command)
	if call == nil || onlyPrints.MatchString(command) || waitsForJob.MatchString(call[1]) {
		return false
	}
	namesScript := func(text string) bool {
		isOwnPath := f == j.files[0] && ownPath.MatchString(text)
		return isOwnPath || j.script.Path != "" && filepath.Base(text) == j.script.Name
	}
	for _, argument := range plainWords(call[1]) {
		// A variable stands for the words of its values, as in SELF=$0.
		values := j.assigned[strings.Trim(argument, "${}")]
		isAlias := strings.HasPrefix(argument, "$") && slices.ContainsFunc(plainWords(strings.Join(values, " ")), namesScript)
		if isAlias || namesScript(argument) {
			return true
		}
	}
	return false
}

// plainWords splits a command, and omits its quotes and parentheses.
func plainWords(text string) []string {
	text = unquoter.Replace(folderOfPath.ReplaceAllString(text, "."))
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t()`", r) })
}
