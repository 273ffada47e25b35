package runtable

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

// isSacctHeader recognises a dump of sacct by its columns, even if it lacks a size or is from sacct --json.
func isSacctHeader(names []string) bool {
	isOnlyOfSlurm := func(name string) bool {
		return isSacctColumn(name) || strings.HasPrefix(lower(name), "meta.slurm.") || lower(name) == "allocation_nodes"
	}
	hasItsSpelling := slices.Contains(names, "JobID") && slices.ContainsFunc(names, func(name string) bool {
		return slices.Contains([]string{"Elapsed", "ExitCode", "MaxRSS", "ReqTRES"}, name)
	})
	return hasItsSpelling || slices.ContainsFunc(names, isOnlyOfSlurm)
}

// endingsByPrecedence are the states that a job takes from its steps. A later one explains an earlier one.
var endingsByPrecedence = []string{"COMPLETED", "FAILED", "TIMEOUT", "OUT_OF_MEMORY"}

// stepEndings reads the rows of sacct, and gives each job the ending of the steps that follow it. Slurm marks only the
// step that it has killed, so the job's own row says FAILED, or COMPLETED if the script went on.
type stepEndings struct {
	source        func() ([]string, int, error)
	plan          *plan
	idAt, stateAt int
	// ahead has the steps of the latest job, and then the row after them.
	ahead []sampledRow
	// endings has what the steps show of each job that has an unsuccessful one, by its place. changed counts the new states.
	endings map[int]model.StepEnding
	changed int
}

// withStepEndings returns the rows of a table, which are unchanged unless they are from sacct.
func (t *Table) withStepEndings(p *plan, source *sample) *sample {
	stateAt, hasOutcome := p.at["outcome"]
	mayListSteps := p.jobIDAt() != absent && isSacctHeader(t.file.header())
	stepsDecideOutcome := hasOutcome && !t.isDismissed(stepsExitKey)
	if !mayListSteps || !stepsDecideOutcome {
		return source
	}
	t.steps = stepEndings{source: source.next, plan: p, idAt: p.jobIDAt(), stateAt: stateAt, endings: map[int]model.StepEnding{}}
	return readSample(t.steps.next, len(source.rows))
}

func (s *stepEndings) read() sampledRow {
	record, place, err := s.source()
	return sampledRow{slices.Clone(record), place, err}
}

func (s *stepEndings) next() ([]string, int, error) {
	if len(s.ahead) == 0 {
		s.ahead = append(s.ahead, s.read())
	}
	row := s.ahead[0]
	s.ahead = s.ahead[1:]
	if mayBeJob := len(s.ahead) == 0 && row.err == nil; mayBeJob {
		s.readStepsOf(row)
	}
	return row.record, row.place, row.err
}

// readStepsOf reads up to the next job, and changes the state in the job's record.
func (s *stepEndings) readStepsOf(job sampledRow) {
	const maxBytes = 64 << 20 // ample for the 40,000 steps that Slurm allows by default
	id, own := value(job.record, s.idAt), value(job.record, s.stateAt)
	rank := slices.Index(endingsByPrecedence, own)
	isStep, mayTakeEnding := strings.Contains(id, "."), rank >= 0
	if isStep || !mayTakeEnding {
		return
	}
	var launched [][]string
	for size := 0; size < maxBytes; {
		row := s.read()
		s.ahead = append(s.ahead, row)
		size += row.bytes()
		step, isItsStep := strings.CutPrefix(value(row.record, s.idAt), id+".")
		if !isItsStep {
			break
		}
		// The step extern holds what others have started on the job's nodes, so it can only explain a failure.
		isExternOfCompletedJob := step == "extern" && own == "COMPLETED"
		if !isExternOfCompletedJob {
			rank = max(rank, slices.Index(endingsByPrecedence, value(row.record, s.stateAt)))
		}
		if !isWord(step) {
			launched = append(launched, row.record)
		}
	}
	state, ending := endingsByPrecedence[rank], model.StepEnding(0)
	if state == "COMPLETED" {
		ending = s.endingOfKilled(job.record, launched)
	}
	if ending == model.StepFailed {
		state = "FAILED"
	}
	if state != own {
		job.record[s.stateAt], ending = state, model.StepFailed
		s.changed++
	}
	if ending != 0 {
		s.endings[job.place] = ending
	}
}

// endingOfKilled judges the cancelled steps of a completed job, as a study does with a trial. Such a step was the program,
// unless it was a server, which runs until its job ends, or a monitor, which is stopped once the program has completed.
func (s *stepEndings) endingOfKilled(job []string, launched [][]string) (ending model.StepEnding) {
	if !slices.ContainsFunc(launched, func(step []string) bool { return strings.HasPrefix(value(step, s.stateAt), "CANCELLED") }) {
		return 0
	}
	jobSeconds, jobEnd := s.timesOf(job)
	isLong := func(step []string) bool {
		seconds, _ := s.timesOf(step)
		return 2*seconds > jobSeconds
	}
	programCompleted := slices.ContainsFunc(launched, func(step []string) bool { return value(step, s.stateAt) == "COMPLETED" && isLong(step) })
	exitAt, hasExitCodes := s.plan.raw["exitcode"]
	for _, step := range launched {
		state := value(step, s.stateAt)
		if !strings.HasPrefix(state, "CANCELLED") {
			continue
		}
		signal := ""
		if hasExitCodes {
			_, signal, _ = strings.Cut(value(step, exitAt), ":")
		}
		seconds, end := s.timesOf(step)
		knowsEnds := !end.IsZero() && !jobEnd.IsZero()
		// The times are whole seconds, so a step that ends with its job may be recorded one earlier.
		endedWithJob := knowsEnds && jobEnd.Sub(end) <= time.Second
		outlastedJob := knowsEnds && end.After(jobEnd) || seconds > jobSeconds
		wasServer := strings.HasPrefix(state, "CANCELLED by") || outlastedJob || signal == terminated && endedWithJob
		wasMonitor := programCompleted && isLong(step) && slices.Contains([]string{"", "2", "9", terminated}, signal)
		lacksEvidence := !hasExitCodes && (endedWithJob || !knowsEnds) || signal == terminated && !knowsEnds
		switch {
		case wasServer, wasMonitor:
			ending = cmp.Or(ending, model.StepExcused)
		case lacksEvidence:
			ending = model.StepSignalled
		default:
			return model.StepFailed
		}
	}
	return ending
}

// terminated is SIGTERM, with which Slurm ends the steps that outlast their script.
const terminated = "15"

// timesOf returns the runtime and the end of a job or a step. Each is zero if it is unknown.
func (s *stepEndings) timesOf(record []string) (seconds float64, end time.Time) {
	p := s.plan
	start, _ := p.start(plainName(p.get(record, "start")))
	seconds, _ = p.runtime(record, start, model.OK)
	if cell := value(record, p.endAt); !units.IsNull(cell) {
		end, _ = p.start(cell)
	} else if !start.IsZero() {
		end = start.Add(time.Duration(seconds * float64(time.Second)))
	}
	return seconds, end
}

// isSignalled reports whether an exit code such as 0:9 has a signal.
func isSignalled(exitCode string) bool {
	_, signal, _ := strings.Cut(exitCode, ":")
	return signal != "" && signal != "0"
}

// showsFailedStep reads DerivedExitCode, which [plan.outcome] does not yet know while the table's series are sought.
func (p *plan) showsFailedStep(record []string) bool {
	at, has := p.raw[stepsExitKey]
	return has && stepFailure.MatchString(value(record, at))
}

func (t *Table) noteStepEndings() {
	if jobs := t.steps.changed; jobs > 0 {
		t.note("using the state of an unsuccessful step for %s; if the script recovers from such steps, export only its jobs with sacct --allocations", english.Plural(jobs, "job", ""))
	}
}
