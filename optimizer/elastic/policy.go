package elastic

import (
	"fmt"
	"time"
)

// Policy are the constants of the controller. They were chosen on measured curves of
// parameter-server training (see docs/benchmarks/training.md); sizes are in units of 8 worker cores.
type Policy struct {
	// Kappa is the elasticity of speed by size at which growing ends: it trades an
	// efficiency of sqrt(Kappa) for a speed of sqrt(1 - Kappa) of the cap.
	Kappa float64
	// StartAlone, StartPeers and StartOwn bound the size at the start in units, by whose
	// history is known; it is never above what the job would grow to.
	StartAlone, StartPeers, StartOwn float64
	// Reach bounds growing to so many times the largest size that was measured.
	Reach float64

	// Growing needs a gain in speed, time saved, a size that differs, and a gain of
	// J = ln speed - Kappa ln size, each as a share but the time.
	GrowGain, GrowSize, GrowJ float64
	GrowSaves                 time.Duration
	// Cooldown since the last change, FirstCooldown for the first one.
	Cooldown, FirstCooldown time.Duration
	// Shrinking needs ShrinkCooldown since the last change and so much work left, and
	// either waiting jobs and a target of at most ShrinkStarved of the size, or a gain of
	// J of GrowJ and of ShrinkPause over the time left, a size ShrinkSize times the
	// target, and a loss of speed of at most ShrinkLoss.
	ShrinkCooldown, ShrinkLeft, ShrinkPause time.Duration
	ShrinkStarved, ShrinkSize, ShrinkLoss   float64

	// MemoryStart is what a pod gets at the start, times what similar jobs used;
	// MemoryMargin is kept above the prediction, MemoryAfter is the factor of the limit
	// after it was exceeded. MemoryEvery is how often memory changes without need, and
	// MemorySlack how far below the limit the target must be for that.
	MemoryStart, MemoryMargin, MemoryAfter, MemorySlack float64
	MemoryEvery                                         time.Duration

	// HotShare of its cores makes a server hot after HotReports reports in a row; HotFactor
	// is what its cores are multiplied by. At the size where growing ends, workers already
	// keep sqrt(1 - Kappa) of a server busy, .87, give or take some noise.
	HotShare, HotFactor float64
	HotReports          int
	// A straggler's steps take StragglerFactor times the median for StragglerReports
	// reports in a row. After the n-th time that some started again elsewhere without help,
	// the next ones wait for 2^n times StragglerWait.
	StragglerFactor  float64
	StragglerReports int
	StragglerWait    time.Duration
	// PendingAfter is how long pods may wait before the plan asks for less, PendingFor how
	// long it then asks for no more.
	PendingAfter, PendingFor time.Duration

	// MaxCostRatio limits growth without a deadline or budget to this multiple of the cost per
	// sample of any smaller measured size; 0 is no limit.
	MaxCostRatio float64
	// TrialLeft is the remaining time from which a job tries half its size; 0 is never. A failed
	// trial loses half a Cooldown and two pauses, which is 2% of six hours.
	TrialLeft time.Duration
}

// DefaultPolicy returns the constants in use.
func DefaultPolicy() Policy {
	return Policy{
		Kappa: .25, StartAlone: 1, StartPeers: 4, StartOwn: 14, Reach: 3,
		GrowGain: .08, GrowSize: .20, GrowJ: .01, GrowSaves: 180 * time.Second,
		Cooldown: 600 * time.Second, FirstCooldown: 300 * time.Second,
		ShrinkCooldown: 300 * time.Second, ShrinkLeft: 900 * time.Second, ShrinkPause: 60 * time.Second,
		ShrinkStarved: .8, ShrinkSize: 1.25, ShrinkLoss: .20,
		MemoryStart: 1.5, MemoryMargin: 1.2, MemoryAfter: 1.5, MemorySlack: .9, MemoryEvery: 5 * time.Minute,
		HotShare: .95, HotFactor: 1.5, HotReports: 5,
		StragglerFactor: 2, StragglerReports: 5, StragglerWait: time.Hour,
		PendingAfter: 5 * time.Minute, PendingFor: time.Hour,
		MaxCostRatio: 2.5, TrialLeft: 6 * time.Hour,
	}
}

// Validate says which constant cannot be.
func (p Policy) Validate() error {
	for _, f := range []struct {
		name               string
		value, least, most float64
	}{
		{"Kappa", p.Kappa, 0, 1}, {"MaxCostRatio", p.MaxCostRatio, 0, 1e6},
		{"StartAlone", p.StartAlone, 0, 1e6}, {"StartPeers", p.StartPeers, 0, 1e6}, {"StartOwn", p.StartOwn, 0, 1e6},
		{"Reach", p.Reach, 1, 1e6}, {"GrowGain", p.GrowGain, 0, 1e6}, {"GrowSize", p.GrowSize, 0, 1e6}, {"GrowJ", p.GrowJ, 0, 1e6},
		{"ShrinkSize", p.ShrinkSize, 1, 1e6}, {"ShrinkStarved", p.ShrinkStarved, 0, 1}, {"ShrinkLoss", p.ShrinkLoss, 0, 1},
		{"MemoryStart", p.MemoryStart, 1, 1e3}, {"MemoryMargin", p.MemoryMargin, 1, 1e3},
		{"MemoryAfter", p.MemoryAfter, 1, 1e3}, {"MemorySlack", p.MemorySlack, 0, 1},
		{"HotShare", p.HotShare, 0, 1}, {"HotFactor", p.HotFactor, 1, 1e3},
		{"HotReports", float64(p.HotReports), 1, 1e6},
		{"StragglerFactor", p.StragglerFactor, 1, 1e6}, {"StragglerReports", float64(p.StragglerReports), 1, 1e6},
	} {
		if !(f.value >= f.least && f.value <= f.most) {
			return fmt.Errorf("policy: %s must be between %g and %g: %g: %w", f.name, f.least, f.most, f.value, ErrInvalid)
		}
	}
	for _, f := range []struct {
		name  string
		value time.Duration
	}{
		{"GrowSaves", p.GrowSaves}, {"Cooldown", p.Cooldown}, {"FirstCooldown", p.FirstCooldown}, {"TrialLeft", p.TrialLeft},
		{"ShrinkCooldown", p.ShrinkCooldown}, {"ShrinkLeft", p.ShrinkLeft}, {"ShrinkPause", p.ShrinkPause},
		{"MemoryEvery", p.MemoryEvery}, {"StragglerWait", p.StragglerWait}, {"PendingAfter", p.PendingAfter}, {"PendingFor", p.PendingFor},
	} {
		if f.value < 0 || f.value > 1000*time.Hour {
			return fmt.Errorf("policy: %s must be between 0 and 1000 h: %s: %w", f.name, f.value, ErrInvalid)
		}
	}
	return nil
}
