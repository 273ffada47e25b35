package share

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// omissionTexts give the reason why a size is left out, and the remedy.
var omissionTexts = map[job.Omission]string{
	job.OtherWork:        "ran only with another input or other arguments than the published sizes; run it with theirs to add it",
	job.OtherPeriod:      "cannot be compared across a change of the job's speed; run it again beside a published size to add it",
	job.SlowSpell:        "ran only beside unusually slow runs; run it again to add it",
	job.FewRuns:          "needs three runs that agree, because the job's runtime often differs from day to day",
	share.Implausible:    "has only implausible runs; see karasu runs list",
	share.UnknownMachine: "has a machine type that is not in the catalog",
	share.RecordFull:     "does not fit into the record, which keeps the sizes with the most runs",
}

// printOmittedSizes prints one line for each workload and cause.
func printOmittedSizes(w *bytes.Buffer, omitted []*karasuv1.OmittedSize) {
	if len(omitted) == 0 {
		return
	}
	type line struct{ job, dataset, topic, cause string }
	var lines []line
	sizes := map[line][]string{}
	for _, o := range omitted {
		l := line{o.GetJob(), o.GetDataset(), o.GetTopic(), o.GetCause()}
		if sizes[l] == nil {
			lines = append(lines, l)
		}
		sizes[l] = append(sizes[l], model.Configuration{MachineType: o.GetMachineType(), ScaleOut: int(o.GetScaleOut())}.String())
	}
	fmt.Fprintln(w, "\nSizes that are left out (these names are shown to you only):")
	for _, l := range lines {
		name, subject := l.job, strings.Join(sizes[l], ", ")
		if l.dataset != "" {
			name += fmt.Sprintf(" (dataset %q)", l.dataset)
		}
		if len(sizes[l]) > 1 {
			subject = "each of " + subject
		}
		reason := cmp.Or(omissionTexts[job.Omission(l.cause)], "is left out: "+l.cause)
		fmt.Fprintf(w, "  %s: %s %s.\n", report.Clean(name), report.Clean(subject), report.Clean(reason))
	}
}
