package predict

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Lookup finds the resources of a machine type on an infrastructure.
type Lookup func(infrastructure, machineType string) (model.Resources, bool)

// Skipped says which runs are no part of a history.
type Skipped struct {
	// Incomplete counts runs that failed or were stopped: how long they would have
	// taken is not known.
	Incomplete int
	// Machines counts the runs of each machine type, as
	// "infrastructure/machine type", that the lookup does not know.
	Machines map[string]int
}

// Total is the count of all skipped runs.
func (s Skipped) Total() int {
	n := s.Incomplete
	for _, m := range s.Machines {
		n += m
	}
	return n
}

// Histories groups valid runs, which must all be of one framework and algorithm, by
// context: infrastructure, machine type, input size and arguments. An argument is
// optional where the runs of some context lack it. The order is that of the contexts,
// whatever the order of the runs; the runs of one context keep theirs.
func Histories(runs []model.Run, lookup Lookup) ([]History, Skipped) {
	return Group(runs, lookup).Histories(func(int) bool { return true }, len(runs))
}

// TextArguments lists the arguments that are text in some context.
func TextArguments(history []History) map[string]bool {
	texts := make(map[string]bool)
	for i := range history {
		history[i].Context.addTexts(texts)
	}
	return texts
}

func (c *Context) addTexts(texts map[string]bool) {
	for _, a := range c.Arguments {
		if a.Text != "" {
			texts[a.Name] = true
		}
	}
}

// Spelled returns the context with the numbers of some arguments as text.
func (c Context) Spelled(texts map[string]bool) Context {
	c.Arguments = slices.Clone(c.Arguments)
	for i := range c.Arguments {
		if a := &c.Arguments[i]; texts[a.Name] && a.Text == "" {
			a.Number, a.Text = 0, model.Argument{Number: a.Number}.Value()
		}
	}
	return c
}

// ContextOf returns the context of a normalised workload on a machine type.
func ContextOf(w model.Workload, machineType string, resources model.Resources) Context {
	c := Context{Environment: w.Infrastructure, MachineType: machineType, Resources: resources, InputBytes: w.InputBytes}
	if c.InputBytes == 0 {
		c.InputBytes = Unknown
	}
	for _, a := range w.Arguments {
		c.Arguments = append(c.Arguments, Argument{Name: a.Name, Number: a.Number, Text: a.Text})
	}
	return c
}

// compare orders contexts whose arguments are sorted.
func (c *Context) compare(o *Context) int {
	return cmp.Or(cmp.Compare(c.Environment, o.Environment), cmp.Compare(c.MachineType, o.MachineType),
		cmp.Compare(c.InputBytes, o.InputBytes), slices.CompareFunc(c.Arguments, o.Arguments, func(a, b Argument) int {
			return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Number, b.Number), cmp.Compare(a.Text, b.Text))
		}))
}

// Thin keeps at most so many contexts of a history, spread evenly over its order.
func Thin[T any](history []T, contexts int) []T {
	if len(history) <= contexts {
		return history
	}
	out := make([]T, 0, contexts)
	for i := range contexts {
		out = append(out, history[i*len(history)/contexts])
	}
	return out
}
