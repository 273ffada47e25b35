package ingest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest/internal/readings"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// earlierReadings are the stored runs that other readings made of a table's rows, by what becomes of them.
type earlierReadings struct {
	// superseded runs give way to their rows. standing ones stay, and so do conflicting ones until --replace.
	superseded, standing, conflicting []readings.Pair
	// isConfirmed is true if some of them are no guess.
	isConfirmed bool
}

// findEarlierReadings returns the stored runs that are other readings of a table. The daemon pairs all other rows.
func (c importTable) findEarlierReadings(a *cmdutil.App, daemon cmdutil.Daemon, staged *sizedTable, table *comparedTable) (earlier earlierReadings, _ error) {
	candidates, err := c.runsOfRelatedJobs(a, daemon, table)
	if err != nil {
		return earlier, err
	}
	own := comparedJobs{names: map[string]bool{}}
	for job := range table.rowJobs {
		if mayBeGuessed := !table.account.IsDump || !table.account.ByNames(); mayBeGuessed && c.hasJob(job) {
			own.add(job)
		}
	}
	for run, err := range own.storedRuns(a.Ctx, daemon) {
		if err != nil {
			return earlier, err
		}
		if table.rowJobs[run.Workload.Job] && (run.Doubts.Has(model.DoubtGuessedReading) || !table.account.ByNames()) {
			candidates = append(candidates, run)
		}
	}
	if len(candidates) == 0 {
		return earlier, nil
	}
	var rows []model.Run
	for row, err := range staged.rows() {
		if err != nil {
			return earlier, err
		}
		rows = append(rows, row)
	}
	// A mere edit is left to the daemon, which asks about it. A confirmation says that the file is right as it is.
	pairs := readings.Find(rows, candidates, table.account, c.Replace || !c.KeepBoth && !table.account.Unconfirmed)
	if !c.Replace {
		if err := table.keepNewNames(a, pairs); err != nil {
			return earlier, err
		}
	}
	for _, pair := range pairs {
		stored, row := pair.Stored[0], pair.Row
		hasOtherJobID := stored.Allocation.JobID != "" && row.Allocation.JobID != "" && stored.Allocation.JobID != row.Allocation.JobID
		isSameAttempt := len(pair.Stored) == 1 && !hasOtherJobID && stored.Start.Equal(row.Start) && stored.Runtime().Round(time.Second) == row.Runtime().Round(time.Second)
		if changesJob := isSameAttempt && stored.Workload.Job != row.Workload.Job; !row.Allocation.FromDump || changesJob {
			earlier.add(pair, c.Replace, table)
		}
	}
	if c.KeepBoth {
		earlier.conflicting = nil
	}
	if c.Replace { // the user has measured the file's rows again
		candidates = slices.DeleteFunc(candidates, func(run model.Run) bool {
			return slices.ContainsFunc(run.Doubts, table.account.IsGuessAtFile) && !run.Workload.Topic().IsLabelled()
		})
	}
	return earlier, table.checkJobsAreFree(rows, candidates, pairs, c.importedJobs)
}

// keepNewNames gives a row the job of its stored run if the user has renamed that job. Reading a table again is no reason to undo that.
func (t *comparedTable) keepNewNames(a *cmdutil.App, pairs []readings.Pair) error {
	var rows []*model.Run
	var underFormerNames []model.Run
	var names []string
	for i := range pairs {
		if stored, row := pairs[i].Stored[0], &pairs[i].Row; stored.Workload.Job != row.Workload.Job && !row.Allocation.FromDump {
			names = append(names, stored.Workload.Job)
			stored.Workload.Job = row.Workload.Job
			rows, underFormerNames = append(rows, row), append(underFormerNames, stored)
		}
	}
	isMoved, err := findMovedRows(a, underFormerNames)
	for i, row := range rows {
		if isMoved[i] {
			t.newNames[row.Workload.Job] = names[i]
			row.Allocation.RunID, row.Workload.Job = row.ID(), names[i] // it is staged under that ID
		}
	}
	return err
}

// noteNewNames says which jobs have been renamed. It reports whether the reading has taken their new names, as it does if no row is new.
func (r *importResult) noteNewNames(a *cmdutil.App, prefix string, newNames map[string]string) (renamesReading bool) {
	for _, name := range slices.Sorted(maps.Keys(newNames)) {
		r.jobs[newNames[name]] = true
		a.Note("%sthe job %s has been renamed to %s, which keeps its runs; new rows still go to %[2]s, so change --job or the table", prefix, report.Clean(name), report.Clean(newNames[name]))
	}
	if hasNewRows := int(r.Imported) > r.Replaced; hasNewRows || r.Reading == nil || len(newNames) == 0 {
		return false
	}
	for _, s := range r.Reading.Jobs {
		s.Job = cmp.Or(newNames[s.Job], s.Job)
	}
	return true
}

// workloadsPerPage keeps a response at about a megabyte.
const workloadsPerPage = 10_000

// listJobs returns the stored jobs, and whether each has a workload without labels.
func listJobs(a *cmdutil.App) (isUnlabelled map[string]bool, _ error) {
	isUnlabelled = map[string]bool{}
	request := &karasuv1.ListWorkloadsRequest{PageSize: workloadsPerPage}
	for {
		page, err := cmdutil.Call(a, cmdutil.Daemon.ListWorkloads, request)
		for _, w := range page.GetWorkloads() {
			topic, _ := model.ParseTopic(w.GetTopic()) // the daemon has validated it
			isUnlabelled[w.GetJob()] = isUnlabelled[w.GetJob()] || !topic.IsLabelled()
		}
		if request.PageToken = page.GetNextPageToken(); request.GetPageToken() == "" {
			return isUnlabelled, err
		}
	}
}

// runsOfRelatedJobs returns the runs that another reading may have stored under other names. With other
// series, the name of a job is longer or shorter: md, md-wing or md-wing-gcc.
func (c importTable) runsOfRelatedJobs(a *cmdutil.App, daemon cmdutil.Daemon, table *comparedTable) (runs []model.Run, _ error) {
	stored, err := c.storedJobs()
	if err != nil {
		return nil, err
	}
	shorter := map[string]bool{}
	for job := range table.rowJobs {
		for i, r := range job {
			if r == '-' {
				shorter[job[:i]] = true
			}
		}
	}
	seriesPrefix := cmp.Or(table.account.Job, c.Job) + "-"
	hasOtherSeries := func(job string) bool {
		return !table.account.ByNames() && (shorter[job] || strings.HasPrefix(job, seriesPrefix))
	}
	related := comparedJobs{names: map[string]bool{}}
	for job, isUnlabelled := range stored {
		if !table.rowJobs[job] && (isUnlabelled || hasOtherSeries(job)) {
			related.names[job] = true
		}
	}
	for run, err := range related.storedRuns(a.Ctx, daemon) {
		if err != nil {
			return nil, err
		}
		// A task is compared under its name in the dump, since the daemon gives its row the same job again.
		run.Workload.Job = cmp.Or(run.Allocation.TaskName, run.Workload.Job)
		isConfirmed := !run.Doubts.Has(model.DoubtGuessedReading)
		if slices.ContainsFunc(run.Doubts, table.account.IsGuessAtFile) || isConfirmed && hasOtherSeries(run.Workload.Job) {
			runs = append(runs, run)
		}
	}
	return runs, nil
}

// add decides between a stored run and its row. A pair that does not differ in its reading is left to the daemon.
func (e *earlierReadings) add(pair readings.Pair, replace bool, table *comparedTable) {
	stored, row := pair.Stored[0], pair.Row
	wasGuessed, isGuessed := stored.Doubts.Has(model.DoubtGuessedReading), row.Doubts.Has(model.DoubtGuessedReading)
	wasLabelled, isLabelled := stored.Workload.Topic().IsLabelled(), row.Workload.Topic().IsLabelled()
	isSame := len(pair.Stored) == 1 && readings.IsSameRun(stored, row)
	e.isConfirmed = e.isConfirmed || !wasGuessed
	hasSameResult := stored.Configuration.ScaleOut == row.Configuration.ScaleOut && stored.RuntimeSeconds == row.RuntimeSeconds
	hasAdoptedLabels := countLabels(stored) > countLabels(row)
	undoesAdoption := hasAdoptedLabels && hasSameResult
	dropsLabels := wasLabelled && !isLabelled || undoesAdoption
	repeatsGuess := isSame && isGuessed && (wasLabelled || slices.Equal(stored.Doubts, row.Doubts))
	confirmsGuess := isSame || countsGPUsOnSameNode(stored, row)
	switch {
	case isSame && !wasGuessed && !isGuessed, repeatsGuess: // the daemon needs the whole table to find its corrections
	case dropsLabels:
		e.standing = append(e.standing, pair) // the row adds nothing
	case replace, wasGuessed && (confirmsGuess || !wasLabelled || !table.account.ByNames()):
		e.superseded = append(e.superseded, pair)
	default:
		e.conflicting = append(e.conflicting, pair)
	}
}

// countsGPUsOnSameNode reports whether a row is a run that is stored on whole nodes, with its size in their GPUs.
func countsGPUsOnSameNode(stored, row model.Run) bool {
	part, _ := catalog.ParsePart(row.Configuration.MachineType) // any other name gives the zero value
	inGPUs := stored
	inGPUs.Configuration = row.Configuration
	return part.GPUs > 0 && strings.EqualFold(part.Node, stored.Configuration.MachineType) && readings.IsSameRun(inGPUs, row)
}

func countLabels(run model.Run) (n int) {
	for _, label := range []string{run.Workload.Infrastructure, run.Workload.Framework, run.Workload.Algorithm} {
		if label != model.Unlabelled {
			n++
		}
	}
	return n
}

// checkJobsAreFree keeps a table from joining a stored job by accident: many files are called results.csv, and
// unlabelled runs would take the place of a job's labelled ones in its answers.
func (t *comparedTable) checkJobsAreFree(rows, stored []model.Run, pairs []readings.Pair, ofThisCommand map[string]bool) error {
	hasNewRows := len(pairs) < len(rows)
	for _, run := range stored {
		w := run.Workload
		switch {
		case !t.rowJobs[w.Job]:
		case w.Topic().IsLabelled() && !rows[0].Workload.Topic().IsLabelled() && hasNewRows:
			return &fileError{fmt.Errorf("the job %q has labels, but this table has none, so nothing was stored; to add to that job, give "+
				"--infrastructure %s --framework %s --algorithm %s and its --machine-type; otherwise name another with --job",
				model.Clip(w.Job), w.Infrastructure, w.Framework, w.Algorithm)}
		case t.account.Job != "" && len(pairs) == 0 && !ofThisCommand[w.Job]:
			return &fileError{fmt.Errorf("the job %q already has other runs, so nothing was stored; to add to them, give --job %s, and otherwise another name",
				model.Clip(w.Job), terminal.ShellWord(t.account.Job))}
		}
	}
	return nil
}
