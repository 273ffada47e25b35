package doubt

import "github.com/karasu-project/karasu/model/job"

// These values of [model.Run.Doubt] give a doubt of the kind [Usage]. They are stored.
const (
	IdleCores    = "idle-cores"
	IdlePlateau  = "idle-plateau"
	UnprovenGPUs = "unproven-gpus"
)

// ChangedCommand is the [model.Run.Doubt] of a trial whose command or script differs from that of the first. It is stored.
const ChangedCommand = "the trials ran different commands or scripts"

// SuspectedCrash is the [model.Run.Doubt] of a trial whose errors no other size has explained yet. It is stored.
const SuspectedCrash = "a trial succeeded, but its output ends with signs of a crash"

var usageFindings = map[string]string{
	IdleCores: "the job seems to use less than a quarter of the cores of its machine type, and peers would assume that it uses all; " +
		"check its numbers of ranks and threads, and state them with --ntasks-per-node and --cpus-per-task",
	IdlePlateau: "the runtime stops changing at some size, and Slurm does not show that larger sizes were used; " +
		"check that the script does not fix its number of threads, ranks or GPUs",
	UnprovenGPUs: "Slurm does not show that the job uses more than one GPU, so its speed-up may come from the CPUs that are added with them; " +
		"check the program's output, or nvidia-smi during a run",
}

// OfSource returns the doubt that a value of [model.Run.Doubt] stands for.
func OfSource(stated string) Doubt {
	if finding, isOfUsage := usageFindings[stated]; isOfUsage {
		return Doubt{Kind: Usage, Finding: finding, Stated: stated}
	}
	return Doubt{Kind: Stated, Finding: stated, Stated: stated}
}

// ConcernsOnlyPeers reports whether the runs are still taken to show how long the user's own job takes. A
// command often changes for a harmless reason, such as a date in an argument.
func (d Doubt) ConcernsOnlyPeers() bool {
	isHarmless := d.Kind == Usage || d.Stated == ChangedCommand || d.Stated == job.JoinedVersionsDoubt
	return isHarmless || AwaitsConfirmation(d.Stated)
}

// AdoptedLabels is the [model.Run.Doubt] of a run whose labels were given to a later command. It is stored.
const AdoptedLabels = "some were stored without labels, and have taken those of a later command"

// OnlyMeasured is the [model.Run.Doubt] of a run of a Slurm job without a size. Earlier releases stored no such run,
// so an approval of future jobs must not publish it. It is stored.
const OnlyMeasured = "Karasu has only measured a Slurm job that states no number of nodes"

// AwaitsConfirmation is [Reason.AwaitsConfirmation] for a value of [model.Run.Doubt].
func AwaitsConfirmation(stated string) bool { return reasonOf(stated).AwaitsConfirmation() }
