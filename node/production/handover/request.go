package handover

import (
	"github.com/karasu-project/karasu/node/platform/slurm"
)

// tolerance keeps rounding errors from telling two equal bills apart.
const tolerance = 1e-9

// Request is what a Slurm script asks for, and what follows for its other sizes. The zero value allows every size.
type Request struct {
	OwnSize int
	Curve   Curve
	Limit   Limit
	Memory  Memory
	// IsSingleProcess is true if a larger size would only start further copies of the program.
	IsSingleProcess bool
}

// Size returns what production can get of a search's result. If the job cannot finish there in time, or would be billed
// more than on its own size, that is the next measured size without those faults, or else its own.
func (r Request) Size(result int) int {
	if r.IsSingleProcess {
		return 1
	}
	if r.suits(result) {
		return result
	}
	for _, p := range r.Curve {
		if p.Size > result && r.suits(p.Size) {
			return min(p.Size, r.OwnSize)
		}
	}
	return r.OwnSize
}

// Allows reports whether tuning may give the job a size, after it has started from a search's result.
func (r Request) Allows(size, result int) bool {
	start := r.Size(result)
	switch {
	case size == start, size == r.OwnSize:
		return true
	case r.IsSingleProcess:
		return false
	case size > start:
		return r.suits(size)
	}
	return start == result && r.suits(size)
}

// NeedsBill reports whether only a ranking by Slurm's bill can compare a size with the one on which tuning starts.
// With --mem=200G, four cores are billed far more than half as much as eight, which their core hours do not show.
func (r Request) NeedsBill(size, result int) bool {
	start := r.Size(result)
	isSmaller := size < start && size != r.OwnSize
	return isSmaller && r.BillingFactor(size) > r.BillingFactor(start)+tolerance
}

func (r Request) suits(size int) bool { return !r.IsTooSlow(size) && !r.IsDearer(size) }

// IsTooSlow reports whether the job may not finish on a size within the longest time that it can get.
func (r Request) IsTooSlow(size int) bool { return !r.Limit.fits(size) }

// IsDearer reports whether a run on a size below the job's own would be billed more than there.
func (r Request) IsDearer(size int) bool {
	return size < r.OwnSize && r.BilledRatio(size) > 1+tolerance
}

// BilledRatio returns the bill of a run on a size over that on the job's own, or 0 if that is unknown.
func (r Request) BilledRatio(size int) float64 {
	ownRate := r.Memory.RateOn(r.OwnSize)
	if r.OwnSize == 0 || ownRate == 0 {
		return 0
	}
	return r.Memory.RateOn(size) / ownRate * r.Curve.SecondsOn(size) / r.Curve.SecondsOn(r.OwnSize)
}

// BillingFactor returns the rate for one unit of a size over that of the job's own. It is 1 if the bill follows
// the core hours, or is unknown. It needs no curve.
func (r Request) BillingFactor(size int) float64 {
	own := max(r.OwnSize, 1)
	rate, ownRate := r.Memory.RateOn(size), r.Memory.RateOn(own)
	if rate == 0 || ownRate == 0 {
		return 1
	}
	return rate * float64(own) / (ownRate * float64(size))
}

// PayingMiB returns the --mem up to which the script could have a size without a higher bill, or 0 if memory is not the cause.
func (r Request) PayingMiB(size int) (paying int) {
	// Slurm rounds its rates, so the ratio does not rise steadily, and a bisection could skip a dearer amount.
	const stepMiB, maxSteps = 16, 1 << 20
	presentMiB := min(r.Memory.OwnMiB(), stepMiB*maxSteps)
	for mib := stepMiB; mib < presentMiB; mib += stepMiB {
		r.Memory.Request = slurm.Memory{Per: slurm.PerNode, MiB: mib}
		if r.IsDearer(size) {
			break
		}
		paying = mib
	}
	return paying
}
