package ingest

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// maxShownSeries bounds the jobs that a reading lists. The JSON form has all.
const maxShownSeries = 12

// reading translates --size, --time and --series.
func (c importTable) reading() runtable.Reading {
	r := runtable.Reading{Series: c.Series}
	r.Size, r.SizeUnit = cutUnit(c.Size)
	r.Time, r.TimeUnit = cutUnit(c.Time)
	return r
}

// cutUnit splits COLUMN=UNIT. A unit has no digits, so a name such as "time (n=100)" stays whole.
func cutUnit(flag string) (column, unit string) {
	if parts := withUnit.FindStringSubmatch(flag); parts != nil {
		return parts[1], parts[2]
	}
	return flag, ""
}

var withUnit = lazyregexp.New(`^(.+)= *([\pL_/]*)$`)

// tableReading is the JSON form of how a table was read, and what to do next.
type tableReading struct {
	runtable.Account
	Jobs []*seriesRange `json:"jobs"`
	// Next asks for an answer. Confirm states the reading, with placeholders for what is missing.
	Next    string `json:"next,omitempty"`
	Confirm string `json:"confirm,omitempty"`
}

func (r importResult) isUnconfirmed() bool { return r.Reading != nil && r.Reading.Unconfirmed }

// seriesRange describes the completed runs of a job by the first on its smallest and on its largest size.
type seriesRange struct {
	Job      string      `json:"job"`
	Runs     int         `json:"runs"`
	Smallest seriesPoint `json:"smallest"`
	Largest  seriesPoint `json:"largest"`
	// UnequalWork is true if a column shows that the runs are no scaling curve.
	UnequalWork bool `json:"unequal_work,omitempty"`

	// machineTypes are those of all its runs.
	machineTypes []string
}

type seriesPoint struct {
	MachineType    string  `json:"machine_type"`
	ScaleOut       int     `json:"scale_out"`
	RuntimeSeconds float64 `json:"runtime_seconds"`
}

func (p seriesPoint) String() string {
	return fmt.Sprintf("%s on %s", report.Seconds(p.RuntimeSeconds), model.Configuration{MachineType: p.MachineType, ScaleOut: p.ScaleOut})
}

func (s *seriesRange) merge(other *seriesRange) {
	bySize := func(a, b seriesPoint) int { return a.ScaleOut - b.ScaleOut }
	s.Smallest = slices.MinFunc([]seriesPoint{s.Smallest, other.Smallest}, bySize)
	s.Largest = slices.MaxFunc([]seriesPoint{s.Largest, other.Largest}, bySize)
	s.Runs += other.Runs
}

func (s *seriesRange) isCurve() bool {
	return s.Smallest.ScaleOut < s.Largest.ScaleOut && !s.UnequalWork
}

// seriesTally collects the range of each job, in order of appearance. The zero value is empty.
type seriesTally struct {
	ordered []*seriesRange
	byJob   map[string]*seriesRange
}

func (t *seriesTally) add(r model.Run) {
	if r.Outcome != model.OK {
		return
	}
	if t.byJob == nil {
		t.byJob = map[string]*seriesRange{}
	}
	point := seriesPoint{r.Configuration.MachineType, r.Configuration.ScaleOut, r.RuntimeSeconds}
	s := t.byJob[r.Workload.Job]
	switch {
	case s == nil:
		s = &seriesRange{Job: r.Workload.Job, Smallest: point, Largest: point}
		t.byJob[s.Job], t.ordered = s, append(t.ordered, s)
	case point.ScaleOut < s.Smallest.ScaleOut:
		s.Smallest = point
	case point.ScaleOut > s.Largest.ScaleOut:
		s.Largest = point
	}
	if !slices.Contains(s.machineTypes, point.MachineType) {
		s.machineTypes = append(s.machineTypes, point.MachineType)
	}
	s.Runs++
}

func (t *seriesTally) list(contradicted map[string]model.Doubt) []*seriesRange {
	for _, s := range t.ordered {
		s.UnequalWork = contradicted[s.Job].Exists()
	}
	return t.ordered
}

func (c importTable) describeReading(a *cmdutil.App, format, file string, account runtable.Account, jobs []*seriesRange) *tableReading {
	r := &tableReading{Account: account, Jobs: jobs}
	if account.Unconfirmed {
		r.Confirm = c.confirmingCommand(format, file, account).at(a)
	}
	switch curve := slices.IndexFunc(jobs, (*seriesRange).isCurve); {
	case c.DryRun, len(jobs) == 0:
	case len(jobs[0].machineTypes) > 1 && !jobs[0].UnequalWork: // an efficiency would compare only the sizes of one
		r.Next = command("karasu recommend").with("job", jobs[0].Job).withList("machine-types", jobs[0].machineTypes).at(a)
	case curve >= 0:
		r.Next = command("karasu recommend").with("job", jobs[curve].Job).with("efficiency", "70%").at(a)
	default:
		r.Next = command("karasu runs list").with("job", jobs[0].Job).at(a)
	}
	return r
}

// placeholder begins the words that the user must replace. No label has an underscore, so a forgotten one is an error.
const placeholder = "YOUR_"

// confirmingCommand repeats an import with its reading stated.
func (c importTable) confirmingCommand(format, file string, read runtable.Account) command {
	if file != "-" && strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	out := command("karasu import " + format + " " + terminal.ShellWord(file))
	if read.Tool != "" { // it is read in the same way again
		read.Reading, read.GPUModel = runtable.Reading{}, ""
	}
	if read.Size != "" {
		out = out.with("size", read.Size+"="+cmp.Or(read.SizeUnit, placeholder+"UNIT"))
	}
	out = out.with("time", strings.TrimSuffix(read.Time+"="+read.TimeUnit, "="))
	series := read.Series
	if read.Disagrees {
		series = append(slices.Clone(series), placeholder+"COLUMNS")
	}
	mapped := c.Map
	if read.GPUModel != "" {
		mapped = append(slices.Clone(mapped), read.GPUModel+"=machine_type")
	}
	if read.AssumesOneGPU || read.AssumesOneNode {
		c.Nodes = 1
	}
	out = out.withList("series", series).withList("map", mapped).withList("ignore", slices.Concat(c.Ignore, read.Unusable))
	for _, flag := range []struct{ name, value, unset string }{
		{"work", strconv.FormatFloat(c.Work, 'f', -1, 64), "0"}, {"per-node", fmt.Sprint(c.PerNode), "0"}, {"nodes", fmt.Sprint(c.Nodes), "0"},
		{"preset", c.Preset, ""}, {"mapping", c.Mapping, ""}, {"outcome", c.Outcome, ""}, {"sheet", c.Sheet, ""}, {"catalog", c.Catalog, ""},
		{"gpu-counts", c.GPUCounts, "auto"}, {"decimal", c.Decimal, "auto"}, {"date-order", c.DateOrder, "auto"}, {"timezone", c.Timezone, "UTC"},
		{"job", c.Job, ""}, {"dataset", c.Dataset, ""},
		{"infrastructure", c.Infrastructure, ""}, {"framework", c.Framework, ""}, {"algorithm", c.Algorithm, ""}, {"machine-type", c.MachineType, ""},
	} {
		if flag.value != flag.unset {
			out = out.with(flag.name, flag.value)
		}
	}
	if c.SkipBad {
		out += " --skip-bad"
	}
	for _, column := range read.Missing {
		out = out.with(strings.ReplaceAll(column, "_", "-"), placeholder+strings.ToUpper(column))
	}
	return out
}

// command is a line for a shell.
type command string

// with adds a flag, unless its value is empty.
func (c command) with(flag, value string) command {
	switch {
	case value == "":
		return c
	case strings.HasPrefix(value, "-"):
		return c + command(" --"+flag+"="+terminal.ShellWord(value))
	}
	return c + command(" --"+flag+" "+terminal.ShellWord(value))
}

func (c command) withList(flag string, values []string) command {
	return c.with(flag, kong.JoinEscaped(values, ','))
}

// at completes a command with the flags that chose the daemon.
func (c command) at(a *cmdutil.App) string {
	c = c.with("home", a.Home)
	if a.API != a.Getenv("KARASU_API") {
		c = c.with("api", a.API).with("token-file", a.TokenFile).with("ca-file", a.CAFile)
	}
	return string(c)
}

// print does nothing for a nil reading.
func (r *tableReading) print(w *bytes.Buffer, publishes bool) {
	if r == nil {
		return
	}
	if r.Tool != "" {
		fmt.Fprintf(w, "  Format: %s\n", r.Tool)
	}
	if r.Size != "" {
		fmt.Fprintf(w, "  Size:   %q, in %s\n", model.Clip(r.Size), report.Clean(cmp.Or(r.SizeUnit, "an unknown unit")))
	}
	if r.AssumesOneGPU {
		fmt.Fprintln(w, "  Size:   assumed to be one GPU")
	}
	switch {
	case r.SizeInGPUModel && r.AssumesOneNode:
		fmt.Fprintln(w, "  Size:   the number of GPUs that each model's cell states, or else one machine")
	case r.AssumesOneNode:
		fmt.Fprintln(w, "  Size:   assumed to be one machine")
	case r.SizeInGPUModel:
		fmt.Fprintln(w, "  Size:   the number of GPUs that each model's cell states, or else one")
	}
	if r.IsDump && r.Size == "" {
		fmt.Fprintln(w, "  Size:   from the nodes, CPUs and GPUs of each job's runs")
	} else if r.IsDump {
		fmt.Fprintln(w, "          unless that would hide a difference between a job's runs")
	}
	if r.GPUModel != "" {
		fmt.Fprintf(w, "  GPU:    %q\n", model.Clip(r.GPUModel))
	}
	if r.Time != "" {
		fmt.Fprintf(w, "  Time:   %q%s\n", model.Clip(r.Time), r.timeUnit())
	}
	if len(r.Series) > 0 {
		fmt.Fprintf(w, "  Series: %s\n", report.Clean(strings.Join(r.Series, ", ")))
	}
	for _, s := range r.Jobs[:min(len(r.Jobs), maxShownSeries)] {
		fmt.Fprintf(w, "  Job:    %s\n", report.Clean(s.String()))
	}
	if more := len(r.Jobs) - maxShownSeries; more > 0 {
		fmt.Fprintf(w, "          and %s\n", report.Counted(more, "more job"))
	}
	if r.Next != "" {
		fmt.Fprintf(w, "Next: %s\n", r.Next)
	}
	if !r.Unconfirmed {
		return
	}
	fmt.Fprintln(w, "If this reading is wrong, import the table again with --size, --time or --series.")
	if !publishes {
		fmt.Fprintf(w, "To confirm it:\n  %s\n", r.Confirm)
		return
	}
	fmt.Fprintf(w, "The runs stay private until you confirm it:\n  %s\n", r.Confirm)
	switch {
	case len(r.Missing) == 0:
	case r.GPUModel != "":
		fmt.Fprintln(w, "Labels are public. An example is --infrastructure uni-hpc --framework pytorch --algorithm bert.")
	default:
		fmt.Fprintln(w, "Labels are public. An example is --infrastructure aws-ec2 --framework mpi --algorithm gromacs --machine-type c6i.8xlarge.")
	}
}

func (r *tableReading) timeUnit() string {
	switch {
	case r.AssumesSeconds:
		return ", assumed to be in seconds"
	case r.TimeUnit != "":
		return ", in " + r.TimeUnit
	}
	return ""
}

func (s *seriesRange) String() string {
	text := fmt.Sprintf("%s, with %s from %s to %s", s.Job, report.Counted(s.Runs, "run"), s.Smallest, s.Largest)
	switch {
	case s.Smallest != s.Largest:
	case len(s.machineTypes) > 1:
		text = fmt.Sprintf("%s, with %s on %s, such as %s", s.Job, report.Counted(s.Runs, "run"), report.Counted(len(s.machineTypes), "machine type"), s.Smallest)
	default:
		text = fmt.Sprintf("%s, with %s on one size, such as %s", s.Job, report.Counted(s.Runs, "run"), s.Smallest)
	}
	if s.UnequalWork {
		text += " (unequal work, so no scaling curve)"
	}
	return text
}
