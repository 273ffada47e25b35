package heading

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// The further units of a [Count].
const (
	Nodes Unit = "nodes"
	// Workers are executors or other workers, each of which has a machine type of its own.
	Workers Unit = "workers"
)

// Count is what the name of a possible size says.
type Count struct {
	Unit Unit
	// Per is the unit that has this many, as Nodes in "GPUs per node". It is "" for a total.
	Per Unit
	// Qualified is true if the name has other words too, as "client nodes" does.
	Qualified bool
}

// unitStems match the words that name each unit, with a prefix or suffix as in "nprocs" and "cpucount".
var unitStems = []struct {
	unit Unit
	word *lazyregexp.Regexp
}{
	{Threads, countWord(`thread|thr|omp|openmp|ompthread|nt|ntomp`)},
	{Ranks, countWord(`rank|proc|process|processe|task|mpi|mpirank|mpiproc|mpitask|p|pe|world|worldsize|comm`)},
	{Cores, countWord(`core|cpu|vcpu|vcore|processor|cpucore`)},
	{GPUs, countWord(`gpu|gcd|device|accelerator|tpu|chip`)},
	{Nodes, countWord(`node|host|machine|server|instance|vm|cluster|scaleout`)},
	{Workers, countWord(`worker|executor|slave|replica|pod|parallelism`)},
}

func countWord(stems string) *lazyregexp.Regexp {
	return lazyregexp.New(`^(n|nb|nr|no|num|numberof|total|alloc)?(` + stems + `)s?(count|num)?$`)
}

// sizeFillers add nothing to the name of a count.
const sizeFillers = fillerWords + ` nb nr size s compute physical allocated requested`

// SizeOf reports whether a name may be that of a run's size. Unlike [CountOf], it accepts names that only the
// column's values can confirm, such as "p" and "gpu".
func SizeOf(name string) (count Count, ok bool) {
	if unit := PerNodeOf(name); unit != "" {
		return Count{Unit: unit, Per: Nodes}, true
	}
	counted := without(words(name), sizeFillers)
	if per := slices.Index(counted, "per"); per >= 0 {
		if count.Per, _ = unitAmong(counted[per+1:]); count.Per == "" {
			return Count{}, false
		}
		counted = counted[:per]
	}
	var others []string
	count.Unit, others = unitAmong(counted)
	count.Qualified = len(others) > 0
	if count.Unit == Threads && count.Per == "" && !slices.Contains(words(name), "total") {
		count.Per = Ranks
	}
	isOtherQuantity := mentionsTime(others) || containsAny(others, incidentalWords+" "+workWords+" type model name gb gib mb mib mhz ghz")
	isSettingOfGPU := count.Unit == GPUs && containsAny(others, "layer layers main")
	return count, count.Unit != "" && !isOtherQuantity && !isSettingOfGPU
}

// parallelism matches the names under which frameworks and their users count GPUs.
var parallelism = lazyregexp.New(`^(tp|tensor parallel(ism)?|world|worldsize|cards)( degree)?$`)

// CountsParallelism reports whether a column counts GPUs if it stands beside their models, as "tp" and "world_size" do.
func CountsParallelism(name string) bool {
	return parallelism.MatchString(strings.Join(without(words(name), sizeFillers), " "))
}

// MayCountMachines reports whether nothing in a name rules out that it counts the machines or GPUs of a comparison.
func MayCountMachines(name string) bool {
	const settings = tuningWords + ` bs bits precision quant fp vram ram gb gib concurrency clients users ctx context len length
		layer layers ngl version cuda cc gen generation tdp temp clock mhz ghz pcie lanes slots`
	if CountsParallelism(name) {
		return true
	}
	w := words(name)
	if count, isCount := SizeOf(name); isCount {
		return count.Unit != Cores && count.Unit != Threads && !containsAny(w, settings)
	}
	isBareCount := len(w) > 0 && len(without(w, fillerWords+" nr")) == 0 && w[0] != "no"
	isUnrecognised := KindOf(name) == Unknown && TimerOf(name) == NoTime && !containsAny(w, settings)
	return (isBareCount || isUnrecognised) && !NumbersRuns(name)
}

// IsTotalOfThreads reports whether a column counts the threads of all ranks together.
func IsTotalOfThreads(name string) bool {
	count, isCount := SizeOf(name)
	return isCount && count.Unit == Threads && count.Per == ""
}

// unitAmong returns the smallest unit that some words name, and the words that name none.
func unitAmong(w []string) (unit Unit, others []string) {
	others = slices.Clone(w)
	for _, stem := range unitStems {
		if unit == "" && slices.ContainsFunc(others, stem.word.MatchString) {
			unit = stem.unit
		}
		others = slices.DeleteFunc(others, stem.word.MatchString)
	}
	return unit, others
}

// NumbersRuns reports whether a name suggests that its column only tells runs or their repeats apart.
func NumbersRuns(name string) bool {
	const counters = `id ids uuid jobid runid index idx seq seed rep repeat repetition replicate trial try attempt run round sample iter iteration i unnamed
		date day timestamp start end host hostname nodelist comment note notes`
	w := words(name)
	namesSubject := containsAny(w, programWords+" "+designWords+" model config")
	return len(w) == 0 || containsAny(w, counters) && !namesSubject
}
