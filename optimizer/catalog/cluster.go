package catalog

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/gpu"
)

// Partitions are not added if the infrastructure is a cloud's, if the user's catalog file describes it, or with --api.
// A type of GPU has the price of its partition, unless a catalog file gives it one. It is never a default candidate,
// and its name is public only if the user declares it so.

// Cluster is what a batch scheduler reports of its nodes. Each partition is a machine type. In one with
// several types of GPU, so is each of those types.
type Cluster struct {
	// Name is the scheduler's name for the cluster. It is never published.
	Name string `toml:"name" json:"name"`
	// Infrastructure is the label of the cluster's jobs.
	Infrastructure string      `toml:"infrastructure" json:"infrastructure"`
	Partitions     []Partition `toml:"partition" json:"partitions"`
}

// Partition describes a partition by its most common kind of node.
type Partition struct {
	Name string `toml:"name" json:"name"`
	// Default is true for the partition of jobs that name none.
	Default   bool    `toml:"default" json:"default"`
	VCPUs     int     `toml:"vcpus" json:"vcpus"`
	MemoryGiB float64 `toml:"memory_gib" json:"memory_gib"`
	GPUs      int     `toml:"gpus" json:"gpus"`
	// MinNodes and MaxNodes bound the size of one job.
	MinNodes int `toml:"min_nodes" json:"min_nodes"`
	MaxNodes int `toml:"max_nodes" json:"max_nodes"`
	// Mixed is true if some nodes have other numbers of CPUs or GPUs.
	Mixed bool `toml:"mixed" json:"mixed"`
	// Threads is the number of CPUs of one core; 0 is unknown.
	Threads int `toml:"threads,omitzero" json:"threads,omitempty"`
	// Exclusive is true if every job gets whole nodes.
	Exclusive bool `toml:"exclusive,omitempty" json:"exclusive,omitempty"`
	// Public is true if the user has declared the name public.
	Public bool `toml:"public,omitempty" json:"public,omitempty"`
	// GPUType is the scheduler's name for the type of all GPUs. It is "" if they have none, or if SeveralGPUTypes is true.
	GPUType         string `toml:"gpu_type,omitempty" json:"gpu_type,omitempty"`
	SeveralGPUTypes bool   `toml:"several_gpu_types,omitempty" json:"several_gpu_types,omitempty"`
	// Parent is set if this is no partition, but the nodes of that one which have GPUType, as gpu.a100 is of gpu.
	Parent string `toml:"parent,omitempty" json:"parent,omitempty"`
}

// Alike reports whether the nodes of two partitions have the same numbers of CPUs and GPUs.
func (p Partition) Alike(o Partition) bool { return p.VCPUs == o.VCPUs && p.GPUs == o.GPUs }

// Partition returns the partition with a name, in any letter case. The name "" is the default partition.
func (c Cluster) Partition(name string) (_ Partition, found bool) {
	for _, p := range c.Partitions {
		if strings.EqualFold(p.Name, name) || name == "" && p.Default {
			return p, true
		}
	}
	return Partition{}, false
}

// WithCluster returns the catalog with a cluster's partitions as machine types. source names their origin.
func (c *Catalog) WithCluster(source string, cluster Cluster) (*Catalog, error) {
	var rows []row
	for _, p := range cluster.Partitions {
		rows = append(rows, row{
			cloud: cluster.Infrastructure, name: p.Name, ownSpelling: true, public: &p.Public,
			vcpus: new(float64(p.VCPUs)), memory: new(p.MemoryGiB), gpus: new(float64(p.GPUs)), minNodes: p.MinNodes, maxNodes: p.MaxNodes,
			gpuModel: p.GPUType, gpuType: p.GPUType, parent: p.Parent,
			where: func(string) string { return source + ", partition " + p.Name },
		})
	}
	return c.current().with(source, rows)
}

// WithGPUs returns the machine type for those nodes of a partition that have a type of GPU. The type is the scheduler's,
// or any other spelling of a model that only one of the partition's types has.
func (c *Catalog) WithGPUs(infrastructure, partition, gpuType string) (_ MachineType, found bool) {
	if m, err := c.Lookup(infrastructure, GPUNodeName(partition, gpuType)); err == nil && m.Accelerated {
		return m, true
	}
	isPartition := func(name string) bool { return strings.EqualFold(name, partition) }
	if !slices.ContainsFunc(c.current().parents, isPartition) { // an import asks for each row, and the list of all types is long
		return MachineType{}, false
	}
	name := gpu.Parse(gpuType)
	ofModel := slices.DeleteFunc(c.MachineTypes(infrastructure), func(m MachineType) bool {
		return !isPartition(m.Parent) || m.GPUModel != name
	})
	if len(ofModel) != 1 {
		return MachineType{}, false
	}
	return ofModel[0], true
}

// GPUNodeName names the nodes of a partition that have one type of GPU, such as gpu.a100.
func GPUNodeName(partition, gpuType string) string { return partition + "." + gpuType }

// inheritFromPartitions gives each type of GPU the price and the power of its partition, unless it has its own.
func (c *Catalog) inheritFromPartitions() {
	for k, m := range c.rows {
		if m.Parent == "" {
			continue
		}
		c.parents = append(c.parents, m.Parent)
		parent := c.rows[key{k.cloud, strings.ToLower(m.Parent)}]
		if m.USDPerHour == 0 {
			m.USDPerHour, m.PriceDate = parent.USDPerHour, parent.PriceDate
		}
		if m.FullWatts == 0 {
			m.IdleWatts, m.FullWatts = parent.IdleWatts, parent.FullWatts
		}
		c.rows[k] = m
	}
}

// Allows reports whether one job can have a number of nodes of the machine type.
func (m MachineType) Allows(nodes int) bool {
	return m.MaxNodes == 0 || m.MinNodes <= nodes && nodes <= m.MaxNodes
}

// partitionScaleOuts returns the default sizes of a machine type with limits. They include its smallest
// size, against which a speed-up is measured, and all of a small partition.
func (m MachineType) partitionScaleOuts() []int {
	sizes := DefaultScaleOuts()
	sizes = append(sizes, min(m.MaxNodes, slices.Max(sizes)), m.MinNodes, 2*m.MinNodes, 4*m.MinNodes)
	slices.Sort(sizes)
	return slices.DeleteFunc(slices.Compact(sizes), func(n int) bool { return n < 1 || !m.Allows(n) })
}

// ScaleOutsOf returns the default sizes for a list of machine types: [DefaultScaleOuts], or for
// partitions those that their limits allow.
func (c *Catalog) ScaleOutsOf(infrastructure string, machineTypes []string) (sizes []int) {
	for _, name := range machineTypes {
		if m, err := c.Lookup(infrastructure, name); err == nil && (m.MaxNodes > 0 || m.PerNode > 0) {
			sizes = append(sizes, m.ScaleOuts()...)
		} else {
			sizes = append(sizes, DefaultScaleOuts()...)
		}
	}
	if len(sizes) == 0 {
		return DefaultScaleOuts()
	}
	slices.Sort(sizes)
	return slices.Compact(sizes)
}
