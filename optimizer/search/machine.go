package search

import (
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
)

// hiddenPrefix starts the keyed hash under which a private machine type is published.
const hiddenPrefix = "custom-"

// IsHidden reports whether a machine type is such a hash. GCP's custom types have further hyphens.
func IsHidden(machineType string) bool {
	hash, hasPrefix := strings.CutPrefix(machineType, hiddenPrefix)
	return hasPrefix && !strings.Contains(hash, "-")
}

// coreMarks are rounded CoreMark scores per vCPU, in thousands, by series. The GCP
// figures are means of Google's published scores, as collected by
// Cyclenerd/google-cloud-compute-machine-types (Apache-2.0). An AWS or Azure series takes
// the score of the GCP series with the most similar processor. They are only a weak prior.
var coreMarks = map[string]float64{
	"n1": 13, "e2": 13, "n2": 17, "n2d": 20, "n4": 22, "c2": 18, "c2d": 22, "c3": 20, "c3d": 23, "t2a": 23, "t2d": 29,

	"aws 4": 13, "aws 5": 14, "aws 6i": 17, "aws 7i": 20, // Broadwell to Sapphire Rapids
	"aws 5a": 13, "aws 6a": 20, "aws 7a": 29, // EPYC; a 7a vCPU is a full core, as in t2d
	"aws 6g": 19, "aws 7g": 23, "aws 8g": 29, // Graviton; 6g has t2a's core at a lower clock

	"azure v3": 13, "azure v4": 14, "azure v5": 17, "azure v6": 22, "azure av5": 20, "azure av6": 23, "azure pv5": 23,
}

// Family returns the name of a machine type without its size: "m5" for m5.xlarge,
// "n2-standard" for n2-standard-8, "Das_v5" for Standard_D8as_v5. A name without a size is
// its own family. It returns "" for a machine type whose name a peer has hidden.
func Family(machineType string) string {
	family, _ := familyAndSeries(machineType)
	return family
}

// familyAndSeries also returns the series: the families that share a processor.
func familyAndSeries(name string) (family, series string) {
	const digits = "0123456789"
	if strings.HasPrefix(name, hiddenPrefix) {
		return "", ""
	}
	if size, ok := strings.CutPrefix(name, "Standard_"); ok && strings.ContainsAny(size, digits) {
		i := strings.IndexAny(size, digits)
		rest := strings.TrimLeft(size[i:], digits+"-")
		options, version, _ := strings.Cut(rest, "_")
		return size[:i] + rest, "azure " + vendor(options, "ap") + version
	}
	family = name
	for i := 1; i+1 < len(name); i++ {
		if name[i] == '.' {
			family = name[:i]
			if i > 1 && strings.ContainsAny(name[:1], "cmr") && strings.Contains(digits, name[1:2]) {
				return family, "aws " + name[1:2] + vendor(family[2:], "agi")
			}
			return family, "aws " + family
		}
		if name[i] == '-' && strings.Contains(digits, name[i+1:i+2]) {
			family = name[:i]
			break
		}
	}
	series, _, _ = strings.Cut(family, "-")
	return family, series
}

// vendor returns the first letter of options if it is one of the given processor letters.
func vendor(options, letters string) string {
	if options != "" && strings.Contains(letters, options[:1]) {
		return options[:1]
	}
	return ""
}

// acceleratorDistance is how far apart machines with and without accelerators are, in
// doublings: nothing is left of the kernel, and the slope's deviation of .15 makes one of 1.5
// of log runtime, which is how unsure a search is of its level before the first run.
const acceleratorDistance = 10

// encoder turns configurations into points of the ensemble.
type encoder struct {
	// mixed adds a feature for accelerators: some candidates have them and some do not.
	mixed bool
	// scoresGPUs is true if a machine's score is that of its GPUs, and not of its processor.
	scoresGPUs bool
	// hasScores is false if no candidate has a score.
	hasScores bool
	// meanScore is the mean log score of the candidates; machines without one get it.
	meanScore float64
	machines  map[string]ensemble.Point
}

func newEncoder(candidates []Candidate) *encoder {
	e, scored := &encoder{scoresGPUs: mostHaveRatedGPUs(candidates), machines: map[string]ensemble.Point{}}, 0.
	for i := range candidates {
		c := &candidates[i]
		e.mixed = e.mixed || c.Resources.Accelerated != candidates[0].Resources.Accelerated
		if score, isKnown := e.logScore(c.Configuration, c.Resources); isKnown {
			scored++
			e.meanScore += (score - e.meanScore) / scored
		}
	}
	e.hasScores = scored > 0
	return e
}

// machine returns family, series and absolute log score, which is 0 if unknown.
func (e *encoder) machine(name string) ensemble.Point {
	q, ok := e.machines[name]
	if !ok {
		q.Family, q.Series = familyAndSeries(name)
		q.LogScore = math.Log(max(coreMarks[q.Series], 1))
		e.machines[name] = q
	}
	return q
}

// logScore returns the absolute log score of a machine.
func (e *encoder) logScore(c model.Configuration, r model.Resources) (score float64, isKnown bool) {
	if !e.scoresGPUs {
		score = e.machine(c.MachineType).LogScore
		return score, score > 0
	}
	spec, isRated := r.GPU()
	if !isRated {
		return 0, false
	}
	return spec.LogScore(), true
}

func (e *encoder) point(c model.Configuration, r model.Resources) ensemble.Point {
	q := e.machine(c.MachineType)
	q.Nodes, q.CoresPerNode, q.GiBPerNode = float64(c.ScaleOut), r.WorkingCores(), r.MemoryGiB
	if family, series := ensemble.GPUGroups(r); family != "" {
		q.Family, q.Series = family, series
	}
	q.LogScore = 0
	if score, isKnown := e.logScore(c, r); isKnown && e.hasScores {
		q.LogScore = score - e.meanScore
	}
	if e.mixed {
		q.Extra = []float64{acceleratorDistance * flag(r.Accelerated)}
	}
	return q
}
