package watchdog

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// However tasks overlap, exactly those that are old enough and have not ended are listed, in order.
func TestExactlyTheOldRunningTasksAreListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(50) {
			random := rand.New(rand.NewPCG(seed, 0))
			var w Watchdog
			var want, got []string
			old := random.IntN(10)
			limit := time.Now().Add(time.Duration(old) * time.Minute)
			for i := range 10 {
				job := fmt.Sprint("job", i)
				end := Begin(w.Watch(t.Context()), "Recommend", job)
				time.Sleep(time.Minute)
				switch {
				case random.IntN(2) == 0:
					end()
				case i < old:
					want = append(want, job)
				}
			}
			for _, task := range w.StartedBefore(limit) {
				got = append(got, task.Job)
			}
			if !slices.Equal(got, want) {
				t.Errorf("seed %d: listed %v, want %v", seed, got, want)
			}
		}
	})
}
