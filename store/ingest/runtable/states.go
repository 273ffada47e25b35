package runtable

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/delimited"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/store/ingest/internal/guess"
)

// stateColumn is a column of states beside the one that is read as the outcome, if there is one.
type stateColumn struct {
	name string
	at   int
	// overrules is true if a row that it calls unsuccessful is no success. Otherwise the row is only in doubt.
	overrules bool
	// ofSteps is true for [stepsExitKey].
	ofSteps bool
}

// stepsExitKey is the column of sacct with the highest exit code of a job's steps.
const stepsExitKey = "derivedexitcode"

var (
	// runState matches the names that refer to the run itself, as FinalStatus does and notify_status does not.
	runState = lazyregexp.New(`(^|job|run|task|step|(^|spark|yarn)app|application|solver|result|final|exit|(^|job|run|task|step)end|completion|execution|batch|query|dag|pipeline|workflow|slurm|spark|training)(state|status)$`)
	// earlierRun matches the names of columns that describe another run than their row's.
	earlierRun = lazyregexp.New(`^(prev|prior|last|upstream|parent)`)
)

// namesOwnState reports whether a column of states describes the runs, unlike a cluster_state that is always RUNNING.
func namesOwnState(name string, values []string) bool {
	isVerdict := func(v string) bool {
		outcome, err := units.ParseOutcome(v)
		return err == nil && (outcome != model.Failed || strings.Contains(lower(v), "fail"))
	}
	key := delimited.Key(name)
	return runState.MatchString(key) && !earlierRun.MatchString(key) && slices.ContainsFunc(values, isVerdict)
}

// outcome is [model.OK] for a cell that states nothing else. Its error is a *skipError.
func (c stateColumn) outcome(record []string) (model.Outcome, error) {
	cell := value(record, c.at)
	if c.ofSteps && stepFailure.MatchString(cell) {
		return model.Failed, nil
	}
	if how, interrupted := units.ParseInterruption(cell); interrupted {
		return 0, interruptedRow(how)
	}
	outcome, err := units.ParseOutcome(cell)
	switch {
	case errors.Is(err, units.ErrUnfinished):
		return 0, &skipError{reason: "the run has not ended"}
	case err == nil:
		return outcome, nil
	}
	return model.OK, nil
}

// stepOutOfMemory is the exit code that Slurm gives a step which it has killed for memory.
const stepOutOfMemory = "0:125"

// stepFailure matches CODE:SIGNAL for an exit code, a crash or a lack of memory. Other signals also end a script's monitors.
var stepFailure = lazyregexp.New(`^([1-9]\d*:\d+|0:(4|6|7|8|11|125))$`)

func interruptedRow(how units.Interruption) error {
	return &skipError{fmt.Sprintf("the run was %s, which says nothing about its size", how), how}
}

// outcome says how the run of a row ended.
func (p *plan) outcome(record []string) (model.Outcome, error) {
	outcome, err := p.statedOutcome(record)
	for _, c := range p.states {
		if c.overrules && err == nil && outcome == model.OK {
			outcome, err = c.outcome(record)
		}
	}
	return outcome, err
}

func (p *plan) statesLackOfMemory(record []string) bool {
	statesIt := func(c stateColumn) bool {
		cell := value(record, c.at)
		return units.IsOutOfMemory(cell) || c.ofSteps && cell == stepOutOfMemory
	}
	return units.IsOutOfMemory(p.get(record, "outcome")) || p.isResultOutOfMemory(record) || slices.ContainsFunc(p.states, statesIt)
}

// isResultOutOfMemory reports whether a row has a note such as OOM in place of its time or rate.
func (p *plan) isResultOutOfMemory(record []string) bool {
	return guess.IsOutOfMemory(p.resolve(record, "runtime_s", maxExpansion))
}

// doubtedSuccess returns a doubt if a column calls a successful row failed or stopped.
func (p *plan) doubtedSuccess(record []string, outcome model.Outcome) model.Doubt {
	for _, c := range p.states {
		stated, err := c.outcome(record)
		_, wasInterrupted := units.ParseInterruption(value(record, c.at))
		if outcome == model.OK && (wasInterrupted || err == nil && stated != model.OK) {
			return model.DoubtOf(model.DoubtUnsuccessful, c.name)
		}
	}
	return model.Doubt{}
}
