package heading

import (
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Unit is what a column counts.
type Unit string

// The units of counts.
const (
	Cores   Unit = "cores"
	GPUs    Unit = "GPUs"
	Ranks   Unit = "ranks"
	Threads Unit = "threads"
	// Machines are nodes under a name that may also mean something smaller, such as executors.
	Machines Unit = "machines"
)

// countUnits has the names of counts, without fillers. The singular "core" is missing because
// EMR calls its workers core nodes.
var countUnits = map[string]Unit{
	"cores": Cores, "ncores": Cores, "cpu cores": Cores, "cpus": Cores, "ncpus": Cores, "vcpus": Cores, "alloccpus": Cores,
	"gpus": GPUs, "ngpus": GPUs,
	"ranks": Ranks, "nranks": Ranks, "mpi ranks": Ranks, "mpi tasks": Ranks, "ntasks": Ranks, "np": Ranks,
	"processes": Ranks, "mpi processes": Ranks, "procs": Ranks, "nprocs": Ranks, "mpi procs": Ranks,
	"threads": Threads, "nthreads": Threads, "omp threads": Threads, "openmp threads": Threads,
	"threads per rank": Threads, "threads per task": Threads, "threads per process": Threads, "cpus per task": Threads,
	"executors": Machines, "instances": Machines, "machines": Machines, "hosts": Machines, "servers": Machines,
}

const fillerWords = `n no num number of total count used`

// CountOf returns what a name such as "Number of CPU cores" counts, or "".
func CountOf(name string) Unit {
	key := strings.Join(without(words(name), fillerWords), " ")
	if key == "gpu" && containsAny(words(name), fillerWords) {
		return GPUs // "gpu" alone is often a model or a boolean
	}
	return countUnits[key]
}

// PerNodeOf returns what a name such as "ranks_per_node" counts on each node, or "".
func PerNodeOf(name string) Unit {
	key := strings.Join(words(name), " ")
	if key == "ppn" || key == "tasks per node" {
		return Ranks
	}
	counted, ok := strings.CutSuffix(key, " per node")
	if !ok {
		return ""
	}
	return CountOf(counted)
}

// clusterSize matches the words of names such as "4 nodes", "n=4" and "time_32_cores".
var clusterSize = lazyregexp.New(`^n ?\d+$|(^| )\d+ ?(node|core|rank|gpu|worker|proc)s?( |$)|(^| )(node|core|rank|gpu|worker|proc)s ?\d+$`)

// ClusterSizes returns the names in a header that each state one size, if there are several.
// Bare numbers must be three or more and ascend, since they may be the first row of a table
// without a header.
func ClusterSizes(header []string) []string {
	var named, bare []string
	var numbers []int
	for _, name := range header {
		if n, err := strconv.Atoi(strings.TrimSpace(name)); err == nil {
			bare, numbers = append(bare, name), append(numbers, n)
		}
		if clusterSize.MatchString(strings.Join(words(name), " ")) {
			named = append(named, name)
		}
	}
	switch {
	case len(named) >= 2:
		return named
	case len(bare) >= 3 && slices.IsSorted(numbers):
		return bare
	}
	return nil
}
