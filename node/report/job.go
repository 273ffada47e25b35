package report

import (
	"fmt"
	"time"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// EarlierVersion is the [karasuv1.Run.Ignored] of a run from before its job changed.
const EarlierVersion = string(history.EarlierVersion)

// Replaced is that of a run for which another measurement stands, and Unchecked that of a trial whose search has yet to
// decide whether the job has changed.
const (
	Replaced  = string(history.Replaced)
	Unchecked = string(history.Unchecked)
)

// UnknownVersionStart is the start, in Unix milliseconds, of a version that follows only runs without dates in an export of release 0.11.0.
const UnknownVersionStart = 1

// CurrentVersion returns the number of the version whose runs count, or 0 if the workload lists none.
func CurrentVersion(w *karasuv1.JobWorkload) uint32 {
	for _, v := range w.GetVersions() {
		if v.GetCurrent() {
			return v.GetNumber()
		}
	}
	return 0
}

// VersionBegins is the line that tells a user of a job's new version. evidence is a clause.
func VersionBegins(number int, evidence string) string {
	return fmt.Sprintf("the job has changed (%s), so version %d begins and its earlier runs no longer count", evidence, number)
}

// WhyUnpublished returns the one reason for which a job, or a part of it, is not published, with the command that
// removes it. state and reasons are those of [karasuv1.JobSharing]. operatorJob is empty except for a site's user,
// to whose operator it is the job's name. It returns "" if nothing holds the job back.
func WhyUnpublished(job, operatorJob, state string, reasons []string) string {
	switch {
	case operatorJob != "" && state == "retracted":
		return "only the site's operator can undo that"
	case operatorJob != "" && state == "unapproved" && len(reasons) > 0:
		return reasons[0] + "; to publish it, " + AskOperatorToApprove(operatorJob)
	case operatorJob != "" && state == "unapproved":
		return "to publish it, " + AskOperatorToApprove(operatorJob)
	case len(reasons) > 0:
		return reasons[0]
	case state == "unapproved":
		return "it awaits your approval: karasu share approve --job " + terminal.ShellWord(job)
	}
	return ""
}

// UndoCommand returns the command that ends a retraction.
func UndoCommand(r *karasuv1.Retraction) string {
	if r.GetJob() == "" {
		return "karasu share retract --undo --topic " + terminal.ShellWord(r.GetTopic())
	}
	return "karasu share retract --undo --job " + terminal.ShellWord(r.GetJob())
}

// LabelCommand returns the command that labels a job's runs, with placeholders for the labels.
func LabelCommand(job string) string {
	return "karasu jobs set " + terminal.ShellWord(job) + " --infrastructure SLUG --framework SLUG --algorithm SLUG --machine-type NAME"
}

// NameProgramCommand is [LabelCommand] for a job whose other labels Karasu can assume.
func NameProgramCommand(job string) string {
	return "karasu jobs set " + terminal.ShellWord(job) + " --algorithm NAME"
}

// JobLabels names one of a job's workloads.
func JobLabels(l *karasuv1.JobLabels) string {
	text := Title(l)
	if l.GetDataset() != "" {
		text += fmt.Sprintf(", dataset %q", l.GetDataset())
	}
	return text
}

// VersionStart returns the day on which a version began, or "-" if that is unknown.
func VersionStart(v *karasuv1.JobVersion) string {
	if v.GetNumber() == 1 || v.GetStartUnixMillis() == UnknownVersionStart {
		return "-"
	}
	return time.UnixMilli(int64(v.GetStartUnixMillis())).UTC().Format(time.DateOnly)
}
