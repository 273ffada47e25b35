package runs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type runsShowCmd struct {
	ID     string `arg:"" name:"id" help:"ID of a run or an unmatched application, or its first 8 digits." placeholder:"ID"`
	Stages bool   `help:"Include the stages."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (runsShowCmd) Help() string {
	return `Examples:

  karasu runs show 3f9a1c20
  karasu runs show 3f9a1c20 --stages`
}

// Run prints a run and the application that it was.
func (c runsShowCmd) Run(a *cmdutil.App) error {
	runs, errRun := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Id: c.ID})
	if errRun != nil && connect.CodeOf(errRun) != connect.CodeNotFound {
		return errRun
	}
	execution, err := cmdutil.Call(a, cmdutil.Daemon.GetExecution, &karasuv1.GetExecutionRequest{RunId: c.ID})
	if err != nil && connect.CodeOf(err) != connect.CodeNotFound {
		return err
	}
	if errRun != nil && err != nil {
		return errRun
	}
	var run *karasuv1.Run
	if errRun == nil {
		run = runs.GetRuns()[0]
	}
	var e *karasuv1.Execution
	if err == nil {
		e = execution.GetExecution()
	}
	if c.JSON {
		return c.json(a, run, e)
	}
	return a.Print(func(w *bytes.Buffer) { c.human(w, run, e) })
}

func (c runsShowCmd) json(a *cmdutil.App, run *karasuv1.Run, e *karasuv1.Execution) error {
	options := protojson.MarshalOptions{UseProtoNames: true, EmitUnpopulated: true}
	out := map[string]any{"run": nil, "execution": nil}
	var err1, err2 error
	if run != nil {
		var raw []byte
		raw, err1 = options.Marshal(run)
		out["run"] = json.RawMessage(raw)
	}
	if e != nil {
		var raw []byte
		raw, err2 = options.Marshal(e)
		out["execution"] = json.RawMessage(raw)
	}
	if err := errors.Join(err1, err2); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return cmdutil.WriteJSON(a.Stdout, out)
}

func (c runsShowCmd) human(w *bytes.Buffer, run *karasuv1.Run, e *karasuv1.Execution) {
	line := func(name, value string) {
		if value != "" && value != report.Unknown {
			fmt.Fprintf(w, "%-14s  %s\n", name, report.Clean(value))
		}
	}
	if run != nil {
		line("run", run.GetId())
		line("job", run.GetWorkload().GetJob())
		line("topic", report.Title(run.GetWorkload()))
		line("dataset", run.GetWorkload().GetDataset())
		line("arguments", arguments(run.GetWorkload()))
		line("size", report.Configuration(run.GetConfiguration()))
		line("start", startOf(run))
		line("runtime", report.Seconds(run.GetRuntimeSeconds()))
		if seconds := run.GetUse().GetCpuSeconds(); seconds > 0 {
			line("CPU time", report.Seconds(seconds))
		}
		if peak := run.GetUse().GetPeakBytes(); peak > 0 {
			line("peak memory", report.Memory(peak))
		}
		line("outcome", report.Outcome(run.GetOutcome()))
		line("input", report.Size(run.GetWorkload().GetInputBytes()))
		line("utilisation", report.Metrics(run.GetMetrics()))
	}
	if e == nil {
		return
	}
	if run != nil {
		fmt.Fprintln(w)
	} else {
		line("run", "none; see karasu jobs --unmatched")
	}
	line("origin", e.GetOrigin())
	line("application", e.GetName())
	line("version", strings.TrimSpace(e.GetFramework()+" "+e.GetVersion()))
	line("user", e.GetUser())
	line("queue", e.GetQueue())
	line("main class", e.GetMainClass())
	line("queries", e.GetQuerySignature())
	if run == nil {
		line("start", startOf(&karasuv1.Run{StartUnixMillis: e.GetStartUnixMillis()}))
		line("runtime", report.Seconds((e.GetEndUnixMillis()-e.GetStartUnixMillis())/1000))
		line("outcome", e.GetOutcome())
	}
	if e.GetEndEstimated() {
		line("end", "estimated: the log has no end time")
	}
	cl := e.GetCluster()
	line("cluster", strings.TrimSpace(cl.GetManager()+" "+cl.GetPlatform()))
	line("executors", fmt.Sprintf("%d at peak on %s, %s and %s each", cl.GetMaxExecutors(), report.Counted(cl.GetHosts(), "host"),
		report.Counted(cl.GetExecutorCores(), "core"), report.Size(cl.GetExecutorMemoryBytes())))
	t := e.GetTasks()
	line("tasks", fmt.Sprintf("%d, %d failed, %d killed; %s in total, %s in garbage collection", t.GetCount(), t.GetFailed(), t.GetKilled(),
		report.Seconds(t.GetSeconds()), report.Percent(report.Fraction(t.GetGcSeconds(), t.GetRunSeconds()))))
	line("shuffle", fmt.Sprintf("%s written, %s read", report.Amount(t.GetShuffleWriteBytes()), report.Amount(t.GetShuffleReadBytes())))
	line("spilled", report.Size(t.GetSpillDiskBytes()))
	q := e.GetQuality()
	if q.GetCut() {
		line("log", "truncated")
	}
	for _, n := range q.GetNotes() {
		line("note", n)
	}
	for _, k := range slices.Sorted(maps.Keys(e.GetProperties())) {
		line("setting", k+" = "+e.GetProperties()[k])
	}
	line("stages", fmt.Sprint(len(e.GetGraph().GetStages())))
	if c.Stages {
		printStages(w, e.GetGraph())
	}
}

func printStages(w *bytes.Buffer, g *karasuv1.StageGraph) {
	fmt.Fprintln(w)
	t := report.NewTable(">STAGE", "NAME", "PARENTS", ">TASKS", ">START", ">RUNTIME", ">INPUT", ">READ", ">WRITTEN", ">OUTPUT", "OUTCOME")
	for _, s := range g.GetStages() {
		name := ""
		if i := int(s.GetName()); i > 0 && i <= len(g.GetTexts()) {
			name = g.GetTexts()[i-1]
		}
		id := fmt.Sprint(s.GetId())
		if s.GetAttempt() > 0 {
			id = fmt.Sprintf("%d.%d", s.GetId(), s.GetAttempt())
		}
		t.Add(id, report.Dash(name), report.Dash(strings.Trim(fmt.Sprint(s.GetParents()), "[]")), fmt.Sprintf("%d/%d", s.GetFinished(), s.GetTasks()),
			report.Seconds(s.GetStartSeconds()), report.Seconds(s.GetEndSeconds()-s.GetStartSeconds()), report.Size(s.GetInputBytes()), report.Size(s.GetShuffleReadBytes()),
			report.Size(s.GetShuffleWriteBytes()), report.Size(s.GetOutputBytes()), report.Dash(s.GetOutcome()))
	}
	t.Print(w, "No stages are stored.")
}

// arguments prints name=value pairs.
func arguments(w *karasuv1.Workload) string {
	var out []string
	for _, a := range w.GetArguments() {
		value := a.GetText()
		if value == "" {
			value = fmt.Sprintf("%g", a.GetNumber())
		}
		out = append(out, a.GetName()+"="+value)
	}
	return strings.Join(out, ", ")
}
