package catalog

import "github.com/karasu-project/karasu/model/lazyregexp"

// singleThreaded matches the providers' machine types whose vCPUs are physical cores: those with Arm
// processors, those for HPC, AWS's g7 and those with AMD from generation 7, GCP's t2d, and Azure's F sizes with AMD.
var singleThreaded = lazyregexp.New(`(?i)^((a1|g7)\.|[a-z]+\dg[a-z]*\.|hpc|[cmr][7-9]a(zn)?\.|(t2a|t2d|[cn]4a|h3|h4d)-|Standard_(H|F\d+a|[A-Z]+\d+[a-z]*p))`)

// CountsThreads reports whether two vCPUs of a machine type are one physical core. It is false for
// the user's own machine types, whose vCPUs are what the user counts.
func CountsThreads(infrastructure string, m MachineType) bool {
	listed, err := Builtin().Lookup(infrastructure, m.Name)
	isWholeNode := !m.Executor() && !IsPart(m.Name)
	return err == nil && listed.VCPUs == m.VCPUs && isWholeNode && !singleThreaded.MatchString(m.Name)
}
