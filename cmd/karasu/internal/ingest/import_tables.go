package ingest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

var errInterrupted = errors.New("interrupted; nothing was stored")

const noRuns = "The table has no runs."

// importResult is the JSON form: of a file, or the sums of several and each of them.
type importResult struct {
	File      string         `json:"file,omitempty"`
	Runs      int            `json:"runs"`
	Workloads []importGroup  `json:"workloads"`
	Bad       int            `json:"bad"`
	Skipped   int            `json:"skipped"`
	Repeated  int            `json:"repeated"`
	Imported  uint32         `json:"imported"`
	Unchanged uint32         `json:"unchanged"`
	DryRun    bool           `json:"dry_run"`
	Error     string         `json:"error,omitempty"`
	Files     []importResult `json:"files,omitempty"`

	Replaced int `json:"replaced,omitempty"`
	// Demoted counts the stored runs that the import showed to be no measurements.
	Demoted int `json:"demoted,omitempty"`
	// Conflicts counts the stored runs that a row identifies and contradicts, and that were kept.
	Conflicts   int          `json:"conflicts,omitempty"`
	Corrections []correction `json:"corrections,omitempty"`

	// Reading is set for a file that was not read by the names of its columns alone.
	Reading *tableReading `json:"reading,omitempty"`

	IgnoredColumns []string `json:"ignored_columns,omitempty"`
	Notes          []string `json:"notes,omitempty"`
	// Doubts are set only for the import as a whole.
	Doubts []cmdutil.Message `json:"doubts,omitempty"`
	// workloads is set even if Workloads is not listed.
	workloads int
	topics    []model.Topic
	jobs      map[string]bool
	// hasAutoNamed is true if the labels of a run were inferred, so that its job needs approval.
	hasAutoNamed bool
	// joinedNames is as in the daemon's answer.
	joinedNames map[string]string
}

// run imports the files one by one. A file with a mistake is left out whole.
func (c importTable) run(a *cmdutil.App, format string) error {
	if err := cmdutil.CheckPaths(c.Files); err != nil {
		return err
	}
	for i, f := range c.Files {
		if slices.Contains(c.Files[:i], f) {
			return cmdutil.Usagef("the file is listed twice: %s", report.Clean(f))
		}
	}
	if c.Replace && len(c.Files) > 1 {
		return cmdutil.Usagef("--replace takes one file or folder, so that one table cannot replace the runs of another")
	}
	if c.Replace && c.DryRun {
		return cmdutil.Usagef("--dry-run does not read stored runs; to see what --replace would replace, import without either flag")
	}
	machines, err := newMachineCheck(a, c.Catalog)
	if err != nil {
		return err
	}
	options, err := c.options(format, machines)
	if err != nil {
		return err
	}
	c.storedJobs = sync.OnceValues(func() (map[string]bool, error) { return listJobs(a) })
	c.importedJobs, c.checksums = map[string]bool{}, checksumsOf(c.Files)
	paths := slices.DeleteFunc(slices.Clone(c.Files), func(name string) bool { return name == "-" })
	options.Attempts = runtable.FindAttempts(a.Ctx, paths, options)
	if len(c.Files) == 1 {
		r, err := c.file(a, options, machines, c.Files[0])
		if err != nil {
			return err
		}
		suggestLabels(a, r.topics)
		return c.print(a, r, nil)
	}
	all := importResult{DryRun: c.DryRun, jobs: map[string]bool{}}
	skipped := 0
	var stop error
	for i, f := range c.Files {
		r, err := c.file(a, options, machines, f)
		if err != nil && !ofFile(err) {
			if i == 0 {
				return err
			}
			stop = err
			break
		}
		r.File = f
		if err != nil {
			skipped++
			line, _ := cmdutil.Describe(err)
			a.Note("%s", line)
			r = importResult{File: f, Error: line, DryRun: c.DryRun, Workloads: []importGroup{}}
		}
		all.Files = append(all.Files, r)
		all.Runs, all.Bad, all.Repeated = all.Runs+r.Runs, all.Bad+r.Bad, all.Repeated+r.Repeated
		all.Skipped += r.Skipped
		all.topics = append(all.topics, r.topics...)
		maps.Copy(all.jobs, r.jobs)
		all.hasAutoNamed = all.hasAutoNamed || r.hasAutoNamed
		all.Conflicts += r.Conflicts
		all.Replaced += r.Replaced
		all.Demoted += r.Demoted
		all.Imported, all.Unchanged = all.Imported+r.Imported, all.Unchanged+r.Unchanged
	}
	all.Workloads = sumGroups(all.Files)
	all.workloads = len(all.Workloads)
	suggestLabels(a, all.topics)
	if err := c.print(a, all, all.Files); err != nil {
		return err
	}
	switch {
	case errors.Is(stop, errInterrupted):
		return fmt.Errorf("interrupted; %s before the interruption", report.Plural(len(all.Files), "file was read", "files were read"))
	case stop != nil:
		return stop
	case skipped > 0:
		return fmt.Errorf("%d of %s cannot be imported; none of their runs were stored", skipped, report.Counted(len(c.Files), "file"))
	}
	return nil
}

// fileError is about one file only: others can be imported.
type fileError struct{ error }

func (e *fileError) Unwrap() error { return e.error }

func ofFile(err error) bool {
	var of *fileError
	return errors.As(err, &of)
}

type importGroup struct {
	Job     string `json:"job"`
	Topic   string `json:"topic"`
	Dataset string `json:"dataset"`
	Runs    int    `json:"runs"`
	OK      int    `json:"ok"`
}

// sumGroups adds up the workloads of files.
func sumGroups(files []importResult) []importGroup {
	tally := newWorkloadTally(true)
	for _, f := range files {
		for _, g := range f.Workloads {
			tally.addGroup(g)
		}
	}
	return tally.groups
}

// print prints what became of one file, or of each of several and of all.
func (c importTable) print(a *cmdutil.App, r importResult, files []importResult) error {
	r.Doubts = noteDoubts(a, r.jobs)
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, r)
	}
	publishes := !a.PublishesNothing()
	return a.Print(func(w *bytes.Buffer) {
		if r.DryRun {
			t := report.NewTable("JOB", "TOPIC", "DATASET", ">RUNS", ">OK").KeepAll()
			for _, g := range r.Workloads {
				t.Add(report.Dash(g.Job), report.TopicTitle(g.Topic), report.Dash(g.Dataset), fmt.Sprint(g.Runs), fmt.Sprint(g.OK))
			}
			t.Print(w, noRuns)
		}
		for _, f := range files {
			if f.Error == "" { // else it was said
				fmt.Fprintf(w, "%s: ", report.Clean(f.File))
				f.print(w)
				f.Reading.print(w, publishes)
			}
		}
		if len(files) > 0 {
			fmt.Fprint(w, "Together: ")
		}
		r.print(w)
		r.Reading.print(w, publishes)
		isPrivate := r.isUnconfirmed() || slices.ContainsFunc(files, importResult.isUnconfirmed)
		storedRuns := r.Imported > 0 && !r.DryRun
		isHeld := isPrivate || r.hasAutoNamed || len(r.joinedNames) > 0 || len(r.Doubts) > 0
		if storedRuns && !isHeld && publishes {
			fmt.Fprintln(w, "Summaries of these runs need no approval; karasu share preview shows what is published.")
		}
	})
}

func (r importResult) print(w *bytes.Buffer) {
	switch {
	case r.DryRun:
		fmt.Fprintf(w, "%s would be imported%s; nothing was stored.\n", report.Counted(r.Runs, "run"), countedOnce(r.Repeated))
	case r.Runs == 0:
		fmt.Fprintln(w, noRuns)
	default:
		r.printCounts(w)
		r.printReplacedJobs(w)
	}
}

// printReplacedJobs names the jobs that have lost runs to a table which is about other jobs.
func (r importResult) printReplacedJobs(w *bytes.Buffer) {
	lost := map[string]int{}
	for _, c := range r.Corrections {
		if job := c.Stored.Job; c.Resolution == pairing.Replaced && job != "" && !r.jobs[job] {
			lost[job]++
		}
	}
	jobs := slices.Sorted(maps.Keys(lost))
	for _, job := range jobs[:min(len(jobs), maxShownCorrections)] {
		fmt.Fprintf(w, "Replaced %s of the job %s.\n", report.Counted(lost[job], "run"), report.Clean(job))
	}
	if more := len(jobs) - maxShownCorrections; more > 0 {
		fmt.Fprintf(w, "Replaced runs of %s.\n", report.Counted(more, "more job"))
	}
}

// countedOnce says that lines of a file are equal.
func countedOnce(repeated int) string {
	if repeated == 0 {
		return ""
	}
	return fmt.Sprintf("; %s counted once", report.Counted(repeated, "repeated line"))
}

func (r importResult) printCounts(w *bytes.Buffer) {
	fmt.Fprintf(w, "Imported %s of %s%s", report.Counted(r.Imported, "run"), report.Counted(r.workloads, "workload"), countedOnce(r.Repeated))
	if r.Unchanged > 0 {
		fmt.Fprintf(w, "; %s already stored", report.Number(r.Unchanged))
	}
	if r.Demoted > 0 {
		fmt.Fprintf(w, "; %s", report.Plural(r.Demoted, "stored run no longer counts as a measurement", "stored runs no longer count as measurements"))
	}
	if r.Replaced > 0 {
		fmt.Fprintf(w, "; %s replaced", report.Counted(r.Replaced, "stored run"))
	}
	if r.Conflicts > 0 {
		fmt.Fprintf(w, "; %s to resolve", report.Counted(r.Conflicts, "conflict"))
	}
	if r.Skipped > 0 {
		fmt.Fprintf(w, "; %s skipped", report.Counted(r.Skipped, "row"))
	}
	if r.Bad > 0 {
		fmt.Fprintf(w, "; %s skipped", report.Counted(r.Bad, "bad line"))
	}
	fmt.Fprintln(w, ".")
}
