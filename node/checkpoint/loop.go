package checkpoint

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// iteration places a stage in a loop. The zero value is no loop.
type iteration struct {
	// number counts from 1, and count is the number of iterations in the log.
	number, count int
}

// advice continues the description of a step. A log does not show control flow, so the
// repetitions may also be written out.
func (it iteration) advice() string {
	if it.number == 0 {
		return ""
	}
	return fmt.Sprintf(" The log shows this step %d times: persist it only in iteration %d, counting from 1. "+
		"If the code has no loop, persist that occurrence without the condition.", it.count, it.number)
}

// iterationOf finds the pass of a loop that wrote a shuffle or filled a cache.
func (j *jobGraph) iterationOf(s model.Stage) iteration {
	if j.fillsFrame(s.ID) {
		return j.frameIteration(s)
	}
	if s.ShuffleWriteBytes == 0 {
		return iteration{}
	}
	if it := j.chainedIteration(s); it.count > 1 {
		return it
	}
	if it := j.separateIteration(s); it.count > 1 {
		return it
	}
	return iteration{}
}

// repeats reports whether another stage may be the same step of the program as s.
func (j *jobGraph) repeats(s, other model.Stage) bool {
	switch kindOf(j.execution.Framework, s) {
	case kindRDD:
		return findable(s.Name) != "" && other.Name == s.Name && other.ShuffleWriteBytes > 0
	case kindSQL:
		sameShuffle := other.ShuffleKeys == s.ShuffleKeys && other.Combined == s.Combined && slices.Equal(other.ShuffleColumns, s.ShuffleColumns)
		// The data that enters a loop often has the loop's keys, but is only scanned.
		sameRole := (len(other.Parents) == 0) == (len(s.Parents) == 0)
		return s.ShuffleKeys != "" && sameShuffle && sameRole
	}
	return false
}

// chainedIteration counts the repetitions of a stage that build on one another. Their depth, unlike
// their order, is also right if each iteration's action recomputes the earlier ones.
func (j *jobGraph) chainedIteration(s model.Stage) iteration {
	depth, deepest := make(map[int]int, len(j.ids)), 0
	for _, planned := range j.graph.Stages() { // parents first
		id := planned.ID
		for _, parent := range planned.Parents {
			depth[id] = max(depth[id], depth[parent])
		}
		if j.repeats(s, j.stages[id]) {
			depth[id]++
		}
		deepest = max(deepest, depth[id])
	}
	return iteration{number: depth[s.ID], count: deepest}
}

// separateIteration counts the independent repetitions of a stage that one line of code started.
// PySpark logs no line for a DataFrame's write, so independent queries in a Python loop may not be
// recognised as a loop.
func (j *jobGraph) separateIteration(s model.Stage) (it iteration) {
	if s.CallSite == "" {
		return it
	}
	seen := map[int]bool{} // queries: equal shuffles within one, as in a self-join, are no loop
	for _, id := range j.ids {
		other := j.stages[id]
		if other.CallSite != s.CallSite || !j.repeats(s, other) {
			continue
		}
		if other.Query < 0 || !seen[other.Query] {
			it.count++
		}
		seen[other.Query] = true
		if id == s.ID {
			it.number = it.count
		}
	}
	return it
}
