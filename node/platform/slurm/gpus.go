package slurm

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// A site may give its GPUs a type, such as a100, which is usually their model. See "Type" in gres.conf(5).

// parseGPUs reads an amount such as "a100:2", "2" or "a100". The last is one GPU.
func parseGPUs(amount string) (gpuType string, count int) {
	kind, count := splitKind(amount)
	if count > 0 || amount[len(kind):] == "0" {
		return strings.TrimSuffix(kind, ":"), count
	}
	return amount, 1
}

// splitGres divides generic resources such as "gpu:a100:4(S:0,1),tmpfs:100G" into the amounts of GPUs and the other resources.
func splitGres(resources string) (gpus, others []string) {
	for _, resource := range strings.FieldsFunc(parenthesized.ReplaceAllString(resources, ""), func(r rune) bool { return r == ',' }) {
		if name, amount, _ := strings.Cut(resource, ":"); name == "gpu" {
			gpus = append(gpus, amount)
		} else {
			others = append(others, resource)
		}
	}
	return gpus, others
}

// gpusByType counts the GPUs of a node's generic resources. Those without a type have the key "".
func gpusByType(resources string) map[string]int {
	counts := map[string]int{}
	gpus, _ := splitGres(resources)
	for _, amount := range gpus {
		if gpuType, count := parseGPUs(amount); count > 0 {
			counts[gpuType] += count
		}
	}
	return counts
}

// gpuTypesIn returns the sorted types of a partition's GPUs.
func gpuTypesIn(groups []nodeGroup, partition string) []string {
	all := map[string]int{}
	for _, g := range groups {
		if g.Name == partition {
			maps.Copy(all, g.gpus)
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// gpuNodes describes the nodes with each type of GPU, for the partitions that have several.
func gpuNodes(groups []nodeGroup, partitions []catalog.Partition) []catalog.Partition {
	var typed []nodeGroup
	for _, g := range groups {
		isMixed := slices.ContainsFunc(partitions, func(p catalog.Partition) bool { return p.Name == g.Name && p.SeveralGPUTypes })
		for gpuType, count := range g.gpus {
			name := catalog.GPUNodeName(g.Name, gpuType)
			isTaken := slices.ContainsFunc(partitions, func(p catalog.Partition) bool { return strings.EqualFold(p.Name, name) })
			if !isMixed || gpuType == "" || isTaken || model.ValidateMachineType(name) != nil {
				continue
			}
			nodes := g
			nodes.Name, nodes.Parent, nodes.Default = name, g.Name, false
			nodes.GPUs, nodes.gpus = count, map[string]int{gpuType: count}
			typed = append(typed, nodes)
		}
	}
	// A job could not get a type that has fewer nodes than the partition's minimum.
	return slices.DeleteFunc(mostCommon(typed), func(p catalog.Partition) bool { return p.MaxNodes < p.MinNodes })
}

// PartitionOf returns the partition in which a job gets some kind of node.
func PartitionOf(node catalog.Partition) string {
	return cmp.Or(node.Parent, PartitionOfKind(node.Name))
}

// gpuOptions are those that ask for GPUs, and can name their type.
var gpuOptions = []string{"gres", "gpus", "gpus-per-node", "gpus-per-socket", "gpus-per-task"}

// gpusIn returns the amounts of GPUs in one of the gpuOptions, and the other resources that it asks for.
func (c *Command) gpusIn(option string) (gpus, others []string) {
	if option == "gres" {
		return splitGres(c.value(option))
	}
	return strings.FieldsFunc(c.value(option), func(r rune) bool { return r == ',' }), nil
}

// AsksForGPUs reports whether the job states a number of them.
func (c *Command) AsksForGPUs() bool { return c.request().gpus > 0 }

// GPUTypes returns the types of GPU that the job names.
func (c *Command) GPUTypes() (types []string) {
	for _, option := range gpuOptions {
		gpus, _ := c.gpusIn(option)
		for _, amount := range gpus {
			if gpuType, count := parseGPUs(amount); gpuType != "" && count > 0 && !slices.Contains(types, gpuType) {
				types = append(types, gpuType)
			}
		}
	}
	return types
}

// OnlyGPUType returns "" unless the job names exactly one type.
func (c *Command) OnlyGPUType() string {
	if types := c.GPUTypes(); len(types) == 1 {
		return types[0]
	}
	return ""
}

// ErrSeveralGPUs means that no single type can replace those of a job.
var ErrSeveralGPUs = errors.New("the job asks for several kinds of GPU at once")

// WithGPUType returns a layout that asks for a type of GPU in each of the job's own options for GPUs, since Slurm
// rejects a job whose options disagree. The type "" is any.
func (c *Command) WithGPUType(l Layout, gpuType string) (Layout, error) {
	l.Counts = slices.Clone(l.Counts)
	for _, option := range gpuOptions {
		gpus, others := c.gpusIn(option)
		if len(gpus) > 1 {
			return l, ErrSeveralGPUs
		}
		prefix := strings.TrimPrefix(gpuType+":", ":")
		if option == "gres" {
			prefix = strings.Join(append(others, "gpu:"+prefix), ",")
		}
		if at := slices.IndexFunc(l.Counts, func(count Count) bool { return count.Option == option }); at >= 0 {
			l.Counts[at].Prefix = prefix
		} else if len(gpus) == 1 {
			_, count := parseGPUs(gpus[0])
			l.add(option, prefix, count, fixed)
		}
	}
	return l, nil
}

// onlyGPUType returns the type of all GPUs in an allocation, or "". Slurm lists only the types in AccountingStorageTRES.
func (a amounts) onlyGPUType() string {
	for name, count := range a {
		if gpuType, isTyped := strings.CutPrefix(name, "gres/gpu:"); isTyped && count > 0 && count == a["gres/gpu"] {
			return gpuType
		}
	}
	return ""
}
