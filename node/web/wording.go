package web

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// How the terminal spells a size and a duration, as in 16xm5.xlarge and 1h0m0s. A word such as 24h may be a name.
var (
	terminalSize     = lazyregexp.New(`^(\d{1,7})x([A-Za-z][\w.+-]*)$`)
	terminalDuration = lazyregexp.New(`^(?:(\d+)h)?(?:(\d\d?)m)?(?:([\d.]+)s)?(?:([\d.]+)ms)?$`)
)

// fieldsForFlags rewrites the advice to pass a flag for which the pages have a field.
var fieldsForFlags = strings.NewReplacer(
	"set a deadline with --target", "set a deadline",
	"with --target", "with a deadline",
	"state it with --input", "enter an input size",
	"give one with --input", "enter an input size",
	"pass --input", "enter an input size",
	"check --input", "check the input size",
	"this job's --input", "this job's input",
	"pass --nodes", "enter the sizes",
	"pass --machine-types", "use karasu recommend --machine-types",
	"; see --explain", "",
)

// prose rewrites a sentence of the daemon for a reader: "Use 16xm5.xlarge within 1h0m0s" becomes "Use 16 × m5.xlarge
// within 1 h". Quoted words and the values of flags keep their spelling, so that they can be copied.
func prose(text string) string {
	words, followsFlag := strings.Split(fieldsForFlags.Replace(report.Clean(text)), " "), false
	for i, word := range words {
		bare := strings.TrimRight(strings.TrimLeft(word, "("), ").,;:")
		if !followsFlag {
			words[i] = strings.Replace(word, bare, readable(bare), 1)
		}
		followsFlag = strings.HasPrefix(word, "--")
	}
	return strings.Join(words, " ")
}

var terminalDays = regexp.MustCompile(`^(\d+)d(\d+)h$`)

// readable rewrites a word if it is a size or a duration.
func readable(word string) string {
	if m := terminalSize.FindStringSubmatch(word); m != nil {
		n, _ := strconv.ParseUint(m[1], 10, 32) // it has at most seven digits
		return sizeOf(m[2], uint32(n))
	}
	if terminalDays.MatchString(word) {
		return strings.TrimSuffix(terminalDays.ReplaceAllString(word, "$1 d $2 h"), " 0 h")
	}
	m := terminalDuration.FindStringSubmatch(word)
	if m == nil || !strings.HasSuffix(word, "s") {
		return word
	}
	var parts []string
	for i, unit := range []string{"h", "min", "s", "ms"} {
		if amount := m[i+1]; amount != "" && (amount != "0" || word == "0"+unit) {
			parts = append(parts, amount+" "+unit)
		}
	}
	return strings.Join(parts, " ")
}

// duration formats seconds, as in "12 min 57 s"; 0 is unknown.
func duration(seconds float64) string { return readable(report.Seconds(seconds)) }

// sizeOf formats a size, as in "16 × m5.xlarge" or "40 executors (4 cores, 16 GiB)".
func sizeOf(machineType string, n uint32) string {
	if shape, isShape := model.ParseExecutorShape(machineType); isShape {
		return fmt.Sprintf("%s (%s, %g GiB)", report.Counted(n, "executor"), report.Counted(shape.Cores, "core"), shape.MemoryGiB)
	}
	if machineType == "rank" {
		return report.Counted(n, machineType)
	}
	if machineType == "" && n == 0 {
		return report.Unknown
	}
	return strings.TrimSuffix(fmt.Sprintf("%d × %s", n, report.Clean(machineType)), " × ")
}

// sized is a message with a configuration.
type sized interface {
	GetMachineType() string
	GetScaleOut() uint32
}

// size is [sizeOf] for a message.
func size(c sized) string {
	text := sizeOf(c.GetMachineType(), c.GetScaleOut())
	if j, _ := c.(*karasuv1.JobAnalysis); j.GetDynamicAllocation() && text != report.Unknown {
		return "up to " + text
	}
	return text
}

func sameSize(a, b sized) bool {
	return a.GetMachineType() == b.GetMachineType() && a.GetScaleOut() == b.GetScaleOut()
}

// adviceLabel formats a job's advice for a table cell.
func adviceLabel(j *karasuv1.JobAnalysis) string {
	switch {
	case report.IsInDoubt(j):
		return "none: runs in doubt"
	case j.GetAdvice().GetReason().GetKind() == string(report.FindingNoStages):
		return "needs event logs or a trial"
	}
	return prose(strings.Replace(report.AdviceLabel(j), "<=", "up to ", 1))
}
