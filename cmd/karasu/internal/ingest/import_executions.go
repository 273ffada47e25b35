package ingest

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"time"

	"connectrpc.com/connect"
	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/formats"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// maxShownProblems bounds the lines about files that are skipped.
const maxShownProblems = 20

// importFlags are those of every import of executions.
type importFlags struct {
	Infrastructure string `help:"Set the infrastructure, such as aws-emr, unless a rule does." placeholder:"SLUG"`
	MachineType    string `help:"Set the machine type of the workers, overriding logs and rules." placeholder:"NAME" xor:"machine"`
	MachineMap     string `help:"Map hosts to machine types: one host pattern and type per line." placeholder:"FILE" type:"path" xor:"machine"`
	DryRun         bool   `help:"Show what would be imported and store nothing. Needs no daemon."`
	cmdutil.JSONFlag
}

// skippedItem is a file that holds no execution.
type skippedItem struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

// execution is one that was read, and what became of it.
type importedExecution struct {
	Origin  string   `json:"origin"`
	Name    string   `json:"name"`
	File    string   `json:"file"`
	Result  string   `json:"result"`
	RunID   string   `json:"run_id"`
	Job     string   `json:"job"`
	Topic   string   `json:"topic"`
	Reason  string   `json:"reason"`
	Detail  string   `json:"detail"`
	Dropped []string `json:"dropped"`

	AutoNamed     bool     `json:"auto_named"`
	Configuration string   `json:"configuration"`
	Warnings      []string `json:"warnings,omitempty"`

	// Of a dry run, without what is large.
	execution *model.Execution
	stages    int
	sighting  *naming.Sighting
}

// executionImport is an import under way.
type executionImport struct {
	a        *cmdutil.App
	flags    importFlags
	hints    naming.Hints
	machines naming.Machines
	name     func(e model.Execution, h naming.Hints) importedExecution // of a dry run
	sender   client.ExecutionSender
	bar      *progressbar.ProgressBar
	// byItem says that the bar counts items: nobody knows how large they are.
	byItem bool
	// service says that a service was asked, which may have nothing new.
	service bool

	// unmapped counts the applications of which --machine-map matched no host.
	unmapped int

	done    []importedExecution
	skipped []skippedItem
	// corrections are the stored runs that the logs disagree with.
	corrections []correction
	// moved holds, by origin, where later requests put applications of earlier ones.
	moved map[string]*karasuv1.ImportedExecution
}

// importExecutions reads items and stores what they hold, then prints a summary. What
// names the items for people, and service says that a service is
// asked. All are found before the first is read, so that progress has an end.
func (f importFlags) importExecutions(a *cmdutil.App, what formats.Format, service bool, items iter.Seq2[formats.Log, error]) error {
	im := &executionImport{a: a, flags: f, service: service}
	if err := im.prepare(); err != nil {
		return err
	}
	list, err := im.list(items)
	if err != nil {
		return err
	}
	im.progress(list)
	for _, item := range list {
		if err = im.item(item); err != nil {
			break
		}
	}
	return im.end(what, len(list), err)
}

// importStream is [importFlags.importExecutions] of what comes one by one. Service says
// that a service is asked.
func (f importFlags) importStream(a *cmdutil.App, what formats.Format, service bool, items iter.Seq2[formats.Log, error]) error {
	im := &executionImport{a: a, flags: f, service: service}
	if err := im.prepare(); err != nil {
		return err
	}
	n := 0
	for item, err := range items {
		var p *ingest.Problem
		switch {
		case errors.As(err, &p):
			im.skip(p.File, p)
		case err == nil:
			n++
			err = im.item(item)
		}
		if err != nil && p == nil {
			return im.end(what, n, err)
		}
	}
	return im.end(what, n, nil)
}

// end sends what is left and prints the summary, or says why the import ended early.
func (im *executionImport) end(what formats.Format, items int, err error) error {
	if err == nil {
		err = im.sender.Flush(im.a.Ctx)
	}
	if im.bar != nil {
		_ = im.bar.Finish() // it is only for looking at
	}
	noteCorrections(im.a, "", im.corrections)
	switch {
	case im.a.Ctx.Err() != nil && (im.flags.DryRun || len(im.done) == 0):
		err = errors.New("interrupted; nothing was stored")
	case im.a.Ctx.Err() != nil:
		err = fmt.Errorf("interrupted; %s stored; it is safe to repeat the import", report.Plural(len(im.done), "application was", "applications were"))
	case err != nil && len(im.done) > 0 && !im.flags.DryRun:
		im.a.Note("at least %s stored; it is safe to repeat the import", report.Plural(len(im.done), "application was", "applications were"))
	}
	if err != nil {
		return err
	}
	return im.summary(what, items)
}

// prepare checks the flags before anything is read.
func (im *executionImport) prepare() error {
	im.hints = naming.Hints{Infrastructure: im.flags.Infrastructure, MachineType: im.flags.MachineType}
	if err := im.hints.Validate(); err != nil {
		return &cmdutil.UsageError{Err: err}
	}
	if im.flags.MachineMap != "" {
		f, err := os.Open(im.flags.MachineMap)
		if err != nil {
			return &cmdutil.UsageError{Err: fmt.Errorf("--machine-map: %w", err)}
		}
		defer func() { _ = f.Close() }() // it was only read
		if im.machines, err = naming.ParseMachines(im.flags.MachineMap, f); err != nil {
			return &cmdutil.UsageError{Err: err}
		}
	}
	var err error
	if im.flags.DryRun {
		im.name, err = dryNamer(im.a)
		return err
	}
	im.moved = map[string]*karasuv1.ImportedExecution{}
	im.sender.Stored, im.sender.Moved = im.stored, func(m *karasuv1.ImportedExecution) { im.moved[m.GetOrigin()] = m }
	if im.sender.Client, err = im.a.Client(); err != nil {
		return err
	}
	// Not after minutes of reading:
	_, err = im.sender.Client.Status(im.a.Ctx, connect.NewRequest(&karasuv1.StatusRequest{}))
	return err
}

// list finds all items, so that progress has an end.
func (im *executionImport) list(items iter.Seq2[formats.Log, error]) ([]formats.Log, error) {
	var list []formats.Log
	for item, err := range items {
		var p *ingest.Problem
		switch {
		case errors.As(err, &p):
			im.skip(p.File, p)
		case err != nil:
			return nil, err
		default:
			list = append(list, item)
		}
		if im.a.Ctx.Err() != nil {
			return nil, errors.New("interrupted; nothing was stored")
		}
	}
	return list, nil
}

func (im *executionImport) progress(list []formats.Log) {
	var total int64
	for _, item := range list {
		total += item.Bytes
	}
	if im.byItem = total == 0; im.byItem {
		total = int64(len(list))
	}
	if total < 2 || !cmdutil.IsTerminal(im.a.Stderr) {
		return
	}
	options := []progressbar.Option{
		progressbar.OptionSetWriter(im.a.Stderr), progressbar.OptionSetDescription("importing"), progressbar.OptionShowBytes(!im.byItem),
		progressbar.OptionSetPredictTime(true), progressbar.OptionThrottle(100 * time.Millisecond), progressbar.OptionClearOnFinish(),
	}
	if im.byItem {
		options = append(options, progressbar.OptionShowIts(), progressbar.OptionShowCount())
	}
	im.bar = progressbar.NewOptions64(total, options...)
}

// item reads one item. An error ends the import.
func (im *executionImport) item(item formats.Log) error {
	var seen int64
	progress := func(n int) {
		seen += int64(n)
		if im.bar != nil && !im.byItem {
			_ = im.bar.Add(n) // a progress bar that fails is no reason to stop
		}
	}
	e, err := item.Read(im.a.Ctx, progress)
	if im.a.Ctx.Err() != nil {
		return im.a.Ctx.Err()
	}
	progress(int(max(0, item.Bytes-seen)))
	if im.bar != nil && im.byItem {
		_ = im.bar.Add(1) // as above
	}
	if err != nil {
		im.skip(item.Name, err)
		return nil
	}
	return im.add(item.Name, *e)
}

// skip notes a file that holds nothing.
func (im *executionImport) skip(name string, err error) {
	text := err.Error()
	var p *ingest.Problem
	var path *fs.PathError
	switch {
	case errors.As(err, &p) && p.Line == 0 && p.Field == "":
		text = p.Text
	case errors.As(err, &path):
		text = "cannot be read: " + path.Err.Error()
	}
	im.skipped = append(im.skipped, skippedItem{name, text})
	if len(im.skipped) <= maxShownProblems && !im.flags.JSON {
		if im.bar != nil {
			_ = im.bar.Clear()
		}
		im.a.Note("%s: %s", report.Clean(name), cmdutil.OneLine(text))
	}
}

// add puts an execution into the request, and sends that where it is full.
func (im *executionImport) add(file string, e model.Execution) error {
	h := im.hints
	if m := im.machines.Of(e); m != "" {
		h.MachineType = m
	} else if im.flags.MachineMap != "" {
		im.unmapped++
	}
	if im.flags.DryRun {
		d := im.name(e, h)
		if e.Graph != nil {
			d.stages = len(e.Graph.Stages)
		}
		e.Graph, e.Executors, e.Properties = nil, nil, nil
		d.File, d.execution = file, &e
		im.done = append(im.done, d)
		return nil
	}
	dropped, err := im.sender.Add(im.a.Ctx, file, e, &karasuv1.ExecutionHints{Infrastructure: h.Infrastructure, MachineType: h.MachineType})
	if len(dropped) > 0 {
		im.a.Note("%s: too large to store in full; omitted %s", report.Clean(file), report.Listed(dropped))
	}
	return err
}

// stored records the daemon's result for one application.
func (im *executionImport) stored(file string, m *karasuv1.ImportedExecution) {
	if m.GetCorrection() != nil {
		im.corrections = append(im.corrections, logCorrection(m))
	}
	im.done = append(im.done, importedExecution{
		Origin: m.GetOrigin(), Name: m.GetName(), File: file, Result: resultText(m.GetResult()), RunID: m.GetRunId(),
		Job: m.GetJob(), Topic: m.GetTopic(), Reason: m.GetReason(), Detail: m.GetDetail(), Dropped: append([]string{}, m.GetDropped()...),
		AutoNamed: m.GetAutoNamed(), Configuration: m.GetConfiguration(), Warnings: m.GetWarnings(),
	})
}

// importPaths imports the logs of a format from files and folders.
func (f importFlags) importPaths(a *cmdutil.App, format formats.Format, list []string) error {
	if err := cmdutil.CheckLogPaths(list); err != nil {
		return err
	}
	return f.importExecutions(a, format, false, paths(list, func(path string) iter.Seq2[formats.Log, error] { return format.Find(a.Ctx, path) }))
}

// paths joins what is found at each path. A path that is not there is named and the rest
// is read.
func paths(paths []string, find func(path string) iter.Seq2[formats.Log, error]) iter.Seq2[formats.Log, error] {
	return func(yield func(formats.Log, error) bool) {
		for _, path := range paths {
			for item, err := range find(path) {
				var at *fs.PathError
				var p *ingest.Problem
				if errors.As(err, &at) && !errors.As(err, &p) {
					err = &ingest.Problem{File: path, Text: "cannot be read: " + at.Err.Error()}
				}
				if !yield(item, err) {
					return
				}
			}
		}
	}
}
