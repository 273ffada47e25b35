package batch

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	errorLine = lazyregexp.New(`(?i)error ?[:(]|^error\b|exception:|\bfatal\b|out of memory|segmentation fault|not found$|no such file|permission denied|quota exceeded|no space left`)
	// launcherLine matches what Slurm, MPI and torchrun add to a program's error, and lines without words.
	launcherLine = lazyregexp.New(`(?i)^(srun|slurmstepd|\[[\dT:.-]+\] error)|MPI_ABORT|ChildFailedError|CalledProcessError|distributed.elastic|^(\[\w+\]:)?\s*raise |^[^a-z]*$`)
	// slurmInterruption matches Slurm's messages about the end of a step. They can land inside a line that the program writes in parts.
	slurmInterruption = lazyregexp.New(`(srun: (error:|Terminating|Job step aborted|launch/)|(slurmstepd[\w.-]*:|\[\d{4}-[\d-]+T[\d:.]+\]) error:).*\n`)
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

const (
	// namedException begins the last line of a traceback, and graveError is what a program does not survive.
	namedException = `^[\w.]+(Error|Exception): `
	graveError     = `out ?of ?memory|segmentation fault|\bfatal error\b|command not found$|` + shellReport
	// shellReport matches what bash and dash print of a program that has aborted, or that another signal has made dump its core.
	shellReport = `\(core dumped\)|^aborted$|: line \d+: \d+ aborted\b`
)

var (
	// crashLine matches errors that a program which has done its work is unlikely to print.
	crashLine = lazyregexp.New(`(?i)` + graveError + `|` + namedException)
	// graveLine adds the exceptions for a lack of memory, such as MemoryError.
	graveLine = lazyregexp.New(`(?i)` + graveError + `|memory|alloc`)
)

// IsGrave reports whether a line of [FinalCrashLines] is more than a named exception, which programs also print when they retry or exit.
func IsGrave(line string) bool { return graveLine.MatchString(line) }

// varying matches the words of a line that can differ between sizes: those with a digit, and paths.
var varying = lazyregexp.New(`\S*[\d/]\S*`)

const (
	// tailBytes is the end of a file, and headBytes the beginning in which a program reports its start.
	tailBytes, headBytes = 32 << 10, 256 << 10
	// maxCrashLines bounds the different lines that are taken from one part of a file.
	maxCrashLines = 8
)

// FinalCrashLines returns the lines that suggest a crash near the end of some files. Their keys are hashes
// that are the same on every size.
func FinalCrashLines(paths ...string) map[string]string {
	found := map[string]string{}
	for _, path := range paths {
		maps.Copy(found, crashLinesAmong(lastLines(path)))
	}
	return found
}

// CrashLines adds those at the beginning of the files, which a size with less output has near its end.
func CrashLines(paths ...string) (_ map[string]string, isReadable bool) {
	found := FinalCrashLines(paths...)
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			isReadable = true
			maps.Copy(found, crashLinesAmong(ownLines(path, 0, headBytes)))
		}
	}
	return found, isReadable
}

func crashLinesAmong(lines []string) map[string]string {
	found := map[string]string{}
	for _, line := range slices.Backward(lines) {
		if len(found) < maxCrashLines && crashLine.MatchString(line) {
			words := strings.Fields(varying.ReplaceAllString(line, ""))
			hash := sha256.Sum256(fmt.Append(nil, crashLine.FindString(line), words))
			found[fmt.Sprintf("%.8x", hash)] = Clip(line)
		}
	}
	return found
}

// lastLines returns the program's own lines at the end of a file. One that cannot be read has none.
func lastLines(path string) []string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	return ownLines(path, max(0, info.Size()-tailBytes), tailBytes)
}

// ownLines returns the program's own lines in a section of a regular file.
func ownLines(path string, offset, length int64) (lines []string) {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // it is only read
	section, _ := io.ReadAll(io.NewSectionReader(f, offset, length))
	text := strings.ToValidUTF8(string(section), "")
	text = slurmInterruption.ReplaceAllString(text, "")
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = strings.Join(strings.Fields(line), " "); !launcherLine.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
