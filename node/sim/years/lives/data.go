package lives

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/stats"
)

// Half is one of two parts of the measurements. They share no program of c3o or bell, no algorithm
// of scout and no organisation of the studies.
type Half string

// Changes are developed on one half, and their figures are published on the other.
const (
	Development Half = "development"
	HeldOut     Half = "held-out"
)

// developedOn lists the programs, algorithms and organisations of [Development].
var developedOn = []string{
	"c3o/kmeans", "c3o/grep", "bell/grep", "bell/pagerank", "second/bell/kmeans.flink",
	"scout/kmeans", "scout/join", "scout/wordcount", "scout/regression",
	"studies/edinburgh", "studies/hecbiosim", "studies/alliance", "studies/csc", "studies/wikki",
}

const (
	minCurveSizes = 5
	maxCurveNodes = 64
	// A family needs minRepeats repeated runs to supply noise, and a worker of a trace minTraceSteps
	// steps, of which the first warmUpSteps are dropped.
	minRepeats, minTraceSteps, warmUpSteps = 50, 200, 20
)

// series identifies a curve. Those of one program and machine differ only in their input or arguments.
type series struct {
	source, program, machine, input string
	inputBytes                      float64
}

// curve holds the median runtimes of a job, in seconds, on ascending numbers of nodes.
type curve struct {
	series
	nodes   []int
	seconds []float64
}

func (c *curve) smallest() int { return c.nodes[0] }

func (c *curve) largest() int { return c.nodes[len(c.nodes)-1] }

// at interpolates log-log. Below the measured sizes the job scales linearly, and above them not at all.
func (c *curve) at(nodes float64) float64 {
	above := slices.IndexFunc(c.nodes, func(n int) bool { return float64(n) >= nodes })
	switch above {
	case 0:
		return c.seconds[0] * float64(c.nodes[0]) / nodes
	case -1:
		return c.seconds[len(c.seconds)-1]
	}
	from, to := float64(c.nodes[above-1]), float64(c.nodes[above])
	share := math.Log(nodes/from) / math.Log(to/from)
	return c.seconds[above-1] * math.Pow(c.seconds[above]/c.seconds[above-1], share)
}

// Data holds the measurements of one half.
type Data struct {
	half Half
	// curves are by source.
	curves map[string][]*curve
	// repeats are runtimes relative to their size's median, by family. traces are successive step times.
	repeats, traces [][]float64
	// demand is the relative load of a production cluster on successive days.
	demand []float64
}

// reader collects runtimes and errors.
type reader struct {
	dir  string
	half Half
	runs map[series]map[int][]float64
	err  error
}

// Read reads one half from the folder that make data fills.
func Read(dir string, half Half) (*Data, error) {
	if half != Development && half != HeldOut {
		return nil, fmt.Errorf("the half must be %s or %s: %q", Development, HeldOut, half)
	}
	r := &reader{dir: dir, half: half, runs: map[series]map[int][]float64{}}
	r.readRuns()
	d := &Data{half: half, curves: map[string][]*curve{}, traces: r.traces(), demand: r.demand()}
	if r.err != nil {
		return nil, fmt.Errorf("read the measurements, which make data downloads: %w", r.err)
	}
	repeats := map[string][]float64{}
	byName := func(a, b series) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) }
	for _, s := range slices.SortedFunc(maps.Keys(r.runs), byName) {
		c, family := &curve{series: s, nodes: slices.Sorted(maps.Keys(r.runs[s]))}, s.program+" "+s.machine
		for _, n := range c.nodes {
			runs := r.runs[s][n]
			c.seconds = append(c.seconds, stats.Median(runs))
			if len(runs) > 2 {
				repeats[family] = append(repeats[family], relative(runs)...)
			}
		}
		if len(c.nodes) >= minCurveSizes {
			d.curves[s.source] = append(d.curves[s.source], c)
		}
	}
	for _, family := range slices.Sorted(maps.Keys(repeats)) {
		if len(repeats[family]) > minRepeats {
			d.repeats = append(d.repeats, repeats[family])
		}
	}
	return d, nil
}

func (r *reader) readRuns() {
	for _, program := range []string{"c3o/kmeans", "c3o/grep", "c3o/sgd", "c3o/sort", "c3o/pagerank"} {
		for _, row := range r.rows(program + ".tsv") {
			last := len(row) - 1
			r.add(program, series{"c3o", program, row[1], strings.Join(row[4:last], " "), r.number(row[4])}, row[0], row[last])
		}
	}
	for _, program := range []string{"bell/grep", "bell/pagerank", "bell/sgd", "second/bell/kmeans.flink", "second/bell/tpchq10.flink", "second/bell/wordcount.flink"} {
		for _, row := range r.rows(program+".csv", "Nodes", "Runtime") {
			r.add(program, series{source: "bell", program: program}, row[0], row[1])
		}
	}
	for _, row := range r.rows("scout/scout.csv", "framework", "algorithm", "machine_type", "dataset", "node_count", "runtime_s", "completed") {
		s := series{"scout", row[0] + " " + row[1], row[2], row[3], 1}
		if s.input == "bigdata" {
			s.inputBytes = 2
		}
		if row[6] == "True" {
			r.add("scout/"+row[1], s, row[4], row[5])
		}
	}
	for _, row := range r.rows("studies/curves.csv", "organisation", "algorithm", "machine_type", "dataset", "input_bytes", "nodes", "runtime_s") {
		r.add("studies/"+row[0], series{"studies", row[0] + " " + row[1], row[2], row[3], r.number(cmp.Or(row[4], "0"))}, row[5], row[6])
	}
}

// add keeps a run if its group belongs to the half. Only ratios of runtimes are used, so any unit will do.
func (r *reader) add(group string, s series, nodes, runtime string) {
	n := int(r.number(nodes))
	if slices.Contains(developedOn, group) != (r.half == Development) || n > maxCurveNodes {
		return
	}
	if r.runs[s] == nil {
		r.runs[s] = map[int][]float64{}
	}
	r.runs[s][n] = append(r.runs[s][n], r.number(runtime))
}

// traces returns the step times of the even workers for development, and else of the odd ones.
func (r *reader) traces() (out [][]float64) {
	for job := 1; job <= 4; job++ {
		byWorker := map[int][]float64{}
		for _, row := range r.rows(fmt.Sprintf("cluster-traces/job_%d_norm.csv", job), "worker", "batch_time_norm") {
			worker := int(r.number(row[0]))
			byWorker[worker] = append(byWorker[worker], r.number(row[1]))
		}
		for _, worker := range slices.Sorted(maps.Keys(byWorker)) {
			isOfHalf := (worker%2 == 0) == (r.half == Development)
			if steps := byWorker[worker]; isOfHalf && len(steps) > minTraceSteps {
				out = append(out, steps[warmUpSteps:])
			}
		}
	}
	return out
}

// demand returns the cores that were requested on each busy day of a trace, forwards and then backwards.
func (r *reader) demand() []float64 {
	const firstDay, days = 115, 33
	cores := make([]float64, 2*days)
	for _, row := range r.rows("cluster-traces/openb_pod_list_default.csv", "creation_time", "cpu_milli") {
		if day := int(r.number(row[0]))/86400 - firstDay; day >= 0 && day < days {
			cores[day] += r.number(row[1])
			cores[len(cores)-1-day] = cores[day]
		}
	}
	return relative(cores)
}

// rows returns the named columns of a table, or else all of them.
func (r *reader) rows(path string, columns ...string) [][]string {
	text, err := os.ReadFile(filepath.Join(r.dir, path))
	if err != nil {
		r.err = cmp.Or(r.err, err)
		return nil
	}
	parser := csv.NewReader(strings.NewReader(string(text)))
	if strings.HasSuffix(path, ".tsv") {
		parser.Comma = '\t'
	}
	all, err := parser.ReadAll()
	if err != nil || len(all) == 0 {
		r.err = cmp.Or(r.err, fmt.Errorf("%s: %w", path, cmp.Or(err, errors.New("the file is empty"))))
		return nil
	}
	header, body := all[0], all[1:]
	if len(columns) == 0 {
		return body
	}
	out := make([][]string, len(body))
	for _, name := range columns {
		k := slices.Index(header, name)
		if k < 0 {
			r.err = cmp.Or(r.err, fmt.Errorf("%s has no column %s", path, name))
			return nil
		}
		for i, row := range body {
			out[i] = append(out[i], row[k])
		}
	}
	return out
}

func (r *reader) number(text string) float64 {
	value, err := strconv.ParseFloat(text, 64)
	r.err = cmp.Or(r.err, err)
	return value
}

// relative divides values by their median.
func relative(values []float64) []float64 {
	median, out := stats.Median(values), make([]float64, len(values))
	for i, v := range values {
		out[i] = v / median
	}
	return out
}
