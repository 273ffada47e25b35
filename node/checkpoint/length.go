package checkpoint

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// Without an earlier run, nothing tells which stages an application will have beyond those
// of the Spark jobs that run. The best cut of what is known then nearly always holds only
// finished stages, and would spend a cut within the first seconds of hours. So the cuts are
// spread over the time that the application is expected to run.

// fewestLonger applications that ran longer than one has tell how long it will run. From
// enoughJobs stored ones on, an application that outlives the others is taken to run as
// long again as it has.
const fewestLonger = 5

// length is how long an application without an earlier run is taken to run. nil is one
// whose stages an earlier run tells.
type length struct {
	// total is in seconds; 0 is not known.
	total float64
	// note says where it is from.
	note string
}

const unknownStages = "no earlier run of the job is stored: stages of Spark jobs that have not started are unknown"

// length takes what is given in seconds; without, the median of the completed applications
// of the framework that ran longer than this one has until now.
func (ix *index) length(x *model.Execution, now, given float64) *length {
	if given > 0 {
		return &length{given, fmt.Sprintf("%s, and it is expected to run %s, as given", unknownStages, lasting(given))}
	}
	stored := 0
	var longer []float64
	for i := range ix.entries {
		e := &ix.entries[i]
		if e.framework != x.Framework || e.outcome != model.OK || e.end().After(x.Start) {
			continue
		}
		if stored++; e.seconds > now {
			longer = append(longer, e.seconds)
		}
	}
	switch {
	case stored < enoughJobs:
		return &length{0, fmt.Sprintf("%s, and %s cannot predict its runtime, so no cut is chosen; pass --expect", unknownStages, english.Plural(stored, "stored application", ""))}
	case len(longer) < fewestLonger:
		return &length{2 * now, fmt.Sprintf("%s, and it ran longer than nearly all of %s: it is assumed to be half done", unknownStages, english.Plural(stored, "stored application", ""))}
	}
	slices.Sort(longer)
	n := len(longer)
	median := (longer[(n-1)/2] + longer[n/2]) / 2
	return &length{median, fmt.Sprintf("%s, and it is assumed to run %s, the median of %s that ran longer than it has", unknownStages, lasting(median), english.Plural(n, "stored application", ""))}
}

func lasting(seconds float64) string { return time.Duration(seconds * 1e9).Round(time.Second).String() }

// seconds is how long at least; 0 is not known, or told by the stages.
func (l *length) seconds() float64 {
	if l == nil {
		return 0
	}
	return l.total
}

// waits says why a cut that could be committed to now has to wait; empty is not. The further
// cuts are spread evenly over what is left after the last one: with outputs that come
// at one rate, that is when each frees most, and saves most work from a failure. Where
// stages that are known last as long as the application is taken to, nothing waits. Times
// are in seconds, known is the end of the last such stage.
func (l *length) waits(now, known float64, committed []optimizer.Cut, further int) string {
	if l == nil {
		return ""
	}
	if l.total == 0 {
		return "the application's runtime is unknown"
	}
	last := lastSeconds(committed)
	first := last + (l.total-last)/float64(further+1)
	if now >= first || known >= l.total {
		return ""
	}
	return fmt.Sprintf("not before %s of the %s that the application is expected to run", lasting(first), lasting(l.total))
}
