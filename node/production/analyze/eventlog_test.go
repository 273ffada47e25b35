package analyze

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

// eventLog describes an application whose events are written out and parsed. Its executors have
// four cores, and all stay from start to end.
type eventLog struct {
	name, version string
	executors     int
	// conf and inCode are properties without "spark.", as "key=value" separated by spaces.
	conf, inCode string
	stages       []loggedStage
	tailSeconds  float64
	// intercept sees each event first, and may change it, write others or drop it by returning false.
	intercept func(w *logWriter, event string, fields object) bool
}

// loggedStage is a job of one stage. Sizes are totals in GiB.
type loggedStage struct {
	tasks          int
	seconds, pause float64
	// The first slow tasks take slowSeconds. If slowShare is set, they read that share of the data and do all the spilling.
	slow                      int
	slowSeconds, slowShare    float64
	input, read, write, spill float64
	// plan makes the stage a query with this operator. operators are the scopes of its RDDs, all named rdd.
	plan, rdd string
	operators []string
	cached    bool
}

type object = map[string]any

func properties(pairs string) map[string]string {
	out := map[string]string{}
	for pair := range strings.FieldsSeq(pairs) {
		key, value, _ := strings.Cut(pair, "=")
		out["spark."+key] = value
	}
	return out
}

// logWriter feeds events to a parser. now is in ms.
type logWriter struct {
	t         *testing.T
	parser    *spark.Parser
	now       int64
	intercept func(w *logWriter, event string, fields object) bool
	text      []byte
}

func (w *logWriter) emit(event string, fields object) {
	if w.intercept == nil || w.intercept(w, event, fields) {
		w.write(event, fields)
	}
}

func (w *logWriter) write(event string, fields object) {
	rest, err := json.Marshal(fields)
	must(w.t, err)
	line := fmt.Appendf(nil, `{"Event":"SparkListener%s",%s`, event, rest[1:])
	w.parser.Line(line)
	w.text = append(append(w.text, line...), '\n')
}

func (l eventLog) execution(t *testing.T, day int) *model.Execution {
	t.Helper()
	e, err := l.written(t, day).parser.Execution()
	must(t, err)
	return e
}

func (l eventLog) written(t *testing.T, day int) *logWriter {
	t.Helper()
	w := &logWriter{t: t, parser: spark.NewParser(), now: firstDay.AddDate(0, 0, day).UnixMilli(), intercept: l.intercept}
	settings := properties("master=yarn executor.cores=4 executor.memory=8g")
	maps.Copy(settings, properties(l.conf))
	w.emit("LogStart", object{"Spark Version": cmp.Or(l.version, "3.5.3")})
	w.emit("EnvironmentUpdate", object{"Spark Properties": settings})
	w.emit("ApplicationStart", object{"App Name": cmp.Or(l.name, "orders"), "App ID": fmt.Sprint("application_", day), "Timestamp": w.now})
	for x := range l.executors {
		w.emit("ExecutorAdded", object{"Timestamp": w.now, "Executor ID": fmt.Sprint(x), "Executor Info": object{"Host": fmt.Sprint("worker-", x), "Total Cores": 4}})
	}
	for id, s := range l.stages {
		w.now += int64(1000 * s.pause)
		w.job(l, id, s)
	}
	w.emit("ApplicationEnd", object{"Timestamp": w.now + int64(1000*l.tailSeconds)})
	return w
}

func (w *logWriter) job(l eventLog, id int, s loggedStage) {
	var rdds []object
	for i, name := range append(slices.Clone(s.operators), "map") {
		rdds = append(rdds, object{"RDD ID": 10*id + i, "Name": s.rdd, "Scope": fmt.Sprintf(`{"name":%q}`, name),
			"Number of Partitions": s.tasks, "Storage Level": object{"Use Memory": s.cached}})
	}
	info := object{"Stage ID": id, "Stage Name": "save at job.py:10", "Number of Tasks": s.tasks, "RDD Info": rdds, "Submission Time": w.now}
	if s.read > 0 {
		info["Parent IDs"] = []int{id - 1}
	}
	query := object{}
	if s.plan != "" {
		query["spark.sql.execution.id"] = fmt.Sprint(id)
		w.emit("SQLExecutionStart", object{"executionId": id, "time": w.now, "modifiedConfigs": properties(l.inCode),
			"sparkPlanInfo": json.RawMessage(fmt.Sprintf(`{"nodeName":%q,"simpleString":%q}`, strings.Fields(s.plan)[0], s.plan))})
	}
	w.emit("JobStart", object{"Job ID": id, "Submission Time": w.now, "Stage Infos": []object{info}, "Properties": query})
	w.emit("StageSubmitted", object{"Stage Info": info, "Properties": query})
	w.tasks(l.executors, id, s)
	info["Completion Time"] = w.now
	w.emit("StageCompleted", object{"Stage Info": info})
	w.emit("JobEnd", object{"Job ID": id, "Completion Time": w.now, "Job Result": object{"Result": "JobSucceeded"}})
	if s.plan != "" {
		w.emit("SQLExecutionEnd", object{"executionId": id, "time": w.now})
	}
}

// tasks gives each task the first free slot, and moves the time to the end of the last one.
func (w *logWriter) tasks(executors, id int, s loggedStage) {
	free := slices.Repeat([]int64{w.now}, 4*executors)
	for i := range s.tasks {
		seconds, share := s.seconds, 1/float64(s.tasks)
		spilled := share
		if i < s.slow {
			seconds = s.slowSeconds
		}
		if s.slowShare > 0 && i < s.slow {
			share, spilled = s.slowShare/float64(s.slow), 1/float64(s.slow)
		} else if s.slowShare > 0 {
			share, spilled = (1-s.slowShare)/float64(s.tasks-s.slow), 0
		}
		slot := slices.Index(free, slices.Min(free))
		launch := free[slot]
		free[slot] += int64(1000 * seconds)
		w.emit("TaskEnd", object{"Stage ID": id, "Task End Reason": object{"Reason": "Success"},
			"Task Info": object{"Index": i, "Launch Time": launch, "Finish Time": free[slot], "Executor ID": fmt.Sprint(slot % executors), "Host": fmt.Sprint("worker-", slot%executors)},
			"Task Metrics": object{
				"Disk Bytes Spilled": int64(s.spill * gib * spilled), "Memory Bytes Spilled": int64(3 * s.spill * gib * spilled),
				"Input Metrics":         object{"Bytes Read": int64(s.input * gib * share)},
				"Shuffle Read Metrics":  object{"Remote Bytes Read": int64(s.read * gib * share)},
				"Shuffle Write Metrics": object{"Shuffle Bytes Written": int64(s.write * gib / float64(s.tasks))},
			}})
	}
	w.now = slices.Max(append(free, w.now))
}

func (l eventLog) analysis(t *testing.T) *karasuv1.JobAnalysis {
	t.Helper()
	return analyzeExecution(t, l.execution(t, 0))
}

// analyzeExecution analyzes the executions of one job.
func analyzeExecution(t *testing.T, executions ...*model.Execution) *karasuv1.JobAnalysis {
	t.Helper()
	o, runs, job := LogOptions{Rules: naming.Automatic(), Catalog: catalog.Builtin()}, inMemory{}, ""
	for _, e := range executions {
		r, err := o.name(e)
		must(t, err)
		job = r.Workload.Job
		runs[job] = append(runs[job], &history.Run{Run: r, Log: sparklog.Examine(e)})
	}
	j, err := newService(runs, o.Catalog, nil).Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: job})
	must(t, err)
	return j
}

func analyzeFile(t *testing.T, path string) *karasuv1.JobAnalysis {
	t.Helper()
	for l, err := range spark.FindPath(t.Context(), path) {
		must(t, err)
		e, err := l.Read(t.Context(), spark.Options{})
		must(t, err)
		return analyzeExecution(t, e)
	}
	t.Fatalf("%s is no event log", path)
	return nil
}
