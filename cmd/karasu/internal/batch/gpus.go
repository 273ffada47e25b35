package batch

import (
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/wrapper"
)

var (
	reachesNodes  = lazyregexp.New(`\b(?:srun|mpirun|mpiexec|ibrun|aprun|horovodrun|ssh|pdsh|hostfile)\b`)
	staysLocal    = lazyregexp.New(`--standalone\b|--include[ =]"?localhost:|--nnodes[ =]1(?:\s|$)`)
	startsWorkers = lazyregexp.New(`--nproc[-_]per[-_]node|\baccelerate +launch\b|(?:^|[\s;&/"])deepspeed[ \t]|SLURM_GPUS_ON_NODE`)
	// startsNothing matches the commands and options that only mention a launcher or the number of GPUs.
	startsNothing = lazyregexp.New(`\b(?:echo|printf|activate|module)[ \t][^\n;&|]*|strategy[ =]+\S+`)
)

// HasGPUsOfOneNode reports whether the job has several GPUs, and starts nothing that could reach a second node.
func (j *Job) HasGPUsOfOneNode() bool {
	return j.script.Nodes == 1 && j.script.GPUs > 1 && (!j.mentions(reachesNodes) || j.mentions(staysLocal))
}

// NamesLauncher reports whether the job starts workers that train together, or passes its number of GPUs to a program.
func (j *Job) NamesLauncher() bool {
	return slices.ContainsFunc(j.files, func(f *file) bool {
		return f.isShell && startsWorkers.MatchString(startsNothing.ReplaceAllString(f.commands, ""))
	})
}

// StartsWorkerPerGPU reports whether the job's launcher gets all GPUs of any size.
func (j *Job) StartsWorkerPerGPU() bool {
	return j.NamesLauncher() && len(j.FixedSizes("gpu")) == 0
}

// FlagsForGPUsOfOneNode returns those of karasu search run that vary a script's GPUs within its node.
// A script with several tasks needs a list of sizes, or it would also be tried on two nodes.
func FlagsForGPUsOfOneNode(script wrapper.BatchScript) string {
	if script.Tasks <= 1 {
		return "--unit gpu"
	}
	flags := "--unit gpu --nodes "
	for size := 1; size < script.GPUs; size *= 2 {
		flags += strconv.Itoa(size) + ","
	}
	return flags + strconv.Itoa(script.GPUs)
}
