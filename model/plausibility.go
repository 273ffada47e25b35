package model

import (
	"math"
	"slices"
)

// Implausibility says how a completed run contradicts the other runs of its job. Such a run is not evidence
// until a repeat confirms it: it may be a smoke test, an early exit, a hang or a typing error.
type Implausibility int

// The implausibilities. The zero value is a plausible run.
const (
	Plausible Implausibility = iota
	TooFast
	TooSlow
	// OddInput is an input that is orders of magnitude from the job's usual one.
	OddInput
)

// The limits of plausibility, as factors of runtime beyond what the sizes and inputs of two runs explain.
const (
	// plausibleSpeedup covers faster processors and slow days.
	plausibleSpeedup = 8
	// cliffSpeedup applies instead to a run with more memory. The measured tables have cliffs of 25.
	cliffSpeedup = 25
	// shrunkSpeedup applies instead to a run on fewer nodes of the same machine type.
	shrunkSpeedup = 2.5
	// slowMargin multiplies these before a run is too slow, because a job can be slow in many more ways.
	slowMargin = 4
	// confirmingFactor is how near a repeat must come, and confirmingScale how similar its input and vCPUs must be.
	confirmingFactor, confirmingScale = 3, 2
	// oddInputFactor is how far from the usual input a run still says something about the job. It admits a 1% sample.
	oddInputFactor = 128
	// inputExponent allows for a runtime that grows faster than the input.
	inputExponent = 1.5
)

// Implausibilities examines the completed runs of one job, and returns one result for each run. resources describes
// one node of a machine type, and is zero if that is unknown. The order of the runs does not matter.
//
// A run is doubted if its runtime or its input is implausibly far from those of most of the others, and none
// is like it. Of two runs that contradict each other, the faster or the smaller is doubted. A slow run of
// unknown input on a size with several other runs is never doubted, because it may be the job's peak.
func Implausibilities(runs []Run, resources func(machineType string) Resources) []Implausibility {
	completed, nodes := make([]timing, 0, len(runs)), map[string]Resources{}
	for i := range runs {
		r := &runs[i]
		if r.Outcome != OK {
			continue
		}
		node, known := nodes[r.Configuration.MachineType]
		if !known {
			node = resources(r.Configuration.MachineType)
			nodes[r.Configuration.MachineType] = node
		}
		completed = append(completed, timing{
			index: i, on: r.Configuration, node: node, seconds: r.RuntimeSeconds, inputBytes: r.Workload.InputBytes, arguments: r.Workload.Arguments,
		})
	}
	return judge(completed, len(runs))
}

// PlausibleRuns returns the runs, of any workloads, without those that [Implausibilities] doubts within their workload.
func PlausibleRuns(runs []Run, resources func(infrastructure, machineType string) Resources) []Run {
	byWorkload := map[string][]int{}
	for i := range runs {
		id := runs[i].Workload.Identity()
		byWorkload[id] = append(byWorkload[id], i)
	}
	doubted := make([]bool, len(runs))
	for _, indices := range byWorkload {
		group := make([]Run, len(indices))
		for k, i := range indices {
			group[k] = runs[i]
		}
		onInfrastructure := func(machineType string) Resources { return resources(group[0].Workload.Infrastructure, machineType) }
		for k, doubt := range Implausibilities(group, onInfrastructure) {
			doubted[indices[k]] = doubt != Plausible
		}
	}
	plausible := make([]Run, 0, len(runs))
	for i := range runs {
		if !doubted[i] {
			plausible = append(plausible, runs[i])
		}
	}
	return plausible
}

// Plausible returns the summary without the points whose single completed run [Implausibilities] would doubt.
// Releases up to 0.4.0 publish such points.
func (s Summary) Plausible() Summary {
	var completed []timing
	for i, p := range s.Points {
		if p.Outcome() == OK {
			completed = append(completed, timing{index: i, on: p.Configuration, node: p.Resources, seconds: math.Exp(p.LogRuntime), repeated: p.OK > 1})
		}
	}
	var plausible []Point
	for i, doubt := range judge(completed, len(s.Points)) {
		if doubt == Plausible {
			plausible = append(plausible, s.Points[i])
		}
	}
	return s.With(plausible)
}

// timing is a completed run, or a point of a summary.
type timing struct {
	// index is its position in the caller's list.
	index int
	on    Configuration
	node  Resources
	// seconds may be relative to any level, and inputBytes is 0 if unknown.
	seconds, inputBytes float64
	arguments           Arguments
	repeated            bool
}

// jury compares the timings of one job, which are sorted by runtime, with each other.
type jury struct {
	timings []timing
	// runsOn counts the timings by configuration, and uses by the value of an argument.
	runsOn map[Configuration]int
	uses   map[Argument]int
	// medianInput is the upper median of the known inputs, or 0.
	medianInput float64
}

func newJury(timings []timing) *jury {
	j := &jury{timings: timings, runsOn: map[Configuration]int{}, uses: map[Argument]int{}}
	var inputs []float64
	for i := range timings {
		j.runsOn[timings[i].on]++
		if known := timings[i].inputBytes; known > 0 {
			inputs = append(inputs, known)
		}
		for _, a := range timings[i].arguments {
			j.uses[a]++
		}
	}
	if len(inputs) > 0 {
		slices.Sort(inputs)
		j.medianInput = inputs[len(inputs)/2]
	}
	return j
}

// maxWitnesses bounds the timings that one is compared with, so that the work is linear in their number.
const maxWitnesses = 256

// judge returns n results, by the timings' indices. It overwrites the timings.
func judge(timings []timing, n int) []Implausibility {
	out := make([]Implausibility, n)
	if areAlike(timings) {
		return out
	}
	slices.SortFunc(timings, compareTimings)
	// A doubted run is no witness in a later round. Fast runs are judged before slow ones, so some run always remains.
	for _, doubt := range [...]Implausibility{OddInput, TooFast, TooSlow} {
		j := newJury(timings)
		for i := range timings {
			if !timings[i].repeated && !j.confirmed(i) && j.deserves(i, doubt) {
				out[timings[i].index] = doubt
			}
		}
		timings = slices.DeleteFunc(timings, func(t timing) bool { return out[t.index] != Plausible })
	}
	return out
}

// areAlike reports whether the runtimes and the known inputs are too close together for any doubt.
func areAlike(timings []timing) bool {
	fastest, slowest, smallest, largest := math.Inf(1), 0.0, math.Inf(1), 0.0
	for i := range timings {
		t := &timings[i]
		fastest, slowest = min(fastest, t.seconds), max(slowest, t.seconds)
		if t.inputBytes > 0 {
			smallest, largest = min(smallest, t.inputBytes), max(largest, t.inputBytes)
		}
	}
	return slowest <= shrunkSpeedup*fastest && largest <= oddInputFactor*smallest
}

func compareTimings(a, b timing) int {
	return slices.Compare(
		[]float64{a.seconds, a.inputBytes, float64(a.on.ScaleOut), a.node.VCPUs, a.node.MemoryGiB},
		[]float64{b.seconds, b.inputBytes, float64(b.on.ScaleOut), b.node.VCPUs, b.node.MemoryGiB})
}

// confirmed reports whether one of the timings with the nearest runtimes is like timing i.
func (j *jury) confirmed(i int) bool {
	for distance := 1; distance <= maxWitnesses/2; distance++ {
		for _, k := range [...]int{i - distance, i + distance} {
			if k >= 0 && k < len(j.timings) && j.comparable(&j.timings[i], &j.timings[k]) && j.timings[i].isLike(&j.timings[k]) {
				return true
			}
		}
	}
	return false
}

// deserves reports whether most of an even sample of the other timings support a doubt about timing i.
func (j *jury) deserves(i int, doubt Implausibility) bool {
	t, stride := &j.timings[i], (len(j.timings)+maxWitnesses-1)/maxWitnesses
	witnesses, contradicting := 0, 0
	for k := 0; k < len(j.timings); k += stride {
		other := &j.timings[k]
		if k == i || !j.comparable(t, other) {
			continue
		}
		witnesses++
		if t.contradicts(other, doubt) {
			contradicting++
		}
	}
	mayBePeak := t.inputBytes == 0 && j.runsOn[t.on] > 2
	if doubt == TooSlow && (mayBePeak || contradicting < 2) {
		return false
	}
	if doubt == OddInput && t.inputBytes == j.medianInput {
		return false
	}
	return 2*contradicting > witnesses
}

// contradicts reports whether another timing supports a doubt about t. A far larger input is odd only if
// it did not take longer.
func (t *timing) contradicts(other *timing, doubt Implausibility) bool {
	if doubt == OddInput {
		input, tookLonger := t.inputRatio(other), t.seconds*t.vcpuRatio(other) > confirmingFactor*other.seconds
		return input < 1.0/oddInputFactor || input > oddInputFactor && !tookLonger
	}
	if doubt == TooFast {
		return other.seconds > t.seconds*t.maxSpeedupOver(other)
	}
	return t.seconds > other.seconds*other.maxSpeedupOver(t)*slowMargin
}

// comparable reports whether the runtime of one timing limits that of another. It does not across
// accelerators or unknown machine types, nor between modes of a job. A string argument is a mode
// if its value repeats; otherwise it only identifies the run, like a date or a path.
func (j *jury) comparable(a, b *timing) bool {
	plainMachine := func(t *timing) bool { return t.node.VCPUs > 0 && !t.node.Accelerated }
	if a.on.MachineType != b.on.MachineType && (!plainMachine(a) || !plainMachine(b)) {
		return false
	}
	for _, x := range a.arguments {
		y, given := b.arguments.Get(x.Name)
		numeric := x.Number > 0 && y.Number > 0
		isMode := j.uses[x] > 1 || j.uses[y] > 1
		if given && x != y && !numeric && isMode {
			return false
		}
	}
	return true
}

// isLike reports whether another timing has about the same input and vCPUs, and a runtime that fits t's.
func (t *timing) isLike(other *timing) bool {
	input, linear := t.inputRatio(other), 1/t.vcpuRatio(other)
	if max(input, 1/input, linear, 1/linear) > confirmingScale {
		return false
	}
	ratio := t.seconds / other.seconds
	return ratio >= min(1, linear)/confirmingFactor && ratio <= max(1, linear)*confirmingFactor
}

// maxSpeedupOver returns how many times as fast as another timing t can plausibly be.
func (t *timing) maxSpeedupOver(other *timing) float64 {
	fewerNodes := float64(other.on.ScaleOut) / float64(t.on.ScaleOut) // some jobs slow down with more nodes
	bySize := max(1, t.vcpuRatio(other), math.Sqrt(fewerNodes))
	byInput := math.Pow(max(1, 1/t.inputRatio(other)), inputExponent)
	byArguments := 1.0
	for _, x := range t.arguments {
		if y, _ := other.arguments.Get(x.Name); x.Number > 0 && y.Number > 0 {
			byArguments *= max(x.Number/y.Number, y.Number/x.Number)
		}
	}
	unexplained := float64(plausibleSpeedup)
	switch {
	case t.hasMoreMemory(other):
		unexplained = cliffSpeedup
	case t.on.MachineType == other.on.MachineType && fewerNodes > 1:
		unexplained = max(shrunkSpeedup, math.Sqrt(fewerNodes)) // at worst, runtime is proportional to the nodes
	}
	return bySize * byInput * byArguments * unexplained
}

// vcpuRatio is t's total vCPUs over another timing's. Both are on one machine type or on known ones.
func (t *timing) vcpuRatio(other *timing) float64 {
	nodes := float64(t.on.ScaleOut) / float64(other.on.ScaleOut)
	if t.on.MachineType == other.on.MachineType {
		return nodes
	}
	return nodes * t.node.VCPUs / other.node.VCPUs
}

// inputRatio is t's input over another timing's, or 1 if either is unknown.
func (t *timing) inputRatio(other *timing) float64 {
	if t.inputBytes == 0 || other.inputBytes == 0 {
		return 1
	}
	return t.inputBytes / other.inputBytes
}

// hasMoreMemory reports whether t has more memory per input byte than another timing, in total or per vCPU.
func (t *timing) hasMoreMemory(other *timing) bool {
	const margin = 1.1 // machine types of one nominal size differ, such as 7.5 and 8 GiB
	perVCPU := 1.0
	if t.on.MachineType != other.on.MachineType {
		perVCPU = t.node.MemoryGiB / t.node.VCPUs / (other.node.MemoryGiB / other.node.VCPUs)
	}
	return max(perVCPU, perVCPU*t.vcpuRatio(other))/t.inputRatio(other) > margin
}
