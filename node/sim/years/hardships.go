package years

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// noiseModel describes the repeats of one measured job, as ratios to their configuration's median.
type noiseModel struct {
	name string
	// sd is that of the logarithm of the ratios up to slowRatio.
	sd float64
	// slowRate is the share of the ratios above slowRatio. Their logarithm exceeds it by slowExcess on average.
	slowRate, slowExcess float64
	maxRatio             float64
}

const slowRatio = 1.15

// measuredNoise is fitted to the repeated runs of the data sets bell (dos-group/runtime-prediction-experiments)
// and c3o (dos-group/c3o-experiments). The jobs whose runs vary by less than 2% are omitted.
var measuredNoise = []noiseModel{
	{"bell-grep", 0.044, 0, 0, 1.15},
	{"bell-pagerank", 0.141, 0.171, 0.18, 2.00},
	{"bell-tpch", 0.029, 0.038, 0.92, 5.23},
	{"c3o-grep", 0.025, 0.004, 0.30, 1.76},
	{"c3o-kmeans", 0.090, 0.016, 0.76, 5.30},
	{"c3o-pagerank", 0.033, 0.005, 0.04, 1.29},
	{"c3o-sort", 0.025, 0.030, 0.20, 2.24},
}

func (m noiseModel) draw(random *rand.Rand) float64 {
	if random.Float64() < m.slowRate {
		return min(m.maxRatio, slowRatio*math.Exp(m.slowExcess*random.ExpFloat64()))
	}
	return min(slowRatio, math.Exp(m.sd*random.NormFloat64()))
}

// GenerateHard returns the year of [Generate] with the hardships of real clusters. Every even seed has
// measured noise in place of the normal one. Any year may have a queue, short runs or an upgrade.
func GenerateHard(seed uint64) *Year {
	g := plan(seed)
	g.random = rand.New(rand.NewPCG(seed, 49))
	g.apply([]event{
		{"queue", 0.15, generator.addQueue},
		{"staging-runs", 0.08, generator.addStagingRuns},
		{"empty-days", 0.08, generator.addEmptyDays},
		{"upgrade", 0.2, generator.addUpgrade},
	})
	if seed%2 == 1 {
		g.addNoise(g.normalNoise)
		return g.Year
	}
	noise := pick(g, measuredNoise...)
	g.Events, g.MeasuredNoise = append(g.Events, noise.name), true
	g.addNoise(func() float64 { return noise.draw(g.random) })
	return g.Year
}

// AddFailures makes a share of the runs crash on any size, beside the year's own troubles. A run that
// crashes at one rate also does at every higher one.
func (y *Year) AddFailures(rate float64) {
	g := generator{y, rand.New(rand.NewPCG(y.Seed, 63))}
	g.each(func(r *Run) {
		if g.chance(rate) && r.Trouble == NoTrouble {
			r.Trouble = Crash
		}
	})
}

// addQueue makes each run wait for capacity, which is not billed. A target allows for the usual wait.
func (g generator) addQueue() {
	usual := g.uniform(120, 900)
	g.each(func(r *Run) { r.QueueSeconds = usual * math.Exp(0.4*g.random.NormFloat64()) })
	if g.TargetSeconds > 0 {
		g.TargetSeconds += math.Round(2 * usual)
	}
}

// addStagingRuns adds runs on 5% of the data under the job's name, on two days of five and at any time of day.
func (g generator) addStagingRuns() {
	var runs []Run
	for i, r := range g.Runs {
		runs = append(runs, r)
		beforeBackfill := i+1 < len(g.Runs) && g.Runs[i+1].Backfill
		if r.Backfill || beforeBackfill || !g.chance(0.4) {
			continue
		}
		r.Due = r.Due.Add(time.Duration(g.uniform(6, 10) * float64(time.Hour)))
		r.Start, r.Load, r.Peak, r.Trouble = r.Due, 0.05, "", NoTrouble
		runs = append(runs, r)
	}
	g.Runs = slices.Clip(runs)
}

// addEmptyDays makes some runs find almost no data.
func (g generator) addEmptyDays() {
	rate := g.uniform(0.02, 0.1)
	g.each(func(r *Run) {
		if r.Peak == "" && g.chance(rate) {
			r.Load = 0.01
		}
	})
}

func (g generator) addUpgrade() {
	r := &g.Runs[len(g.Runs)/3+g.random.IntN(len(g.Runs)/3)]
	if r.Trouble == NoTrouble || r.Trouble == Restart {
		r.Trouble = Upgrade
	}
}
