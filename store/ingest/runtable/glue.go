package runtable

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The keys of the fields of Glue's JobRun that no documented column stands for.
const (
	glueState      = "jobrunstate"
	glueClass      = "executionclass"
	glueVersion    = "glueversion"
	glueDPUSeconds = "dpuseconds"
)

const (
	// minFixedShare is the share of its executors' time from which a run counts as one of a fixed size. It allows
	// for workers that start a little late.
	minFixedShare = 0.95
	// minHeldShare is that of a run with only its driver, since 0 means a fixed size.
	minHeldShare = 0.001
)

// glueColumns has the positions of those fields, by their keys.
type glueColumns map[string]int

// get returns a row's field in upper case, or "".
func (c glueColumns) get(record []string, key string) string {
	i, found := c[key]
	if !found || units.IsNull(value(record, i)) {
		return ""
	}
	return strings.ToUpper(value(record, i))
}

// useGlueColumns reads the names of Glue's job runs where nothing else provides their columns.
func (p *plan) useGlueColumns(names []string, excluded columnSet) {
	use := func(key, column, unit string) {
		i := slices.IndexFunc(p.ignored, func(name string) bool {
			return delimited.Key(name) == key && !excluded[name]
		})
		if i >= 0 && !p.provides(column) {
			p.at[column], p.units[column], p.guessed[column] = p.raw[p.ignored[i]], unit, p.ignored[i]
			p.ignored = slices.Delete(p.ignored, i, i+1)
		}
	}
	use("numberofworkers", "nodes", "")
	// A table whose runtimes come from elsewhere may be stored already, and a start would change its runs' IDs.
	isOfGlue := slices.ContainsFunc(names, func(name string) bool { return delimited.Key(name) == glueState })
	if isOfGlue && delimited.Key(p.guessed["runtime_s"]) == "executiontime" && p.endAt == absent {
		p.units["runtime_s"] = "s"
		use("startedon", "start", unitDate)
		p.assumeGlue()
	}
	p.glue = glueColumns{}
	for i, name := range names {
		switch key := delimited.Key(name); {
		case excluded[name]:
		case key == glueState && len(p.rules) == 0: // the rules of a mapping decide by themselves
			p.glue[key] = i
		case key == glueClass, key == glueVersion, key == glueDPUSeconds:
			p.glue[key] = i
			p.ignored = slices.DeleteFunc(p.ignored, func(other string) bool { return other == name })
		}
	}
}

// assumeGlue settles what a list with Glue's own names implies, so that it is neither guessed nor asked for.
func (p *plan) assumeGlue() {
	if delimited.Key(p.guessed["machine_type"]) != "workertype" || delimited.Key(p.guessed["nodes"]) != "numberofworkers" {
		return
	}
	p.mapped = append(p.mapped, "nodes", "runtime_s")
	for label, value := range map[string]string{"infrastructure": "aws-glue", "framework": "spark"} {
		if !p.provides(label) {
			p.constants[label] = value
		}
	}
}

// noteGlueStates corrects the notes on a table whose outcomes come from Glue's states.
func (t *Table) noteGlueStates(p *plan) {
	if at, isRead := p.glue[glueState]; isRead {
		t.allOK = false
		t.ignored = slices.DeleteFunc(slices.Clone(t.ignored), func(name string) bool { return name == p.names[at] })
	}
}

// readRow is [plan.run], completed by the fields of Glue if the row has any.
func (t *Table) readRow(p *plan, record []string) (model.Run, error) {
	outcome, err := p.glueOutcome(record)
	if err != nil {
		return model.Run{}, err
	}
	r, err := p.run(record)
	if err != nil {
		return r, err
	}
	if !p.provides("outcome") {
		r.Outcome = cmp.Or(outcome, r.Outcome)
	}
	err = t.readGlueWorkers(p, record, &r)
	return r, err
}

// glueOutcome returns the outcome of a row that Glue calls unsuccessful, and otherwise 0. Its error is a *skipError.
func (p *plan) glueOutcome(record []string) (model.Outcome, error) {
	const neverStarted = "the run never started"
	switch p.glue.get(record, glueState) {
	case "STARTING", "WAITING", "RUNNING":
		return 0, &skipError{reason: "the run has not ended"}
	case "STOPPING", "STOPPED": // unlike other schedulers, Glue stops a run only on request
		return 0, interruptedRow(units.Cancelled)
	case "EXPIRED":
		return 0, &skipError{reason: neverStarted}
	case "TIMEOUT":
		return model.Timeout, nil
	case "FAILED", "ERROR":
		// Glue also fails the runs that it refuses, as when too many run at once.
		seconds, err := p.locale.Number(p.get(record, "runtime_s"))
		if err == nil && seconds == 0 {
			return 0, &skipError{reason: neverStarted}
		}
		return model.Failed, nil
	}
	return 0, nil
}

// readGlueWorkers sizes and prices a run on Glue's workers in executors, as its logs and its definition do. A
// worker type that the user's catalog defines stays a machine type, at the user's price.
func (t *Table) readGlueWorkers(p *plan, record []string, r *model.Run) error {
	infrastructure, size := r.Workload.Infrastructure, &r.Configuration
	if t.opts.NodeSize == nil || !strings.Contains(infrastructure, "glue") {
		return nil
	}
	run := t.glueRun(p, record, r)
	shape, isWorker := run.Executor()
	if !isWorker {
		return nil
	}
	drivers := 0
	if isUsersType := t.opts.NodeSize(infrastructure, size.MachineType) != (NodeSize{}); !isUsersType {
		if size.ScaleOut < 2 {
			return &model.FieldError{Field: "nodes", Problem: "must be at least 2 on Glue, where one worker is the driver"}
		}
		drivers = 1
		size.MachineType, size.ScaleOut = shape.MachineType(), size.ScaleOut-drivers
		r.Billing = run.Billing()
		t.notes = appendNew(t.notes, []string{"one of Glue's workers is the driver; the others are stored as executors, such as exec-4c-16g for G.1X"})
		if reason := run.WhyUnpriced(); reason != "" {
			t.notes = appendNew(t.notes, []string{"costs may differ from your bill, because " + reason + "; set usd_per_vcpu_hour under [cost." + infrastructure + "]"})
		}
	}
	share := (run.MeanWorkers() - float64(drivers)) / float64(size.ScaleOut)
	sizeIsCeiling := run.MeanWorkers() > 0 && share < minFixedShare
	if sizeIsCeiling {
		r.HeldShare = cmp.Or(r.HeldShare, max(share, minHeldShare))
		r.Doubts = r.Doubts.With(model.DoubtOf(model.DoubtMaximumWorkers, "DPUSeconds"))
	}
	return nil
}

func (t *Table) glueRun(p *plan, record []string, r *model.Run) catalog.GlueRun {
	run := catalog.GlueRun{
		WorkerType: strings.ToUpper(r.Configuration.MachineType), ExecutionTime: r.RuntimeSeconds,
		ExecutionClass: p.glue.get(record, glueClass),
		GlueVersion:    strings.ReplaceAll(p.glue.get(record, glueVersion), ",", "."), // a spreadsheet may save 6.0 as 6,0
	}
	text := p.glue.get(record, glueDPUSeconds)
	if text == "" {
		return run
	}
	seconds, err := p.locale.Number(text)
	if err != nil || seconds < 0 {
		t.notes = appendNew(t.notes, []string{"some runs are priced at their full size, because their DPUSeconds is not a number of at least 0; correct it, or add --ignore DPUSeconds"})
		return run
	}
	run.DPUSeconds = seconds
	return run
}
