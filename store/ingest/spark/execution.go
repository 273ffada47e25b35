package spark

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
)

// Reasons for which a log makes no execution.
var (
	// ErrNoEvents says that there is no event: the file is something else, or empty.
	ErrNoEvents = errors.New("contains no Spark event: it is empty or not an event log")
	// ErrHeadless says that there is only a later part of a log.
	ErrHeadless = errors.New("starts in the middle of an application: import it together with the parts before it")
	// ErrNoStart says that it holds neither the start of an application nor anything
	// that it ran. A log that was just begun is such.
	ErrNoStart = errors.New("contains no application start event and no work: it is truncated, or the application has just started")
)

// Execution returns what is known so far. It may be called between lines, and lines
// may follow.
func (p *Parser) Execution() (*model.Execution, error) {
	switch {
	case p.Empty():
		return nil, ErrNoEvents
	case p.headless():
		return nil, ErrHeadless
	case p.app.Time == 0 && p.lastWork == 0:
		return nil, ErrNoStart
	}
	notes := maps.Clone(p.notes)
	start := p.start(notes)
	end, estimated := p.end(start, notes)
	id := p.id()
	attempt := cmp.Or(p.app.Attempt, cleanName(p.env.property("spark.app.attempt.id")))
	e := &model.Execution{
		Origin:    Origin(id, attempt, time.UnixMilli(start)),
		Framework: "spark", Version: p.sparkVersion(),
		ApplicationID: id, Attempt: attempt,
		Name: cmp.Or(p.app.Name, cleanName(p.env.property("spark.app.name"))), User: p.app.User,
		Queue: p.env.queue(), MainClass: p.env.mainClass, QuerySignature: p.queries.hex(),
		Properties: maps.Clone(p.env.properties),
		Start:      time.UnixMilli(start).UTC(), End: time.UnixMilli(end).UTC(), EndEstimated: estimated,
		Jobs: p.jobs.total, FailedJobs: p.jobs.failed,
		Tasks: p.totals.summary(), Tags: maps.Clone(p.env.tags),
		Language: p.program.language(&p.env), Class: p.program.class(), RunsPython: p.program.pythonTasks, Caches: p.program.caches,
		BarrierTasks: p.program.barrierTasks, InitialHeapBytes: p.env.initialHeap,
	}
	if p.ended {
		e.Outcome = p.outcome(e.IsSession())
	}
	e.Executors = p.executorList(start, end, notes)
	e.Cluster = p.cluster(e.Executors)
	p.memoryEvidence(e)
	e.DriverContainerBytes, e.DiskBytes, e.Failure = p.env.driverContainer(), p.env.disk(), p.jobs.failure
	p.describeRequest(e, notes)
	sparkcluster.Correct(e)
	sparkcluster.EndSilent(e, p.silentExecutors(start, end))
	e.Graph = p.graph(start, end, notes)
	if e.Program = p.env.program; !p.program.streaming {
		e.Algorithm = p.stages.algorithm()
	}
	p.measureInput(e)
	e.Metrics = model.Metrics{CPU: p.cpuShares(start, end), Memory: p.totals.memory.shares()}
	e.Quality = p.quality
	if e.Quality.MissingJobs = p.missingJobs(); e.Quality.MissingJobs > 0 {
		notes["the start or end of a job is missing from the log"] = e.Quality.MissingJobs
	}
	if e.LostEvents() {
		notes["the log has lost events; the input size and the use of CPU and memory are unknown"] = 1
		e.InputBytes, e.InputMeasure, e.ReadBytes, e.Metrics = 0, model.InputRead, 0, model.Metrics{}
	}
	e.Quality.Notes = noteList(notes)
	if err := e.Validate(); err != nil {
		return nil, fmt.Errorf("is invalid: %w", err)
	}
	return e, nil
}

// Origin identifies an attempt of an application. Ids of local and standalone runs
// repeat between machines, which the start tells apart.
func Origin(id, attempt string, start time.Time) string {
	short := func(s string, n int) string { return strings.ToValidUTF8(clip(s, n), "") }
	return fmt.Sprintf("spark/%s/%s/%d", short(id, 400), cmp.Or(short(attempt, 80), "1"), start.UnixMilli())
}

// start returns the application's start, and otherwise the time that the driver noted
// or the first of any event.
func (p *Parser) start(notes map[string]int) int64 {
	if p.app.Time != 0 {
		return p.app.Time
	}
	notes["no application start event; using the time of the first event"]++
	if ms, err := strconv.ParseInt(p.env.property("spark.app.startTime"), 10, 64); err == nil && ms >= minTime && ms <= p.first {
		return ms
	}
	return p.first
}

// end returns the application's end, and whether it is estimated for want of a better:
// by the last time of a query, job, stage or task, or else of any event.
func (p *Parser) end(start int64, notes map[string]int) (int64, bool) {
	longest := start + model.MaxRuntime.Milliseconds()
	if p.ended && p.endTime >= start && p.endTime <= longest {
		return p.endTime, false
	}
	if p.ended {
		notes["the application ends before it starts; its end is estimated"]++
	} else {
		notes["no application end event; the end time is estimated"]++
	}
	return min(max(cmp.Or(p.lastWork, p.last), start), longest), true
}

// outcome tells how it ended: by the exit code (from Spark 4.0), and otherwise by
// whether the last job, or the last query, failed. Spark does not write how the
// program itself ended. A session outlives its users' errors, so only its exit code counts.
func (p *Parser) outcome(isSession bool) model.Outcome {
	if p.exitCode != 0 || !isSession && p.lastStepFailed() {
		return model.Failed
	}
	return model.OK
}

// lastStepFailed reports whether the last job or query failed or never ended.
func (p *Parser) lastStepFailed() bool {
	return p.jobs.lastFailed || p.queries.lastFailed || p.jobInterrupted() || p.queries.interrupted()
}

// idleOnDatabricks reports a Databricks application whose jobs and queries have all ended.
// Databricks usually shuts a cluster down without logging the application's end.
func (p *Parser) idleOnDatabricks() bool {
	return p.env.services[databricks] && p.jobs.total > 0 && len(p.jobs.byQuery) == 0 && len(p.queries.open) == 0
}

func (p *Parser) sparkVersion() string { return cmp.Or(p.version, p.classpathVersion) }

func (t *totals) summary() model.TaskTotals {
	s := t.TaskTotals
	s.DurationSeconds, s.GCShare = t.duration.distribution(), t.gc.distribution()
	s.InputBytesPerTask, s.OutputBytesPerTask = t.input.distribution(), t.output.distribution()
	s.ShuffleReadPerTask, s.ShuffleWritePerTask = t.read.distribution(), t.write.distribution()
	s.SpillDiskPerTask, s.PeakExecutionBytesPerTask = t.spill.distribution(), t.peak.distribution()
	return s
}

// cpuShares returns percentiles over time of the CPU time used over the core time that
// executors held. It is unknown where tasks ran Python: Spark measures only the JVM thread.
func (p *Parser) cpuShares(start, end int64) *model.Percentiles {
	if !p.totals.measuresCPU || p.program.pythonTasks {
		return nil
	}
	used := p.totals.cpu // a copy
	used.cover(start, end)
	held := timeline{base: used.base, width: used.width}
	cores := p.env.localCores()
	for _, e := range p.executors.list {
		from, to, n := max(e.added, start), end, e.cores
		if e.gone {
			to = min(e.removed, end)
		}
		if n == 0 && p.local() {
			n = cores
		}
		if n > 0 && to > max(from, held.base) {
			from = max(from, held.base)
			held.spread(from, to, float64(n)*float64(to-from)*millisecond)
		}
	}
	return used.shareOf(&held)
}

func noteList(notes map[string]int) []string {
	var out []string
	for text, n := range notes {
		if n > 1 {
			text = fmt.Sprintf("%s (%d times)", text, n)
		}
		out = append(out, text)
	}
	slices.SortFunc(out, strings.Compare)
	return out[:min(len(out), model.MaxNotes)]
}

// graph returns the stages in the times of the run; nil where there are none.
func (p *Parser) graph(start, end int64, notes map[string]int) *model.StageGraph {
	expected := p.expected(offset(end, start, end))
	if len(p.stages.list)+len(expected) == 0 {
		return nil
	}
	g := &model.StageGraph{Stages: make([]model.Stage, 0, len(p.stages.list))}
	for _, st := range p.stages.list {
		g.Stages = append(g.Stages, st.within(start, end))
	}
	g.Stages = append(g.Stages, expected...)
	slices.SortFunc(g.Stages, func(a, b model.Stage) int { return cmp.Or(a.ID-b.ID, a.Attempt-b.Attempt) })
	if _, err := g.Order(); err != nil {
		notes["cyclic dependencies between stages were ignored"]++
		for i := range g.Stages {
			s := &g.Stages[i]
			s.Parents = slices.DeleteFunc(s.Parents, func(parent int) bool {
				return p.stages.first[parent] >= p.stages.first[s.ID]
			})
		}
	}
	return g
}

// within returns the stage with times relative to the run's. A stage whose end is not
// in the log ended with its last task, or with the run.
func (st *stage) within(start, end int64) model.Stage {
	s := st.Stage
	s.Parents, s.TaskGroups = slices.Clone(st.Parents), slices.Clone(st.TaskGroups)
	if st.uncached != 0 {
		s.CachedUntilSeconds = offset(st.uncached, start, end)
	}
	s.StartSeconds = offset(cmp.Or(st.submitted, st.launch), start, end)
	switch {
	case st.complete != 0:
		s.EndSeconds = offset(st.complete, start, end)
	case st.finish != 0:
		s.EndSeconds, s.EndEstimated = offset(st.finish, start, end), true
	default:
		s.EndSeconds, s.EndEstimated = offset(end, start, end), true
	}
	s.EndSeconds = max(s.EndSeconds, s.StartSeconds)
	s.Tasks = max(s.Tasks, min(s.Finished, math.MaxInt32))
	return s
}
