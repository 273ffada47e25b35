package wrapper

// ShortageHint is a clause for the user of a command with a placeholder for the machine type, after it has failed.
const ShortageHint = "if the machines were unavailable, make the command exit with code 69, so that another type is tried"

// lackedMachines is the one rule by which a trial or a run did not get its machines. That is a fact about the platform, so
// such an attempt is not priced, published or held against its size. setsType is true if the command has a placeholder
// for the machine type. Any other command may mean something else by its exit code.
func (e Ending) lackedMachines(setsType bool) bool {
	return e.Kind == Unavailable && setsType || e.wasRefused() || e.MissedStart
}

// wasRefused reports whether Slurm rejected the job's resources, or the job was cancelled because it
// would never get them. Repeating it is then safe.
func (e Ending) wasRefused() bool { return e.Kind == NotStarted && (e.Refused || e.Confirmed) }

// LackedMachines reports whether a trial did not get its machines, which says nothing about its job.
func (l *Launcher) LackedMachines(end Ending) bool {
	return end.lackedMachines(template(l.Words).hasType())
}
