package jobcmd

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ShowCmd is the command karasu jobs show.
type ShowCmd struct {
	named
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (ShowCmd) Help() string {
	return `A workload is a job's runs of one program and dataset on one infrastructure. Commands mean the
current one unless their flags name another. Only the runs of its current version count.

Example:
  karasu jobs show nightly-orders`
}

// Run describes the job.
func (c ShowCmd) Run(a *cmdutil.App) error {
	name, err := c.name()
	if err != nil {
		return err
	}
	res, err := call(a, daemon.GetJob, &karasuv1.GetJobRequest{Job: name})
	if err != nil {
		return err
	}
	homePublishes := !a.PublishesNothing()
	if !homePublishes && !c.JSON { // otherwise a doubt is among the reasons that the job is not published
		doubts, err := a.ListDoubts(res.GetDetails().GetJob())
		if err != nil {
			return err
		}
		defer a.NoteDoubts(doubts)
	}
	return c.Show(a, res.GetDetails(), func(w *bytes.Buffer) { printDetails(w, res.GetDetails(), homePublishes) })
}

func printDetails(w *bytes.Buffer, d *karasuv1.JobDetails, homePublishes bool) {
	line := func(label, text string) { fmt.Fprintf(w, "%-13s%s\n", label+":", report.Clean(text)) }
	line("Job", d.GetJob()+", "+report.Counted(d.GetRuns(), "run"))
	if former := d.GetFormerNames(); len(former) > 0 {
		line("Formerly", strings.Join(former, ", "))
	}
	line("Search", cmp.Or(d.GetSearch(), "none")+withSize("its result is", d.GetSearchResult()))
	for _, caveat := range d.GetSearchCaveats() {
		line("Note", caveat)
	}
	line("Tuning", cmp.Or(d.GetTuning(), "off")+withSize("it last chose", d.GetNextRun()))
	if homePublishes {
		line("Publication", describePublication(d))
	}
	for _, workload := range d.GetWorkloads() {
		printWorkload(w, workload)
	}
}

func describePublication(d *karasuv1.JobDetails) string {
	state := cmp.Or(d.GetPublication(), "none")
	if reason := report.WhyUnpublished(d.GetJob(), d.GetOperatorJob(), state, d.GetPublicationReasons()); reason != "" {
		return state + "; " + reason
	}
	if state == "withheld" && !slices.ContainsFunc(d.GetWorkloads(), hasCurrentRuns) {
		return state + "; its current version has no runs yet"
	}
	return state
}

func hasCurrentRuns(w *karasuv1.JobWorkload) bool {
	isEmptyAndCurrent := func(v *karasuv1.JobVersion) bool { return v.GetCurrent() && v.GetRuns() == 0 }
	return !slices.ContainsFunc(w.GetVersions(), isEmptyAndCurrent)
}

func withSize(clause string, size *karasuv1.Configuration) string {
	if size == nil {
		return ""
	}
	return "; " + clause + " " + report.Configuration(size)
}

func printWorkload(w *bytes.Buffer, workload *karasuv1.JobWorkload) {
	title, labels := "Other workload", workload.GetLabels()
	if workload.GetCurrent() {
		title = "Current workload"
	}
	machines := ", on " + labels.GetMachineType()
	if catalog.IsStandIn(labels.GetInfrastructure(), labels.GetMachineType()) {
		machines = ", sized in " + report.SizeUnits(labels.GetInfrastructure(), labels.GetMachineType())
	}
	fmt.Fprintf(w, "\n%s: %s\n", title, report.Clean(report.JobLabels(labels)+machines))
	t := report.NewTable(">VERSION", "SINCE", ">RUNS", "COUNTS", "REASON")
	for _, v := range workload.GetVersions() {
		counts := "no"
		if v.GetNumber() == report.CurrentVersion(workload) {
			counts = "yes"
		}
		t.Add(report.Number(v.GetNumber()), report.VersionStart(v), report.Number(v.GetRuns()), counts, report.Dash(v.GetReason()))
	}
	t.Print(w, "")
	if n := workload.GetBorrowedRuns(); n > 0 {
		fmt.Fprintf(w, "%s these labels from a later command.\n", report.Plural(n, "run has taken", "runs have taken"))
	}
}
