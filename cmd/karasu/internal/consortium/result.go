package consortium

import (
	"math"
	"slices"
)

// Result is that of one scenario. Figures are fractions, averaged over jobs.
type Result struct {
	Scenario string    `json:"scenario"`
	Jobs     int       `json:"jobs"`
	Oracle   float64   `json:"oracle"`
	Horizons []Horizon `json:"horizons"`
	Traces   []*Job    `json:"traces,omitempty"`
}

// Horizon covers each job's first Runs tuned runs. Joined and Gain are nil without the joined arm.
type Horizon struct {
	Runs   int   `json:"runs"`
	Alone  *Arm  `json:"alone"`
	Joined *Arm  `json:"joined,omitempty"`
	Gain   *Gain `json:"gain,omitempty"`
}

// Arm is the outcome alone or joined. Worse is the share of jobs that cost over 5% more than untuned.
type Arm struct {
	Saved        float64 `json:"saved"`
	Missed       float64 `json:"missed"`
	Worse        float64 `json:"worse"`
	Extrapolated float64 `json:"extrapolated"`
}

// Gain is a mean with its standard error. In tuning, it is the saving joined minus alone, and SE is
// clustered by home, whose jobs inform each other.
type Gain struct {
	Mean float64 `json:"mean"`
	SE   float64 `json:"se"`
}

// add includes one job with the given weight and returns its saving.
func (a *Arm) add(runs []Run, weight float64) float64 {
	var paid, untuned float64
	for _, r := range runs {
		paid, untuned = paid+r.USD, untuned+r.UntunedUSD
		if r.Missed {
			a.Missed += weight / float64(len(runs))
		}
		if r.Extrapolated {
			a.Extrapolated += weight / float64(len(runs))
		}
	}
	saved := 1 - paid/untuned
	if a.Saved += weight * saved; saved < -0.05 {
		a.Worse += weight
	}
	return saved
}

// summarise takes the jobs of each organisation and round.
func summarise(scenario string, groups [][]*Job) Result {
	jobs := slices.Concat(groups...)
	out, weight := Result{Scenario: scenario, Jobs: len(jobs), Traces: jobs}, 1/float64(len(jobs))
	for _, j := range jobs {
		out.Oracle += weight * j.Oracle
	}
	for _, n := range []int{earlyRuns, tunedRuns} {
		h, joined, gains := Horizon{Runs: n, Alone: &Arm{}}, &Arm{}, make([]float64, len(groups))
		for i, group := range groups {
			for _, j := range group {
				if alone := h.Alone.add(j.Alone[:n], weight); j.Joined != nil {
					gains[i] += joined.add(j.Joined[:n], weight) - alone
				}
			}
		}
		if jobs[0].Joined != nil {
			mean, norm, k := joined.Saved-h.Alone.Saved, 0.0, float64(len(groups))
			for i, group := range groups {
				norm = math.Hypot(norm, gains[i]-mean*float64(len(group)))
			}
			h.Joined, h.Gain = joined, &Gain{mean, weight * norm * math.Sqrt(k/(k-1))}
		}
		out.Horizons = append(out.Horizons, h)
	}
	return out
}
