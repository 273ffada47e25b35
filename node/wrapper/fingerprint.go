package wrapper

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/platform/slurm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxScriptBytes bounds what is read of one script.
const maxScriptBytes = 4 << 20

// Fingerprint changes with what the command does: with its words, and with the scripts that they name.
func (l *Launcher) Fingerprint() string {
	work := slices.Clone(l.Words)
	if c, onSlurm := l.command.(*slurmCommand); onSlurm {
		work = slices.Concat(c.prefix, c.own.Work())
		if c.own.Program == slurm.Sbatch {
			return digest(fmt.Sprintf("%q", work))
		}
	}
	return digest(fmt.Sprintf("%q", append(work, scriptsOf(l.Words)...)))
}

// dates matches dates such as 2026-11-30 or 20261130 with any time of day, the output of date, and Unix times from 2023 to 2033.
var dates = lazyregexp.New(`(^|\D)(20\d\d[-/._]?(0[1-9]|1[0-2])[-/._]?(0[1-9]|[12]\d|3[01])([T _-]?\d\d([:-]?\d\d){0,2})?|` +
	`(Mon|Tue|Wed|Thu|Fri|Sat|Sun),? [\w ]{5,12} \d\d:\d\d:\d\d( [A-Z]+)*( 20\d\d)?|1[7-9]\d{8})`)

// generatedIDs matches UUIDs, the names that mktemp gives, and numbers such as those of run-7 or BUILD_ID=3f9a.
var generatedIDs = lazyregexp.New(`(?i)[0-9a-f]{8}-[0-9a-f-]{27}|\btmp\.\w+|(\b|_)(id|run|job|build|seed)[-_=: #"']*[a-f]*\d[0-9a-f]*`)

// Outline lets the daemon tell an edited command from one that varies by itself.
func (l *Launcher) Outline() *karasuv1.CommandOutline {
	undated := func(texts []string) string { return dates.ReplaceAllString(strings.Join(texts, "\x00"), "$1") }
	scripts := scriptsOf(l.Words)
	outline := &karasuv1.CommandOutline{
		Text: digest(undated(slices.Concat(l.Words, scripts))),
		Work: digest(generatedIDs.ReplaceAllString(undated(slices.Concat(withJoinedValues(l.Words), scripts)), "")),
	}
	if len(scripts) > 0 {
		outline.Scripts = digest(generatedIDs.ReplaceAllString(undated(scripts), ""))
	}
	return outline
}

// NamesScript reports whether one of the command's words is the path of a script.
func (l *Launcher) NamesScript() bool { return len(scriptsOf(l.Words)) > 0 }

// withJoinedValues joins each option with the next word, so that --run-id 7 has an ID and ./run 7 has none.
func withJoinedValues(words []string) (joined []string) {
	for i, word := range words {
		if i > 0 && strings.HasPrefix(words[i-1], "-") {
			joined[len(joined)-1] += " " + word
		} else {
			joined = append(joined, word)
		}
	}
	return joined
}

// scriptsOf returns the contents of the scripts that a command names.
func scriptsOf(words []string) (texts []string) {
	for _, word := range words {
		if text := scriptText(word); text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// scriptText returns the content of a script, or "". Any other file may be the job's output.
func scriptText(path string) string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxScriptBytes {
		return ""
	}
	text, _ := os.ReadFile(filepath.Clean(path)) // the trial reports a script that cannot be read
	isSource := slices.Contains([]string{".sh", ".bash", ".py", ".r", ".jl", ".sql", ".scala"}, strings.ToLower(filepath.Ext(path)))
	if !isSource && !bytes.HasPrefix(text, []byte("#!")) {
		return ""
	}
	return string(text)
}
