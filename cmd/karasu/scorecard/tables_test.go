package scorecard

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// tableJob is a job whose user imports a table of sizes and times, and then asks for each of some goals.
type tableJob struct {
	name, unit string
	truth      runtimes
	rows       runs
	goals      []goal
	// asksOnlyFormat saves the time of karasu run.
	asksOnlyFormat bool
}

// tableOf returns a table with the typical run on each size of a curve.
func tableOf(c curve, asked []aim) tableJob {
	truth := c.runs.typical()
	return tableJob{name: c.name, unit: c.unit, truth: truth, rows: truth.once(), goals: goalsFor(asked, truth)}
}

func goalsFor(asked []aim, truth runtimes) (goals []goal) {
	for _, a := range asked {
		goals = append(goals, goalFor(a, truth))
	}
	return goals
}

// askTables imports the tables without labels, so that no job informs another.
func (h *home) askTables(jobs []tableJob) (cases []scored) {
	byUnit := map[string][]string{}
	for i, job := range jobs {
		for _, s := range job.truth.sizes() {
			for _, seconds := range job.rows[s] {
				byUnit[job.unit] = append(byUnit[job.unit], fmt.Sprintf("table-%d,%d,%f\n", i, s.count, seconds))
			}
		}
	}
	for _, unit := range slices.Sorted(maps.Keys(byUnit)) {
		h.must("import", "csv", h.write(unit+".csv", "job,"+unit+",time_s\n"+strings.Join(byUnit[unit], "")))
	}
	for i, job := range jobs {
		stored := fmt.Sprint("table-", i)
		for _, g := range job.goals {
			c := scored{name: job.name, goal: g, truth: job.truth, evidence: evidence{completed: job.rows}}
			c.answers = []answer{{outlet: format, size: size{count: h.formatted(stored, g.flags()).number("NODES")}}}
			if g.isKnownToRun() && !job.asksOnlyFormat {
				nodes := h.started(stored, g.flags(), "sh", "job.sh", "{nodes}").number("NODES")
				c.answers = append(c.answers, answer{outlet: run, size: size{count: nodes}})
			}
			cases = append(cases, c)
		}
	}
	return cases
}
