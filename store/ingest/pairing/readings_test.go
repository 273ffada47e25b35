package pairing

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

// A scheduled export has the last days of a history. Whenever its starts begin to be read in another way, and
// with or without replacing, each day is stored exactly once.
func TestARollingTableStoresEachRowOnce(t *testing.T) {
	readings := []func(time.Time) time.Time{
		func(time.Time) time.Time { return time.Time{} },
		func(start time.Time) time.Time { return start.Add(2 * time.Hour) },
	}
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		window, changeDay, replaces := 6+random.IntN(10), 1+random.IntN(20), random.IntN(2) == 0
		var stored []model.Run
		for first := range 40 {
			var rows []model.Run
			for day := first; day < first+window; day++ {
				start := morning.AddDate(0, 0, day)
				if first < changeDay {
					start = readings[seed%2](start)
				}
				rows = append(rows, run(start, float64(1000+day)))
			}
			isDated := !rows[0].Start.IsZero() // otherwise --replace would outdate the run that has left the table
			if stored = imported(rows, stored, replaces && isDated); len(stored) != first+window {
				t.Fatalf("seed %d: %d days are stored as %d runs", seed, first+window, len(stored))
			}
		}
	}
}

func TestEqualRuntimesOfAnHourlyJobAreNoMovedRows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	var stored []model.Run
	for day := range 60 {
		var rows []model.Run
		for hour := range 24 {
			rows = append(rows, run(morning.Add(time.Duration(24*day+hour)*time.Hour+time.Minute), float64(60+random.IntN(20))))
		}
		if found := find(Table{}, rows, stored); len(found) > 0 {
			t.Fatalf("day %d has the conflicts %v", day, found)
		}
		stored = append(stored, rows...)
	}
}
