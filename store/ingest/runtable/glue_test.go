package runtable_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func glueTable(rows string) *runtable.Table {
	const header = "JobRunState,WorkerType,NumberOfWorkers,ExecutionTime,DPUSeconds,ExecutionClass,GlueVersion\n"
	options := withDefaults(runtable.Options{NodeSize: func(_, _ string) runtable.NodeSize { return runtable.NodeSize{} }})
	options.Defaults["infrastructure"] = "aws-glue"
	delete(options.Defaults, "machine_type")
	return runtable.New(strings.NewReader(header+rows), options)
}

func TestAGlueRunCostsItsDPUSeconds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, rate := range []struct {
		fields        string
		usdPerDPUHour float64
	}{{"STANDARD,5.0", 0.44}, {"FLEX,4.0", 0.29}, {"STANDARD,6.0", 0.308}, {`FLEX,"6,0"`, 0.203}, {",", 0.44}} {
		for range 10 {
			dpus, workers, seconds := 1<<random.IntN(4), 2+random.IntN(100), 60+random.IntN(9000)
			share := []float64{1, 0.05 + 0.85*random.Float64()}[random.IntN(2)]
			dpuSeconds := float64(dpus*seconds) * (1 + share*float64(workers-1))
			row := fmt.Sprintf("SUCCEEDED,G.%dX,%d,%d,%.1f,%s", dpus, workers, seconds, dpuSeconds, rate.fields)
			report, err := ingest.Collect(t.Context(), glueTable(row+"\n"))
			if err != nil || len(report.Runs) != 1 {
				t.Fatalf("%s: %+v, %v", row, report, err)
			}
			r := report.Runs[0]
			machine, err := catalog.Builtin().Lookup("aws-glue", r.Configuration.MachineType)
			if err != nil {
				t.Fatal(err)
			}
			got := catalog.Builtin().LoggedRate("aws-glue", machine, r.Billing).Cost(r.MeanScaleOut(), r.RuntimeSeconds)
			want := rate.usdPerDPUHour * dpuSeconds / 3600
			if math.Abs(got/want-1) > 0.001 || (len(r.Doubts) > 0) != (share < 1) {
				t.Fatalf("%s costs $%.2f, want $%.2f; its doubt is %q", row, got, want, r.Doubts)
			}
		}
	}
}

func TestGlueRowsAreReadByTheirState(t *testing.T) {
	queued := strings.Repeat("EXPIRED,G.1X,3,0,,,\nWAITING,G.1X,3,,,,\n", 2)
	for row, want := range map[string]struct{ run, message string }{
		"SUCCEEDED,G.1X,3,90,0,,":    {"2x 90s ok", ""},
		"FAILED,G.1X,3,90,,,":        {"2x 90s failed", ""},
		"ERROR,G.1X,3,90,,,":         {"2x 90s failed", ""},
		"TIMEOUT,G.1X,3,90,,,":       {"2x 90s timeout", ""},
		"FAILED,G.1X,3,0,,,":         {},
		"STOPPED,G.1X,3,90,,,":       {},
		"STOPPING,G.1X,3,90,,,":      {},
		"RUNNING,G.1X,3,90,,,":       {},
		"SUCCEEDED,G.1X,3,90,many,,": {"2x 90s ok", "--ignore DPUSeconds"},
		"SUCCEEDED,R.1X,3,90,,,":     {"2x 90s ok", "WorkerType has a value whose price is unknown"},
		"SUCCEEDED,G.1X,3,90,,,auto": {"2x 90s ok", "no price for this version"},
	} {
		runs, messages := outline(t, glueTable(queued+row+"\n"))
		if strings.Join(runs, "|") != want.run || !strings.Contains(strings.Join(messages, "\n"), want.message) {
			t.Errorf("%s: got %q and %q, want %q", row, runs, messages, want)
		}
	}
}
