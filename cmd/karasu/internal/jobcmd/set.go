package jobcmd

import (
	"bytes"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	sharecmd "github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// SetCmd is the command karasu jobs set.
type SetCmd struct {
	named
	Name           string          `help:"A new name, which no other job has." placeholder:"NAME"`
	Infrastructure string          `help:"The right infrastructure of the stored runs." placeholder:"SLUG"`
	Framework      string          `help:"Their right framework." placeholder:"SLUG"`
	Algorithm      string          `help:"Their right algorithm." placeholder:"SLUG"`
	Dataset        string          `help:"Their right dataset." placeholder:"NAME"`
	MachineType    string          `help:"Their right machine type." placeholder:"NAME"`
	NewVersion     bool            `help:"The job has changed, so its runs so far no longer count. They stay stored." xor:"change"`
	Since          *cmdutil.Moment `help:"With --new-version: when it changed, as a date, a time or an age such as 7d. Default: now." placeholder:"TIME"`
	UseVersion     *uint32         `help:"The job is as it was in this version, so only that version's runs count again." xor:"change" placeholder:"N"`
	UndoVersion    bool            `help:"The job has not changed, so the runs of its last two versions count together." xor:"change"`
	RestoreLabels  bool            `help:"Take back the labels that unlabelled runs got from a later command." xor:"change"`
	MakeCurrent    bool            `help:"Make the workload that the labels select the current one." xor:"change"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (SetCmd) Help() string {
	return `A name or a label moves the job's runs, search, tuning and any retraction together. With
--make-current, --new-version, --use-version or --undo-version, labels only select a workload.
A program whose trials ran as threads of one machine needs only --algorithm.

Examples:
  karasu jobs set etl --name nightly-orders
  karasu jobs set md --algorithm gromacs
  karasu jobs set nightly-orders --new-version --since 2026-11-30
  karasu jobs set md --use-version 1
  karasu jobs set nightly-orders --make-current --dataset large`
}

// Run changes the job, and describes it.
func (c SetCmd) Run(a *cmdutil.App) error {
	request, err := c.request()
	if err != nil {
		return err
	}
	var before *karasuv1.GetJobResponse
	if c.MachineType != "" {
		before, _ = call(a, daemon.GetJob, &karasuv1.GetJobRequest{Job: request.GetJob()}) // the update reports any fault
	}
	var res *karasuv1.UpdateJobResponse
	update := func() (err error) {
		res, err = call(a, daemon.UpdateJob, request)
		return err
	}
	newName := model.NormalizeName(c.Name)
	renames := newName != "" && newName != request.GetJob()
	if renames {
		err = moveInSpool(a, request.GetJob(), newName, update)
	} else {
		err = update()
	}
	if err != nil {
		return err
	}
	if renames {
		a.Note("change --job in your scripts too; the name %s now means a new job, which has no size until you give it one", report.Clean(request.GetJob()))
	}
	namesProgram := isOnHost(res.GetDetails()) && c.Algorithm != ""
	if namesProgram {
		noteThirdRun(a, res.GetDetails())
	} else if request.GetLabels() != nil {
		a.Note("correct the labels in your scripts and tables too; the job's costs follow its infrastructure and machine type")
	}
	noteGPUs(a, res)
	noteWholeNodes(a, currentMachineType(before.GetDetails()), currentMachineType(res.GetDetails()))
	err = c.Show(a, res.GetDetails(), func(w *bytes.Buffer) { printDetails(w, res.GetDetails(), !a.PublishesNothing()) })
	if err != nil || c.JSON || !namesProgram {
		return err
	}
	return sharecmd.OfferToPublish(a, res.GetDetails().GetJob())
}

// currentMachineType returns that of the job's latest run in its current workload, or "".
func currentMachineType(d *karasuv1.JobDetails) string {
	if len(d.GetWorkloads()) == 0 {
		return ""
	}
	return d.GetWorkloads()[0].GetLabels().GetMachineType()
}

func isOnHost(d *karasuv1.JobDetails) bool {
	return len(d.GetWorkloads()) > 0 && d.GetWorkloads()[0].GetLabels().GetInfrastructure() == catalog.Hosts
}

// noteThirdRun says how a study on two sizes gets the run that publication needs.
func noteThirdRun(a *cmdutil.App, d *karasuv1.JobDetails) {
	if d.GetRuns() == share.DefaultMinimumRuns-1 {
		a.Note("publication needs a third run; repeat the job's karasu search run to make it")
	}
}

// noteGPUs warns if the job's new machine type does not describe the GPUs of its runs.
func noteGPUs(a *cmdutil.App, res *karasuv1.UpdateJobResponse) {
	if doubt := res.GetContradiction(); doubt != "" {
		a.Note("warning: the job's runs are held, because %s", report.Clean(doubt))
	}
}

// noteWholeNodes warns if a job that counted parts of a node now counts whole ones, and says how to undo that.
func noteWholeNodes(a *cmdutil.App, before, after string) {
	part, wasPart := catalog.ParsePart(before)
	if !wasPart || after == "" || catalog.IsPart(after) {
		return
	}
	part.Node = report.Clean(after)
	remedy := "if the sizes count parts of it, repeat this with --machine-type " + part.MachineType()
	if part.GPUs > 0 {
		remedy = fmt.Sprintf("if that has more GPUs, state them in the catalog's column gpus, "+
			"and repeat this with --machine-type %s-Ncpu-%dgpu, where N is that part's share of the vCPUs", part.Node, part.GPUs)
	}
	a.Note("each %s now counts as a whole %s; %s", report.Clean(before), part.Node, remedy)
}

func (c SetCmd) request() (*karasuv1.UpdateJobRequest, error) {
	name, err := c.name()
	if err != nil {
		return nil, err
	}
	labels := &karasuv1.JobLabels{Infrastructure: c.Infrastructure, Framework: c.Framework, Algorithm: c.Algorithm, Dataset: c.Dataset, MachineType: c.MachineType}
	r := &karasuv1.UpdateJobRequest{Job: name, Name: c.Name, NewVersion: c.NewVersion, UndoVersion: c.UndoVersion, RestoreLabels: c.RestoreLabels, MakeCurrent: c.MakeCurrent}
	selects, hasLabels := c.NewVersion || c.UndoVersion || c.UseVersion != nil || c.MakeCurrent, proto.Size(labels) > 0
	asksForMove := c.Name != "" || c.MachineType != "" // neither can select a workload
	switch {
	case c.Since != nil && !c.NewVersion:
		return nil, cmdutil.Usagef("--since needs --new-version")
	case c.UseVersion != nil && *c.UseVersion == 0:
		return nil, cmdutil.Usagef("--use-version must be at least 1; karasu jobs show lists the versions")
	case selects && asksForMove, c.RestoreLabels && (asksForMove || hasLabels):
		return nil, cmdutil.Usagef("rename or relabel the job in a command of its own")
	case c.MakeCurrent && !hasLabels:
		return nil, cmdutil.Usagef("--make-current needs a label that selects the workload, such as --dataset or --infrastructure")
	case selects:
		r.Workload = labels
	case hasLabels:
		r.Labels = labels
	case c.Name == "" && !c.RestoreLabels:
		return nil, cmdutil.Usagef("say what to change, such as --name, --algorithm or --new-version")
	}
	if c.UseVersion != nil {
		r.UseVersion = *c.UseVersion
	}
	if c.Since != nil {
		r.SinceUnixMillis = float64(c.Since.UnixMillis(time.Now()))
	}
	return r, nil
}
