package scorecard

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// session is what a kind of case needs to question one binary.
type session struct {
	product
	t      *testing.T
	plan   plan
	random *rand.Rand
}

func (s session) someAims() []aim {
	if s.plan.asksAll {
		return aims
	}
	return []aim{pick(aims, s.random)}
}

// kind is a kind of case. Its name begins each of its lines in the scorecard.
type kind struct {
	name string
	ask  func(session) []scored
	// rowOf divides its cases into rows.
	rowOf func(scored) string
}

func byGoal(c scored) string { return string(c.goal.aim) }

func byName(c scored) string { return c.name }

func together(scored) string { return "all goals" }

func byBaseline(c scored) string {
	if c.own.count > 0 {
		return "with a baseline"
	}
	return "without a baseline"
}

var kinds = []kind{
	{"table-cpu", tables(curve.isOnCPUs, session.someAims), byGoal},
	{"table-gpu", tables(func(c curve) bool { return c.unit == "gpus" }, session.someAims), together},
	{"table-odd", tables(func(c curve) bool { return !c.isInGrid && c.isOdd() }, func(session) []aim { return aims }), byGoal},
	{"table-grid", tables(func(c curve) bool { return c.isInGrid }, session.someAims), byGoal},
	{"table-noise", noisyTables, together},

	{"dump-cpu", dumps(curve.isOnCPUs), together},
	{"dump-grid", dumps(func(c curve) bool { return c.isInGrid }), byGoal},
	{"dump-serial", serialDumps, together},
	{"dump-changed", changedDumps, together},

	{"search-sound", searches(evenly, noMishap), together},
	{"search-odd", searches(oddCurves, noMishap), together},
	{"search-noise", noisySearches, together},
	{"search-changed", searches(halfOdd, edited), together},
	{"search-cold", searches(halfOdd, slowTrial(1)), together},
	{"search-slow", searches(halfOdd, slowTrial(2)), together},
	{"search-line", searches(halfOdd, harmlessLine), together},
	{"search-timeout", searches(halfOdd, ownTimeout), together},
	{"search-hang", searches(smallClusters, hang), together},
	{"search-failure", searches(halfOdd, failure), together},
	{"search-peers", joinedStudies, together},

	{"crash-small", searches(twoRows, earlyCrashOn(searchJob.smallSizes)), byBaseline},
	{"crash-large", searches(twoRows, earlyCrashOn(searchJob.largeSizes)), byBaseline},
	{"crash-late", searches(halfOdd, lateCrash), together},

	{"cluster-alone", clustersAlone, byGoal},
	{"cluster-peers", joinedClusters, byGoal},

	{"example", examples, byName},
}

// inHomes divides jobs among new homes, because an answer takes longer in a home with many jobs.
func inHomes[J any](s session, jobs []J, ask func(*home, []J) []scored) (cases []scored) {
	const jobsPerHome = 50
	for some := range slices.Chunk(jobs, jobsPerHome) {
		h := s.newHome(s.t, "user")
		cases = append(cases, ask(h, some)...)
		h.stop()
	}
	return cases
}

func tables(keep func(curve) bool, asked func(session) []aim) func(session) []scored {
	return func(s session) []scored {
		var jobs []tableJob
		for _, c := range only(readCurves(s.t), keep) {
			job := tableOf(c, asked(s))
			needsManyCommands := c.isInGrid || len(job.goals) > 1
			job.asksOnlyFormat = needsManyCommands && !s.plan.asksAll
			jobs = append(jobs, job)
		}
		return inHomes(s, jobs, (*home).askTables)
	}
}

// noisyTables have two random ones of each size's real repeats. The truth is the median of all.
func noisyTables(s session) []scored {
	var jobs []tableJob
	for _, c := range only(s.pool(), curve.hasRepeats) {
		job := tableOf(c, s.someAims())
		for _, on := range job.truth.sizes() {
			job.rows[on] = slices.Compact(sample(c.runs[on], 2, s.random)) // an import takes equal rows for one
		}
		jobs = append(jobs, job)
	}
	return inHomes(s, jobs, (*home).askTables)
}

func dumps(keep func(curve) bool) func(session) []scored {
	return func(s session) []scored {
		var jobs []dumpJob
		for i, c := range only(readCurves(s.t), keep) {
			job := dumpOf(c, pick(cpuUses, s.random), s.someAims(), s.random)
			isInSample := !c.isInGrid && i%4 == 0
			job.asksOnlyAdvice = !isInSample && !s.plan.asksAll
			jobs = append(jobs, job)
		}
		return inHomes(s, jobs, (*home).askDumps)
	}
}

func serialDumps(s session) []scored {
	var jobs []dumpJob
	for _, busyCores := range []int{1, 4} {
		for _, requests := range [][]int{{16}, {8, 16}, {16, 32}, {1, 4, 16}} {
			jobs = append(jobs, serialJob(busyCores, requests, aims))
		}
	}
	return inHomes(s, jobs, (*home).askDumps)
}

func changedDumps(s session) []scored {
	var jobs []dumpJob
	for _, c := range sample(s.pool(), s.plan.searches, s.random) {
		jobs = append(jobs, dumpOf(c, cpuUses[0], nil, s.random).slowedDown(s.someAims()))
	}
	return inHomes(s, jobs, (*home).askDumps)
}

// pool returns the curves that are long enough for a search, with only a few of the grids'.
func (s session) pool() []curve {
	const fromGrids = 30
	long := only(readCurves(s.t), func(c curve) bool { return len(c.runs) > 3 })
	inGrids := only(long, func(c curve) bool { return c.isInGrid })
	return append(only(long, func(c curve) bool { return !c.isInGrid }), sample(inGrids, fromGrids, s.random)...)
}

// draw chooses the curves of a kind's searches.
type draw func(s session, pool []curve) []curve

func evenly(s session, pool []curve) []curve { return sample(pool, s.plan.searches, s.random) }

func oddCurves(s session, pool []curve) []curve { return evenly(s, only(pool, curve.isOdd)) }

// halfOdd favours the curves on which rules fire, so the means of its rows are not those of typical jobs.
func halfOdd(s session, pool []curve) []curve {
	half := s.plan.searches / 2
	return append(sample(only(pool, curve.isOdd), half, s.random), sample(only(pool, func(c curve) bool { return !c.isOdd() }), half, s.random)...)
}

func twoRows(s session, pool []curve) []curve { return append(halfOdd(s, pool), halfOdd(s, pool)...) }

// smallClusters leaves out the curves whose sound trials would already reach the default limit on cost.
func smallClusters(s session, pool []curve) []curve {
	return halfOdd(s, only(pool, func(c curve) bool { return c.runs.typical().largest().count <= 64 }))
}

// inTurn gives the job with an index its goal and its baseline. Ten jobs in a row cover all combinations.
func (s session) inTurn(i int, job searchJob) searchJob {
	return job.asking(aims[i%len(aims)], i%2 == 1, s.random)
}

func (s session) drawnSearches(curves []curve, jobOf func(c curve, unit string) searchJob) []scored {
	var jobs []searchJob
	for i, c := range curves {
		jobs = append(jobs, s.inTurn(i, jobOf(c, pick([]string{"rank", "node"}, s.random))))
	}
	return inHomes(s, jobs, (*home).askSearches)
}

func searches(curves draw, with mishap) func(session) []scored {
	return func(s session) []scored {
		return s.drawnSearches(curves(s, s.pool()), func(c curve, unit string) searchJob { return with(soundJob(c.name, unit, c.stretched())) })
	}
}

func noisySearches(s session) []scored {
	return s.drawnSearches(evenly(s, only(s.pool(), curve.hasRepeats)), func(c curve, unit string) searchJob {
		return soundJob(c.name, unit, c.stretched()).withNoise(c, s.random)
	})
}
