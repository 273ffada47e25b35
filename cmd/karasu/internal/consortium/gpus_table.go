package consortium

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// GPURunColumns and GPUPriceColumns are those that the two tables of [ReadGPUs] need. In both, machine_type is a GPU
// model, and a node is one GPU.
var (
	GPURunColumns   = []string{"owner", "framework", "algorithm", "job", "machine_type", "nodes", "runtime_s", "outcome"}
	GPUPriceColumns = []string{"machine_type", "usd_per_hour"}
)

var yearInNotes = lazyregexp.New(`(?:^|; )(20\d\d)(?:;|$)`)

// gpuSize is a number of GPUs of one model.
type gpuSize struct {
	gpu   string
	count int
}

func compareGPUSizes(a, b gpuSize) int {
	return cmp.Or(cmp.Compare(a.gpu, b.gpu), cmp.Compare(a.count, b.count))
}

// gpuJob is one owner's measurement of one program and input.
type gpuJob struct {
	owner, framework, algorithm, name string
	inputBytes                        float64
	// seconds is 0 where the job ran out of GPU memory.
	seconds map[gpuSize]float64
}

func (j *gpuJob) program() string { return j.framework + "/" + j.algorithm }

func (j *gpuJob) sizes() []gpuSize { return slices.SortedFunc(maps.Keys(j.seconds), compareGPUSizes) }

// GPUTable holds the runs of independent owners on several GPU models, and the prices of those.
type GPUTable struct {
	jobs []*gpuJob
	// names has each owner's own name for each of its models.
	names      map[string]map[string]string
	usdPerHour map[string]float64
	// years has the year in which a model appeared, if that is stated.
	years map[string]int
}

// ReadGPUs reads a table with one row for each job and size. Its optional column source_machine has the owner's name for
// the model. [GPUTable.ReadPrices] must be called next.
func ReadGPUs(in io.Reader) (*GPUTable, error) {
	t := &GPUTable{names: map[string]map[string]string{}, usdPerHour: map[string]float64{}, years: map[string]int{}}
	return t, delimited.Each(in, GPURunColumns, func(row *delimited.Row) error {
		j := t.jobOf(row)
		size, seconds := gpuSize{nameIn(row, "machine_type"), row.Int("nodes")}, row.Number("runtime_s")
		_, isRepeated := j.seconds[size]
		row.Require(size.count >= 1 && size.count <= model.MaxScaleOut, "nodes", "a number of GPUs")
		row.Require(!isRepeated, "nodes", "a size that no other row of the job has")
		row.Require(seconds > 0, "runtime_s", "above 0")
		switch outcome := nameIn(row, "outcome"); outcome {
		case "out_of_memory":
			j.seconds[size] = 0
		default:
			row.Require(outcome == "ok", "outcome", "ok or OUT_OF_MEMORY")
			j.seconds[size] = seconds
		}
		if t.names[j.owner] == nil {
			t.names[j.owner] = map[string]string{}
		}
		t.names[j.owner][size.gpu] = cmp.Or(t.names[j.owner][size.gpu], optionalText(row, "source_machine"), size.gpu)
		return nil
	})
}

// jobOf returns the job of a row, and adds it if it is new.
func (t *GPUTable) jobOf(row *delimited.Row) *gpuJob {
	j := &gpuJob{owner: nameIn(row, "owner"), framework: nameIn(row, "framework"), algorithm: nameIn(row, "algorithm"), name: nameIn(row, "job")}
	for _, known := range t.jobs {
		if known.owner == j.owner && known.program() == j.program() && known.name == j.name {
			return known
		}
	}
	if optionalText(row, "input_bytes") != "" {
		j.inputBytes = row.Number("input_bytes")
	}
	j.seconds, t.jobs = map[gpuSize]float64{}, append(t.jobs, j)
	return j
}

// ReadPrices reads the hourly price of one GPU of each model. Models without one serve only as peers' evidence. The
// optional column notes may have the model's year between semicolons.
func (t *GPUTable) ReadPrices(in io.Reader) error {
	err := delimited.Each(in, GPUPriceColumns, func(row *delimited.Row) error {
		name := nameIn(row, "machine_type")
		if optionalText(row, "usd_per_hour") != "" {
			t.usdPerHour[name] = row.Number("usd_per_hour")
			row.Require(t.usdPerHour[name] > 0, "usd_per_hour", "above 0, or empty")
		}
		if year := yearInNotes.FindStringSubmatch(optionalText(row, "notes")); year != nil {
			t.years[name], _ = strconv.Atoi(year[1]) // it has four digits
		}
		return nil
	})
	if err == nil && !slices.ContainsFunc(t.jobs, func(j *gpuJob) bool { return len(t.pricedSizes(j)) >= minOfferedSizes }) {
		return errors.New("no job has three sizes with a price; name the models as in the table of runs")
	}
	return err
}

func (t *GPUTable) pricedSizes(j *gpuJob) []gpuSize {
	return slices.DeleteFunc(j.sizes(), func(s gpuSize) bool { return t.usdPerHour[s.gpu] == 0 })
}

func (t *GPUTable) owners() []string { return slices.Sorted(maps.Keys(t.names)) }

// jobsWhere returns the jobs that satisfy a condition, in the table's order.
func (t *GPUTable) jobsWhere(isWanted func(*gpuJob) bool) []*gpuJob {
	return slices.DeleteFunc(slices.Clone(t.jobs), func(j *gpuJob) bool { return !isWanted(j) })
}

// infrastructureOf returns a label that only one owner has.
func (t *GPUTable) infrastructureOf(owner string) string {
	return fmt.Sprint("lab", slices.Index(t.owners(), owner))
}

func (t *GPUTable) workload(j *gpuJob) model.Workload {
	return model.Workload{
		Infrastructure: t.infrastructureOf(j.owner), Framework: j.framework, Algorithm: j.algorithm,
		Job: fmt.Sprint("job", slices.Index(t.jobs, j)), InputBytes: j.inputBytes,
	}
}

// configuration returns a size under its owner's name for the model.
func (t *GPUTable) configuration(j *gpuJob, s gpuSize) model.Configuration {
	return model.Configuration{MachineType: t.names[j.owner][s.gpu], ScaleOut: s.count}
}

// catalogOf returns an owner's catalog file. All of its models are on equal hosts, which differ from most other owners'.
func (t *GPUTable) catalogOf(owner string, usdPerHour map[string]float64) []byte {
	index := slices.Index(t.owners(), owner)
	vcpus, memoryGiB := []string{"8", "12", "16"}[index%3], []string{"48", "64", "96"}[index/3%3]
	rows := [][]string{{"cloud", "machine_type", "vcpus", "memory_gib", "gpus", "gpu_model", "usd_per_hour"}}
	for _, gpu := range slices.Sorted(maps.Keys(t.names[owner])) {
		price := ""
		if usdPerHour[gpu] > 0 {
			price = fmt.Sprint(usdPerHour[gpu])
		}
		rows = append(rows, []string{t.infrastructureOf(owner), t.names[owner][gpu], vcpus, memoryGiB, "1", gpu, price})
	}
	var file bytes.Buffer
	_ = csv.NewWriter(&file).WriteAll(rows) // a buffer takes everything
	return file.Bytes()
}

// optionalText returns a cell without surrounding spaces, or "" if the table has no such column.
func optionalText(row *delimited.Row, column string) string {
	isNamed := func(name string) bool { return delimited.Key(name) == delimited.Key(column) }
	if !slices.ContainsFunc(row.Header, isNamed) {
		return ""
	}
	return strings.TrimSpace(row.Text(column))
}

// nameIn returns a cell that must be filled, in lower case.
func nameIn(row *delimited.Row, column string) string {
	name := optionalText(row, column)
	row.Require(name != "", column, "a name")
	return strings.ToLower(name)
}
