package pairing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

// nightly returns runs on one machine type that start at the same time each day. They take up to spread different
// seconds, and some reach one time limit.
func nightly(random *rand.Rand, days, spread int, size model.Configuration) (runs []model.Run) {
	for day := range days {
		r := run(morning.AddDate(0, 0, day), float64(600+random.IntN(spread)))
		if r.Configuration = size; day > 0 && random.IntN(5) == 0 {
			r.RuntimeSeconds, r.Outcome = 3600, model.Failed
		}
		runs = append(runs, r)
	}
	return runs
}

func sortedIDs(runs []model.Run) (ids []string) {
	for _, r := range runs {
		ids = append(ids, r.ID())
	}
	slices.Sort(ids)
	return ids
}

// A job runs on two clusters at once, each with its own table. Correcting the sizes in one replaces exactly its runs,
// even if an earlier import has stored both versions, or if the new table covers only some of the days.
func TestCorrectedSizesReplaceOnlyTheirOwnRuns(t *testing.T) {
	wrongSizes := []model.Configuration{{MachineType: "a100", ScaleOut: 2}, {MachineType: "v100", ScaleOut: 1}, {MachineType: "v100-1cpu", ScaleOut: 64}}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		days, spread := 20+random.IntN(40), 20+random.IntN(200)
		other := nightly(random, days, spread, model.Configuration{MachineType: "h100", ScaleOut: 2})
		right := nightly(random, days, spread, model.Configuration{MachineType: "v100", ScaleOut: 2})
		wrong := slices.Clone(right)
		for i := range wrong {
			wrong[i].Configuration = wrongSizes[int(seed)%len(wrongSizes)]
		}
		if found := find(Table{}, wrong, other); len(found) > 0 {
			t.Fatalf("seed %d: the clusters have the conflicts %v", seed, found)
		}
		stored, corrected := slices.Concat(other, wrong), 15+random.IntN(days-14)
		if isDoubled := random.IntN(2) == 0; isDoubled {
			stored = append(stored, right[:corrected]...)
		}
		got, want := imported(right[:corrected], stored, true), slices.Concat(other, right[:corrected], wrong[corrected:])
		if !slices.Equal(sortedIDs(got), sortedIDs(want)) {
			t.Fatalf("seed %d: %d runs are stored as %d, or not the right ones", seed, len(want), len(got))
		}
	}
}

// Many jobs, some of them arrays, run on two partitions at once. A job's runtimes are so close that many are equal, or all.
func TestSimultaneousRunsAreNeverLost(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		jobs, days, tasks, spread := 1+random.IntN(30), 1+random.IntN(3), []int{1, 1, 5, 40}[random.IntN(4)], []int{1, 2, 10, 30}[random.IntN(4)]
		onPartition := func(name string) (runs []model.Run) {
			isListed := map[string]bool{}
			for i := range jobs * days * tasks {
				r := run(morning.AddDate(0, 0, i/jobs%days), float64(60*(1+i%jobs)+random.IntN(spread)))
				r.Workload.Job, r.Configuration.MachineType = fmt.Sprint("job", i%jobs), name
				if id := r.ID(); !isListed[id] {
					isListed[id], runs = true, append(runs, r)
				}
			}
			return runs
		}
		first, second := onPartition("std"), onPartition("big")
		both := slices.Concat(first, second)
		for _, stored := range [][]model.Run{first, both} {
			if got := imported(second, stored, random.IntN(2) == 0); !slices.Equal(sortedIDs(got), sortedIDs(both)) {
				t.Fatalf("seed %d: %d runs are stored as %d", seed, len(both), len(got))
			}
		}
	}
}

func TestEvidenceOfAnotherSize(t *testing.T) {
	moved := func(r *model.Run) { r.Configuration.MachineType = "c5.xlarge" }
	movedElsewhere := func(r *model.Run) { r.Configuration.MachineType = "r5.xlarge" }
	slower := func(r *model.Run) { r.RuntimeSeconds *= 2 }
	isTask := func(r *model.Run) { r.Configuration.ScaleOut = 1 }
	fails := func(r *model.Run) { r.Outcome = model.Failed }
	series := func(start time.Time, runs int, edits ...func(*model.Run)) (out []model.Run) {
		for i := range runs {
			r := run(start, float64(100+i))
			r.Configuration.ScaleOut = 1 + i
			for _, edit := range edits {
				edit(&r)
			}
			out = append(out, r)
		}
		return out
	}
	for name, c := range map[string]struct {
		stored, rows []model.Run
		want         []Resolution
	}{
		"three runtimes": {series(morning, 3), series(morning, 3, moved), []Resolution{Resized, Resized, Resized}},
		"one runtime":    {series(morning, 1), series(morning, 1, moved), []Resolution{OtherSize}},
		"a failure beside it": {
			append(series(morning, 1), run(morning, 5, fails)), append(series(morning, 1, moved), run(morning, 5, fails, moved)), []Resolution{OtherSize},
		},
		"two partitions stored as one": {
			slices.Concat(series(morning, 3), series(morning, 3, slower)), slices.Concat(series(morning, 3, moved), series(morning, 3, slower, movedElsewhere)),
			slices.Repeat([]Resolution{Resized}, 6),
		},
		"only failures":       {series(morning, 3, fails), series(morning, 3, fails, moved), nil},
		"no start":            {series(time.Time{}, 3), series(time.Time{}, 3, moved), []Resolution{OtherReading, OtherReading, OtherReading}},
		"one without a start": {series(time.Time{}, 1), series(time.Time{}, 1, moved), nil},
		"two sizes":           {series(morning, 2), series(morning, 2, moved), []Resolution{Resized, Resized}},
		"no labels":           {series(morning, 3), series(morning, 3, moved, func(r *model.Run) { r.Workload.Algorithm = model.Unlabelled }), nil},
		"job arrays":          {series(morning, 3, isTask), series(morning, 3, isTask, moved), nil},
		"other datasets": {
			series(morning, 3, func(r *model.Run) { r.Workload.Dataset = "a" }), series(morning, 3, moved, func(r *model.Run) { r.Workload.Dataset = "b" }), nil,
		},
	} {
		var got []Resolution
		for _, found := range find(Table{}, c.rows, c.stored) {
			got = append(got, found.how)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
