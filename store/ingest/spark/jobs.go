package spark

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// job is one that runs.
type job struct {
	query  int
	stages []int
	// unneeded reports that its query ended without waiting for it.
	// querySucceeded reports that the log also confirms the query's success (from Spark 3.4).
	unneeded, querySucceeded bool
	// planned are those that have not run, where they are asked for.
	planned []plannedStage
}

// jobs that run, and the counts of those that ended.
type jobs struct {
	running       map[int64]*job
	total, failed int
	lastStarted   int64
	// nextID is one above the highest ID that has started.
	nextID     int64
	lastFailed bool // of the needed job that ended last
	lastQuery  int  // of that job
	failure    string
	// byQuery lists the running jobs of queries that have not ended.
	byQuery map[int]map[*job]bool
	held    int // stages of running jobs
	// resolved names, for a stage of a running job that may be skipped, the stage that
	// wrote its shuffle in an earlier job.
	resolved map[int]int
}

func (j *jobs) init() {
	j.running, j.resolved = make(map[int64]*job), make(map[int]int)
	j.byQuery = make(map[int]map[*job]bool)
	j.lastStarted, j.lastQuery = -1, -1
}

// jobStart takes note of which stages a job has and, where a stage's output exists
// already, of the stage that wrote it. Spark numbers the stages of each job anew and
// skips those whose shuffle exists; under adaptive execution each shuffle is a job of
// its own, so that nearly all parents are such numbers. A stage is recognised by its
// last RDD, which has the highest id of those in its info and is the same in all jobs.
func (p *Parser) jobStart(text []byte) error {
	var e jobStart
	if err := decode(text, &e); err != nil {
		return err
	}
	p.worked(e.Time)
	p.program.streaming = p.program.streaming || e.Properties.Stream != "" || e.Properties.Batch != ""
	p.jobs.total++
	p.jobs.lastStarted = e.ID
	p.jobs.nextID = max(p.jobs.nextID, min(e.ID, math.MaxInt32-1)+1)
	if len(p.jobs.running) >= maxJobs || p.jobs.held+len(e.Stages) > maxJobStages {
		p.note("too many concurrent jobs; some are not tracked")
		return nil
	}
	j := &job{query: queryOf(e.Properties.Query)}
	for i := range e.Stages {
		info := &e.Stages[i]
		id, ok := stageNumber(info.ID)
		if !ok {
			continue
		}
		j.stages = append(j.stages, id)
		if j.query >= 0 {
			p.stages.queries[id] = j.query
		}
		if p.stages.executed(id) {
			continue
		}
		if wrote, ok := p.stages.writer(info); ok {
			p.jobs.resolved[id] = wrote
		} else {
			p.plan(j, id, info)
		}
	}
	if again := p.jobs.running[e.ID]; again != nil {
		p.jobs.release(again)
	}
	if p.jobs.byQuery[j.query] == nil {
		p.jobs.byQuery[j.query] = make(map[*job]bool)
	}
	p.jobs.byQuery[j.query][j] = true
	p.jobs.running[e.ID] = j
	p.jobs.held += len(j.stages)
	return nil
}

func (p *Parser) jobEnd(text []byte) error {
	var e jobEnd
	if err := decode(text, &e); err != nil {
		return err
	}
	p.worked(e.Time)
	failed := e.Result.Result != "JobSucceeded"
	if failed {
		p.jobs.failed++
		p.jobs.failure = cmp.Or(failureCause(e.Result.Exception.Message), p.jobs.failure)
	}
	j := p.jobs.running[e.ID]
	switch message := strings.ToLower(e.Result.Exception.Message); {
	case strings.Contains(message, "cancelled") && strings.Contains(message, "adaptive query execution"):
	case j == nil:
		p.jobs.lastFailed, p.jobs.lastQuery = failed, -1
		// A failing job wakes its query before its own end is logged, so it can look unneeded.
	case !j.unneeded, failed && !j.querySucceeded && !strings.Contains(message, "sparkcontext was shut down"):
		p.jobs.lastFailed, p.jobs.lastQuery = failed, j.query
	}
	if j != nil {
		for _, id := range j.stages {
			delete(p.jobs.resolved, id)
			delete(p.stages.queries, id)
		}
		p.jobs.release(j)
		delete(p.jobs.running, e.ID)
	}
	return nil
}

// missingJobs counts the jobs whose end is lost, and the gaps in the jobs' IDs, which start at 0. Before Spark 3,
// a job without tasks left a gap too, and so do the jobs that a failing application submits while it shuts down.
func (p *Parser) missingJobs() (missing int) {
	if p.exitCode != 0 || p.lastStepFailed() {
		return 0
	}
	for _, j := range p.jobs.running {
		if p.ended && p.hasCompleted(j) {
			missing++
		}
	}
	if model.MajorVersion(p.sparkVersion()) >= 3 {
		missing += max(0, int(p.jobs.nextID)-p.jobs.total)
	}
	return missing
}

// hasCompleted reports that the latest attempt of a job's final stage, which has the highest ID, succeeded.
// Spark logs the job's end right after that.
func (p *Parser) hasCompleted(j *job) bool {
	if len(j.stages) == 0 {
		return false
	}
	final, completed := slices.Max(j.stages), false
	for attempt := 0; p.stages.at[[2]int{final, attempt}] != nil; attempt++ {
		completed = p.stages.at[[2]int{final, attempt}].Outcome == model.OK
	}
	return completed
}

// queryOf returns the number of a SQL execution; -1 is none.
func queryOf(s string) int {
	n, err := strconv.ParseInt(s, 10, 32)
	if err != nil || n < 0 {
		return -1
	}
	return int(n)
}

func (j *jobs) release(ended *job) {
	j.held -= len(ended.stages)
	if delete(j.byQuery[ended.query], ended); len(j.byQuery[ended.query]) == 0 {
		delete(j.byQuery, ended.query)
	}
}

// queryEnded discounts the jobs that a query did not need. Adaptive execution abandons or
// cancels jobs when it changes the plan, for example for a join with an empty side.
func (j *jobs) queryEnded(query int, succeeded bool) {
	for running := range j.byQuery[query] {
		running.unneeded, running.querySucceeded = true, succeeded
	}
	delete(j.byQuery, query)
	if succeeded && j.lastQuery == query {
		j.lastFailed = false
	}
}

// jobInterrupted reports that the last job is still running and needed.
func (p *Parser) jobInterrupted() bool {
	last := p.jobs.running[p.jobs.lastStarted]
	return last != nil && !last.unneeded && !p.hasCompleted(last)
}
