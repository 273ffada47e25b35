package runtable

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
)

// skipError says why a row is left out on purpose.
type skipError struct {
	reason string
	// interruption is set if that is the reason.
	interruption units.Interruption
}

func (e *skipError) Error() string { return "is ignored: " + e.reason }

// value returns the text at a position; that may be absent, and a row may be shorter than the header.
func value(record []string, i int) string {
	if i == absent || i >= len(record) {
		return ""
	}
	return strings.TrimSpace(record[i])
}

// get returns a value of a row, or the constant of a column that the file lacks.
func (p *plan) get(record []string, column string) string {
	if len(p.sizeFactors) > 1 && column == "nodes" {
		return p.sizeProduct(record)
	}
	text := p.resolve(record, column, maxExpansion)
	if len(p.series) > 0 && column == "job" {
		return p.withSeries(text, record)
	}
	switch {
	case column == "runtime_s" && guess.IsOutOfMemory(text):
		return "" // it is the row's outcome
	case p.gpus != nil && column == "machine_type":
		return p.gpus.machineType(p.infrastructureOf(record), plainName(text), record)
	case p.gpus != nil && column == "nodes":
		return p.sizeWithGPUs(record, text)
	}
	return text
}

func (p *plan) resolve(record []string, column string, depth int) string {
	if i, has := p.at[column]; has {
		return value(record, i)
	}
	if depth == 0 || p.constants[column] == "" {
		return ""
	}
	if constant := p.constants[column]; !strings.Contains(constant, "{") {
		return strings.TrimSpace(constant)
	}
	return strings.TrimSpace(expand(p.constants[column], func(name string) string {
		if i, has := p.raw[name]; has {
			return value(record, i)
		}
		if name == "file" {
			return p.file
		}
		return p.resolve(record, name, depth-1)
	}))
}

// positions returns the columns of the file that the plan reads.
func (p *plan) positions() []int {
	used := append(slices.Collect(maps.Values(p.at)), p.fallbacks...)
	used = append(used, slices.Collect(maps.Values(p.arguments))...)
	used = append(used, p.sizeFactors...)
	if p.gpus != nil {
		used = append(used, p.gpus.at)
	}
	if p.gpuCounts != nil {
		used = append(used, p.gpuCounts.at)
	}
	if p.cores != nil {
		used = append(used, p.cores.at)
	}
	if p.readsGPUsBesideCores() {
		used = append(used, p.counted.gpus.at)
	}
	if p.dump != nil {
		used = append(used, p.dump.positions()...)
	}
	for _, c := range p.series {
		used = append(used, c.at)
	}
	used = slices.AppendSeq(used, maps.Values(p.glue))
	for _, r := range p.rules {
		for _, c := range r.conditions {
			used = append(used, p.raw[c.column])
		}
	}
	for _, constant := range p.constants {
		for _, name := range references(constant) {
			if i, has := p.raw[name]; has {
				used = append(used, i)
			}
		}
	}
	slices.Sort(used)
	return slices.Compact(used)
}

// run reads a row. Errors are *model.FieldError with the column as the field, or a
// *skipError.
func (p *plan) run(record []string) (model.Run, error) {
	get := func(column string) string { return plainName(p.get(record, column)) }
	outcome, err := p.outcome(record)
	if err != nil {
		return model.Run{}, err
	}
	r := model.Run{
		Workload: model.Workload{
			Infrastructure: get("infrastructure"), Framework: get("framework"), Algorithm: get("algorithm"),
			Job: get("job"), Dataset: get("dataset"),
		},
		Configuration: model.Configuration{MachineType: get("machine_type")},
		Outcome:       outcome, Origin: p.get(record, "execution_origin"),
		LackedMemory: outcome == model.Failed && p.statesLackOfMemory(record),
	}
	if r.Workload.Arguments, err = p.args(record); err != nil {
		return r, err
	}
	r.Workload = r.Workload.Normalize()
	if r.Workload.InputBytes, err = p.size(get("input_bytes")); err != nil {
		return r, field("input_bytes", err)
	}
	if p.dump != nil {
		err = p.allocate(record, &r)
	} else {
		err = p.readSize(record, &r)
	}
	if errors.Is(err, ErrAmbiguous) {
		return r, err
	}
	if err != nil {
		return r, field("nodes", err)
	}
	if r.Start, err = p.start(get("start")); err != nil {
		return r, field("start", err)
	}
	if r.RuntimeSeconds, err = p.runtime(record, r.Start, r.Outcome); err != nil {
		return r, field("runtime_s", err)
	}
	if err := p.provenance(record, &r); err != nil {
		return r, err
	}
	if r.Metrics, err = p.metrics(record); err != nil {
		return r, err
	}
	if r.Workload.Job == "" {
		return r, &model.FieldError{Field: "job", Problem: "is missing"}
	}
	if units.IsNull(get("runtime_s")) && r.RuntimeSeconds == 0 && r.Outcome != model.Failed {
		return r, &model.FieldError{Field: "runtime_s", Problem: "is missing: only a failed run may omit it"}
	}
	if p.perUnit() {
		r = p.rate.runPerUnit(r)
	}
	return r, r.Validate()
}

// provenance reads the columns that an export adds for runs made from logs and searches.
func (p *plan) provenance(record []string, r *model.Run) (err error) {
	r.Doubts = model.ParseDoubts(plainName(p.get(record, "run_doubt"))).With(p.doubtedSuccess(record, r.Outcome))
	r.GPUModel = plainName(p.get(record, "run_gpu_model"))
	if s := p.get(record, "run_allocation"); !units.IsNull(s) {
		if r.Allocation, err = model.ParseAllocation(s); err != nil {
			return field("run_allocation", err)
		}
	}
	if r.TimeLimitSeconds, err = p.timeLimit(record); err != nil {
		return field(timeLimitColumn, err)
	}
	if r.Use, err = p.exportedUse(record); err != nil {
		return err
	}
	if s := p.get(record, "held_share"); !units.IsNull(s) {
		if r.HeldShare, err = p.share(s, "held_share"); err != nil {
			return err
		}
	}
	if s := p.get(record, "auto_named"); !units.IsNull(s) {
		if r.AutoNamed, err = parseBool(s); err != nil {
			return field("auto_named", err)
		}
	}
	if s := p.get(record, "search_trial"); !units.IsNull(s) {
		if r.Trial, err = parseBool(s); err != nil {
			return field("search_trial", err)
		}
	}
	if s := p.get(record, "run_lacked_memory"); !units.IsNull(s) && r.Outcome == model.Failed {
		if r.LackedMemory, err = parseBool(s); err != nil {
			return field("run_lacked_memory", err)
		}
	}
	if s := p.get(record, "run_timing"); !units.IsNull(s) {
		if r.Timing, err = model.ParseTiming(s); err != nil {
			return field("run_timing", err)
		}
	}
	return nil
}

// statedOutcome says how the run of a row ended: as the mapping's rules say, and without
// any as the column says.
func (p *plan) statedOutcome(record []string) (model.Outcome, error) {
	if len(p.rules) == 0 && p.isResultOutOfMemory(record) {
		return model.Failed, nil
	}
	for _, r := range p.rules {
		if slices.ContainsFunc(r.conditions, func(c condition) bool { return !c.holds(value(record, p.raw[c.column]), p.locale) }) {
			continue
		}
		if r.Skip != "" {
			return 0, &skipError{reason: r.Skip}
		}
		return r.outcome, nil
	}
	if len(p.rules) > 0 {
		var shown []string
		for _, r := range p.rules {
			for _, c := range r.conditions {
				if s := fmt.Sprintf("%s = %q", c.column, model.Clip(value(record, p.raw[c.column]))); !slices.Contains(shown, s) {
					shown = append(shown, s)
				}
			}
		}
		return 0, &model.FieldError{Field: "outcome", Problem: "cannot be determined from " + strings.Join(shown, ", ") + ": no rule of the mapping applies"}
	}
	s := p.get(record, "outcome")
	if units.IsNull(s) {
		s = p.constants["outcome"]
	}
	switch _, inFile := p.at["outcome"]; {
	case s == "" && inFile:
		return 0, &model.FieldError{Field: "outcome", Problem: "is empty: fill it in, or set a default with --outcome"}
	case s == "":
		return model.OK, nil
	}
	if how, interrupted := units.ParseInterruption(s); interrupted {
		return 0, interruptedRow(how)
	}
	if strings.EqualFold(s, "resizing") {
		return 0, &skipError{"the part of a job before it was resized", resized}
	}
	if strings.EqualFold(s, "cached") { // Nextflow copies such a row from the trace of the run that it resumes
		return 0, &skipError{reason: "a cached task, which did not run again; import the trace of the run that computed it"}
	}
	o, err := parseOutcome(s, p.units["outcome"])
	if err != nil {
		return 0, field("outcome", err)
	}
	return o, nil
}

// args reads the arguments of the job; an empty one is unknown and left out.
func (p *plan) args(record []string) (model.Arguments, error) {
	var args model.Arguments
	for _, name := range slices.Sorted(maps.Keys(p.arguments)) {
		s := value(record, p.arguments[name])
		if s == "" {
			continue
		}
		a, err := model.ParseArgument(name, p.argument(s))
		if err != nil {
			return nil, field(argumentPrefix+name, err)
		}
		args = append(args, a)
	}
	return args, nil
}
