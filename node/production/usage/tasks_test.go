package usage

import (
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAdviceOnTasksSuitsTheLargestInAnyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	request := script{1 << 16, 86400}
	for range 500 {
		var tasks []*karasuv1.ResourceUsage
		whole := 0
		for range 1 + random.IntN(30) {
			mib, seconds := MinPeakMiB+random.Uint32N(1<<14), 1+random.Uint32N(1e4)
			switch random.IntN(60) {
			case 0:
				mib = 2 * request.mib
			case 1:
				seconds = 2 * request.seconds
			default:
				whole++
			}
			tasks = append(tasks, request.run(mib, seconds))
		}
		advice := AdviseTasks(tasks)
		next := request.taking(advice)
		if isLower := next.mib < request.mib || next.seconds < request.seconds; isLower != (whole >= minTasks) && whole == len(tasks) || isLower && whole < minTasks {
			t.Fatalf("with %d completed tasks of %d, the advice is %v", whole, len(tasks), advice)
		}
		for _, task := range tasks {
			repeatsKill := task.GetEnding() == outOfMemory && next.mib <= request.mib || task.GetEnding() == timedOut && next.seconds <= request.seconds
			if repeatsKill || next.mib < task.GetPeakMib() || next.seconds < task.GetElapsedSeconds() {
				t.Fatalf("%v does not suit %v", advice, task)
			}
		}
		random.Shuffle(len(tasks), func(i, j int) { tasks[i], tasks[j] = tasks[j], tasks[i] })
		if shuffled := AdviseTasks(tasks); !proto.Equal(shuffled, advice) {
			t.Fatalf("in another order, the advice is %v instead of %v", shuffled, advice)
		}
	}
}
