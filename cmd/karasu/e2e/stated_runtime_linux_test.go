package e2e

// The parts of shell scripts with which a job has the same runtime under any load.
const (
	// statesSeconds gives a job the runtime in the variable seconds. A production run must also last that long,
	// since karasu run believes no runtime that exceeds the command's own.
	statesSeconds = `[ -n "$KARASU_TRIAL" ] || sleep $seconds; echo $seconds >"$KARASU_RUNTIME_FILE"`

	// computesBriefly uses a quarter of a CPU second. A job that then states 0.2 to 0.5 seconds has worked on this
	// machine, and is too short for other work to disturb it.
	computesBriefly = `while read -r _ _ _ _ _ _ _ _ _ _ _ _ _ user system _ </proc/self/stat && [ $((user + system)) -lt 25 ]; do :; done`
)
