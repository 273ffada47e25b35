package runtable

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/allocation"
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
	// uses has what the steps of each job with some show of it.
	uses map[int]stepsUse
}

// stepsUse has the results of [stepEndings.peakOfJob] and [stepEndings.tasksOfJob].
type stepsUse struct {
	peakBytes float64
	tasks     int
}

// withStepEndings returns the rows of a table, which are unchanged unless they are from sacct.
func (t *Table) withStepEndings(p *plan, source *sample) *sample {
	stateAt, hasOutcome := p.at["outcome"]
	mayListSteps := p.jobIDAt() != absent && isSacctHeader(t.file.header())
	stepsDecideOutcome := hasOutcome && !t.isDismissed(stepsExitKey)
	if !mayListSteps || !stepsDecideOutcome {
		return source
	}
	t.steps = stepEndings{source: source.next, plan: p, idAt: p.jobIDAt(), stateAt: stateAt, endings: map[int]model.StepEnding{}, uses: map[int]stepsUse{}}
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
	if isStep {
		return
	}
	var steps, launched [][]string
	for size := 0; size < maxBytes; {
		row := s.read()
		s.ahead = append(s.ahead, row)
		size += row.bytes()
		step, isItsStep := strings.CutPrefix(value(row.record, s.idAt), id+".")
		if !isItsStep {
			break
		}
		steps = append(steps, row.record)
		// The step extern holds what others have started on the job's nodes, so it can only explain a failure.
		isExternOfCompletedJob := step == "extern" && own == "COMPLETED"
		switch {
		case !isWord(step):
			launched = append(launched, row.record)
		case !isExternOfCompletedJob:
			rank = max(rank, slices.Index(endingsByPrecedence, value(row.record, s.stateAt)))
		}
	}
	if len(steps) > 0 {
		s.uses[job.place] = stepsUse{s.peakOfJob(steps, launched), s.tasksOfJob(launched)}
	}
	if !mayTakeEnding {
		return
	}
	ending, launchedRank := s.endingOfLaunched(job.record, launched)
	state := endingsByPrecedence[max(rank, launchedRank)]
	if state != "COMPLETED" {
		ending = 0
	}
	if state != own {
		job.record[s.stateAt], ending = state, model.StepFailed
		s.changed++
	}
	if ending != 0 {
		s.endings[job.place] = ending
	}
}

// endingOfLaunched returns what a job's killed steps show, and the highest position in [endingsByPrecedence] that
// its steps give it. A monitor or a server gives it none.
func (s *stepEndings) endingOfLaunched(job []string, launched [][]string) (ending model.StepEnding, rank int) {
	if !slices.ContainsFunc(launched, func(record []string) bool { return value(record, s.stateAt) != "COMPLETED" }) {
		return 0, 0
	}
	var killed []allocation.Step
	var completed []allocation.Span
	for _, record := range launched {
		switch step := s.stepOf(record); {
		case step.State == "COMPLETED":
			completed = append(completed, step.Span)
		case step.WasKilled() && step.State != "OUT_OF_MEMORY":
			killed = append(killed, step)
		default:
			rank = max(rank, slices.Index(endingsByPrecedence, step.State))
		}
	}
	whole := s.spanOf(job)
	for _, step := range killed {
		switch allocation.JudgeKill(step, whole, completed) {
		case allocation.KilledHelper:
			ending = cmp.Or(ending, model.StepExcused)
		case allocation.KilledEither:
			ending = model.StepSignalled
		case allocation.KilledProgram:
			rank = max(rank, slices.Index(endingsByPrecedence, "FAILED"), slices.Index(endingsByPrecedence, step.State))
		}
	}
	return ending, rank
}

func (s *stepEndings) stepOf(record []string) allocation.Step {
	step := allocation.Step{Span: s.spanOf(record), State: value(record, s.stateAt), Signal: allocation.UnknownSignal}
	if at, hasExitCodes := s.plan.raw["exitcode"]; hasExitCodes {
		step.Signal = allocation.SignalOf(step.State, value(record, at))
	}
	return step
}

// spanOf returns the runtime and the end of a job or a step.
func (s *stepEndings) spanOf(record []string) (span allocation.Span) {
	p := s.plan
	start, _ := p.start(plainName(p.get(record, "start")))
	span.Seconds, _ = p.runtime(record, start, model.OK)
	if cell := value(record, p.endAt); !units.IsNull(cell) {
		span.End, _ = p.start(cell)
	} else if !start.IsZero() {
		span.End = start.Add(time.Duration(span.Seconds * float64(time.Second)))
	}
	return span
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
