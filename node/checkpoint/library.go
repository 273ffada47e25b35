package checkpoint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// jvmSite matches a call site such as "flatMap at ALS.scala:1782", and captures its line.
	jvmSite = lazyregexp.New(`^\w+ at (\w+\.(?:scala|java):\d+)$`)
	// libraryFrame matches a stack frame of a library that starts Spark jobs of its own.
	libraryFrame = lazyregexp.New(`(?m)^(?:org\.apache\.spark\.(?:ml|mllib|graphx)|org\.apache\.hudi|org\.graphframes|ml\.dmlc|com\.johnsnowlabs|com\.microsoft\.azure\.synapse)\.`)
)

// siteOf is the call site of a stage or, if Spark started it on another thread, that of its query.
func siteOf(s model.Stage) string { return cmp.Or(findable(s.Name), findable(s.QueryName)) }

// startedByLibrary reports whether a library such as MLlib, rather than the job's own code, made
// the call to Spark that defines a stage.
func startedByLibrary(e *model.Execution, s model.Stage) bool {
	if e.Framework != "spark" {
		return false
	}
	// Frames below the user's own do not count: a pipeline may call the user's code.
	stack := s.Details
	if s.CallSite != "" {
		stack, _, _ = strings.Cut(stack, "("+s.CallSite+")")
	}
	if libraryFrame.MatchString(stack) {
		return true
	}
	site := jvmSite.FindStringSubmatch(siteOf(s))
	if site == nil {
		return false
	}
	usersLineDiffers := s.CallSite != "" && s.CallSite != site[1]
	return e.Language == python || usersLineDiffers
}

// handsToLibrary reports a stage that computes a library's input. A library that converts its
// argument to an RDD runs the shuffles of that DataFrame, which the job's own code defines.
func handsToLibrary(e *model.Execution, s model.Stage) bool {
	return strings.HasPrefix(siteOf(s), "rdd at ") && startedByLibrary(e, s)
}

// inLibrary reports a stage whose data the job's own code cannot reach.
func inLibrary(e *model.Execution, s model.Stage) bool {
	return startedByLibrary(e, s) && !handsToLibrary(e, s)
}

// libraryShare is the share of the stages' time that is spent inside libraries.
func (j *jobGraph) libraryShare() float64 {
	var inside, all float64
	for _, id := range j.ids {
		s := j.stages[id]
		all += s.RuntimeSeconds()
		if inLibrary(j.execution, s) {
			inside += s.RuntimeSeconds()
		}
	}
	return inside / max(all, logResolution)
}

// libraryAdvice extends a verdict where a retry repeats much work inside a library.
func (j *jobGraph) libraryAdvice(g *goal) string {
	share := j.libraryShare()
	alreadyKept := slices.ContainsFunc(j.ids, func(id int) bool { return j.applied.covered[id] && inLibrary(j.execution, j.stages[id]) })
	if !g.restarts() || share < minShare || alreadyKept {
		return ""
	}
	return fmt.Sprintf(". No checkpoint can be placed inside a library such as MLlib, which takes %.0f%% of the stages' time; "+
		"to keep a fitted model for a retry, save it and load it", 100*share)
}
