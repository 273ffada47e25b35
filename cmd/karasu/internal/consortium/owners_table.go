package consortium

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
)

// OwnersColumns are those that a table of owners needs. It may also have gpus, input_bytes and framework.
var OwnersColumns = []string{"organisation", "machine_type", "vcpus", "memory_gib", "algorithm", "dataset", "nodes", "runtime_s"}

// ownerMachine is one owner's machine type.
type ownerMachine struct {
	name             string
	vcpus, memoryGiB float64
	gpus             int
}

// study is one owner's measurement of one program and input, on several sizes of one machine type.
type study struct {
	owner, framework, algorithm, dataset string
	machine                              ownerMachine
	inputBytes                           float64
}

// OwnersTable holds the scaling curves that independent organisations have measured.
type OwnersTable struct {
	// studies are in the table's order.
	studies []study
	seconds map[study]curve
}

// ReadOwners reads a table with one row for each study and size. It ignores the input sizes unless withInputs is true.
func ReadOwners(in io.Reader, withInputs bool) (*OwnersTable, error) {
	t, machines := &OwnersTable{seconds: map[study]curve{}}, map[[2]string]ownerMachine{}
	err := delimited.Each(in, OwnersColumns, func(row *delimited.Row) error {
		s, nodes, seconds := studyOf(row), row.Int("nodes"), row.Number("runtime_s")
		if !withInputs {
			s.inputBytes = 0
		}
		row.Require(nodes >= 1 && nodes <= model.MaxScaleOut, "nodes", "a number of nodes")
		row.Require(seconds > 0, "runtime_s", "above 0")
		row.Require(t.seconds[s][nodes] == 0, "nodes", "a size that no other row of the study has")
		name := [2]string{s.owner, s.machine.name}
		earlier, isKnown := machines[name]
		row.Require(!isKnown || earlier == s.machine, "machine_type", "described alike in all of its owner's rows")
		if machines[name] = s.machine; t.seconds[s] == nil {
			t.studies, t.seconds[s] = append(t.studies, s), curve{}
		}
		t.seconds[s][nodes] = seconds
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(t.studies, t.isAsked) {
		return nil, fmt.Errorf("no study has %d sizes and a program that another organisation has run", minStudySizes)
	}
	return t, nil
}

func studyOf(row *delimited.Row) study {
	isFilled := func(column string) bool { return optionalText(row, column) != "" }
	text := func(column string) string { return nameIn(row, column) }
	s := study{owner: text("organisation"), framework: "mpi", algorithm: text("algorithm"), dataset: text("dataset")}
	s.machine = ownerMachine{name: text("machine_type"), vcpus: row.Number("vcpus"), memoryGiB: row.Number("memory_gib")}
	row.Require(s.machine.vcpus > 0, "vcpus", "above 0")
	row.Require(s.machine.memoryGiB > 0, "memory_gib", "above 0")
	if isFilled("gpus") {
		s.machine.gpus = row.Int("gpus")
		row.Require(s.machine.gpus >= 0 && s.machine.gpus <= model.MaxAccelerators, "gpus", "a number of GPUs per node")
	}
	if isFilled("input_bytes") {
		s.inputBytes = row.Number("input_bytes")
	}
	if isFilled("framework") {
		s.framework = text("framework")
	}
	return s
}

const (
	// minStudySizes is the number of sizes that a study needs to be asked about.
	minStudySizes = 3
	// maxStudyRange limits the sizes that are asked about, as a multiple of the study's smallest.
	maxStudyRange = 32
)

// sizes returns the numbers of nodes that are asked about, in ascending order.
func (t *OwnersTable) sizes(s study) []int {
	all := slices.Sorted(maps.Keys(t.seconds[s]))
	return slices.DeleteFunc(slices.Clone(all), func(nodes int) bool { return nodes > maxStudyRange*all[0] })
}

// peersOf returns the other owners' studies of a study's program.
func (t *OwnersTable) peersOf(s study) []study {
	return slices.DeleteFunc(slices.Clone(t.studies), func(p study) bool { return p.owner == s.owner || p.program() != s.program() })
}

func (t *OwnersTable) isAsked(s study) bool {
	return len(t.seconds[s]) >= minStudySizes && len(t.sizes(s)) > 1 && len(t.peersOf(s)) > 0
}

func (t *OwnersTable) owners() (out []string) {
	for _, s := range t.studies {
		out = append(out, s.owner)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (t *OwnersTable) studiesOf(owner string) []study {
	return slices.DeleteFunc(slices.Clone(t.studies), func(s study) bool { return s.owner != owner })
}

func (s study) program() string { return s.framework + "/" + s.algorithm }

// ownerInfrastructure is that of every owner. Each has a catalog of its own.
const ownerInfrastructure = "site"

// workload returns the labels of a study's job.
func (t *OwnersTable) workload(s study) model.Workload {
	job := fmt.Sprint("job", slices.Index(t.studies, s))
	return model.Workload{Infrastructure: ownerInfrastructure, Framework: s.framework, Algorithm: s.algorithm, Job: job, InputBytes: s.inputBytes}
}

func (s study) on(nodes int) model.Configuration {
	return model.Configuration{MachineType: s.machine.name, ScaleOut: nodes}
}

// catalogOf returns an owner's catalog file. A study has one machine type, so the price decides nothing.
func (t *OwnersTable) catalogOf(owner string) []byte {
	var file bytes.Buffer
	rows, listed := [][]string{{"cloud", "machine_type", "vcpus", "memory_gib", "gpus", "usd_per_hour"}}, map[string]bool{}
	for _, s := range t.studiesOf(owner) {
		if m := s.machine; !listed[m.name] {
			listed[m.name] = true
			rows = append(rows, []string{ownerInfrastructure, m.name, fmt.Sprint(m.vcpus), fmt.Sprint(m.memoryGiB), fmt.Sprint(m.gpus), "1"})
		}
	}
	_ = csv.NewWriter(&file).WriteAll(rows) // a buffer takes everything
	return file.Bytes()
}
