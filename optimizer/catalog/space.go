package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// MaxDefaultSpace bounds what [Catalog.DefaultSpace] returns.
const MaxDefaultSpace = 100

// maxDefaultVCPUs and maxDefaultGPUs leave out of a default space the clusters that few
// would rent to try: 16 x 16 cores, 8 x 8 GPUs.
const (
	maxDefaultVCPUs = 256
	maxDefaultGPUs  = 64
)

// DefaultScaleOuts returns the scale-outs of a default space, in nodes: dense
// where adding a node changes much, up to 32.
func DefaultScaleOuts() []int { return []int{2, 3, 4, 6, 8, 10, 12, 16, 20, 24, 32} }

// ScaleOuts returns those of [DefaultScaleOuts] at which a machine type makes no cluster
// above 256 vCPUs. With accelerators it is none above 64 of them instead, and a single node
// is one, too: it may have eight. Executors continue up to 64, and Spark's local mode has only one.
// A partition has the sizes that its limits allow.
func (m MachineType) ScaleOuts() []int {
	if m.PerNode > 0 {
		return m.partScaleOuts()
	}
	if m.MaxNodes > 0 {
		return m.partitionScaleOuts()
	}
	if m.Accelerated {
		return slices.DeleteFunc(append([]int{1}, DefaultScaleOuts()...), func(n int) bool { return n > 1 && n*m.GPUs > maxDefaultGPUs })
	}
	scaleOuts := DefaultScaleOuts()
	if m.Executor() {
		if m.Cloud == Local {
			return []int{1}
		}
		scaleOuts = append(scaleOuts, executorScaleOuts...)
	}
	return slices.DeleteFunc(scaleOuts, func(n int) bool { return float64(n)*m.VCPUs > maxDefaultVCPUs })
}

// Need says what the machine types of a default space must have.
type Need struct {
	// Watts that the catalog knows.
	Watts bool
	// Accelerators, GPUs or others; none has them where this is false.
	Accelerators bool
	// Executors asks for executor shapes instead of machines: see [Catalog.SizedInExecutors].
	Executors bool
	// Framework is the job's, or "" if it is unknown. It only selects the advice in an error.
	Framework string
}

// Choice is a configuration with what the catalog knows of its machine type.
type Choice struct {
	Configuration model.Configuration
	Machine       MachineType
}

// Space returns every machine type at every scale-out, machine types outermost.
// Names are spelt as in the catalog. A name or a scale-out twice counts once. A partition lacks the
// scale-outs that its limits rule out, unless that would leave one of them on no machine type.
func (c *Catalog) Space(infrastructure string, machineTypes []string, scaleOuts []int) ([]Choice, error) {
	var machines []MachineType
	for _, name := range machineTypes {
		m, err := c.Lookup(infrastructure, name)
		if err != nil {
			return nil, err
		}
		machines = append(machines, m)
	}
	return space(machines, scaleOuts)
}

// Choices returns the given configurations with what the catalog knows of them,
// in their order.
func (c *Catalog) Choices(infrastructure string, configurations []model.Configuration) ([]Choice, error) {
	var out []Choice
	machines, seen := map[string]MachineType{}, make(map[model.Configuration]bool, len(configurations))
	for _, want := range configurations {
		m, isKnown := machines[want.MachineType]
		if !isKnown {
			var err error
			if m, err = c.Lookup(infrastructure, want.MachineType); err != nil {
				return nil, err
			}
			machines[want.MachineType] = m
		}
		size := model.Configuration{MachineType: m.Name, ScaleOut: want.ScaleOut}
		if err := size.Validate(); err != nil {
			return nil, err
		}
		if !seen[size] {
			seen[size], out = true, append(out, Choice{Configuration: size, Machine: m})
		}
	}
	return out, nil
}

func space(machines []MachineType, scaleOuts []int) ([]Choice, error) {
	seen := make(map[model.Configuration]bool, len(machines)*len(scaleOuts))
	out := make([]Choice, 0, len(machines)*len(scaleOuts))
	for _, m := range machines {
		for _, n := range scaleOuts {
			conf := model.Configuration{MachineType: m.Name, ScaleOut: n}
			if err := conf.Validate(); err != nil {
				return nil, err
			}
			fitsOnlyOthers := !m.Allows(n) && slices.ContainsFunc(machines, func(other MachineType) bool { return other.Allows(n) })
			if !seen[conf] && !fitsOnlyOthers {
				seen[conf] = true
				out = append(out, Choice{conf, m})
			}
		}
	}
	return out, nil
}

// DefaultMachineTypes returns the machine types of an infrastructure's default
// space: for AWS, GCP and Azure the compute-, general- and memory-optimised family of a
// current x86 generation in three sizes of 4, 8 and 16 vCPUs, so that cores per
// node and memory per core vary apart from each other; for any other
// infrastructure all that it has without accelerators. Databricks gets only those that it offers.
//
// Where watts are needed, an infrastructure's own types without them are left out; all built-in defaults have them.
// Where accelerators are needed, the three clouds have their current models of GPU, and any other infrastructure what
// has some. One that has machine types of the other kind only returns those.
// The types of GPU within a partition are never defaults, since the user chooses those.
func (c *Catalog) DefaultMachineTypes(infrastructure string, need Need) ([]MachineType, error) {
	c = c.current()
	if need.Executors {
		return c.executorTypes(infrastructure), nil
	}
	clouds := c.cloudsOf(infrastructure)
	if len(clouds) == 0 {
		return nil, c.noDefaults(infrastructure, need.Framework)
	}
	var names []string
	switch own := clouds[0]; {
	case clouds[len(clouds)-1] == "aws" && c.onlyOverrides(own, "aws"):
		names = awsDefault(need)
	case clouds[len(clouds)-1] == "gcp" && c.onlyOverrides(own, "gcp"):
		names = cross([]string{"n2-highcpu", "n2-standard", "n2-highmem"}, "-", []string{"4", "8", "16"})
		if need.Accelerators {
			names = gcpGPUs
		}
	case clouds[len(clouds)-1] == "azure" && !c.definesMachines(own):
		for _, series := range []string{"Standard_F%ds_v2", "Standard_D%dds_v5", "Standard_E%dds_v5"} {
			names = append(names, fmt.Sprintf(series, 4), fmt.Sprintf(series, 8), fmt.Sprintf(series, 16))
		}
		if need.Accelerators {
			names = azureGPUs
		}
	default:
		var all, needed []MachineType
		for _, m := range c.MachineTypes(infrastructure) {
			if _, known := m.Watts(0); m.Cloud != own || m.Source == SourceBuiltin || m.Parent != "" || need.Watts && !known {
				continue
			}
			all = append(all, m)
			if m.Accelerated == need.Accelerators {
				needed = append(needed, m)
			}
		}
		if len(needed) == 0 {
			return all, nil
		}
		return needed, nil
	}
	var machines []MachineType
	for _, name := range names {
		m, err := c.Lookup(infrastructure, name)
		if err != nil {
			return nil, err
		}
		if m.OnDatabricks() || platformOf(infrastructure).name != databricksName {
			machines = append(machines, m)
		}
	}
	return machines, nil
}

// The default machine types with GPUs. Each current model has one with a single GPU, where the cloud offers that.
var (
	awsGPUs = []string{
		"g4dn.2xlarge", "g4dn.12xlarge", "g5.2xlarge", "g5.12xlarge", "g5.48xlarge", "g6.2xlarge", "g6.12xlarge", "g6.48xlarge",
		"g6e.2xlarge", "g6e.12xlarge", "g7e.2xlarge", "p4d.24xlarge", "p5.4xlarge", "p5.48xlarge",
	}
	gcpGPUs = []string{
		"g2-standard-8", "g2-standard-48", "g2-standard-96", "g4-standard-48", "a2-highgpu-1g", "a2-highgpu-4g", "a2-highgpu-8g",
		"a2-ultragpu-1g", "a3-highgpu-1g", "a3-highgpu-8g",
	}
	azureGPUs = []string{
		"Standard_NC8as_T4_v3", "Standard_NC64as_T4_v3", "Standard_NV36ads_A10_v5", "Standard_NC24ads_A100_v4", "Standard_NC96ads_A100_v4",
		"Standard_NC40ads_H100_v5", "Standard_ND96isr_H100_v5",
	}
)

func awsDefault(need Need) []string {
	if need.Accelerators {
		return awsGPUs
	}
	return cross([]string{"c7i", "m7i", "r7i"}, ".", []string{"xlarge", "2xlarge", "4xlarge"})
}

// definesMachines reports whether the user's file defines machine types under a name.
func (c *Catalog) definesMachines(cloud string) bool {
	return slices.ContainsFunc(c.order, func(k key) bool { return k.cloud == cloud && c.origins[k].defined })
}

// onlyOverrides says whether every row under own is also one under the cloud: then
// own only changes prices and has no machines of its own. A type that the user defines
// stays their own when a later release adds it to the cloud.
func (c *Catalog) onlyOverrides(own, cloud string) bool {
	for _, k := range c.order {
		if k.cloud != own || own == cloud {
			continue
		}
		_, also := c.rows[key{cloud, k.name}]
		if !also || c.origins[k].defined && AddedLater(cloud, k.name) {
			return false
		}
	}
	return true
}

// TooManyTypesError means that an infrastructure has more machine types than fit in its default space.
type TooManyTypesError struct {
	Infrastructure string
	Types          int
}

func (e TooManyTypesError) Error() string {
	return fmt.Sprintf("%s has %d machine types, which are too many to consider all; select some with --machine-types", e.Infrastructure, e.Types)
}

// Unwrap marks the error as one of the request.
func (TooManyTypesError) Unwrap() error { return model.ErrInvalid }

// DefaultSpace returns a sensible set of candidates for an infrastructure:
// [Catalog.DefaultMachineTypes] at their [MachineType.ScaleOuts], or the smallest
// where a machine type has none; at most [MaxDefaultSpace]. The user's own cluster has all [DefaultScaleOuts].
// For AWS and GCP that is 9 machine types and 90 configurations without accelerators. An infrastructure
// with more machine types than fit is a [TooManyTypesError].
func (c *Catalog) DefaultSpace(infrastructure string, need Need) ([]Choice, error) {
	machines, err := c.DefaultMachineTypes(infrastructure, need)
	if err != nil {
		return nil, err
	}
	scaleOuts := DefaultScaleOuts()
	if need.Executors {
		scaleOuts = append(scaleOuts, executorScaleOuts...)
	}
	for {
		var out []Choice
		for _, m := range machines {
			sizes := m.ScaleOuts()
			isPartition := m.MaxNodes > 0
			if isOwnMachine := !m.Executor() && !m.Accelerated && c.Private(infrastructure); isOwnMachine && !isPartition {
				sizes = DefaultScaleOuts() // the limit on vCPUs is for rented machines
			}
			isSampled := func(n int) bool {
				ofPartition := isPartition && (n == m.MinNodes || !slices.Contains(DefaultScaleOuts(), n))
				return n == 1 || ofPartition || slices.Contains(scaleOuts, n)
			}
			fit := slices.DeleteFunc(sizes, func(n int) bool { return !isSampled(n) })
			if len(fit) == 0 && !isPartition {
				fit = scaleOuts[:1]
			}
			part, err := space([]MachineType{m}, fit)
			if err != nil {
				return nil, err
			}
			out = append(out, part...)
		}
		if len(out) <= MaxDefaultSpace {
			return out, nil
		}
		if len(scaleOuts) < 4 {
			return nil, TooManyTypesError{infrastructure, len(machines)}
		}
		if rentsGPUs := need.Accelerators && !c.Private(infrastructure); rentsGPUs { // most such jobs need only a few nodes
			scaleOuts = scaleOuts[:len(scaleOuts)-1]
		} else {
			scaleOuts = everyOther(scaleOuts)
		}
	}
}

// everyOther keeps the first of each two.
func everyOther(in []int) []int {
	var out []int
	for i := 0; i < len(in); i += 2 {
		out = append(out, in[i])
	}
	return out
}

func cross(families []string, separator string, sizes []string) []string {
	out := make([]string, 0, len(families)*len(sizes))
	for _, f := range families {
		for _, s := range sizes {
			out = append(out, strings.Join([]string{f, s}, separator))
		}
	}
	return out
}
