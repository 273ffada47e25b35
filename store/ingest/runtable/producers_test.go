package runtable_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func inZone(t *testing.T, name string) runtable.Options {
	t.Helper()
	zone, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return runtable.Options{Locale: units.Locale{Zone: zone}}
}

const fixedWidth = `$ sacct -o JobID,JobName,State,Elapsed,NNodes
JobID           JobName      State    Elapsed   NNodes 
------------ ---------- ---------- ---------- -------- 
71               my job  COMPLETED   02:00:00        1 
71.batch          batch  COMPLETED   02:00:00        1 
72               my job CANCELLED+   00:00:10        2 
73               my job OUT_OF_ME+ 1-01:00:00        4
`

func TestSlurmAccountingIsReadAsSacctWritesIt(t *testing.T) {
	const comments = "JobID|State|Elapsed|NNodes|Comment\n1|COMPLETED|04:00:00|1|%s\n2|COMPLETED|02:00:00|2|\n3|COMPLETED|01:00:00|4|%s\n"
	const all = "1x 14400s ok|2x 7200s ok|4x 3600s ok"
	jobNames := runtable.Options{Map: map[string]string{"JobName": "job"}}
	checkStudies(t, []studyCase{
		{name: "JSON in a comment", text: fmt.Sprintf(comments, `{"ncpu": 128}`, ""), runs: all},
		{name: "two stray quotes", text: fmt.Sprintf(comments, `"first`, `last"`), runs: all},
		{name: "a stray quote in the last line", text: fmt.Sprintf(comments, "", `"last`), runs: all},
		{name: "a pipe", text: fmt.Sprintf(comments, "a | b", ""), runs: "2x 7200s ok|4x 3600s ok", message: "has a | "},
		{name: "a pipe and quotes", text: fmt.Sprintf(comments, `echo "a b" | cat`, ""), runs: "2x 7200s ok|4x 3600s ok", message: "has a | "},
		{name: "a spreadsheet's quotes", text: fmt.Sprintf(comments, `"a|b"`, "\"two\nlines\""), runs: all},
		{
			name: "a suspended job", runs: "4x 3900s ok 2026-10-20 01:00:00|2x 600s ok 2026-10-21 01:00:00",
			text: "JobID|Start|End|ElapsedRaw|NNodes\n3|2026-10-20T01:00:00|2026-10-20T02:50:00|3900|4\n4|2026-10-21T01:00:00|2026-10-21T01:10:00||2\n",
		},
		{
			name: "ElapsedRaw with a thousands separator", runs: "4x 6600s ok 2026-10-20 01:00:00", message: "ElapsedRaw is not a plain number of seconds in 1 row",
			text: "JobID|Start|End|ElapsedRaw|NNodes\n3|2026-10-20T01:00:00|2026-10-20T02:50:00|3.900|4\n",
		},
		{name: "fixed width without its dashes", text: "JobID   Elapsed  NNodes\n71     02:00:00       1\n", message: "--parsable2"},
		{
			name: "a failed step", runs: "1x 7200s ok|4x 1860s failed",
			text: "job_id,state,elapsed,nnodes,derived_exit_code\n1,COMPLETED,02:00:00,1,0:0\n3,COMPLETED,00:31:00,4,139:0\n",
		},
		{name: "fixed width", text: fixedWidth, options: jobNames, runs: "a/my job 1x 7200s ok|a/my job 4x 90000s failed"},
		{name: "a name that is cut", text: strings.ReplaceAll(fixedWidth, "    my job", "long_name+"), options: jobNames, message: "--parsable2"},
		{name: "a name that is cut and unused", text: strings.ReplaceAll(fixedWidth, "    my job", "long_name+"), runs: "1x 7200s ok|4x 90000s failed"},
		{name: "a shifted line", text: strings.Replace(fixedWidth, "73    ", "73", 1), runs: "1x 7200s ok", message: "--parsable2"},
		{name: "the default columns", text: "JobID         State\n------------ ------\n71           FAILED\n", message: "--format"},
	})
}

func TestQuotesInSacctOutputChangeNoRow(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := func() (cell string) {
		for range random.IntN(4) {
			cell += []string{`"`, `"`, `\"`, "a", " ", ","}[random.IntN(6)]
		}
		return cell
	}
	for range 300 {
		table := "JobID|Comment|Elapsed|NNodes|WorkDir\n"
		for n := 1; n <= 3; n++ {
			table += fmt.Sprintf("%d|%s|00:01:00|%d|%s\n", n, text(), n, text())
		}
		runs, messages := outline(t, runtable.New(strings.NewReader(table), withDefaults(runtable.Options{})))
		if strings.Join(runs, "|") != "1x 60s ok|2x 60s ok|3x 60s ok" {
			t.Fatalf("%s%q, %q", table, runs, messages)
		}
	}
}

func TestARuntimeThatMayNotCoverItsRunIsMarked(t *testing.T) {
	const times = "start,end,nodes\n"
	const noDump = "JobID|State|Elapsed|NNodes|Site\n" // the daemon joins the attempts in a dump
	berlin := inZone(t, "Europe/Berlin")
	for _, c := range []struct {
		name, text string
		options    runtable.Options
		want, note string
	}{
		{"a requeue", noDump + "13|COMPLETED|02:50:00|4|x\n14|REQUEUED|01:10:00|8|x\n14|COMPLETED|01:05:00|8|x\n", berlin, "measured restarted", "1 run was restarted"},
		{"the latest attempt first", noDump + "14|COMPLETED|01:05:00|8|x\n14|NODE_FAIL|01:10:00|8|x\n", berlin, "restarted", "line 2"},
		{"an attempt that never ran", noDump + "14|NODE_FAIL|00:00:00|8|x\n14|COMPLETED|01:05:00|8|x\n", berlin, "measured", ""},
		{"the ID of a recurring job", noDump + "7|PREEMPTED|00:10:00|8|x\n7|COMPLETED|01:05:00|8|x\n7|COMPLETED|01:06:00|8|x\n", berlin, "measured measured", ""},
		{"ignored IDs", noDump + "14|REQUEUED|01:10:00|8|x\n14|COMPLETED|01:05:00|8|x\n", runtable.Options{Ignore: []string{"JobID"}}, "measured", ""},
		{"a count of restarts", "JobID|Restarts|Elapsed|NNodes\n1|0|01:00:00|2\n2|1|00:10:00|4\n", berlin, "measured restarted", "line 3"},
		{"a repeated hour", times + "2026-10-25T01:00:00,2026-10-25T02:20:00,2\n2026-10-25T02:20:10,2026-10-25T03:02:10,1\n", berlin, "ambiguous ambiguous", "2 runs"},
		{"an end before its start", times + "2026-10-25T02:40:00,2026-10-25T02:15:00,2\n", berlin, "ambiguous", "duration_s"},
		{"a repeated hour at UTC", times + "2026-10-25T00:00:00,2026-10-25T01:20:00,2\n", inZone(t, "Europe/London"), "ambiguous", "clocks"},
		{"a skipped hour", times + "2026-03-29T01:00:00,2026-03-29T02:20:00,2\n", berlin, "ambiguous", "clocks"},
		{"around the repeated hour", times + "2026-10-25T01:59:59,2026-10-25T03:00:00,2\n", berlin, "measured", ""},
		{"stated offsets", times + "2026-10-25T02:00:00+02:00,2026-10-25 02:20:00 CET,2\n", berlin, "measured", ""},
		{"a stated duration", "start,end,nodes,ElapsedRaw\n2026-10-25T01:00:00,2026-10-25T02:20:00,2,4800\n", berlin, "measured", ""},
	} {
		table := runtable.New(strings.NewReader(c.text), withDefaults(c.options))
		report, err := ingest.Collect(t.Context(), table)
		if err != nil || report.Err() != nil {
			t.Fatal(c.name, err, report)
		}
		var timings []string
		for _, r := range report.Runs {
			timings = append(timings, r.Timing.String())
		}
		notes := strings.Join(table.Notes(), "\n")
		if got := strings.Join(timings, " "); got != c.want || !strings.Contains(notes, c.note) || strings.Contains(notes, "measurement") != (c.note != "") {
			t.Errorf("%s: %s, want %s; notes: %s", c.name, got, c.want, notes)
		}
	}
}

func TestAListInsideAnAnswerIsRead(t *testing.T) {
	const run = `{"nodes": 2, "runtime_s": 60}`
	checkStudies(t, []studyCase{
		{name: "one line", text: `{"runs": [` + run + `], "has_more": false}`, runs: "2x 60s ok", message: `"runs"`},
		{name: "pages", text: "{\n \"runs\": [" + run + "]}\n{\n \"runs\": [{\"nodes\": 4, \"runtime_s\": 40}]}\n{\n \"has_more\": false}", runs: "2x 60s ok|4x 40s ok"},
		{name: "nested, beside another list", text: `{"status": "ok", "links": [{"rel": "next"}], "apps": {"app": [` + run + `]}}`, runs: "2x 60s ok"},
		{name: "a run with a list of its own", text: `{"nodes": 8, "runtime_s": 9, "tasks": [` + run + `]}`, runs: "8x 9s ok"},
		{name: "a long answer", text: `{"runs": [` + run + strings.Repeat(" ", 2*runtable.MaxLine) + `]}`, runs: "2x 60s ok"},
		{name: "a long indented answer", text: "{\n \"runs\": [" + run + strings.Repeat("\n", 2*runtable.MaxLine) + `]}`, runs: "2x 60s ok"},
		{name: "an endless answer", text: `{"runs": [` + run + strings.Repeat(" ", 17<<20) + `]}`, message: "save that list"},
		{name: "a bad element", text: `{"runs": [` + run + `, 7]}`, runs: "2x 60s ok", message: "problem:2: is not a JSON object"},
		{
			name: "Glue's job runs", runs: "3x 3000s ok 2026-10-01 01:00:00",
			text: `{"JobRuns": [{"StartedOn": "2026-10-01T02:00:00.123000+01:00", "JobRunState": "SUCCEEDED", "ExecutionTime": 3000, "WorkerType": "G.1X", "NumberOfWorkers": 3}]}`,
		},
		{name: "another producer's execution time", text: `{"runs": [{"ExecutionTime": 3000, "nodes": 3}]}`, message: "has no unit"},
		{name: "unknown names", text: `{"runs": [{"a": 1, "b": 2}], "has_more": false}`, message: `"runs"`},
		{
			name: "a duration without a unit", runs: "2x 900s ok 2026-09-21 14:13:20",
			text: `{"runs": [{"nodes": 2, "start_time": 1790000000000, "end_time": 1790000900000, "run_duration": 900000}]}`,
		},
	})
}

func TestGlueWorkersAreExecutorsAndADriver(t *testing.T) {
	const table = "infrastructure,WorkerType,NumberOfWorkers,runtime_s\n"
	onlyOwnType := func(_, name string) runtable.NodeSize {
		return map[string]runtable.NodeSize{"G.8X": {Cores: 32}}[name]
	}
	text := table + "aws-glue,G.1X,10,900\naws-glue,r.2x,3,900\naws-glue,G.8X,3,900\naws-emr,G.1X,3,900\naws-glue,G.025X,3,900\n"
	options := withDefaults(runtable.Options{NodeSize: onlyOwnType})
	delete(options.Defaults, "machine_type")
	report, err := ingest.Collect(t.Context(), runtable.New(strings.NewReader(text), options))
	if err != nil {
		t.Fatal(err)
	}
	if got := sizesOf(report.Runs); got != "9xexec-4c-16g 2xexec-8c-64g 3xG.8X 3xG.1X 2xexec-2c-4g" {
		t.Error(got)
	}
}

func sizesOf(runs []model.Run) string {
	var sizes []string
	for _, r := range runs {
		sizes = append(sizes, r.Configuration.String())
	}
	return strings.Join(sizes, " ")
}

func TestCountsThatMayBePhysicalCoresAreRefused(t *testing.T) {
	const withThreads, withoutThreads = "c5n.18xlarge", "m"
	for _, c := range []struct {
		name, column, counts, node string
		perNode                    int
		want                       string
		isRefused                  bool
	}{
		{"cores", "cores", "36 72 144", withThreads, 0, "", true},
		{"ranks", "ranks", "36 72 144", withThreads, 0, "", true},
		{"only the first rows of a study", "cores", "36 72", withThreads, 0, "", true},
		{"whole nodes either way", "cores", "72 144", withThreads, 0, "1xm 2xm", false},
		{"a quarter of a node", "cores", "18 36", withThreads, 0, "18xm-1cpu 36xm-1cpu", false},
		{"vCPUs by name", "vcpus", "36 72", withThreads, 0, "36xm-1cpu 72xm-1cpu", false},
		{"one thread per core", "cores", "36 72", withoutThreads, 0, "36xm-1cpu 72xm-1cpu", false},
		{"the user's answer", "cores", "36 72", withThreads, 36, "1xm 2xm", false},
	} {
		o := withDefaults(runtable.Options{
			PerNode: c.perNode, NodeSize: func(string, string) runtable.NodeSize {
				return runtable.NodeSize{Cores: 72, Threads: c.node == withThreads}
			},
		})
		o.Defaults["machine_type"] = c.node
		table := runtable.New(strings.NewReader(c.column+",runtime_s\n"+strings.ReplaceAll(c.counts, " ", ",60\n")+",60\n"), o)
		report, err := ingest.Collect(t.Context(), table)
		if c.isRefused {
			if !errors.Is(err, runtable.ErrAmbiguous) || !strings.Contains(err.Error(), "--per-node 36") {
				t.Errorf("%s: got the error %v", c.name, err)
			}
			continue
		}
		if err != nil || report.Err() != nil {
			t.Fatal(c.name, err, report)
		}
		deriveSizes(t, report.Runs, o)
		asks := strings.Contains(strings.Join(table.Notes(), "\n"), "--per-node 36")
		got, doubt := strings.ReplaceAll(sizesOf(report.Runs), c.node, "m"), report.Runs[0].Doubts.Key()
		if got != c.want || doubt != "" || asks {
			t.Errorf("%s: %s, want %s; doubt %q; notes %q", c.name, got, c.want, doubt, table.Notes())
		}
	}
}
