package report

import (
	"fmt"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// EarlierVersion is the [karasuv1.Run.Ignored] of a run from before its job changed.
const EarlierVersion = string(history.EarlierVersion)

// VersionBegins is the line that tells a user of a job's new version. evidence is a clause.
func VersionBegins(number int, evidence string) string {
	return fmt.Sprintf("the job has changed (%s), so version %d begins and its earlier runs no longer count", evidence, number)
}

// JobLabels names one of a job's workloads.
func JobLabels(l *karasuv1.JobLabels) string {
	text := l.GetInfrastructure() + "/" + l.GetFramework() + "/" + l.GetAlgorithm()
	text = strings.ReplaceAll(text, model.Unlabelled, "unlabelled")
	if l.GetDataset() != "" {
		text += fmt.Sprintf(", dataset %q", l.GetDataset())
	}
	return text
}

// VersionStart returns the day on which a version began, or "-" for a first version.
func VersionStart(v *karasuv1.JobVersion) string {
	if v.GetNumber() == 1 {
		return "-"
	}
	return time.UnixMilli(int64(v.GetStartUnixMillis())).UTC().Format(time.DateOnly)
}
