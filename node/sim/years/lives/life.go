// Package lives simulates a few months of a tuned job on a measured scaling curve, with measured noise.
//
// The years of package years test the calendar and the daemon's failures on oversized jobs. Lives test
// the choice of size, also for jobs that are late or do not scale. [Data.Generate] draws a life, [Live]
// runs it against a daemon, and [Score] compares the outcome with that of a clairvoyant.
//
// No life has peers, and those with logs have a synthetic curve. The flag -cold makes the first run of a share of
// the lives take 1.3 to 3 times as long. These seeds are held out:
//
//	go run ./node/sim/years/simulate -half held-out -first 9301 -lives 10 -cold 0.5 -failures 0.01
//
// None of those 150 lives exceeds the bound on harm, but three stay late: two on their largest allowed size, and one
// that the bound keeps on its late baseline. With -half held-out -kind growth, every fourth seed from 9400 to 9596
// gives a growing job without a target. Tuning makes 10 runs of those 50 jobs late, and none exceeds the bound.
package lives

import (
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/sim/years"
)

const (
	// maxGrowth is the multiple of the user's nodes that the clairvoyant may use.
	maxGrowth = 4
	// Without a target, a run is late once it takes years.DefaultSlowdown times allowance as long as on the user's size.
	allowance = 1.05
	// latePrice is the price of a late or lost run, in runs on the cheapest punctual size.
	latePrice = 2
	// crashedShare is the share of its runtime after which a run crashes.
	crashedShare = 0.3
	// A cold first run takes minColdSlowdown to maxColdSlowdown times as long as usual.
	minColdSlowdown, maxColdSlowdown = 1.3, 3.0
	// usualInput is the input of a job that announces it, in bytes.
	usualInput = 64 << 30
	usualType  = "m5.xlarge"
)

// hourlyUSD has the list prices of the machine types.
var hourlyUSD = map[string]float64{usualType: 0.192, "c4.xlarge": 0.199, "m4.xlarge": 0.2, "r4.xlarge": 0.266}

// Life is a job with one run a day.
type Life struct {
	Name string
	Kind Kind
	Goal Goal
	// About describes the curve.
	About     string
	Framework string
	// Sizes are all that the job may use, and Own is the index of the user's.
	Sizes []model.Configuration
	Own   int
	// Searched is true if a search chooses the baseline instead.
	Searched bool
	// Unbounded is true if tuning is not told the range of Sizes.
	Unbounded bool
	Days      []Day
	// program is set if the job has event logs.
	program *years.Program
}

// Day is one run, on any size.
type Day struct {
	// TargetSeconds and InputBytes are 0 if the user states none.
	TargetSeconds, InputBytes float64
	// Luck multiplies the runtime on every size.
	Luck float64
	// Crashes is true if the run fails on every size. Not even the clairvoyant foresees that.
	Crashes bool
	// Typical is by the index of the size.
	Typical []Run
	work    float64
}

// Run is the result on one size.
type Run struct {
	Seconds, USD float64
	Fails        bool
}

func runOn(c model.Configuration, seconds float64) Run {
	return Run{Seconds: seconds, USD: hourlyUSD[c.MachineType] * float64(c.ScaleOut) * seconds / 3600}
}

func sizesOf(machineType string, smallest, largest int) (out []model.Configuration) {
	for n := smallest; n <= largest; n++ {
		out = append(out, model.Configuration{MachineType: machineType, ScaleOut: n})
	}
	return out
}

// Formula returns an unbounded life with 3% of noise, whose median runtime is a function of the day and the nodes.
func Formula(seed uint64, own, days int, targetSeconds float64, seconds func(day int, nodes float64) float64) *Life {
	l := &Life{Framework: "spark", Sizes: sizesOf(usualType, 1, maxGrowth*own), Own: own - 1, Unbounded: true, Days: make([]Day, days)}
	random := rand.New(rand.NewPCG(seed, 0))
	for t := range l.Days {
		l.Days[t] = Day{TargetSeconds: targetSeconds, Luck: math.Exp(0.03 * random.NormFloat64())}
		for _, c := range l.Sizes {
			l.Days[t].Typical = append(l.Days[t].Typical, runOn(c, seconds(t, float64(c.ScaleOut))))
		}
	}
	return l
}

// AddFailures makes a share of the runs crash. A run that crashes at one rate also does at every higher one.
func (l *Life) AddFailures(rate float64) {
	random := l.randomStream(failureStream)
	for day := range l.Days {
		l.Days[day].Crashes = random.Float64() < rate
	}
}

// AddColdStart slows down the first run of a share of all lives, as an empty cache or a backlog does on any size.
func (l *Life) AddColdStart(share float64) {
	random := l.randomStream(coldStartStream)
	if random.Float64() < share {
		l.Days[0].Luck *= minColdSlowdown * math.Pow(maxColdSlowdown/minColdSlowdown, random.Float64())
	}
}

// Each addition to a life has its own stream of random numbers, so that it changes nothing else.
const (
	failureStream = iota + 2
	coldStartStream
)

func (l *Life) randomStream(stream uint64) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(l.Name))), stream))
}

// length is the multiple of its typical runtime for which the run lasts.
func (d *Day) length() float64 {
	if d.Crashes {
		return crashedShare * d.Luck
	}
	return d.Luck
}

func (d *Day) cost(size int) float64 { return d.length() * d.Typical[size].USD }

// Bad reports whether a day's run is late or lost on a size.
func (l *Life) Bad(day, size int) bool {
	d := &l.Days[day]
	if d.Crashes {
		return true
	}
	r := d.Typical[size]
	if d.TargetSeconds > 0 {
		return r.Fails || d.Luck*r.Seconds > d.TargetSeconds
	}
	return r.Fails || r.Seconds > years.DefaultSlowdown*allowance*d.Typical[l.Own].Seconds
}

// risk returns the probability of a bad run for someone who knows the day's curve, but not its luck.
func (l *Life) risk(d *Day, size int) float64 {
	r := d.Typical[size]
	isTooSlow := d.TargetSeconds == 0 && r.Seconds > years.DefaultSlowdown*d.Typical[l.Own].Seconds
	if r.Fails || isTooSlow {
		return 1
	}
	misses := 0
	for i := range l.Days {
		if d.TargetSeconds > 0 && l.Days[i].Luck*r.Seconds > d.TargetSeconds {
			misses++
		}
	}
	return float64(misses) / float64(len(l.Days))
}

func (l *Life) withinReach(size int) bool {
	return l.Sizes[size].ScaleOut <= maxGrowth*l.Sizes[l.Own].ScaleOut
}

// clairvoyant returns the size with the lowest expected bill on a day, and the cost of the cheapest punctual size.
func (l *Life) clairvoyant(d *Day) (best int, unitUSD float64) {
	meanLuck := 0.0
	for i := range l.Days {
		meanLuck += l.Days[i].Luck / float64(len(l.Days))
	}
	risks, bills := make([]float64, len(l.Sizes)), make([]float64, len(l.Sizes))
	unitUSD = math.Inf(1)
	for size, r := range d.Typical {
		risks[size] = l.risk(d, size)
		if l.withinReach(size) && risks[size] <= 0.5 {
			unitUSD = min(unitUSD, r.USD)
		}
	}
	for size, r := range d.Typical {
		bills[size] = meanLuck*r.USD + unitUSD*(latePrice*risks[size]+indicator(r.Fails))
		if !l.withinReach(size) {
			bills[size] = math.Inf(1)
		}
	}
	return slices.Index(bills, slices.Min(bills)), unitUSD
}

// feasible reports whether the user's size never fails, and every run has a size that is in time with 10% to spare.
func (l *Life) feasible() bool {
	for _, d := range l.Days {
		hasTimelySize := d.TargetSeconds == 0
		for size, r := range d.Typical {
			hasTimelySize = hasTimelySize || l.withinReach(size) && !r.Fails && 1.1*r.Seconds <= d.TargetSeconds
		}
		if d.Typical[l.Own].Fails || !hasTimelySize {
			return false
		}
	}
	return true
}

func indicator(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
