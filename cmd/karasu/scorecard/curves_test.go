package scorecard

import (
	"cmp"
	"encoding/csv"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
)

const scoutTable = "scout/scout.csv"

// curveTables are the public tables with scaling curves. docs/benchmarks/data.md has their sources.
var curveTables = []string{
	"studies/curves.csv", "fourth/curves.csv", "fifth/runs.csv", "sixth/runs.csv", "repeats/runs.csv", "fourth/mpi.csv", scoutTable,
}

// row is a line of a public table, by the names of its columns.
type row map[string]string

// readTable skips the test if a table is missing, or fails it in CI.
func readTable(t *testing.T, name string) (rows []row) {
	t.Helper()
	file, err := os.Open(modeltest.Data(t, name))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	lines, err := csv.NewReader(file).ReadAll()
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	for _, line := range lines[1:] {
		r := row{}
		for i, column := range lines[0] {
			r[column] = line[i]
		}
		rows = append(rows, r)
	}
	return rows
}

func (r row) hasCompleted() bool {
	return cmp.Or(r["outcome"], "ok") == "ok" && r["completed"] != "False"
}

func (r row) count(t *testing.T) int {
	return int(numbers(t, cmp.Or(r["nodes"], r["node_count"], r["size"]))[0])
}

// seconds has several values in the table of repeats.
func (r row) seconds(t *testing.T) []float64 { return numbers(t, cmp.Or(r["runtime_s"], r["seconds"])) }

func (r row) unit() string {
	switch {
	case r["infrastructure"] == "gpu-cloud", strings.HasSuffix(r["machine_type"], "-gpu"):
		return "gpus"
	case r["kind"] == "desktop", r["kind"] == "node":
		return "threads"
	}
	return "nodes"
}

// curveName joins all columns that tell curves apart.
func (r row) curveName() string {
	var parts []string
	for column := range strings.FieldsSeq("organisation owner source curve framework algorithm job dataset machine_type") {
		parts = append(parts, strings.Fields(r[column])...)
	}
	return strings.Join(parts, "/")
}

func numbers(t *testing.T, text string) (values []float64) {
	t.Helper()
	for field := range strings.FieldsSeq(text) {
		value, err := strconv.ParseFloat(field, 64)
		if err != nil {
			t.Fatal(err)
		}
		values = append(values, value)
	}
	return values
}

// curve has the measured runs of one program and input on one machine type.
type curve struct {
	name string
	// unit is the heading of its sizes in a table.
	unit string
	// owner and program are known for the published studies.
	owner, program string
	// isInGrid is true in a table that has dozens of curves of each program. Those would outweigh all others in a mean.
	isInGrid bool
	runs     runs
}

// readCurves returns all curves of three sizes or more, in the order of their names.
func readCurves(t *testing.T) []curve {
	t.Helper()
	found := map[string]curve{}
	for _, table := range curveTables {
		for _, r := range readTable(t, table) {
			if !r.hasCompleted() {
				continue
			}
			name, s := r.curveName(), size{count: r.count(t)}
			if _, isKnown := found[name]; !isKnown {
				isInGrid := r["source"] == "c3o" || cmp.Or(r["organisation"], r["owner"], r["source"]) == ""
				found[name] = curve{name, r.unit(), r["organisation"], r["algorithm"], isInGrid, runs{}}
			}
			found[name].runs[s] = append(found[name].runs[s], r.seconds(t)...)
		}
	}
	curves := slices.SortedFunc(maps.Values(found), func(a, b curve) int { return cmp.Compare(a.name, b.name) })
	return only(curves, func(c curve) bool { return len(c.runs) >= 3 })
}

// isOnCPUs leaves out the grids.
func (c curve) isOnCPUs() bool { return !c.isInGrid && c.unit != "gpus" }

// isOdd reports whether a curve is flat or gets slower again. Karasu's doubts arise on those.
func (c curve) isOdd() bool {
	times := c.runs.typical()
	return times[times.largest()] > 1.1*times.shortest() || times.longest() < 1.5*times.shortest()
}

// hasRepeats reports whether every size was measured at least three times.
func (c curve) hasRepeats() bool {
	for _, seconds := range c.runs {
		if len(seconds) < 3 {
			return false
		}
	}
	return true
}

// shortestJobSeconds is far longer than a trial's real time, and long enough to be rounded to seconds.
const shortestJobSeconds = 60

// stretch returns the factor that makes a curve's fastest run last [shortestJobSeconds], unless it is longer.
func (c curve) stretch() float64 { return max(1, shortestJobSeconds/c.runs.typical().shortest()) }

// stretched returns the curve's typical runtimes in whole seconds.
func (c curve) stretched() runtimes { return c.runs.typical().scaled(c.stretch()) }

// only returns the elements that satisfy a condition.
func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}
