package model

import (
	"cmp"
	"strings"
)

// Framework is what is known of a framework before any run. The zero value is an unknown one.
type Framework struct {
	// Name is the usual spelling.
	Name  string
	Style Style
	// Executors is true if its workers are processes whose size the job chooses.
	Executors bool
	// Training is true if its jobs are neural networks, which usually need GPUs.
	Training bool
	// Scheduler is true if it only starts other programs.
	Scheduler bool
	// Threaded is true if a job is one process, whose size is its number of threads.
	Threaded bool
}

// Known reports whether the framework is a built-in one.
func (f Framework) Known() bool { return f.Name != "" }

// IsSpark reports whether the framework's jobs are Spark applications.
func (f Framework) IsSpark() bool { return f.Name == "spark" }

// IsDriverless reports whether the framework's jobs are known to need no driver beside their own processes,
// as simulations and training do.
func (f Framework) IsDriverless() bool { return f.Style == ComputeBound }

// frameworkTable has each framework with its other names, and with its well-known programs. A simulation is
// listed under mpi, and a program that serves neural networks under pytorch, even if it has a runtime of its own.
// All are written without separators.
var frameworkTable = []struct {
	Framework
	aliases, programs string
}{
	{Framework: Framework{Name: "spark", Executors: true}, aliases: "pyspark apachespark"},
	{Framework: Framework{Name: "flink", Executors: true}, aliases: "pyflink apacheflink"},
	{Framework: Framework{Name: "hadoop", Style: OutOfCore}, aliases: "apachehadoop mapreduce hadoopmapreduce"},
	{Framework: Framework{Name: "dask"}},
	{Framework: Framework{Name: "ray"}},
	{Framework: Framework{Name: "hive"}},
	{Framework: Framework{Name: "trino"}},
	{Framework: Framework{Name: "pytorch", Style: ComputeBound, Training: true}, aliases: "torch torchrun lightning pytorchlightning deepspeed", programs: "llamacpp ollama sglang vllm"},
	{Framework: Framework{Name: "tensorflow", Style: ComputeBound, Training: true}, aliases: "tf"},
	{Framework: Framework{Name: "jax", Style: ComputeBound, Training: true}},
	{Framework: Framework{Name: "keras", Style: ComputeBound, Training: true}},
	{Framework: Framework{Name: "horovod", Style: ComputeBound, Training: true}},
	{
		Framework: Framework{Name: "mpi", Style: ComputeBound}, aliases: "openmpi mpich craympich mvapich intelmpi",
		programs: `abinit acemd amber castep cesm cp2k cpmd gromacs hoomd hpcg hpl lammps namd nek5000 nekrs nwchem
			openfoam openmm opensbli quantumespresso relion siesta su2 vasp wrf`,
	},
	{Framework: Framework{Name: "openmp", Style: ComputeBound, Threaded: true}},
	{Framework: Framework{Name: "charmpp", Style: ComputeBound}},
	{Framework: Framework{Name: "slurm", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "pbs", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "pbspro", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "openpbs", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "torque", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "lsf", Style: ComputeBound, Scheduler: true}},
	{Framework: Framework{Name: "sge", Style: ComputeBound, Scheduler: true}},
}

// progressTable has the programs whose output shows their steps. See [ProgressOf].
var progressTable = map[string]struct{ line, after string }{
	"gromacs":  {line: `^ +Step +Time\n +(\d+) |step (\d+)(?:, will finish|, remaining wall| performance:)`}, // the second is from mdrun -v
	"lammps":   {line: `^ *(\d+)(?: +-?\d[\d.e+-]*)+ *\n|^-+ Step +(\d+) -+ CPU`, after: `^(?: *|-+ )Step `},
	"openfoam": {line: `^ExecutionTime = `},
}

var frameworksByName, frameworksByProgram = indexFrameworks()

func indexFrameworks() (byName, byProgram map[string]Framework) {
	byName, byProgram = map[string]Framework{}, map[string]Framework{}
	for _, row := range frameworkTable {
		for name := range strings.FieldsSeq(row.Name + " " + row.aliases) {
			byName[name] = row.Framework
		}
		for name := range strings.FieldsSeq(row.programs) {
			byProgram[name] = row.Framework
		}
	}
	return byName, byProgram
}

// FrameworkNamed returns the framework with exactly this name or alias, in lower case and without separators.
func FrameworkNamed(name string) Framework { return frameworksByName[name] }

// FrameworkOfProgram returns the framework of a well-known program such as gromacs. The name is as in [FrameworkNamed].
func FrameworkOfProgram(name string) Framework { return frameworksByProgram[name] }

// FrameworkOf returns the framework that a label implies. The label may also name one of its programs, have a
// version as in gromacs-2024.1, or contain the name of a framework with executors, as in sparkr.
func FrameworkOf(label string) Framework {
	for _, row := range frameworkTable {
		if row.Executors && strings.Contains(label, row.Name) {
			return row.Framework
		}
	}
	name := builtinNameIn(label)
	return cmp.Or(FrameworkNamed(name), FrameworkOfProgram(name))
}

// ProgressOf returns a regular expression for a line that a program prints as it takes steps, or "". The first group
// that matches is the step; without one, each line is a step. Such lines count only from the first match of after.
// The label is as in [FrameworkOf].
func ProgressOf(label string) (line, after string) {
	row := progressTable[builtinNameIn(label)]
	return row.line, row.after
}

// builtinNameIn returns the framework or program that a label names before any version, or "".
func builtinNameIn(label string) string {
	joined := strings.ReplaceAll(strings.ReplaceAll(label, "-", ""), ".", "")
	for end := len(joined); end > 0; end-- {
		name, rest := joined[:end], joined[end:]
		restIsVersion := rest == "" || rest[0] >= '0' && rest[0] <= '9'
		if f := cmp.Or(FrameworkNamed(name), FrameworkOfProgram(name)); f.Known() && restIsVersion {
			return name
		}
	}
	return ""
}
