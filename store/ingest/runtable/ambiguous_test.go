package runtable_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func TestALabelledTableIsHeldIfABareOneAsks(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		names := rapid.Permutation([]string{"duration", "realtime", "elapsed", "walltime", "runtime"}).Draw(rt, "names")
		longestWait := rapid.SampledFrom([]int{0, 5, 3000}).Draw(rt, "longest wait")
		text := fmt.Sprintf("nodes,%s,%s\n", names[0], names[1])
		for nodes := 1; nodes <= 8; nodes *= 2 {
			seconds := 100 + 3200/nodes
			text += fmt.Sprintf("%d,%ds,%ds\n", nodes, seconds+rapid.IntRange(0, longestWait).Draw(rt, "wait"), seconds)
		}
		bare, labelled := readGuessing(t, text, runtable.Options{}), readGuessing(t, text, labelledOn("std"))
		if labelled.err != nil || (bare.err != nil) != labelled.held["j"] {
			rt.Fatalf("%sbare: %s\nlabelled: %s, held: %v", text, bare, labelled, labelled.held)
		}
	})
}

func TestAnAmbiguousColumnHoldsTheJobUntilItIsChosen(t *testing.T) {
	for _, c := range []struct {
		rows, flag string
		answer     runtable.Reading
		want       string
	}{
		{"nodes,duration,realtime 1,62m,61m 2,41m,31m 4,46m,16m", `--time "realtime"`, runtable.Reading{Time: "realtime"}, "j: 1xstd=3660 2xstd=1860 4xstd=960"},
		{"cpus,cores,runtime_s 256,64,80 256,128,41 512,256,22", `--size "cpus"`, runtable.Reading{Size: "cores"}, "j: 1xstd=80 2xstd=41 4xstd=22"},
		{"ranks,threads,runtime_s 4,64,80 8,128,41 16,256,22", `--size "threads"`, runtable.Reading{Size: "threads"}, "j: 1xstd=80 2xstd=41 4xstd=22"},
		{"ranks,threads,runtime_s 8,8,80 16,16,41", `--size "ranks*threads"`, runtable.Reading{Size: "ranks*threads"}, "j: 1xstd=80 4xstd=41"},
	} {
		o := labelledOn("std")
		if got := readGuessing(t, lines(c.rows), o); !got.held["j"] || !strings.Contains(got.notes, c.flag) {
			t.Errorf("%s: got %s, held: %v, with the notes %s", c.rows, got, got.held, got.notes)
		}
		o.Reading = c.answer
		if got := readGuessing(t, lines(c.rows), o); got.String() != c.want || !got.isPublishable(got.runs[0]) {
			t.Errorf("%s with %+v: got %s, held: %v; want %s", c.rows, c.answer, got, got.held, c.want)
		}
	}
}

func TestATotalOfThreadsIsNotMultipliedByTheRanks(t *testing.T) {
	for _, name := range []string{"total_threads", "Threads (total)", "totalThreads", "total_omp_threads"} {
		for _, size := range []string{"", "ranks"} {
			o := labelledOn("std")
			o.Reading.Size = size
			got := readGuessing(t, "ranks,"+name+",runtime_s\n4,64,80\n8,128,41\n16,256,22\n", o)
			if got.String() != "j: 1xstd=80 2xstd=41 4xstd=22" || got.held["j"] {
				t.Errorf("%s with the size %q: got %s, held: %v", name, size, got, got.held)
			}
		}
	}
}

func TestRulersAreSkipped(t *testing.T) {
	for _, text := range []string{
		"nodes | runtime\n------+--------\n    1 |  80\n    2 |  41\n",
		"+-------+---------+\n| nodes | runtime |\n+=======+=========+\n| 1 | 80 |\n+-------+---------+\n| 2 | 41 |\n+-------+---------+\n",
		"┌───────┬─────────┐\n│ nodes │ runtime │\n├───────┼─────────┤\n│ 1 │ 80 │\n│ 2 │ 41 │\n└───────┴─────────┘\n",
		"nodes,runtime\n-,-\n1,80\n2,41\n",
		"nodes runtime\n=============\n1 80\n2 41\n=============\n",
	} {
		if got := readGuessing(t, text, labelledOn("std")); got.String() != "j: 1xstd=80 2xstd=41" {
			t.Errorf("%sgot %s", text, got)
		}
	}
}
