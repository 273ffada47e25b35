package e2e

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/model/stats"
)

// labelledRun is a measured run on machines of the type m4.xlarge.
type labelledRun struct {
	framework, algorithm, job string
	nodes                     int
	seconds, inputBytes       float64
}

// labelScores are those of the 80% intervals, and of the baseline that takes the range of the known runtimes.
type labelScores struct {
	held, rangeHeld fraction
	widths          []float64
}

// TestIntervalsOfJobsKnownOnlyByALabel is the benchmark of docs/benchmarks/predict.md on such jobs.
func TestIntervalsOfJobsKnownOnlyByALabel(t *testing.T) {
	t.Parallel()
	queries, scout := tpcRuns(t), scoutRuns(t)
	drawQueries := func(known int, change func([]labelledRun) []labelledRun) func(*labelScores) {
		return func(s *labelScores) {
			for seed := range uint64(5) {
				drawn := slices.Clone(queries)
				rand.New(rand.NewPCG(seed, uint64(known))).Shuffle(len(drawn), func(i, k int) { drawn[i], drawn[k] = drawn[k], drawn[i] })
				s.add(t, change(drawn[:known]), drawn[known:known+8])
			}
		}
	}
	for name, score := range map[string]func(*labelScores){
		"3 queries":                    drawQueries(3, slices.Clone),
		"10 queries":                   drawQueries(10, slices.Clone),
		"10 queries without inputs":    drawQueries(10, withoutInputs),
		"scout, stored without inputs": func(s *labelScores) { s.add(t, withoutInputs(scout["huge"]), scout["bigdata"]) },
		"scout, asked without inputs":  func(s *labelScores) { s.add(t, scout["huge"], withoutInputs(scout["bigdata"])) },
	} {
		var s labelScores
		score(&s)
		t.Logf("%s: %v intervals hold, at a median width of a factor of %.1f; the range of known runtimes holds %v", name, s.held, stats.Median(s.widths), s.rangeHeld)
		if !s.held.atLeast(.7) {
			t.Errorf("%s: under 70%% of the intervals hold", name)
		}
	}
}

// add stores some runs in a new home, and predicts others as new jobs.
func (s *labelScores) add(t *testing.T, known, asked []labelledRun) {
	o := newOrganisation(t, "acme", "[share]\npolicy = \"off\"\n")
	o.start()
	defer o.stop()
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,input_bytes\n"
	for _, r := range known {
		table += fmt.Sprintf("aws-ec2,%s,%s,%s,m4.xlarge,%d,%g,%s\n", r.framework, r.algorithm, r.job, r.nodes, r.seconds, r.input())
	}
	o.must("import", "csv", writeFile(t, t.TempDir(), "runs.csv", table))
	for _, r := range asked {
		args := strings.Fields(fmt.Sprintf("predict --infrastructure aws-ec2 --framework %s --algorithm %s --machine-type m4.xlarge --nodes %d", r.framework, r.algorithm, r.nodes))
		if r.inputBytes > 0 {
			args = append(args, "--input", r.input())
		}
		var answer struct {
			Prediction struct {
				Low  float64 `json:"runtime_low_seconds"`
				High float64 `json:"runtime_high_seconds"`
			}
		}
		o.query(&answer, args...)
		p := answer.Prediction
		s.held.add(p.Low <= r.seconds && r.seconds <= p.High)
		s.widths = append(s.widths, p.High/p.Low)
		var alike []float64
		for _, other := range known {
			if other.framework == r.framework && other.algorithm == r.algorithm {
				alike = append(alike, other.seconds)
			}
		}
		s.rangeHeld.add(slices.Min(alike) <= r.seconds && r.seconds <= slices.Max(alike))
	}
}

func (r labelledRun) input() string {
	if r.inputBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f", r.inputBytes)
}

func withoutInputs(runs []labelledRun) []labelledRun {
	runs = slices.Clone(runs)
	for i := range runs {
		runs[i].inputBytes = 0
	}
	return runs
}

func measurements(t *testing.T, name string) *bytes.Reader {
	t.Helper()
	raw, err := os.ReadFile(modeltest.Data(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(raw)
}

// tpcRuns returns one job of the class sql for each query. They all ran on one cluster, so its size is arbitrary.
func tpcRuns(t *testing.T) (runs []labelledRun) {
	for lines := json.NewDecoder(measurements(t, "stages/tpc.jsonl")); lines.More(); {
		var q struct {
			Query        string
			Milliseconds float64 `json:"duration_ms"`
			Stages       []struct {
				InputBytes float64 `json:"input_bytes"`
			}
		}
		if err := lines.Decode(&q); err != nil {
			t.Fatal(err)
		}
		r := labelledRun{framework: "spark", algorithm: "sql", job: q.Query, nodes: 4, seconds: q.Milliseconds / 1000}
		for _, stage := range q.Stages {
			r.inputBytes += stage.InputBytes
		}
		runs = append(runs, r)
	}
	return runs
}

// scoutRuns returns the completed runs on 4, 8 and 16 nodes, by data set.
func scoutRuns(t *testing.T) map[string][]labelledRun {
	rows, err := csv.NewReader(measurements(t, "scout/scout.csv")).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	runs := map[string][]labelledRun{}
	for _, row := range rows[1:] {
		text := func(column string) string { return row[slices.Index(rows[0], column)] }
		number := func(column string) float64 {
			v, err := strconv.ParseFloat(text(column), 64)
			if err != nil {
				t.Fatal(err)
			}
			return v
		}
		if nodes := int(number("node_count")); text("machine_type") == "m4.xlarge" && text("completed") == "True" && slices.Contains([]int{4, 8, 16}, nodes) {
			r := labelledRun{text("framework"), text("algorithm"), text("framework") + "-" + text("algorithm"), nodes, number("runtime_s"), max(number("input_bytes"), 0)}
			runs[text("dataset")] = append(runs[text("dataset")], r)
		}
	}
	return runs
}
