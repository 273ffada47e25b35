package runtable_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

type studyCase struct {
	name, text, runs, message string
	options                   runtable.Options
}

func checkStudies(t *testing.T, cases []studyCase) {
	t.Helper()
	for _, tt := range cases {
		if tt.options.NodeSize == nil {
			tt.options.NodeSize = nodesWith(32, 0)
		}
		runs, messages := outlineOnNodes(t, study(tt.text, tt.options), tt.options.NodeSize)
		if strings.Join(runs, "|") != tt.runs || !strings.Contains(strings.Join(messages, "\n"), tt.message) {
			t.Errorf("%s: %q, %q; want %q, %q", tt.name, runs, messages, tt.runs, tt.message)
		}
	}
}

func rate(column string, work float64, ignore ...string) runtable.Options {
	return runtable.Options{Map: map[string]string{column: "runtime_s"}, Work: work, Ignore: ignore}
}

func TestRates(t *testing.T) {
	const performance = "Nodes,Performance (ns/day)\n1,10\n2,20"
	asTime := mapping(t, "[columns]\nruntime_s = { from = \"steps/s\", unit = \"s\" }")
	checkStudies(t, []studyCase{
		{name: "mapped", text: performance, runs: "a/j-per-ns 1x 8640s ok|a/j-per-ns 2x 4320s ok", options: rate("Performance (ns/day)", 0)},
		{name: "alone", text: performance, runs: "a/j-per-ns 1x 8640s ok|a/j-per-ns 2x 4320s ok", message: `the time for 1 ns, not that of a real run`},
		{name: "alone with work", text: performance, runs: "1x 43200s ok|2x 21600s ok", options: runtable.Options{Work: 5}},
		{name: "a small unit", text: "nodes,images/s\n2,8000\n1,4000", runs: "a/j-per-1000000-images 2x 125s ok|a/j-per-1000000-images 1x 250s ok", message: "1000000 images"},
		{name: "jobs in a column", text: "job,nodes,hours/ns\nx,1,2", runs: "a/x-per-ns 1x 7200s ok", message: `"NAME-per-ns"`},
		{name: "no start without a real run", text: "nodes,ns/day,start\n1,10,2026-03-01", runs: "a/j-per-ns 1x 8640s ok", message: "without start times"},
		{name: "a start with work", text: "nodes,ns/day,start\n1,10,2026-03-01", runs: "1x 8640s ok 2026-03-01 00:00:00", options: rate("ns/day", 1)},
		{name: "two rates", text: "nodes,ns/day,steps/s\n1,10,58", message: `several rates (ns/day, steps/s); choose one, as with --map "ns/day=runtime_s"`},
		{name: "one of two rates", text: "nodes,ns/day,steps/s\n1,10,58", runs: "a/j-per-ns 1x 8640s ok", options: runtable.Options{Ignore: []string{"steps/s"}}},
		{name: "an ignored rate", text: performance, message: "runtime_s missing; the header is", options: runtable.Options{Ignore: []string{"Performance (ns/day)"}}},
		{name: "a price is no rate", text: "nodes,usd/h\n1,10", message: "runtime_s missing; the header is"},
		{name: "a runtime comes first", text: "nodes,ns/day,runtime\n1,10,90", runs: "1x 90s ok"},
		{name: "alone without a unit", text: "nodes,throughput\n1,5", message: "put its unit in its name"},
		{name: "alone per node", text: "nodes,ns/day per node\n1,5", message: "rate of the whole job"},
		{name: "with work", text: performance, runs: "1x 43200s ok|2x 21600s ok", message: "the time for 5 ns", options: rate("Performance (ns/day)", 5)},
		{name: "beside a limit", text: "nodes,ns/day,run time [min]\n1,40,15\n2,80,15", runs: "1x 21600s ok|2x 10800s ok", options: rate("ns/day", 10)},
		{name: "replaces runtime_s", text: "nodes,ns/day,runtime_s\n1,40,900", runs: "1x 21600s ok", options: rate("ns/day", 10, "runtime_s")},
		{name: "per", text: "nodes,images_per_sec\n1,50", runs: "1x 20s ok", options: rate("images_per_sec", 1000)},
		{name: "abbreviated", text: "nodes,GFLOPS\n1,50", runs: "1x 20s ok", options: rate("GFLOPS", 1000)},
		{name: "inverse", text: "nodes,hours/ns\n1,0.5", runs: "1x 3600s ok", options: rate("hours/ns", 2)},
		{name: "decimal comma", text: "nodes;ns/day\n1;2,5", runs: "1x 172800s ok", options: rate("ns/day", 5)},
		{name: "zero", text: "nodes,ns/day\n1,0", message: `needs a positive rate in the column "ns/day": "0"; if the run failed`, options: rate("ns/day", 5)},
		{name: "empty", text: "nodes,ns/day\n1,", message: `needs a positive rate in the column "ns/day": ""; if the run failed`},
		{name: "failed with zero", text: "nodes,ns/day,outcome\n1,0,failed", runs: "1x 0s failed", options: rate("ns/day", 5)},
		{name: "a speed-up", text: "nodes,Speed-up\n1,1\n2,1.9", message: `"Speed-up" holds ratios`, options: rate("Speed-up", 0)},
		{name: "an efficiency", text: "nodes,parallel efficiency [%]\n1,100", message: "holds ratios", options: rate("parallel efficiency [%]", 0)},
		{name: "a time for a speed-up", text: "nodes,speedup_test_time\n1,9", runs: "1x 9s ok", options: rate("speedup_test_time", 0)},
		{name: "milliseconds per step", text: "nodes,ms/step\n1,360", runs: "1x 0.36s ok", message: "(ms)", options: rate("ms/step", 0)},
		{name: "minutes per epoch", text: "nodes,Training (min per epoch)\n1,2", runs: "1x 120s ok", options: rate("Training (min per epoch)", 0)},
		{name: "an unrecognised time", text: "nodes,epoch time (s)\n1,2", message: `map one (such as secs=runtime_s)`},
		{name: "no time", text: "nodes,gromacs,namd\n1,2,3", message: "such as secs=runtime_s"},
		{name: "failed", text: "nodes,ns/day,outcome\n1,,failed", runs: "1x 0s failed", options: rate("ns/day", 5)},
		{name: "a duration is no rate", text: "nodes,ns/day\n1,5 min", message: "needs a positive rate", options: rate("ns/day", 5)},
		{name: "per GPU", text: "nodes,images/s/GPU\n1,5", message: "rate of the whole job", options: rate("images/s/GPU", 5)},
		{name: "no unit", text: "nodes,throughput\n1,5", message: "put its unit in its name", options: rate("throughput", 5)},
		{name: "performance", text: "nodes,performance\n1,5", message: "is a rate, not a time", options: rate("performance", 0)},
		{name: "work without a rate", text: "nodes,runtime_s\n1,5", message: "--work needs a rate", options: runtable.Options{Work: 5}},
		{name: "negative work", text: performance, message: "must be a positive number", options: rate("Performance (ns/day)", -1)},
		{name: "a time over its unit", text: "nodes,Wall time/min\n1,2", runs: "1x 120s ok", options: rate("Wall time/min", 0)},
		{name: "a phase over its unit", text: "nodes,Solver/h\n1,2", runs: "1x 7200s ok", options: rate("Solver/h", 0)},
		{name: "stated as a time", text: "nodes,steps/s\n1,2", runs: "1x 2s ok", options: runtable.Options{Mapping: asTime}},
	})
}

// All parts of a folder are one study, so they need the same unit of work.
func TestRateAloneInAFolder(t *testing.T) {
	folder := t.TempDir()
	for name, row := range map[string]string{"a.csv": "1,10", "b.csv": "8,50"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte("nodes,steps/s\n"+row), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	runs, messages := outline(t, runtable.Open(folder, withDefaults(runtable.Options{})))
	if want := "a/j-per-1000-steps 1x 100s ok|a/j-per-1000-steps 8x 20s ok"; strings.Join(runs, "|") != want {
		t.Errorf("%q, %q; want %q", runs, messages, want)
	}
}

func TestCounts(t *testing.T) {
	const cores = "CPU cores,Time to solution (s)\n32,1400\n256,360"
	withGPUs := runtable.Options{NodeSize: nodesWith(32, 4)}
	asNodes := map[string]string{"CPU cores": "nodes"}
	unknown := runtable.Options{NodeSize: nodesWith(0, 0), CheckMachine: func(string, string) error { return errors.New("is unknown") }}
	checkStudies(t, []studyCase{
		{name: "cores", text: cores, runs: "1x 1400s ok|8x 360s ok", message: `"CPU cores" divided by the machine type's vCPUs`},
		{name: "below a title", text: "Scaling study\n\n" + cores, runs: "1x 1400s ok|8x 360s ok", message: "header is in line 3"},
		{name: "a rate below a title", text: "Study\ncores,ns/day\n32,9", runs: "a/j-per-ns 1x 9600s ok"},
		{name: "hardware above the header", text: "cores,gpus,ranks\n32,4,8\nnodes,runtime_s\n2,9", runs: "2x 9s ok"},
		{name: "cores as nodes", text: cores, message: "add --per-node 32", options: runtable.Options{Map: asNodes}},
		{name: "mapped and divided", text: cores, runs: "2x 1400s ok|16x 360s ok", options: runtable.Options{Map: asNodes, PerNode: 16}},
		{name: "one core per node", text: cores, runs: "32x 1400s ok|256x 360s ok", options: runtable.Options{Map: asNodes, NodeSize: nodesWith(1, 0)}},
		{name: "core nodes", text: "core_count,runtime_s\n4,9", runs: "4x 9s ok", options: mapped("core_count", "nodes")},
		{name: "nodes come first", text: "nodes,cores,runtime_s\n2,16,9", runs: "2x 9s ok"},
		{name: "nodes are not divided", text: "nodes,runtime_s\n32,9", message: "already has nodes", options: runtable.Options{PerNode: 32}},
		{name: "part of a node", text: "cores,runtime_s\n8,30\n32,9", runs: "8x 30s ok|32x 9s ok", message: "is sized in cores"},
		{name: "GPUs", text: "# GPUs,runtime_s\n8,9", runs: "2x 9s ok", options: withGPUs},
		{name: "no GPUs in the catalog", text: "num_gpus,runtime_s\n8,9", message: "GPUs per node are unknown"},
		{name: "ranks", text: "MPI ranks,runtime_s\n64,9", runs: "2x 9s ok", message: "--per-node"},
		{name: "ranks with threads", text: "ranks,threads,runtime_s\n16,4,9", runs: "2x 9s ok"},
		{name: "ranks per node", text: "ranks,ranks_per_node,runtime_s\n16,4,9", runs: "4x 9s ok"},
		{name: "ranks beside GPUs", text: "ranks,runtime_s\n32,9", message: "ranks per node are unknown", options: withGPUs},
		{name: "cores of executors", text: "executors,cores,runtime_s\n4,32,9", message: "nodes missing"},
		{name: "unknown machine type", text: cores, message: "machine_type is unknown", options: unknown},
		{name: "wide", text: "machine,1 node,2 nodes,4 nodes\nstd,3600,1900,1050", message: "one column per size (1 node, 2 nodes, 4 nodes)"},
		{name: "wide with numbers", text: "job,32,64,128\nj,3600,1900,990", message: "one column per size"},
	})
}

func TestAnInvalidLabelForAllRowsIsAFaultOfTheOptions(t *testing.T) {
	options := runtable.Options{Defaults: map[string]string{
		"infrastructure": "lab", "framework": "mpi", "algorithm": "LAMMPS/2Aug2023", "job": "md", "machine_type": "box",
	}}
	_, err := ingest.Collect(t.Context(), runtable.New(strings.NewReader("nodes,runtime_s\n1,60\n"), options))
	if !errors.Is(err, runtable.ErrOptions) {
		t.Errorf("got %v, want an error about the options", err)
	}
}
