package ensemble

import "math"

// Outside the measured sizes, a straight line in log vCPUs promises too much: real curves flatten towards
// large sizes, and steepen towards small ones.

// measuredCores returns the minimum and the maximum log vCPUs of the measurements.
func (p *siteProcess) measuredCores() (low, high float64) {
	low, high = math.Inf(1), math.Inf(-1)
	for _, s := range p.sites {
		low, high = min(low, s.cores), max(high, s.cores)
	}
	return low, high
}

// bend returns the log runtime that convexity adds on a site. It applies fully once the measurements span a
// doubling, and not at all to a job with one size, whose prior has it already.
func (p *siteProcess) bend(s site) float64 {
	low, high := p.measuredCores()
	outside := max(0, s.cores-high, low-s.cores)
	return outsideSlope * min(1, (high-low)/math.Ln2) * outside
}

// superlinearGain returns by how much the predicted log runtime on a site beats linear scaling from the
// largest measured size, or 0. What the site gains by leaving the cliff does not count.
func (p *siteProcess) superlinearGain(s site) float64 {
	_, high := p.measuredCores()
	if s.cores <= high {
		return 0
	}
	logCoreSeconds := func(at site) float64 {
		deviation, _ := p.predict(at)
		return at.cores + at.expected() + deviation - p.cliffHeight*p.cliff.depth(&at)
	}
	return max(0, logCoreSeconds(s.withCores(high))-logCoreSeconds(s))
}
