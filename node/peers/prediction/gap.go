package prediction

import "github.com/karasu-project/karasu/model"

// Gap is the fact that is missing for other jobs to show how long a job without runs takes.
type Gap int

// Gaps. The zero value is none.
const (
	NoGap Gap = iota
	// UnknownProgram is a label that is only a class, such as sql.
	UnknownProgram
	// UnknownInput is the job's input size, and UnknownOtherInputs those of the other jobs.
	UnknownInput
	UnknownOtherInputs
	// UnknownArguments means that other owners' jobs have no arguments and input like the job's.
	UnknownArguments
)

// GapTo returns what is missing to compare a workload with other jobs of its label, whoever owns them.
// Of those jobs, some number state their input size.
func GapTo(w model.Workload, others, withInput int) Gap {
	switch {
	case model.IsFallbackAlgorithm(w.Algorithm):
		return UnknownProgram
	case w.InputBytes == 0:
		return UnknownInput
	case 2*withInput <= others:
		return UnknownOtherInputs
	}
	return NoGap
}

// Bounded reports whether the difference to the other jobs is small enough for a probability of meeting a limit.
// Without the program or an input size, nothing bounds it.
func (g Gap) Bounded() bool { return g == NoGap || g == UnknownArguments }

// String says why the other jobs do not show how long the job takes.
func (g Gap) String() string {
	const doubt = " jobs with this label may do much more or less work than this one, and "
	switch g {
	case UnknownProgram:
		return "other" + doubt + "the label names a class of jobs and no program"
	case UnknownInput:
		return "other" + doubt + "this job's input size is unknown"
	case UnknownOtherInputs:
		return "other" + doubt + "their input sizes are unknown"
	case UnknownArguments:
		return "peers'" + doubt + "neither a run nor comparable arguments and input show how much"
	}
	return ""
}
