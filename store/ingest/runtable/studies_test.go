package runtable_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func mapped(theirs, ours string) runtable.Options {
	return runtable.Options{Map: map[string]string{theirs: ours}}
}

func TestScalingStudies(t *testing.T) {
	const h = "nodes,runtime_s"
	file, err := runtable.ReadMapping(strings.NewReader("[columns]\nruntime_s = \"Solver [h]\""), "m.toml")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name, text, runs, message string
		options                   runtable.Options
	}{
		{name: "mapped hours", text: "Nodes,Total time [h]\n4,2.5", runs: "4x 9000s ok", message: "(h)", options: mapped("Total time [h]", "runtime_s")},
		{name: "mapped suffix", text: "nodes,solver_h\n4,2.5", runs: "4x 9000s ok", message: "(h)", options: mapped("solver_h", "runtime_s")},
		{name: "unit in the middle", text: "nodes,Solver (min) avg\n4,2", runs: "4x 120s ok", options: mapped("Solver (min) avg", "runtime_s")},
		{name: "mapped size", text: h + ",Mesh [G]\n4,9,2", runs: "4x 9s ok 2GB", options: mapped("Mesh [G]", "input_bytes")},
		{name: "a letter is a name", text: "nodes,d\n4,9", runs: "4x 9s ok", options: mapped("d", "runtime_s")},
		{name: "mapping file", text: "nodes,Solver [h]\n4,2.5", runs: "4x 9000s ok", message: "(h)", options: runtable.Options{Mapping: file}},
		{name: "time in seconds", text: "Nodes,Time (s)\n4,9", runs: "4x 9s ok", message: `"Time (s)" as runtime_s`},
		{name: "time in sec", text: "Nodes,Time (sec)\n4,9", runs: "4x 9s ok"},
		{name: "wall clock", text: "Nodes,Wall-clock time [h]\n4,1", runs: "4x 3600s ok"},
		{name: "time of day", text: "Nodes,Time\n4,12:30:00", message: "runtime_s missing"},
		{name: "runtime before time", text: "Nodes,Time (s),Runtime\n4,1,9", runs: "4x 9s ok"},
		{name: "layout", text: "NodesxCPU,runtime_s\n2x36,9\n4 × 36,5", runs: "2x 9s ok|4x 5s ok", message: "nodes x processes per node"},
		{name: "mixed layouts", text: h + "\n2x36,9\n2x18,15", runs: "2x 9s ok|2x 15s ok", message: "different processes per node"},
		{name: "grid", text: h + "\n2x3x4,9", message: "not a whole number"},
		{
			name: "Ax", text: "trial_index,trial_status,runtime,nodes\n0,COMPLETED,1150,8\n1,FAILED,95,2\n2,ABANDONED,40,6",
			runs: "8x 1150s ok|2x 95s failed", message: `"trial_status" as outcome`,
		},
		{name: "outcomes by value", text: h + ",verdict\n2,9,PASSED\n4,1,CRASHED", runs: "2x 9s ok|4x 1s ok", message: `--map "verdict=outcome"`},
		{name: "an unknown state", text: h + ",verdict\n2,9,ok\n4,1,failed\n8,1,odd", runs: "2x 9s ok|4x 1s ok|8x 1s ok", message: `--map "verdict=outcome"`},
		{name: "only successes", text: h + ",check\n2,9,passed\n4,5,", runs: "2x 9s ok|4x 5s ok"},
		{name: "a word among others", text: h + ",note\n2,9,warm\n4,5,cold\n8,3,lost", runs: "2x 9s ok|4x 5s ok|8x 3s ok"},
		{name: "ignored outcomes", text: h + ",verdict\n4,1,CRASHED", runs: "4x 1s ok", options: runtable.Options{Ignore: []string{"Verdict"}}},
		{name: "two candidates", text: h + ",a,b\n4,1,failed,timeout", runs: "4x 1s ok", message: `--map "b=outcome"`},
		{name: "contradiction", text: h + ",state,verdict\n4,1,FINISHED,FAILED", runs: "4x 1s ok", message: `--map "verdict=outcome"`},
		{name: "chosen", text: h + ",state,verdict\n4,1,FINISHED,FAILED", runs: "4x 1s failed", options: mapped("verdict", "outcome")},
		{name: "a rate in the units row", text: "nodes,perf\n,ns/day\n2,9", message: `gives the column "perf" the unit "ns/day"`, options: mapped("perf", "runtime_s")},
		{name: "a rate in both rows", text: "nodes,ns/day\n-,ns/day\n2,10", runs: "a/j-per-ns 2x 8640s ok", message: "units in line 2"},
		{name: "an infinite rate", text: "nodes,ns/day\n2,inf", message: "needs a positive rate"},
	} {
		runs, messages := outline(t, runtable.New(strings.NewReader(tt.text), withDefaults(tt.options)))
		if strings.Join(runs, "|") != tt.runs || !strings.Contains(strings.Join(messages, "\n"), tt.message) {
			t.Errorf("%s: %q, %q; want %q, %q", tt.name, runs, messages, tt.runs, tt.message)
		}
	}
}

// Whatever its column is called and wherever its row is, a failed run is not read as a success
// without a note that names the flag to add.
func TestAFailureIsNeverSilentlyASuccess(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		rows := 1 + random.IntN(50)
		failed := random.IntN(rows)
		if seed == 0 {
			rows, failed = 6000, 5999 // after the sample
		}
		var text strings.Builder
		column := fmt.Sprint("c", random.Uint32())
		fmt.Fprintf(&text, "nodes,%s,runtime_s\n", column)
		for i := range rows {
			state := "COMPLETED"
			if i == failed {
				state = []string{"FAILED", "oom", "Timed out"}[random.IntN(3)]
			}
			fmt.Fprintf(&text, "2,%s,%d\n", state, i+1)
		}
		runs, messages := outline(t, runtable.New(strings.NewReader(text.String()), withDefaults(runtable.Options{})))
		if len(runs) != rows || !strings.Contains(strings.Join(messages, "\n"), `--map "`+column+`=outcome"`) {
			t.Errorf("seed %d: the failure in row %d of %d is not reported: %q", seed, failed, rows, messages)
		}
	}
}

func TestOutcomesInParquet(t *testing.T) {
	type row struct {
		Nodes   int32   `parquet:"nodes"`
		Runtime float64 `parquet:"runtime_s"`
		State   string  `parquet:"solver_state"`
	}
	var file bytes.Buffer
	if err := parquet.Write(&file, []row{{2, 9, "FAILED"}}); err != nil {
		t.Fatal(err)
	}
	runs, messages := outline(t, runtable.New(&file, withDefaults(runtable.Options{})))
	if strings.Join(runs, "|") != "2x 9s failed" || !strings.Contains(messages[0], `--ignore "solver_state"`) {
		t.Errorf("%q, %q", runs, messages)
	}
}

func TestAnUnknownMachineTypeIsReportedOnce(t *testing.T) {
	options := withDefaults(runtable.Options{CheckMachine: func(_, name string) error { return errors.New("unknown: " + name) }})
	text := "machine_type,nodes,runtime_s\n" + strings.Repeat("a,2,9\n", 30) + "b,2,9\n"
	report, err := ingest.Collect(t.Context(), runtable.New(strings.NewReader(text), options))
	if err != nil {
		t.Fatal(err)
	}
	if report.Bad != 31 || len(report.Problems) != 2 || report.Problems[1].Line != 32 {
		t.Errorf("%d bad lines, problems %v", report.Bad, report.Problems)
	}
}
