package scorecard

import (
	"slices"
	"time"
)

// examples are synthetic jobs on which a rule has given a poor size. Each has a row of its own, and needs no table.
func examples(s session) []scored {
	h := s.newHome(s.t, "examples")
	return slices.Concat(h.askTables(exampleTables()), h.askDumps(exampleDumps()), h.askSearches(exampleSearches()))
}

type seconds = map[int]float64

func exampleTables() []tableJob {
	table := func(name, unit string, g goal, times seconds) tableJob {
		return tableJob{name: name, unit: unit, truth: onCounts(times), rows: onCounts(times).once(), goals: []goal{g}}
	}
	return []tableJob{
		table("table slows down", "nodes", goal{aim: cheapest}, seconds{1: 750, 2: 1050, 4: 2400, 8: 4500}),
		table("table turns", "ranks", goal{deadline, 300}, seconds{1: 1300, 2: 600, 8: 240, 16: 230, 32: 500, 56: 1200}),
		table("table collapses", "threads", goal{aim: cheapest}, seconds{1: 100, 2: 53, 4: 29, 8: 18, 16: 420}),
		table("table has peaked", "nodes", goal{unreachable, 1080}, seconds{3: 6700, 5: 4400, 10: 2700, 20: 2200, 40: 2800}),
	}
}

func exampleDumps() []dumpJob {
	dump := func(name string, cpuSeconds float64, repeats int, times seconds) dumpJob {
		job := dumpJob{name: name, truth: onCounts(times), interval: 24 * time.Hour, goals: []goal{{aim: fastest}}}
		for range repeats {
			for _, s := range job.truth.sizes() {
				job.runs = append(job.runs, accounted{cpus: s.count, seconds: job.truth[s], cpuSeconds: cpuSeconds})
			}
		}
		return job
	}
	oversized := serialJob(1, []int{16}, []aim{cheapest})
	oversized.name = "serial on 16 CPUs"
	return []dumpJob{
		oversized,
		dump("mostly serial", 3600, 2, seconds{1: 3600, 2: 3270, 4: 3100, 8: 3020, 16: 2980}),
		dump("three busy cores", 9900, 2, seconds{16: 3620, 32: 3605}),
		dump("serial on two sizes", 3560, 2, seconds{8: 3620, 16: 3605}),
		dump("peak within a node", 7000, 1, seconds{2: 3600, 4: 1900, 8: 1100, 16: 1400}),
	}
}

// amdahl returns the runtimes of a job on the powers of two up to a size.
func amdahl(serialSeconds, parallelSeconds float64, largest int) runtimes {
	times := runtimes{}
	for count := 1; count <= largest; count *= 2 {
		times[size{count: count}] = serialSeconds + parallelSeconds/float64(count)
	}
	return times
}

func exampleSearches() []searchJob {
	search := func(job searchJob, g goal, baseline int) searchJob {
		job.goal, job.baseline = g, size{count: baseline}
		return job
	}
	study := goal{aim: efficient}
	onManySizes := runtimes{}
	for count := 2; count <= 32; count++ {
		onManySizes[size{count: count}] = 600 + 150_000/float64(count)
	}
	peaksEarly := onCounts(seconds{1: 3200, 2: 2250, 3: 2200, 4: 2200, 6: 2500, 8: 2800, 12: 3800, 16: 4700, 24: 4800, 32: 4900})
	crashing := soundJob("study crashes", "rank", amdahl(20, 360, 16)).
		breaking([]size{{count: 1}, {count: 2}}, func(s size) ending { return ending{seconds: float64(8 - s.count)} })
	return []searchJob{
		search(soundJob("misses its target", "rank", onCounts(seconds{2: 200, 4: 700, 8: 2400, 16: 9000})), goal{unreachable, 120}, 0),
		search(soundJob("slowest baseline", "rank", onCounts(seconds{1: 2000, 2: 1900, 4: 4200, 8: 5300, 16: 8600})), goal{aim: fastest}, 16),
		search(harmlessLine(soundJob("harmless line", "rank", amdahl(60, 2400, 32))), study, 0),
		search(slowTrial(1)(soundJob("cold study", "rank", amdahl(60, 2400, 32))), study, 0),
		search(slowTrial(1)(rentedJob("cold nodes", "c5.xlarge", amdahl(60, 2400, 16))), goal{deadline, 900}, 0),
		search(slowTrial(2)(soundJob("slow second trial", "rank", amdahl(600, 40_000, 16))), study, 0),
		search(crashing, study, 4),
		search(timeoutAfter(7200)(soundJob("own timeout", "node", onManySizes)), goal{aim: cheapest}, 0),
		search(timeoutAfter(3000)(soundJob("early peak", "node", peaksEarly)), goal{aim: cheapest}, 0),
		search(hang(soundJob("study hangs", "node", amdahl(60, 2400, 32))), study, 0),
	}
}
