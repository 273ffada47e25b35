package definition

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// notEditable describes a value whose offset is 0.
const notEditable = "in an escaped or multi-line string, or under a YAML anchor"

// layout is where a definition states its size.
type layout struct {
	catalog                     *catalog.Catalog
	infrastructure, machineType string
	// jobType is the machine type or executor shape of the job's runs, if the caller knows it.
	jobType string
	// groups are in the order in which they shrink. Only the first grows.
	groups []group
	// minimum limits the workers of all groups together.
	minimum int
	// followers are the other counts that change with the workers.
	followers []follower
	// types are the values that name machineType.
	types []value
	// typeTie is why the machine type must stay, or "". release is EMR's release label.
	typeTie, release string
	// inProperties is true if Spark properties state the size. The program, or defaults outside
	// the definition, may override those.
	ceiling, inProperties bool
	// pricing is nil unless the platform's reader sets it.
	pricing *karasuv1.Pricing
	// obstacle is why nothing may be changed. If unknown is set, there is no size to report either.
	obstacle string
	unknown  bool
}

// group is a number of workers. Each of its fields holds workers*weight + extra.
type group struct {
	fields                          []value
	workers, minimum, weight, extra int
	spot                            bool
}

func (l *layout) keep(reason string) { l.obstacle = cmp.Or(l.obstacle, reason) }

func (l *layout) keepType(reason string) { l.typeTie = cmp.Or(l.typeTie, reason) }

func (l *layout) unreadable(reason string) {
	l.keep(reason)
	l.unknown = true
}

// number reads a count; an absent one is 0.
func (l *layout) number(v value) int {
	n, err := strconv.ParseUint(v.text, 10, 24)
	if v.exists() && (err != nil || strconv.Itoa(int(n)) != v.text) {
		l.unreadable(v.key + " is not a plain whole number")
		return 0
	}
	return int(n)
}

// add appends a group, unless it is absent or empty.
func (l *layout) add(g group, fields ...value) {
	n := l.number(first(fields...)) - g.extra
	if n <= 0 {
		return
	}
	if g.weight = max(g.weight, 1); n%g.weight != 0 {
		l.unreadable(first(fields...).key + " is not a whole number of workers")
	}
	for _, f := range fields {
		if f.exists() {
			if g.fields = append(g.fields, f); f.text != g.fields[0].text {
				l.unreadable(f.key + " is stated twice, with different values")
			}
		}
	}
	g.workers = n / g.weight
	g.minimum = min(max(g.minimum, 1), g.workers)
	l.groups = append(l.groups, g)
}

// boolean reads a switch; an absent one is off.
func (l *layout) boolean(v value) bool {
	on, ok := v.boolean()
	if v.exists() && !ok {
		l.unreadable(v.key + " is neither true nor false")
	}
	return on
}

func (l *layout) workers() (n int) {
	for _, g := range l.groups {
		n += g.workers
	}
	return n
}

func (l *layout) workerGroups() []*karasuv1.WorkerGroup {
	out := make([]*karasuv1.WorkerGroup, len(l.groups))
	for i, g := range l.groups {
		out[i] = &karasuv1.WorkerGroup{Workers: uint32(g.workers), Minimum: uint32(g.minimum), Spot: g.spot}
	}
	return out
}

// check applies the rules that all platforms share.
func (l *layout) check() {
	if n := l.workers(); n < 1 || n > model.MaxScaleOut {
		l.unreadable("the definition states no usable number of workers: it has none, or is not a request of this platform's API")
	}
	for _, g := range l.groups {
		for _, f := range g.fields {
			if f.offset == 0 {
				l.keep(f.key + " is " + notEditable)
			}
		}
	}
	if l.ceiling {
		l.keepType("the cluster autoscales")
	}
}

func (l *layout) resize(to *karasuv1.Configuration) (edits []edit, applied *karasuv1.Configuration, reason string) {
	name, wanted := cmp.Or(to.GetMachineType(), l.machineType), int(to.GetScaleOut())
	if name != l.machineType {
		replacement, obstacle := l.replacement(name)
		if obstacle != "" {
			return nil, nil, fmt.Sprintf("%s cannot safely replace %s: %s", model.Clip(name), cmp.Or(l.machineType, "the workers' machine type"), obstacle)
		}
		for _, v := range l.types {
			edits = append(edits, edit{v, replacement})
		}
	}
	present, total := l.workers(), 0
	allowed := max(wanted, min(l.minimum, present))
	if l.ceiling {
		allowed = min(allowed, present)
	}
	for i, n := range platform.DistributeWorkers(l.workerGroups(), allowed) {
		g := l.groups[i]
		total += n
		for _, f := range g.fields {
			edits = append(edits, edit{f, strconv.Itoa(n*g.weight + g.extra)})
		}
	}
	for _, f := range l.followers {
		edits = append(edits, edit{f.field, strconv.Itoa(f.count(total))})
	}
	if total != wanted {
		if reason = fmt.Sprintf("the definition's limits allow %d workers, not %d", total, wanted); name != l.machineType {
			return nil, nil, reason // more of another type may cost more than the present size
		}
	}
	return edits, &karasuv1.Configuration{MachineType: name, ScaleOut: uint32(total)}, reason
}
