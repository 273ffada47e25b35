package slurm

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Combination is how a cluster combines the weighted resources of a job, as its PriorityFlags say.
type Combination string

// The combinations.
const (
	Summed Combination = ""
	// MaxTRES bills only the dearest resource.
	MaxTRES Combination = "MAX_TRES"
	// MaxTRESPlusGRES does so too, but adds the GPUs.
	MaxTRESPlusGRES Combination = "MAX_TRES_GRES"
)

// Billing is a partition's TRESBillingWeights. The zero value means that the site hides them. It can be stored as JSON.
type Billing struct {
	IsKnown bool
	// The weights are for one of each. GPUModel is that of the partition's model, as in GRES/gpu:a100, which Slurm counts separately.
	CPU, MiB, Node, GPU, GPUModel float64     `json:",omitempty"`
	Combination                   Combination `json:",omitempty"`
}

// HasWeights is false for a partition that bills each CPU as 1, as Slurm does by default.
func (b Billing) HasWeights() bool {
	b.Combination = Summed
	return b != Billing{IsKnown: true, CPU: 1}
}

// SameAs reports whether two partitions or models of GPU have the same weights, however the site has written them.
func (b Billing) SameAs(other Billing) bool {
	b.GPU, b.GPUModel, other.GPU, other.GPUModel = b.GPU+b.GPUModel, 0, other.GPU+other.GPUModel, 0
	return b == other
}

// Grant is what a job gets on all of its nodes together.
type Grant struct{ Nodes, CPUs, MiB, GPUs int }

// Rate returns the billing that Slurm records for a grant. Slurm drops the fraction. A rate below 1 keeps it here, so that
// two such rates can still be compared.
func (b Billing) Rate(g Grant) float64 {
	cpus, memory, nodes := b.CPU*float64(g.CPUs), b.MiB*float64(g.MiB), b.Node*float64(g.Nodes)
	gpus, gpusOfModel := b.GPU*float64(g.GPUs), b.GPUModel*float64(g.GPUs)
	var rate float64
	switch b.Combination {
	case MaxTRES:
		rate = max(cpus, memory, nodes, gpus, gpusOfModel)
	case MaxTRESPlusGRES:
		rate = max(cpus, memory, nodes) + gpus + gpusOfModel
	default:
		rate = cpus + memory + nodes + gpus + gpusOfModel
	}
	if rate < 1 {
		return rate
	}
	return math.Floor(rate)
}

// readBilling takes the output of scontrol for a partition and for the cluster.
func readBilling(command *Command, partition, cluster []string) Billing {
	if attribute(partition, "PartitionName") == "" {
		return Billing{}
	}
	weights := strings.ToLower(attribute(partition, "TRESBillingWeights"))
	if weights == "" {
		return Billing{IsKnown: true, CPU: 1}
	}
	b := Billing{IsKnown: true}
	for item := range strings.SplitSeq(weights, ",") {
		name, text, _ := strings.Cut(item, "=")
		weight, ok := parseWeight(name, text)
		gpuModel, isOfModel := strings.CutPrefix(name, "gres/gpu:")
		switch {
		case !ok:
			return Billing{}
		case name == "cpu":
			b.CPU = weight
		case name == "mem" && allocatesMemory(partition, cluster):
			b.MiB = weight
		case name == "node":
			b.Node = weight
		case name == "gres/gpu":
			b.GPU = weight
		case isOfModel && command.mayGetGPUModel(gpuModel, partition):
			b.GPUModel = max(b.GPUModel, weight)
		}
	}
	flags, isKnown := priorityFlags(cluster)
	if !isKnown {
		return Billing{}
	}
	for _, c := range []Combination{MaxTRES, MaxTRESPlusGRES} {
		if slices.Contains(flags, string(c)) {
			b.Combination = c
		}
	}
	return b
}

// allocatesMemory reports whether memory is a consumable resource, as with CR_Core_Memory. Slurm bills only what it has
// allocated. A partition may replace the cluster's choice if that is by cores or sockets.
func allocatesMemory(partition, cluster []string) bool {
	chosen := strings.ToUpper(setting(cluster, "SelectTypeParameters"))
	ofPartition := strings.ToUpper(attribute(partition, "SelectTypeParameters"))
	isReplaceable := strings.Contains(chosen, "CR_CORE") || strings.Contains(chosen, "CR_SOCKET")
	if isReplaceable && strings.HasPrefix(ofPartition, "CR_") {
		chosen = ofPartition
	}
	return chosen == "" || strings.Contains(chosen, "_MEMORY")
}

// priorityFlags reads slurm.conf under priority/basic, where scontrol omits the flags although they still affect the bill.
func priorityFlags(cluster []string) (flags []string, isKnown bool) {
	list, isKnown := setting(cluster, "PriorityFlags"), true
	if list == "" && setting(cluster, "PriorityType") == "priority/basic" {
		const maxIncludeDepth = 3
		list, isKnown = flagsInFile(setting(cluster, "SLURM_CONF"), maxIncludeDepth)
	}
	return strings.Split(strings.ToUpper(list), ","), isKnown
}

var flagsOrInclude = lazyregexp.New(`(?im)^[ \t]*(?:PriorityFlags[ \t]*=[ \t]*"?([\w,]*)|Include[ \t]+(\S+))`)

// flagsInFile returns the PriorityFlags of a configuration file, or of the files that it includes.
func flagsInFile(path string, depth int) (list string, isKnown bool) {
	text, err := os.ReadFile(path) //nolint:gosec // the path of the site's own slurm.conf
	if err != nil || depth < 0 {
		return "", false
	}
	isKnown = true
	for _, m := range flagsOrInclude.FindAllStringSubmatch(string(text), -1) {
		found, included := m[1], m[2]
		if included != "" {
			if !filepath.IsAbs(included) {
				included = filepath.Join(filepath.Dir(path), included)
			}
			var isReadable bool
			found, isReadable = flagsInFile(included, depth-1)
			isKnown = isKnown && isReadable
		}
		list = cmp.Or(found, list)
	}
	return list, isKnown || list != ""
}

// mayGetGPUModel reports whether the job asks for a model of GPU or, if it names none, whether its partition has that model.
func (c *Command) mayGetGPUModel(name string, partition []string) bool {
	if named := c.GPUTypes(); len(named) > 0 {
		return strings.EqualFold(named[0], name)
	}
	return parseResources(strings.ToLower(attribute(partition, "TRES")))["gres/gpu:"+name] > 0
}

// parseWeight reads a weight in lower case. A suffix names the amount that it is for, as in mem=0.25g.
func parseWeight(name, text string) (_ float64, ok bool) {
	const suffixes, maxWeight = "kmgtp", 1e12
	exponent := 0
	if at := strings.IndexAny(text, suffixes); at >= 0 {
		exponent = 1 + strings.IndexByte(suffixes, text[at])
		if name == "mem" { // it is counted in MiB
			exponent = max(exponent-2, 0)
		}
		text = text[:at]
	}
	weight, err := strconv.ParseFloat(text, 64)
	isInRange := weight >= 0 && weight <= maxWeight
	return weight / math.Pow(1024, float64(exponent)), err == nil && isInRange
}
