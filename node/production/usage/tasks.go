package usage

import (
	"fmt"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// minTasks is the number of completed tasks from which the largest of them stands for those to come. With one, the advice
// would kill 18% of the later tasks of real workflows.
const minTasks = 10

// AdviseTasks is [Advise] for the tasks of arrays and sweeps, oldest first. They have different inputs and often run at once,
// so the advice suits the largest, and a kill counts wherever it stands among the tasks with the latest request.
func AdviseTasks(tasks []*karasuv1.ResourceUsage) *karasuv1.RequestAdvice {
	if len(tasks) == 0 {
		return nil
	}
	e := summarise(tasks)
	e.noun, e.memory.hasGrown, e.time.hasGrown = "task", false, false
	lacksMemory := slices.ContainsFunc(tasks, func(t *karasuv1.ResourceUsage) bool {
		return t.GetEnding() == outOfMemory && t.GetGrantedMib() >= e.memory.granted
	})
	lacksTime := e.time.lacked > 0 && e.time.lacked >= e.time.granted

	advice := &karasuv1.RequestAdvice{PeakMib: e.memory.highest}
	hasEnough := e.wholeRuns >= minTasks
	if hasEnough && !lacksMemory {
		advice.MemoryMib = e.memoryMiB()
	}
	if hasEnough && !lacksTime {
		advice.TimeSeconds = e.timeSeconds()
	}
	sentences := []string{e.describe(advice)}
	differsNotably := e.memory.isNotable(advice.GetMemoryMib()) || e.time.isNotable(advice.GetTimeSeconds())
	advice.Notable = lacksMemory || lacksTime || differsNotably
	if lacksMemory {
		if !e.isUneven {
			advice.MemoryMib = e.memory.afterLoss(e.coveringMiB())
		}
		sentences = append(sentences, e.describeKill("A task", advice.GetMemoryMib()))
	}
	if lacksTime {
		advice.TimeSeconds = e.time.afterLoss(e.coveringSeconds())
		sentences = append(sentences, e.describeTimeout("A task", advice.GetTimeSeconds()))
	}
	hasOtherCPUs := func(t *karasuv1.ResourceUsage) bool { return t.GetCpus() != e.latest.GetCpus() }
	switch c := adviseCores(tasks); {
	case !hasEnough:
		sentences = append(sentences, fmt.Sprintf("Tasks differ, so advice on a lower request needs %d completed ones, and the job has %d.", minTasks, e.wholeRuns))
	case c.advised > 0 && !lacksTime && !slices.ContainsFunc(tasks, hasOtherCPUs):
		advice.Cpus, advice.Notable = new(c.advised), true
		sentences = append(sentences, c.describe(e.latest, advice.GetMemoryMib()))
	}
	advice.Text = strings.TrimSpace(strings.Join(sentences, " "))
	if advice.GetText() == "" {
		return nil
	}
	return advice
}
