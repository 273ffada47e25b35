package batch

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	errorLine = regexp.MustCompile(`(?i)error ?[:(]|^error\b|exception:|\bfatal\b|out of memory|segmentation fault|not found$|no such file|permission denied|quota exceeded|no space left`)
	// launcherLine matches what Slurm, MPI and torchrun add to a program's error, and lines without words.
	launcherLine = regexp.MustCompile(`(?i)^(srun|slurmstepd|\[[\dT:.-]+\] error)|MPI_ABORT|ChildFailedError|CalledProcessError|distributed.elastic|^(\[\w+\]:)?\s*raise |^[^a-z]*$`)
)

// OwnError returns the message of a program that has crashed, or "". That is the first error near the end of
// one of its output files, since later ones tend to follow from it, or else the last line of the first file.
func OwnError(paths ...string) string {
	lastLine := ""
	for i, path := range paths {
		lines := lastLines(path)
		if at := slices.IndexFunc(lines, errorLine.MatchString); at >= 0 {
			isHeading := strings.HasSuffix(lines[at], ":") || strings.Contains(lines[at], "FOAM FATAL")
			if isHeading && at+1 < len(lines) {
				return Clip(lines[at]) + " " + Clip(lines[at+1])
			}
			return Clip(lines[at])
		}
		if i == 0 && len(lines) > 0 {
			lastLine = Clip(lines[len(lines)-1])
		}
	}
	return lastLine
}

// crashLine matches errors that a program which has done its work is unlikely to print.
var crashLine = regexp.MustCompile(`(?i)out ?of ?memory|segmentation fault|^[\w.]+(Error|Exception): |\bfatal error\b|command not found$`)

// HiddenCrash returns the line that suggests a crash near the end of a successful job's output, or "".
func HiddenCrash(path string) string {
	lines := lastLines(path)
	if at := slices.IndexFunc(lines, crashLine.MatchString); at >= 0 {
		return Clip(lines[at])
	}
	return ""
}

// lastLines returns the program's own lines at the end of a file. One that cannot be read has none.
func lastLines(path string) (lines []string) {
	const tailBytes = 32 << 10
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // it is only read
	tail, _ := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-tailBytes), tailBytes))
	for line := range strings.FieldsFuncSeq(strings.ToValidUTF8(string(tail), ""), func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = strings.Join(strings.Fields(line), " "); !launcherLine.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
