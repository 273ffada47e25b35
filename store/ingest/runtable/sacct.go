package runtable

import (
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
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
// CANCELLED is missing, because that is also how a script's servers and monitors end.
var endingsByPrecedence = []string{"COMPLETED", "FAILED", "TIMEOUT", "OUT_OF_MEMORY"}

// stepEndings reads the rows of sacct, and gives each job the ending of the steps that follow it. Slurm marks only the
// step that it has killed, so the job's own row says FAILED, or COMPLETED if the script went on.
type stepEndings struct {
	source        func() ([]string, int, error)
	idAt, stateAt int
	// ahead has the steps of the latest job, and then the row after them.
	ahead []sampledRow
	// ownStates has the state of each job that has been given another, by its place.
	ownStates map[int]string
}

// withStepEndings returns the rows of a table, which are unchanged unless they are from sacct.
func (t *Table) withStepEndings(p *plan, source *sample) *sample {
	stateAt, hasOutcome := p.at["outcome"]
	mayListSteps := p.jobIDAt() != absent && isSacctHeader(t.file.header())
	stepsDecideOutcome := hasOutcome && !t.isDismissed(stepsExitKey)
	if !mayListSteps || !stepsDecideOutcome {
		return source
	}
	t.steps = stepEndings{source: source.next, idAt: p.jobIDAt(), stateAt: stateAt, ownStates: map[int]string{}}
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
	}
	if state := endingsByPrecedence[rank]; state != own {
		job.record[s.stateAt], s.ownStates[job.place] = state, own
	}
}

// showsFailedStep reads DerivedExitCode, which [plan.outcome] does not yet know while the table's series are sought.
func (p *plan) showsFailedStep(record []string) bool {
	at, has := p.raw[stepsExitKey]
	return has && stepFailure.MatchString(value(record, at))
}

// reportOwnState passes on the outcome that a valid row has without its steps, under which an earlier import may have stored it.
func (t *Table) reportOwnState(p *plan, record []string, place int, run model.Run) {
	own, wasChanged := t.steps.ownStates[place]
	if !wasChanged || t.opts.OnDoubt == nil {
		return
	}
	record = slices.Clone(record)
	record[t.steps.stateAt] = own
	if other, err := p.outcome(record); err == nil && other != run.Outcome {
		t.opts.OnDoubt(Doubt{Column: "state", Basis: Chosen, Run: run, Other: other})
	}
}

func (t *Table) noteStepEndings() {
	if jobs := len(t.steps.ownStates); jobs > 0 {
		t.note("using the state of an unsuccessful step for %s; if the script recovers from such steps, export only its jobs with sacct --allocations", english.Plural(jobs, "job", ""))
	}
}
