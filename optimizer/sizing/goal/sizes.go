package goal

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// Sizes restricts the configurations of a job. An empty list allows any.
type Sizes struct {
	MachineTypes []string
	Nodes        []int
	// Configurations is never combined with the other lists.
	Configurations []model.Configuration
}

// IsZero reports whether every configuration is allowed.
func (s Sizes) IsZero() bool { return len(s.MachineTypes) == 0 && !s.ListsNodes() }

// ListsNodes reports whether the numbers of nodes are restricted.
func (s Sizes) ListsNodes() bool { return len(s.Nodes)+len(s.Configurations) > 0 }

// Admits reports whether a configuration is allowed. The case of a machine type's name does not matter.
func (s Sizes) Admits(c model.Configuration) bool {
	if len(s.Configurations) > 0 {
		return slices.ContainsFunc(s.Configurations, func(listed model.Configuration) bool {
			return listed.ScaleOut == c.ScaleOut && strings.EqualFold(listed.MachineType, c.MachineType)
		})
	}
	hasType := len(s.MachineTypes) == 0 || s.NamesType(c.MachineType)
	return hasType && (len(s.Nodes) == 0 || slices.Contains(s.Nodes, c.ScaleOut))
}

// Types returns the distinct machine types that any list names, in lower case.
func (s Sizes) Types() (names []string) {
	for _, name := range s.MachineTypes {
		names = append(names, strings.ToLower(name))
	}
	for _, c := range s.Configurations {
		names = append(names, strings.ToLower(c.MachineType))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// NamesType reports whether a machine type, or a configuration of it, is listed.
func (s Sizes) NamesType(name string) bool {
	same := func(listed string) bool { return strings.EqualFold(listed, name) }
	return slices.ContainsFunc(s.MachineTypes, same) ||
		slices.ContainsFunc(s.Configurations, func(c model.Configuration) bool { return same(c.MachineType) })
}

// ScaleOuts returns the distinct numbers of nodes that any list names, rising.
func (s Sizes) ScaleOuts() []int {
	nodes := slices.Clone(s.Nodes)
	for _, c := range s.Configurations {
		nodes = append(nodes, c.ScaleOut)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// On returns the allowed configurations of a machine type whose numbers of nodes are listed.
func (s Sizes) On(machineType string) (out []model.Configuration) {
	for _, n := range s.ScaleOuts() {
		if c := (model.Configuration{MachineType: machineType, ScaleOut: n}); s.Admits(c) {
			out = append(out, c)
		}
	}
	return out
}

// Without removes some machine types from the lists. A list that loses all its entries allows any again.
func (s Sizes) Without(isRemoved func(machineType string) bool) Sizes {
	s.MachineTypes = slices.DeleteFunc(slices.Clone(s.MachineTypes), isRemoved)
	s.Configurations = slices.DeleteFunc(slices.Clone(s.Configurations), func(c model.Configuration) bool { return isRemoved(c.MachineType) })
	return s
}

func (s Sizes) equal(other Sizes) bool {
	return slices.Equal(s.MachineTypes, other.MachineTypes) && slices.Equal(s.Nodes, other.Nodes) && slices.Equal(s.Configurations, other.Configurations)
}

// over returns the lists, completed by those of an earlier goal.
func (s Sizes) over(earlier Sizes) Sizes {
	switch {
	case s.IsZero():
		return earlier
	case len(s.Configurations) > 0:
	case len(s.Nodes) == 0 && len(earlier.Configurations) > 0:
		narrowed := earlier.Without(func(name string) bool { return !s.NamesType(name) })
		if slices.Equal(narrowed.Types(), s.Types()) {
			return narrowed
		}
	case len(s.MachineTypes) == 0:
		s.MachineTypes = earlier.MachineTypes
	case len(s.Nodes) == 0:
		s.Nodes = earlier.Nodes
	}
	return s
}
