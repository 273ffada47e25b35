package spark

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// minMergeShare is the share of a sort's task time that follows its shuffle. With less, the
// program mainly filters or computes, and then orders a small result.
const minMergeShare = 0.2

// sortCall matches the names of the stages that sample and shuffle the input of an RDD's sort.
var sortCall = lazyregexp.New(`^sortBy(?:Key)? at `)

// queryAlgorithm returns the algorithm that a query belongs to, or "". Since Spark 4, the stages
// of a query no longer have the stack of its caller.
func queryAlgorithm(e *sqlExecutionStart) string {
	a := naming.LibraryAlgorithm(clip(e.Details, model.MaxDetails) + "\n" + clip(e.Description, maxNodeText) + "\n" + clip(e.Plan.root, maxNodeText))
	switch p := &e.Plan; {
	case a != "":
	case p.mergesRows && p.iceberg:
		return naming.AlgorithmIcebergMerge
	case p.sorts && p.ranges && !p.joins && !p.aggregates:
		return naming.AlgorithmSort
	}
	return a
}

// pythonAlgorithm recognises XGBoost in PySpark, which logs no Python stack, by its shape: an
// estimator that maps pandas frames in a barrier stage. On GPUs, RAPIDS' estimators look the same.
func (p *Parser) pythonAlgorithm(st *stage, rdds []rddInfo) string {
	if strings.HasPrefix(st.Name, "fit at ") && slices.Contains(st.Operators, "MapInPandas") && p.env.number("spark.executor.resource.gpu.amount", 0) == 0 &&
		slices.ContainsFunc(rdds, func(r rddInfo) bool { return r.Barrier }) {
		return naming.AlgorithmXGBoost
	}
	return ""
}

// algorithm returns the library algorithm that took more than half of the task time, or "".
func (s *stages) algorithm() string {
	var total, shared, merging float64
	seconds, byStack, byQuery, sorts := map[string]float64{}, map[[2]string]string{}, map[int]string{}, s.sorts()
	for _, st := range s.list {
		site := [2]string{st.Details, st.Name}
		if _, known := byStack[site]; !known {
			byStack[site] = naming.LibraryAlgorithm(st.Details + "\n" + st.Name)
		}
		if st.Query >= 0 && strings.HasSuffix(byStack[site], "-merge") { // the stage that writes Hudi's upsert does not show it, but earlier ones do
			byQuery[st.Query] = byStack[site]
		}
		a := cmp.Or(byStack[site], st.algorithm, byQuery[st.Query])
		if a == "" && sorts[st.ID] {
			a = naming.AlgorithmSort
		}
		total, seconds[a] = total+st.TaskSeconds, seconds[a]+st.TaskSeconds
		switch {
		case a == naming.AlgorithmSort && st.ShuffleReadBytes > 0:
			merging += st.TaskSeconds
		// Building a graph is part of any graph algorithm, and an optimiser's stack may be too deep to show its caller.
		case a == "" && containsAny(st.Details, "org.apache.spark.graphx.", "org.apache.spark.ml.optim.") && !strings.Contains(st.Details, ".Pregel$"):
			shared += st.TaskSeconds
		}
	}
	delete(seconds, "")
	seconds[naming.AlgorithmSort] = min(seconds[naming.AlgorithmSort], merging/minMergeShare)
	var best string
	for a, t := range seconds {
		if cmp.Or(cmp.Compare(t, seconds[best]), cmp.Compare(best, a)) > 0 {
			best = a
		}
	}
	if best == naming.AlgorithmSort {
		shared = 0
	}
	if 2*(seconds[best]+shared) > total {
		return best
	}
	return ""
}

// sorts returns the IDs of the stages that sort an RDD without any other shuffle.
func (s *stages) sorts() map[int]bool {
	reads, out := map[int]bool{}, map[int]bool{}
	for _, st := range s.list {
		if len(st.Parents) == 0 {
			reads[st.ID], out[st.ID] = true, sortCall.MatchString(st.Name)
		} else if first := st.Parents[0]; len(st.Parents) == 1 && reads[first] && (out[first] || slices.Contains(st.Operators, "sortByKey")) {
			out[st.ID], out[first] = true, true
		}
	}
	return out
}
