package runtable

import (
	"fmt"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// layout matches a count as scaling studies write it: 2x36 is 2 nodes with 36 processes each.
var layout = lazyregexp.New(`^([1-9]\d*) *[xX×] *([1-9]\d*)$`)

// splitLayout returns the nodes of a count, and the processes per node if it has them.
func splitLayout(count string) (nodes, perNode string) {
	if m := layout.FindStringSubmatch(count); m != nil {
		return m[1], m[2]
	}
	return count, ""
}

// maxLayoutSetups bounds the setups whose layouts are compared.
const maxLayoutSetups = 1000

// layoutSetup is what rows must have in common for their processes per node to be comparable.
type layoutSetup struct{ workload, arguments, machineType string }

func setupOf(r model.Run) layoutSetup {
	return layoutSetup{r.Workload.Identity(), r.Workload.Arguments.Key(), r.Configuration.MachineType}
}

// layouts reports how counts such as 2x36 were read, since a run does not store the 36.
type layouts struct {
	// first has the first count of each setup.
	first map[layoutSetup]string
	mixed bool
}

// see takes the count of a valid row, and returns a note the first time that one is due.
func (l *layouts) see(count string, r model.Run) (note string) {
	nodes, perNode := splitLayout(count)
	if perNode == "" || l.mixed {
		return ""
	}
	if l.first == nil {
		l.first = map[layoutSetup]string{}
		note = fmt.Sprintf("reading counts such as %q as nodes x processes per node: nodes is %s, and the second number is not stored", model.Clip(count), nodes)
	}
	setup := setupOf(r)
	first, seen := l.first[setup]
	if !seen {
		if len(l.first) < maxLayoutSetups {
			l.first[setup] = count
		}
		return note
	}
	if _, firstPerNode := splitLayout(first); firstPerNode == perNode {
		return ""
	}
	l.mixed = true
	return fmt.Sprintf("%q and %q have different processes per node, but count as the same setup; to keep them apart, add a column arg.per_node",
		model.Clip(first), model.Clip(count))
}
