// Package heading infers from the name of a table's column what the column holds. It knows
// general English terms and units, and no particular tool.
package heading

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
)

// Kind is what a column holds.
type Kind int

// The kinds of columns.
const (
	// Unknown columns may hold anything.
	Unknown Kind = iota
	// Incidental columns identify a run or follow from it, such as an ID, a speed-up or a cost.
	Incidental
	// Throughput columns hold work per time.
	Throughput
	// Work columns hold the size of the problem.
	Work
	// WorkPerNode columns hold the part of the problem on each node, core or GPU.
	WorkPerNode
	// Allocation columns count the cores, GPUs, ranks or threads that a run was given.
	Allocation
	// Resource columns describe the cluster in another way, and may be measurements or names.
	Resource
	// Program columns name what was run.
	Program
	// Design columns may say whether a study is one of strong or weak scaling.
	Design
)

// Study is a kind of scaling study.
type Study string

// The kinds of studies.
const (
	StrongScaling Study = "strong"
	WeakScaling   Study = "weak"
)

// The words of each kind. [KindOf] states their precedence.
const (
	priceWords      = `cost price usd eur gbp chf cny rmb jpy inr dollar dollars euro euros cent cents rent rental fee charge billing credits`
	incidentalWords = priceWords + ` id ids uuid jobid runid index idx no nr seq seed rep repeat repetition replicate trial attempt run
		speedup speed efficiency eff scaling ideal ratio percent pct % score accuracy acc loss error errors residual
		energy power watts joules kwh wh
		time runtime walltime elapsed duration wait date timestamp day week month year start end submit
		memory mem vram hbm tdp rss heap disk io network net bandwidth shuffle spill spilled gc util utilisation utilization usage load
		output written sent received halo ghost file files log path url comment note notes list nodelist hostname
		retries retry restarts failures failed exit status state result std stddev stdev variance mean avg median peak`
	resourceWords = `gpu gpus ngpus core cores ncores cpu cpus ncpus vcpus thread threads nthreads omp rank ranks nranks
		tasks ntasks procs nprocs processes ppn executors workers nodes slots partitions
		cluster pool fleet instance instances machine machines vm node`
	// progressWords count work that is done piece by piece, so a time limit may decide their number.
	progressWords = `rows records samples images tokens events steps nsteps timesteps iterations epochs`
	workWords     = progressWords + ` cells ncells atoms natoms particles elements points gridpoints unknowns dof dofs
		vertices edges bodies size problem problemsize grid mesh resolution nx ny nz input work`
	designWords = `scaling study experiment mode type kind`
	// tuningWords turn a size into a setting that leaves the total work unchanged.
	tuningWords  = `batch block chunk tile buffer cache page message split partition job world comm max min limit threshold`
	programWords = `program application app solver benchmark module executable binary kernel testcase case workload query`
	unitOfNode   = `node rank core gpu process proc`
)

// KindOf classifies a column. A word that makes it incidental takes precedence, so "GPU time"
// is no resource and "USD per hour" is no throughput.
func KindOf(name string) Kind {
	rate, isRate := RateOf(name)
	w := words(name)
	switch {
	case isRate && (rate.PerNode || !MeasuresProgress(name)):
		return Incidental
	case isRate:
		return Throughput
	case isAllocation(name):
		return Allocation
	case containsAny(w, "scaling study") && len(without(w, designWords)) == 0:
		return Design
	case containsAny(w, incidentalWords), slices.ContainsFunc(without(w, "m"), isDurationUnit): // M is also a million
		return Incidental
	}
	return kindOfWords(w)
}

// CountsProgress reports whether a column counts steps or items, as opposed to the size of a problem.
func CountsProgress(name string) bool { return containsAny(words(name), progressWords) }

// StudyOf returns the kind of study that a cell of a [Design] column names, or "".
func StudyOf(cell string) Study {
	study := Study(strings.Join(without(words(cell), designWords), " "))
	if study != StrongScaling && study != WeakScaling {
		return ""
	}
	return study
}

func isAllocation(name string) bool {
	unit := cmp.Or(CountOf(name), PerNodeOf(name))
	return unit != "" && unit != Machines || strings.EqualFold(name, "gpu")
}

// dividedByNodes reports whether the words contain a phrase such as "per node" or "per GPU".
func dividedByNodes(w []string) bool {
	per := slices.Index(w, "per")
	return per > 0 && containsAny(w[per+1:], unitOfNode)
}

func kindOfWords(w []string) Kind {
	isWork := containsAny(w, workWords) && !containsAny(w, tuningWords)
	switch {
	case isWork && dividedByNodes(w):
		return WorkPerNode
	case containsAny(w, resourceWords):
		return Resource
	case isWork:
		return Work
	case len(w) > 0 && containsAny(w[:1], programWords) && len(without(w, "name")) == 1:
		return Program
	}
	return Unknown
}

// camelCase matches the boundary in "gpusPerNode", but not in "nCPUs" or "GiB".
var camelCase = lazyregexp.New(`(\p{Ll})(\p{Lu}\p{Ll})`)

var symbols = strings.NewReplacer("/", " per ", "%", " % ")

// currency matches a sign of money. Two dollar signs enclose a formula instead, as in "$T$ (s)".
var currency = lazyregexp.New(`^([^$]*)[$¢£¥€₹]([^$]*)$`)

// words splits a name into lower-case words. A slash becomes "per", and the sign of a currency "price".
func words(name string) []string {
	name = currency.ReplaceAllString(name, "$1 price $2")
	name = camelCase.ReplaceAllString(name, "$1 $2")
	name = symbols.Replace(strings.ToLower(name))
	return strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '%' })
}

func containsAny(w []string, vocabulary string) bool {
	known := strings.Fields(vocabulary)
	return slices.ContainsFunc(w, func(word string) bool { return slices.Contains(known, word) })
}

func without(w []string, vocabulary string) []string {
	known := strings.Fields(vocabulary)
	return slices.DeleteFunc(slices.Clone(w), func(word string) bool { return slices.Contains(known, word) })
}

func isDurationUnit(word string) bool {
	_, ok := units.DurationUnit(word)
	return ok
}
