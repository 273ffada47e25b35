package usage

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// With one run in place of minRuns, 4% of the later runs in real accounting data kept more cores busy than were advised.
	minRuns, minRunSeconds = 3, 60
	// coreFactor times the busy cores keeps a run under 1.5 times as long, even if all of its CPU time lies in one parallel phase.
	coreFactor = 2
)

// cores is what a job's completed runs on its present CPUs show. Its zero value advises nothing.
type cores struct {
	busiest float64
	advised uint32
}

// adviseCores advises fewer CPUs if even the busiest of several runs on one node without GPUs has left most of them idle.
// If a dump also has a run on fewer, the job's curve has measured what this rule only estimates.
func adviseCores(runs []*karasuv1.ResourceUsage) cores {
	cpus := runs[len(runs)-1].GetCpus()
	counted, busiest := 0, 0.0
	for _, run := range runs {
		if hadFewer := run.GetCpus() > 0 && run.GetCpus() < cpus; hadFewer && run.GetFromDump() && run.GetEnding() == completed {
			return cores{}
		}
		if run.GetEnding() == completed && run.GetCpus() == cpus && run.GetElapsedSeconds() >= minRunSeconds {
			counted, busiest = counted+1, max(busiest, run.GetCpuSeconds()/float64(run.GetElapsedSeconds()))
		}
	}
	if isIdle := busiest >= model.MinSeenCores && busiest < model.IdleShare*float64(cpus); counted < minRuns || !isIdle {
		return cores{}
	}
	// Slurm counts whole seconds, so a serial job can seem to keep slightly more than one core busy.
	busiest = math.Round(10*busiest) / 10
	return cores{busiest, uint32(math.Ceil(coreFactor * busiest))}
}

// describe returns a sentence. Memory that is granted for each CPU would shrink with them, so it always names --mem.
func (c cores) describe(latest *karasuv1.ResourceUsage, advisedMiB uint32) string {
	request := fmt.Sprintf("--cpus-per-task=%d", c.advised)
	// A dump shows neither the script's --ntasks, nor the peak of steps that run at once.
	switch mayNeedTasks := latest.GetFromDump() && latest.GetPeakMib() == 0; {
	case latest.GetTasks() > 1, mayNeedTasks:
		request = fmt.Sprintf("%d CPUs in all", c.advised)
	case latest.GetFromDump():
		request = "--ntasks=1 " + request
	}
	memory := "a --mem that keeps its memory"
	if advisedMiB > 0 {
		memory = MemoryOption(advisedMiB)
	}
	return fmt.Sprintf("It kept at most %.1f of its %d CPUs busy on average, so try %s with %s.", c.busiest, latest.GetCpus(), request, memory)
}
