package ingest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/importer"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/formats"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// resultText is imported, updated or unchanged.
func resultText(r karasuv1.ImportResult) string { return importer.ImportResultText(r) }

// dryNamer names executions by the rules and machine types of the home, if there is one.
func dryNamer(a *cmdutil.App) (func(model.Execution, naming.Hints) importedExecution, error) {
	machines, err := a.Catalog("")
	if err != nil {
		return nil, err
	}
	var cfg config.Config
	cfg.Naming.Automatic = true // as in a new home
	if h, err := a.LocateHome(); err == nil {
		if loaded, err := config.Load(h); err == nil {
			cfg = loaded
		} else if !errors.Is(err, config.ErrNoHome) {
			return nil, err
		}
	}
	rules, err := cfg.Rules()
	if err != nil {
		return nil, err
	}
	rules = rules.WithResources(machines.ResourcesOf)
	check := func(infrastructure, machineType string) (string, error) {
		m, err := machines.Lookup(infrastructure, machineType)
		return m.Name, err
	}
	return func(e model.Execution, h naming.Hints) importedExecution {
		out := importedExecution{Origin: e.Origin, Name: e.Name, Result: "read", Dropped: []string{}}
		run, err := rules.Run(e, h, check)
		if err != nil {
			reason, detail := naming.ReasonOf(err)
			out.Reason, out.Detail = string(reason), detail
			return out
		}
		out.RunID, out.Job, out.Topic = run.ID(), run.Workload.Job, run.Workload.Topic().String()
		out.AutoNamed, out.Configuration, out.Warnings = run.AutoNamed, run.Configuration.String(), rules.Warnings(e, run)
		if run.AutoNamed {
			out.sighting = naming.Sight(&e, out.Job)
		}
		return out
	}, nil
}

// executionsResult is the JSON form.
type executionsResult struct {
	Files      int                 `json:"files"`
	Executions []importedExecution `json:"executions"`
	Imported   int                 `json:"imported"`
	Updated    int                 `json:"updated"`
	Unchanged  int                 `json:"unchanged"`
	Unmatched  int                 `json:"unmatched"`
	Skipped    []skippedItem       `json:"skipped"`
	DryRun     bool                `json:"dry_run"`

	Corrections []correction `json:"corrections,omitempty"`
}

// regroup updates the jobs and topics that depend on the applications read later.
func (im *executionImport) regroup() {
	var sightings []*naming.Sighting
	for _, e := range im.done {
		if e.sighting != nil {
			sightings = append(sightings, e.sighting)
		}
	}
	naming.Assign(sightings)
	for i, e := range im.done {
		if m := im.moved[e.Origin]; m != nil {
			im.done[i].Job, im.done[i].Topic = m.GetJob(), m.GetTopic()
		} else if s := e.sighting; s != nil {
			im.done[i].Job, im.done[i].Topic = s.Job, path.Dir(e.Topic)+"/"+cmp.Or(s.Algorithm, path.Base(e.Topic))
		}
	}
}

// topics returns those of the applications that are runs.
func (im *executionImport) topics() (topics []model.Topic) {
	for _, e := range im.done {
		if t, err := model.ParseTopic(e.Topic); err == nil {
			topics = append(topics, t)
		}
	}
	return topics
}

// summary prints what became of it all. Where nothing could be read that is an error.
func (im *executionImport) summary(what formats.Format, files int) error {
	im.regroup()
	r := executionsResult{Files: files, Executions: im.done, Skipped: im.skipped, DryRun: im.flags.DryRun, Corrections: im.corrections}
	if r.Executions == nil {
		r.Executions = []importedExecution{}
	}
	if r.Skipped == nil {
		r.Skipped = []skippedItem{}
	}
	jobs := map[string]bool{}
	for _, e := range im.done {
		if e.RunID != "" && !r.DryRun {
			jobs[e.Job] = true
		}
		switch e.Result {
		case "imported":
			r.Imported++
		case "updated":
			r.Updated++
		case "unchanged":
			r.Unchanged++
		}
		if e.RunID == "" {
			r.Unmatched++
		}
	}
	if more := len(im.skipped) - maxShownProblems; more > 0 && !im.flags.JSON {
		im.a.Note("and %s with errors", report.Counted(more, "more file"))
	}
	suggestLabels(im.a, im.topics())
	noteDoubts(im.a, jobs)
	var err error
	if im.flags.JSON {
		err = cmdutil.WriteJSON(im.a.Stdout, r)
	} else if len(im.done) > 0 {
		err = im.a.Print(func(w *bytes.Buffer) { im.print(w, r) })
	}
	switch {
	case err != nil || len(im.done) > 0:
		return err
	case im.service && len(im.skipped) == 0:
		if im.flags.JSON {
			return nil
		}
		_, err := fmt.Fprintln(im.a.Stdout, "No new applications.")
		return err
	case len(im.skipped) == 1:
		return fmt.Errorf("nothing was imported: the only file contains no %s", what.Singular)
	case len(im.skipped) > 1:
		return fmt.Errorf("nothing was imported: none of %d files contains a %s", len(im.skipped), what.Singular)
	}
	return fmt.Errorf("no files found; give %s or folders that contain them", what.Plural)
}

func (im *executionImport) print(w *bytes.Buffer, r executionsResult) {
	if r.DryRun {
		im.printRead(w)
		runs := len(r.Executions) - r.Unmatched
		fmt.Fprintf(w, "%s in %s: %s would be imported as runs; nothing was stored.\n", report.Plural(len(r.Executions), "application", "applications"), report.Counted(r.Files, "file"), report.Number(uint32(runs)))
	} else {
		fmt.Fprintf(w, "Imported %s", report.Counted(r.Imported, "application"))
		for _, c := range []struct {
			n    int
			what string
		}{{r.Updated, "updated"}, {r.Unchanged, "unchanged"}} {
			if c.n > 0 {
				fmt.Fprintf(w, ", %s %s", report.Number(uint32(c.n)), c.what)
			}
		}
		fmt.Fprintln(w, ".")
	}
	im.printJobs(w, r)
	im.printReasons(w, r)
}

// printJobs counts the runs and jobs, and lists the warnings about them.
func (im *executionImport) printJobs(w *bytes.Buffer, r executionsResult) {
	jobs, automatic, warnings := map[string]bool{}, map[string]bool{}, map[string]int{}
	runs := map[string]bool{} // several files may hold the same run
	for _, e := range r.Executions {
		if e.RunID != "" {
			jobs[e.Job], runs[e.RunID] = true, true
		}
		if e.AutoNamed {
			automatic[e.Job] = true
		}
		for _, text := range e.Warnings {
			warnings[text]++
		}
	}
	if len(jobs) > 0 && !r.DryRun {
		fmt.Fprintf(w, "%s of %s.\n", report.Counted(len(runs), "run"), report.Counted(len(jobs), "job"))
		if len(automatic) > 0 && !im.a.PublishesNothing() {
			approval := "karasu share approve"
			if im.a.IsSiteUser() {
				approval = "the site's operator has approved them"
			}
			fmt.Fprintf(w, "%s inferred labels. Such jobs are published only after %s.\n", report.Plural(len(automatic), "job has", "jobs have"), approval)
		}
	}
	if im.unmapped > 0 {
		warnings["--machine-map matches none of the application's hosts"] = im.unmapped
	}
	if len(warnings) > 0 {
		fmt.Fprintln(w, "Warnings:")
		printCounted(w, warnings)
	}
}

// printReasons says why applications are no runs and why files were skipped.
func (im *executionImport) printReasons(w *bytes.Buffer, r executionsResult) {
	count := map[string]int{}
	for _, e := range r.Executions {
		if e.RunID == "" {
			count[e.Detail]++
		}
	}
	if len(count) > 0 {
		fmt.Fprintf(w, "%s not assigned to a job:\n", report.Plural(r.Unmatched, "application is", "applications are"))
		printCounted(w, count)
		if !r.DryRun {
			fmt.Fprintln(w, "List them with karasu jobs --unmatched.")
		}
	}
	count = map[string]int{}
	for _, s := range r.Skipped {
		count[s.Reason]++
	}
	if len(count) > 0 {
		fmt.Fprintf(w, "Skipped %s:\n", report.Counted(len(r.Skipped), "file"))
		printCounted(w, count)
	}
}

// printCounted prints texts with how often each came, the most frequent first, at most
// ten.
func printCounted(w *bytes.Buffer, count map[string]int) {
	const most = 10
	texts := slices.SortedFunc(maps.Keys(count), func(x, y string) int { return cmp.Or(count[y]-count[x], strings.Compare(x, y)) })
	for i, t := range texts {
		if i == most {
			fmt.Fprintf(w, "  and %s\n", report.Counted(len(texts)-most, "other reason"))
			break
		}
		fmt.Fprintf(w, "  %d: %s\n", count[t], cmdutil.OneLine(t))
	}
}

// printRead prints the applications of a dry run.
func (im *executionImport) printRead(w *bytes.Buffer) {
	t := report.NewTable("APPLICATION", "VERSION", "START", ">RUNTIME", "OUTCOME", "SIZE", ">STAGES", ">INPUT", "JOB", "TOPIC")
	for _, d := range im.done {
		e := d.execution
		result, nodes := report.Unknown, report.Unknown
		if e.Outcome != 0 {
			result = e.Outcome.String()
		}
		if n := e.Cluster.ScaleOut(); n > 0 {
			nodes = report.Counted(n, "host")
		}
		runtime := report.Seconds(e.RuntimeSeconds())
		if e.EndEstimated {
			runtime = "~" + runtime
		}
		t.Add(report.Dash(cmp.Or(e.Name, e.ApplicationID)), report.Dash(e.Version), e.Start.UTC().Format("2006-01-02 15:04 MST"), runtime, result, cmp.Or(d.Configuration, nodes),
			fmt.Sprint(d.stages), report.Size(e.InputBytes), report.Dash(d.Job), report.Dash(report.TopicTitle(d.Topic)))
	}
	t.Print(w, "")
}
