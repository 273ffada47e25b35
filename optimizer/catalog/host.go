package catalog

import (
	"fmt"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Hosts is the infrastructure of programs that run their threads on the user's own machine. Karasu assumes it, so
// a job under it is published only once its owner has consented to its topic. Its prefix keeps it apart from the labels
// that users choose.
const Hosts = "karasu.local"

// Host is such a machine. Like a [Part], it is a machine type that needs no row, so a remote daemon knows it too.
// Its name is never published.
type Host struct{ Cores, MemoryGiB int }

// MachineType returns a name such as host-16c-64g.
func (h Host) MachineType() string { return fmt.Sprintf("host-%dc-%dg", h.Cores, h.MemoryGiB) }

// Core returns the machine type of one of its cores, in which its jobs are sized.
func (h Host) Core() string { return Part{Node: h.MachineType(), CPUs: 1}.MachineType() }

var hostName = lazyregexp.New(`^host-([1-9]\d{0,3})c-([1-9]\d{0,5})g$`)

// ParseHost reverses [Host.MachineType].
func ParseHost(name string) (_ Host, ok bool) {
	m := hostName.FindStringSubmatch(name)
	if m == nil {
		return Host{}, false
	}
	cores, _ := strconv.Atoi(m[1]) // both have only digits
	memory, _ := strconv.Atoi(m[2])
	return Host{cores, memory}, true
}

// IsOnHost reports whether a machine type is a [Host], or a part of one.
func IsOnHost(machineType string) bool { return hostName.MatchString(NodeOf(machineType)) }

// SharesMemory reports whether the sizes of a machine type are ranks, or the cores of a [Host]. More of them bring no memory.
func SharesMemory(machineType string) bool { return machineType == "rank" || IsOnHost(machineType) }

// HostFramework returns the framework that is assumed for a program on a [Host]. It depends on nothing but the
// name, so that all who name one program share one model. A well-known simulation keeps the label that it has on clusters.
func HostFramework(algorithm string) string {
	if f := model.FrameworkOf(algorithm); f.IsDriverless() && !f.Scheduler && !f.Training {
		return f.Name
	}
	return "openmp"
}

// node returns the machine type of a row, or of a [Host].
func (c *Catalog) node(infrastructure, name string) (MachineType, bool) {
	if infrastructure != Hosts {
		return c.base(infrastructure, name)
	}
	h, isHost := ParseHost(name)
	resources := model.Resources{VCPUs: float64(h.Cores), MemoryGiB: float64(h.MemoryGiB)}
	return MachineType{Cloud: Hosts, Name: name, Resources: resources, MinNodes: 1, MaxNodes: 1, Source: "host"}, isHost
}
