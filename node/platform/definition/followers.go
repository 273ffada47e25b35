package definition

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// maxFollowers bounds the work for one definition. An EMR cluster has at most 256 steps.
const maxFollowers = 1024

// follower is a count that belongs with the number of workers, such as a step's executors.
type follower struct {
	field value
	// count returns its value for a number of workers.
	count func(workers int) int
}

var (
	// executorCount matches the settings that count a cluster's executors.
	executorCount = lazyregexp.New(`--num-executors|spark\.executor\.instances|spark\.dynamicAllocation\.(?:min|max|initial)Executors`)
	// gangSize matches the number of pods that YuniKorn, Volcano, Kueue and the coscheduling
	// plug-in start together.
	gangSize = lazyregexp.New(`minMember|pod-group-total-count|pod-group\.scheduling\.sigs\.k8s\.io/min-available`)
	// clusterTotal and gangTotal match sums over all executors, which also depend on their shape.
	clusterTotal = lazyregexp.New(`--total-executor-cores|spark\.cores\.max`)
	gangTotal    = lazyregexp.New(`minResources`)
	// programCount matches the names by which programs are commonly told the size of their cluster.
	programCount = lazyregexp.New(`(?i)(?:num|\bn)[-_]?(?:executors|workers|nodes)|(?:executor|worker|node)[-_]?count|world[-_]?size`)

	// assigned matches what follows a setting's name in a command line or in embedded JSON or YAML.
	assigned = lazyregexp.New(`^["']?(?:\s*[=:]\s*|\s+)["']?([^\s"',;}\]]+)`)
)

// mentions returns the values of the settings that a pattern names, wherever they stand: under a
// key, within a string, or as the next word of a list. Each value's key is the setting's name.
// A name without a value yields an absent value.
func (v value) mentions(name *lazyregexp.Regexp) (out []value) {
	add := func(key string, setting value) {
		setting.key = key
		out = append(out, setting)
	}
	for i, c := range v.children {
		if key := name.FindString(c.key); key != "" && strings.HasSuffix(c.key, key) && c.exists() {
			add(key, c)
		}
		for _, at := range name.FindAllStringIndex(c.text, maxFollowers+1) {
			key, rest := c.text[at[0]:at[1]], c.part(at[1], len(c.text))
			switch m := assigned.FindStringSubmatchIndex(rest.text); {
			case m != nil:
				add(key, rest.part(m[2], m[3]))
			case rest.text == "" && i+1 < len(v.children):
				add(key, v.children[i+1])
			default:
				add(key, value{})
			}
		}
		out = append(out, c.mentions(name)...)
	}
	return out
}

// findFollowers looks in all documents for counts that belong with the workers. If one of them
// cannot follow a change, nothing changes.
func (l *layout) findFollowers(all value) {
	if l.inProperties {
		l.followGangs(all)
	} else {
		l.followExecutors(all)
	}
	if len(l.followers) > maxFollowers {
		l.keep(fmt.Sprintf("more than %d other counts depend on the size", maxFollowers))
		return
	}
	edited := map[int]bool{}
	for _, g := range l.groups {
		for _, f := range g.fields {
			edited[f.offset] = true
		}
	}
	for _, f := range l.followers {
		edited[f.field.offset] = true
	}
	workers := strconv.Itoa(l.workers())
	for _, v := range all.mentions(programCount) {
		// The program's meaning is unknown, so the value is not edited. One is too common to be evidence.
		if v.text == workers && workers != "1" && !edited[v.offset] {
			l.keep(v.key + " repeats the number of workers, so change both by hand")
		}
	}
}

// followExecutors keeps the number of executors per worker.
func (l *layout) followExecutors(all value) {
	for _, v := range all.mentions(clusterTotal) {
		l.keep(v.key + " must change with the workers; remove it, or change both by hand")
	}
	present := l.workers()
	machine, _ := l.catalog.ResourcesOf(l.infrastructure, l.machineType) // an unknown type has no cores
	for _, v := range all.mentions(executorCount) {
		fixed := !strings.Contains(v.key, "dynamicAllocation")
		if l.ceiling {
			if fixed {
				l.keep(v.key + " fixes the executors of a cluster that autoscales; remove it, or change both by hand")
			}
			continue
		}
		l.follow(v, func(n, workers int) int {
			// Some maximums only stand for "no limit".
			capacity := machine.VCPUs * float64(max(present, workers))
			unlimited := strings.HasSuffix(v.key, "maxExecutors") && capacity > 0 && float64(n) > capacity
			if unlimited || n == 0 {
				return n
			}
			return max(n*workers/present, 1)
		})
	}
}

// followGangs keeps a gang at the size of the application.
func (l *layout) followGangs(all value) {
	totals := all.mentions(gangTotal)
	for _, options := range all.find("batchSchedulerOptions") {
		totals = append(totals, options.get("resources"))
	}
	if !l.ceiling && slices.ContainsFunc(totals, value.exists) {
		l.keep("the gang's total resources must change with the executors; remove them, or change both by hand")
	}
	present := l.workers()
	for _, v := range all.mentions(gangSize) {
		pods, err := strconv.Atoi(v.text)
		switch drivers := pods - present; {
		case err == nil && l.ceiling: // the gang holds the first executors
			l.minimum = max(l.minimum, pods)
		case pods == 1 && present > 1: // the driver's own group
		case present > 1 && (drivers == 0 || drivers == 1):
			l.follow(v, func(_, executors int) int { return executors + drivers })
		default:
			l.keep(v.key + " must change with the executors, but does not match their number; change both by hand")
		}
	}
}

// follow adds a follower. count takes its present value and the new number of workers.
func (l *layout) follow(v value, count func(n, workers int) int) {
	n, err := strconv.ParseUint(v.text, 10, 31)
	if err != nil || strconv.Itoa(int(n)) != v.text {
		l.keep(v.key + " must change with the workers, but is not a plain whole number")
		return
	}
	if v.offset == 0 {
		l.keep(v.key + " must change with the workers, but is " + notEditable)
		return
	}
	l.followers = append(l.followers, follower{v, func(workers int) int { return count(int(n), workers) }})
}
