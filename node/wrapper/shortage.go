package wrapper

import karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"

// ShortageHint is a clause for the user of a command with a placeholder for the machine type, after it has failed.
const ShortageHint = "if the machines were unavailable, make the command exit with code 69, so that another type is tried"

// lackedMachines is the one rule by which a trial or a run did not get its machines. That is a fact about the platform, so
// such an attempt is not priced, published or held against its size. setsType is true if the command has a placeholder
// for the machine type. Any other command may mean something else by its exit code.
func (e Ending) lackedMachines(setsType bool) bool {
	byExitCode := e.Kind == Unavailable && setsType
	bySlurm := e.wasRefused() || e.Closed || e.MissedStart
	return byExitCode || bySlurm
}

// wasRefused reports whether Slurm rejected the job's resources, or the job was cancelled because it
// would never get them. Repeating it is then safe.
func (e Ending) wasRefused() bool { return e.Kind == NotStarted && (e.Refused || e.Confirmed) }

// shortageOf applies that rule to a run in production.
func (j *Job) shortageOf(end ending) karasuv1.Shortage {
	result := Ending{Kind: kindOf(end)}
	if end.onSlurm != nil {
		result = *end.onSlurm
	}
	switch {
	case !result.lackedMachines(template(j.Command).hasType()):
		return gotMachines
	case result.wasRefused() || result.Closed:
		return karasuv1.Shortage_SHORTAGE_REFUSED
	}
	return karasuv1.Shortage_SHORTAGE_BUSY
}

const gotMachines = karasuv1.Shortage_SHORTAGE_UNSPECIFIED

// excuseShortage corrects the report of a run that did not get its machines. The run's time is not that of the job, so it is dropped.
func (j *Job) excuseShortage(r *karasuv1.FinishRunRequest, end ending) {
	if r.Shortage = j.shortageOf(end); r.GetShortage() != gotMachines {
		r.Result, r.Note, r.RuntimeSeconds, r.BilledSeconds, r.Usage, r.Use = karasuv1.RunResult_RUN_RESULT_EXCUSED, end.note, 0, 0, nil, nil
	}
}

// LackedMachines reports whether a trial did not get its machines, which says nothing about its job.
func (l *Launcher) LackedMachines(end Ending) bool {
	return end.lackedMachines(template(l.Words).hasType())
}
