package batch

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/report"
)

var plainName = lazyregexp.New(`^[\pL\pN_./+-]+$`)

// canBePatched reports whether patch(1) would accept the file's name, and a terminal would show a line of it unchanged.
func (f *file) canBePatched(line string) bool {
	line = strings.ReplaceAll(line, "\t", " ")
	return exists(f.path) && filepath.IsLocal(f.name) && plainName.MatchString(f.name) && report.Clean(line) == line
}

// Patch returns a shell command that corrects the real files from the job's folder, or "" if it would correct none.
// It ignores differences in white space, since copying from a terminal turns tabs into spaces.
func Patch(fixed []FixedSize) string {
	var diff strings.Builder
	patched := ""
	for _, f := range fixed {
		if f.corrected == "" {
			continue
		}
		if f.file.name != patched {
			patched = f.file.name
			fmt.Fprintf(&diff, "--- %s\n+++ %[1]s\n", patched)
		}
		fmt.Fprintf(&diff, "@@ -%d +%[1]d @@\n-%s\n", f.number, f.file.line(f.number))
		if f.number == len(f.file.lineStarts) {
			diff.WriteString("\\ No newline at end of file\n")
		}
		fmt.Fprintf(&diff, "+%s\n", f.corrected)
	}
	if diff.Len() == 0 {
		return ""
	}
	return "patch -l -p0 <<'END'\n" + diff.String() + "END"
}
