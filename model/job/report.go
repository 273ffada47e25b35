package job

import (
	"math"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
)

const (
	// clockSkew is allowed between a cluster's clock and the daemon's.
	clockSkew = 5 * time.Minute
	// sameDay is shorter than a day, so that yesterday's run of a daily job does not match.
	sameDay  = 20 * time.Hour
	sameWeek = 7 * 24 * time.Hour
	// rounding is the relative error of a runtime that was typed by hand.
	rounding = 0.03
	// launchOverhead is how many times longer than its application a submit command may take.
	launchOverhead = 4
)

// ProductionOrigin begins the origin of a run that karasu run, or another client of tuning, has reported.
const ProductionOrigin = "karasu-run/"

// IsProduction reports whether an origin is that of such a run. A site's daemon stores the origins that a user
// imports below a prefix, which does not change their meaning.
func IsProduction(origin string) bool {
	return strings.HasPrefix(origin, ProductionOrigin) || strings.Contains(origin, "/"+ProductionOrigin)
}

// AllocationOrigin begins the origin of a production run of a Slurm job that ran as its script is written. The run's size is
// what Slurm allocated, so it says what the run cost, and must never be requested.
const AllocationOrigin = ProductionOrigin + "allocation/"

// IsAllocation reports whether an origin is that of such a run.
func IsAllocation(origin string) bool { return strings.Contains(origin, AllocationOrigin) }

// SameRun reports whether a reported run, whose Start is the time of the report, and an
// imported run are the same execution. Job, configuration and success must be equal, and
// one of these must hold:
//
//   - the imported run's midpoint lies in the reported runtime just before the report;
//   - it ended up to 20 hours before the report, and runtimes are within 3% or unknown;
//   - it ended up to a week before, and runtimes are within a second;
//   - it has no start time, a user made the report, and runtimes differ by less than a second, as after rounding.
func SameRun(reported, imported *model.Run) bool {
	a, b := reported.Configuration, imported.Configuration
	if reported.Workload.Job != imported.Workload.Job || (reported.Outcome == model.OK) != (imported.Outcome == model.OK) ||
		a.ScaleOut != b.ScaleOut || !strings.EqualFold(a.MachineType, b.MachineType) {
		return false
	}
	if reported.Timing == model.TimingExtrapolated && imported.Timing != model.TimingExtrapolated { // no real run took that time
		return false
	}
	isReportedByHand := reported.Timing == model.TimingMeasured
	if !isReportedByHand && IsProduction(imported.Origin) { // the search has started its own run
		return false
	}
	difference := math.Abs(reported.RuntimeSeconds - imported.RuntimeSeconds)
	unknown := reported.RuntimeSeconds == 0 || imported.RuntimeSeconds == 0
	if imported.Start.IsZero() {
		// Nobody copies into a table what a search has timed.
		return isReportedByHand && (difference < 1 || unknown && reported.Outcome == imported.Outcome)
	}
	sinceStart := reported.Start.Sub(imported.Start)
	// Production often follows a search at once, on the size and with the runtime of its best trial.
	followsInProduction := sinceStart < 0 && IsProduction(imported.Origin)
	sinceMidpoint, sinceEnd := sinceStart-imported.Runtime()/2, sinceStart-imported.Runtime()
	switch {
	case followsInProduction || sinceStart < -clockSkew || sinceEnd > sameWeek:
		return false
	case difference <= 1 && !unknown:
		return true
	case sinceMidpoint < 0 || sinceEnd > sameDay:
		return false
	case unknown || difference <= rounding*imported.RuntimeSeconds:
		return true
	}
	ratio := reported.RuntimeSeconds / imported.RuntimeSeconds
	return sinceMidpoint <= reported.Runtime() && ratio >= 1 && ratio <= launchOverhead
}
