package checkpoint

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	optimizer "github.com/karasu-project/karasu/optimizer/checkpoint"
)

// twins maps each stage that shuffles the same data as an earlier one to the first such stage.
// Spark runs twins for a self-join whose exchange it does not reuse. The program has one DataFrame
// for them, so the solver sees one stage, and the advice has one step.
type twins map[int]int

// sizeTolerance is the share by which shuffles of the same rows may differ in size, because
// compression depends on the order in which the rows arrive.
const sizeTolerance = 0.01

// twinsOf finds the twins among stages that are in order of submission.
func twinsOf(stages []model.Stage) twins {
	t := twins{}
	firsts := map[string][]model.Stage{}
	for _, s := range stages {
		knownSource := len(s.Parents)+len(s.Reads) > 0
		knownOutput := s.ShuffleKeys != "" && s.ShuffleWriteRecords > 0
		if s.Query < 0 || !knownSource || !knownOutput {
			continue
		}
		key := fmt.Sprintf("%#v", []any{s.Query, s.Outcome, t.firsts(s.Parents), s.Reads, s.Operators, s.ShuffleColumns, s.ShuffleWriteRecords})
		if i := slices.IndexFunc(firsts[key], func(first model.Stage) bool { return sameValues(first, s) }); i >= 0 {
			t[s.ID] = firsts[key][i].ID
		} else {
			firsts[key] = append(firsts[key], s)
		}
	}
	return t
}

// sameValues compares two outputs with the same source, column names and number of rows.
func sameValues(a, b model.Stage) bool {
	sameKeys := a.ShuffleKeys == b.ShuffleKeys
	if len(a.ShuffleColumns) == 0 { // Only the size tells a sum from a maximum by the same keys.
		return sameKeys && a.ShuffleWriteBytes == b.ShuffleWriteBytes
	}
	if !sameKeys { // Other keys compress differently, so the sizes reveal nothing.
		return true
	}
	return math.Abs(a.ShuffleWriteBytes-b.ShuffleWriteBytes) <= sizeTolerance*a.ShuffleWriteBytes
}

// first returns the stage that stands for a stage in the solver's graph.
func (t twins) first(id int) int {
	if first, ok := t[id]; ok {
		return first
	}
	return id
}

// firsts is [twins.first] for a set of stages, in ascending order.
func (t twins) firsts(ids []int) []int {
	var out []int
	for _, id := range ids {
		out = append(out, t.first(id))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// of returns the twins of a first stage, in ascending order.
func (t twins) of(first int) []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(id int) bool { return t[id] != first })
}

// restored returns a cut whose stages include their twins.
func (t twins) restored(c optimizer.Cut) optimizer.Cut {
	c.Before, c.Persist = t.withTwins(c.Before), t.withTwins(c.Persist)
	return c
}

func (t twins) withTwins(firsts []int) []int {
	all := slices.Clone(firsts)
	for twin, first := range t {
		if slices.Contains(firsts, first) {
			all = append(all, twin)
		}
	}
	return all
}

// merged replaces each set of twins by one stage, with the time and shuffle storage of all and the
// checkpoint of the first.
func (t twins) merged(stages []optimizer.Stage) []optimizer.Stage {
	if len(t) == 0 {
		return stages
	}
	var out []optimizer.Stage
	others := map[int][]optimizer.Stage{}
	for _, s := range stages {
		if first := t.first(s.ID); first != s.ID {
			others[first] = append(others[first], s)
			continue
		}
		s.Parents, s.Feeds = t.firsts(s.Parents), t.firsts(s.Feeds)
		out = append(out, s)
	}
	for i := range out {
		for _, twin := range others[out[i].ID] {
			out[i] = withTwin(out[i], twin)
		}
	}
	return out
}

func withTwin(s, twin optimizer.Stage) optimizer.Stage {
	durable := s.DurableBytes()
	s.Bytes += twin.Bytes
	if durable > 0 {
		s.WriteRatio = durable / s.Bytes
	}
	s.Start, s.End = min(s.Start, twin.Start), max(s.End, twin.End)
	s.Pinned, s.Hotspot = s.Pinned || twin.Pinned, s.Hotspot || twin.Hotspot
	return s
}

// advice continues the description of the step that persists a stage.
func (t twins) advice(first int) string {
	var names []string
	for _, id := range t.of(first) {
		names = append(names, fmt.Sprint(id))
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf(" %s %s %s the same data, as in a self-join, so use this one checkpoint on every side.",
		english.PluralWord(len(names), "Stage", "Stages"), english.WordSeries(names, "and"), english.PluralWord(len(names), "shuffles", "shuffle"))
}
