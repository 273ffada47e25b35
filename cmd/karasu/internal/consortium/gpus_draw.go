package consortium

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model/stats"
)

const (
	// A job is offered offeredShare of its priced sizes, and at least minOfferedSizes.
	offeredShare, minOfferedSizes = 0.75, 3
	// priceSD is how much a model's log price varies between rounds.
	priceSD = 0.25
	// maxGPUTrials ends a search that has not stopped by itself.
	maxGPUTrials = 10
	// maxFirstExcess is the loss of a first size that fails or is late, and the limit for any other.
	maxFirstExcess = 2
	// failingRunCost is charged for a production run without a size that completes, in runs on the best size.
	failingRunCost = 3
)

// pricesIn returns the stated prices in round 0, and varied ones in the others.
func (t *GPUTable) pricesIn(seed uint64, round int) map[string]float64 {
	prices, random := maps.Clone(t.usdPerHour), rand.New(rand.NewPCG(seed, uint64(round)))
	for _, gpu := range slices.Sorted(maps.Keys(prices)) {
		if round > 0 {
			prices[gpu] *= math.Exp(priceSD * random.NormFloat64())
		}
	}
	return prices
}

// gpuQuestion is a job with the sizes that it is offered in one round. Every method gets the same question and noise.
type gpuQuestion struct {
	*gpuJob
	offered    []gpuSize
	usdPerHour map[string]float64
	// deadline is in seconds; 0 is none.
	deadline float64
	seed     uint64
}

// draw returns a job's questions without and with a deadline, which a quarter to three quarters of the completing
// sizes meet. It returns none if the job has too few sizes to choose from.
func (t *GPUTable) draw(j *gpuJob, prices map[string]float64, seed uint64, round int) []gpuQuestion {
	random := rand.New(rand.NewPCG(seed, uint64(slices.Index(t.jobs, j)+1)<<32|uint64(round)))
	priced := t.pricedSizes(j)
	if len(priced) < minOfferedSizes {
		return nil
	}
	count := max(minOfferedSizes, int(math.Ceil(offeredShare*float64(len(priced)))))
	q := gpuQuestion{gpuJob: j, offered: shuffled(priced, random)[:count], usdPerHour: prices, seed: random.Uint64()}
	slices.SortFunc(q.offered, compareGPUSizes)
	runtimes := q.runtimes()
	if len(runtimes) < 2 {
		return nil
	}
	timely, slowestInTime := q, min(int((0.25+0.5*random.Float64())*float64(len(runtimes))), len(runtimes)-2)
	timely.deadline = math.Sqrt(runtimes[slowestInTime] * runtimes[slowestInTime+1])
	return []gpuQuestion{q, timely}
}

// runtimes returns those of the offered sizes that complete, in ascending order.
func (q *gpuQuestion) runtimes() (seconds []float64) {
	for _, s := range q.offered {
		if q.seconds[s] > 0 {
			seconds = append(seconds, q.seconds[s])
		}
	}
	slices.Sort(seconds)
	return seconds
}

// run returns the seconds of a trial on a size after some others, or 0 if it fails.
func (q *gpuQuestion) run(s gpuSize, earlier []gpuSize) float64 {
	random := rand.New(rand.NewPCG(q.seed, uint64(slices.Index(q.offered, s))))
	noise := random.NormFloat64()
	for _, other := range earlier {
		if other == s {
			noise = random.NormFloat64()
		}
	}
	return q.seconds[s] * math.Exp(noiseSD*noise)
}

func (q *gpuQuestion) hourlyPrice(s gpuSize) float64 { return q.usdPerHour[s.gpu] * float64(s.count) }

// cost charges a run that fails for the median runtime.
func (q *gpuQuestion) cost(s gpuSize) float64 {
	return q.hourlyPrice(s) * cmp.Or(q.seconds[s], stats.Median(q.runtimes()))
}

func (q *gpuQuestion) isValid(s gpuSize) bool {
	return q.seconds[s] > 0 && (q.deadline == 0 || q.seconds[s] <= q.deadline)
}

// gpuAnswer is what a method does with a question.
type gpuAnswer struct {
	first  gpuSize
	trials []gpuSize
	// result is zero if the method names none.
	result gpuSize
}

// gpuLoss has costs over the optimum as fractions, and the number of trials.
type gpuLoss struct{ first, with10, with100, trials float64 }

// loss rates an answer. A late production run is charged one more run.
func (q *gpuQuestion) loss(a gpuAnswer) gpuLoss {
	best, spent := math.Inf(1), 0.0
	for _, s := range q.offered {
		if q.isValid(s) {
			best = min(best, q.cost(s))
		}
	}
	for _, s := range a.trials {
		spent += q.cost(s)
	}
	production := q.cost(a.result)
	switch {
	case q.seconds[a.result] == 0:
		production = failingRunCost * best
	case !q.isValid(a.result):
		production += max(production, best)
	}
	with := func(runs float64) float64 { return (spent+runs*production)/(runs*best) - 1 }
	out := gpuLoss{maxFirstExcess, with(10), with(100), float64(len(a.trials))}
	if q.isValid(a.first) {
		out.first = min(out.first, q.cost(a.first)/best-1)
	}
	return out
}
