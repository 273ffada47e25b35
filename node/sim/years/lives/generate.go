package lives

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/sim/years"
)

// Kind is what happens in a life.
type Kind string

// kinds shape a life that has a curve and noise. They return false if its curve does not suit them.
var kinds = []struct {
	name  Kind
	shape func(*generator) bool
}{
	{"steady", func(*generator) bool { return true }},
	{"up-quiet", func(g *generator) bool { return g.step(1, false) }},
	{"up-input", func(g *generator) bool { return g.step(1, true) }},
	{"down-quiet", func(g *generator) bool { return g.step(-1, false) }},
	{"down-input", func(g *generator) bool { return g.step(-1, true) }},
	{"switch", (*generator).switchInput},
	{"growth", (*generator).grow},
	{"weekly", (*generator).weeklyPeak},
	{"slow-days", (*generator).slowDays},
	{"cliff", (*generator).cliff},
	{"awkward", (*generator).wholeWaves},
	{retarget, func(*generator) bool { return true }},
	{"traced", (*generator).tracedDemand},
	{"logs", (*generator).logs},
	{"types", (*generator).machineTypes},
}

const retarget Kind = "retarget"

// Kinds lists all kinds.
func Kinds() (out []Kind) {
	for _, k := range kinds {
		out = append(out, k.name)
	}
	return out
}

// Goal is how the target relates to the runtime on the user's size.
type Goal string

// goals have the range of that ratio.
var goals = []struct {
	name      Goal
	low, high float64
}{{"tight", 1.12, 1.35}, {"loose", 1.7, 3}, {"none", 0, 0}, {"missed", 0.6, 0.9}}

const maxDraws = 3000

// generator draws one life.
type generator struct {
	*Life
	data   *Data
	random *rand.Rand
	curve  *curve
	// event is the day of a lasting change.
	event int
	// announced is true if the user states the input, which is the work unless stated is set.
	announced bool
	stated    func(day int) float64
	// parallel is the share of more work that acts like fewer nodes. The rest slows all sizes alike.
	parallel float64
	// effect multiplies the curve. Sizes below failsBelow nodes fail.
	effect     func(day int, c model.Configuration) float64
	failsBelow float64
}

// Generate returns the life of a kind and a seed. Successive seeds rotate through the goals, and
// every fifth life with a target starts from a search.
func (d *Data) Generate(kind Kind, seed uint64) (*Life, error) {
	k := slices.Index(Kinds(), kind)
	if k < 0 {
		return nil, fmt.Errorf("no kind of life is called %q; use one of %v", kind, Kinds())
	}
	random, turn := rand.New(rand.NewPCG(seed, uint64(k))), seed+uint64(k)
	goal := goals[turn%uint64(len(goals))]
	for range maxDraws {
		l := &Life{Name: fmt.Sprintf("%s/%s/%d", d.half, kind, seed), Kind: kind, Goal: goal.name, Searched: goal.low > 0 && turn%5 == 0}
		g := &generator{Life: l, data: d, random: random}
		if !g.drawJob() || !kinds[k].shape(g) {
			continue
		}
		g.fillDays()
		g.setTargets(g.uniform(goal.low, goal.high))
		if l.feasible() {
			return l, nil
		}
	}
	return nil, fmt.Errorf("seed %d gives no feasible life of the kind %s", seed, kind)
}

func (g *generator) drawJob() bool {
	c := pick(g, g.data.curves[pick(g, "c3o", "c3o", "c3o", "scout", "scout", "scout", "studies", "studies", "studies", "bell")]...)
	g.curve, g.About, g.Framework = c, fmt.Sprint(c.series), "spark"
	if c.source == "studies" {
		g.Framework = "mpi"
	}
	g.Sizes = sizesOf(usualType, c.smallest(), c.largest())
	own := math.Exp(g.uniform(math.Log(max(4, 1.3*float64(c.smallest()))), math.Log(float64(c.largest()))))
	g.Own = int(math.Round(own)) - c.smallest()
	g.Days = make([]Day, 60+g.random.IntN(61))
	g.event = int(g.uniform(0.2, 0.6) * float64(len(g.Days)))
	for t, luck := range g.drawLuck() {
		g.Days[t] = Day{Luck: luck, work: 1}
	}
	g.announced, g.parallel = g.random.IntN(2) == 0, pick(g, 0, 0.5, 1, 1)
	g.stated = func(day int) float64 { return g.Days[day].work }
	g.effect = func(int, model.Configuration) float64 { return 1 }
	return g.Own < len(g.Sizes)
}

// drawLuck takes the noise from repeated runs, from a trace or from a log-normal distribution.
func (g *generator) drawLuck() []float64 {
	luck, source := make([]float64, len(g.Days)), g.random.IntN(3)
	if source == 0 {
		trace := pick(g, g.data.traces...)
		return relative(trace[g.random.IntN(len(trace)-len(luck)):][:len(luck)])
	}
	repeats, sd := pick(g, g.data.repeats...), g.uniform(0.03, 0.09)
	for t := range luck {
		luck[t] = math.Exp(sd * g.random.NormFloat64())
		if source == 1 {
			luck[t] = pick(g, repeats...)
		}
	}
	return luck
}

func (g *generator) ownNodes() float64 { return float64(g.Sizes[g.Own].ScaleOut) }

func (g *generator) fillDays() {
	scale := g.uniform(900, 5400) / g.curve.at(g.ownNodes())
	for t := range g.Days {
		d := &g.Days[t]
		if g.announced {
			d.InputBytes = usualInput * g.stated(t)
		}
		for _, c := range g.Sizes {
			if g.program != nil {
				seconds, usd := g.program.Typical(d.work, c.ScaleOut)
				d.Typical = append(d.Typical, Run{Seconds: seconds, USD: usd})
				continue
			}
			nodes := float64(c.ScaleOut)
			seconds := math.Pow(d.work, 1-g.parallel) * g.curve.at(nodes/math.Pow(d.work, g.parallel))
			r := runOn(c, scale*seconds*g.effect(t, c))
			r.Fails = nodes < g.failsBelow
			d.Typical = append(d.Typical, r)
		}
	}
}

// setTargets takes a multiple of the first runtime on the user's size; 0 is no target.
func (g *generator) setTargets(before float64) {
	after := before
	switch {
	case g.Kind == retarget && before == 0:
		after = g.uniform(0.8, 2.5)
	case g.Kind == retarget:
		after *= math.Pow(g.uniform(1.3, 2), pick(g, -1.0, 1))
	}
	for t := range g.Days {
		factor := before
		if t >= g.event {
			factor = after
		}
		g.Days[t].TargetSeconds = math.Round(factor * g.Days[0].Typical[g.Own].Seconds)
	}
}

// step changes the work for good, upwards if the direction is 1 and downwards if it is -1.
func (g *generator) step(direction float64, announced bool) bool {
	work := math.Pow(g.uniform(1.3, 2.6), direction)
	for t := g.event; t < len(g.Days); t++ {
		g.Days[t].work = work
	}
	g.announced = announced
	return true
}

// switchInput moves to another measured input of the same program, which assumes nothing about how sizes respond.
func (g *generator) switchInput() bool {
	c, own := g.curve, g.ownNodes()
	others := slices.DeleteFunc(slices.Clone(g.data.curves[c.source]), func(o *curve) bool {
		change := math.Abs(math.Log(o.at(own) / c.at(own)))
		isComparable := o.program == c.program && o.machine == c.machine && o.smallest() <= c.smallest() && o.largest() >= c.largest()
		return !isComparable || change < 0.2 || change > 1.1
	})
	if len(others) == 0 {
		return false
	}
	next := pick(g, others...)
	g.effect = func(day int, size model.Configuration) float64 {
		if day < g.event {
			return 1
		}
		return next.at(float64(size.ScaleOut)) / c.at(float64(size.ScaleOut))
	}
	g.stated = func(day int) float64 {
		if day < g.event || c.inputBytes*next.inputBytes == 0 {
			return 1
		}
		return next.inputBytes / c.inputBytes
	}
	return true
}

func (g *generator) grow() bool {
	total := g.uniform(1.4, 2.5)
	for t := range g.Days {
		g.Days[t].work = math.Pow(total, float64(t)/float64(len(g.Days)))
	}
	return true
}

func (g *generator) weeklyPeak() bool {
	work := g.uniform(1.5, 2.5)
	for t := 1 + g.random.IntN(6); t < len(g.Days); t += 7 {
		g.Days[t].work = work
	}
	return true
}

func (g *generator) slowDays() bool {
	rate := g.uniform(0.03, 0.08)
	for t := range g.Days {
		if g.random.Float64() < rate {
			g.Days[t].Luck *= g.uniform(1.3, 2.2)
		}
	}
	return true
}

// cliff makes small sizes far slower, or makes them fail part of the way.
func (g *generator) cliff() bool {
	edge, factor := g.uniform(0.4, 0.9)*g.ownNodes(), g.uniform(2, 4)
	if g.random.IntN(2) == 0 {
		g.failsBelow, factor = edge, g.uniform(0.2, 0.8)
	}
	g.effect = func(_ int, c model.Configuration) float64 {
		if float64(c.ScaleOut) < edge {
			return factor
		}
		return 1
	}
	return float64(g.curve.smallest()) < edge
}

// wholeWaves gives part of the job equal tasks, which only some sizes divide evenly.
func (g *generator) wholeWaves() bool {
	tasks, share := g.uniform(1.2, 4)*g.ownNodes(), g.uniform(0.5, 1)
	g.effect = func(_ int, c model.Configuration) float64 {
		waves := tasks / float64(c.ScaleOut)
		return 1 + share*(math.Ceil(waves)/waves-1)
	}
	return true
}

func (g *generator) tracedDemand() bool {
	demand := g.data.demand
	first, exponent := g.random.IntN(len(demand)), g.uniform(0.4, 0.9)
	for t := range g.Days {
		g.Days[t].work = math.Pow(demand[(first+t)%len(demand)], exponent)
	}
	return true
}

// logs replaces the curve by a program of the simulated years, since no measured curve has a log for each size.
func (g *generator) logs() bool {
	p, own := years.DrawProgram(g.random), pick(g, 6, 8, 12, 16, 24)
	g.program, g.About, g.Framework, g.Searched = &p, fmt.Sprintf("%+v", p), "spark", false
	g.Sizes, g.Own = sizesOf(years.Executor, 1, maxGrowth*own), own-1
	return g.step(pick(g, -1.0, 0, 1), false)
}

// machineTypes lets the job choose among the three types with 4 vCPUs on which scout has measured it.
func (g *generator) machineTypes() bool {
	byType, own := map[string]*curve{}, g.Sizes[g.Own]
	g.Sizes, g.Searched, own.MachineType = nil, false, g.curve.machine
	for _, c := range g.data.curves["scout"] {
		isSameWork := c.program == g.curve.program && c.input == g.curve.input
		if isSameWork && hourlyUSD[c.machine] > 0 && slices.Equal(c.nodes, g.curve.nodes) {
			byType[c.machine] = c
			g.Sizes = append(g.Sizes, sizesOf(c.machine, c.smallest(), c.largest())...)
		}
	}
	g.Own = slices.Index(g.Sizes, own)
	g.effect = func(_ int, c model.Configuration) float64 {
		return byType[c.MachineType].at(float64(c.ScaleOut)) / g.curve.at(float64(c.ScaleOut))
	}
	return g.Own >= 0 && len(byType) > 1 && g.step(pick(g, 0.0, 1), g.announced)
}

func (g *generator) uniform(low, high float64) float64 { return low + (high-low)*g.random.Float64() }

func pick[T any](g *generator, choices ...T) T { return choices[g.random.IntN(len(choices))] }
