package sparklog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

// Trail is what a run is compared by with its job's other runs.
type Trail struct {
	// Settings are the properties that set its size and allocation, or that advice may change.
	Settings map[string]string
	// Partial is true if a release up to 0.3.0 stored the run, which kept fewer settings.
	Partial bool
	// Stages are its longest stages.
	Stages []StageTime
	// ShuffledBytes shows the amount of data where the log has no input size, as with JDBC.
	ShuffledBytes float64
}

// StageTime is how long a completed stage took.
type StageTime struct {
	ID int
	Place
	Seconds, TaskSeconds float64
}

// Place identifies a stage across runs, whose IDs shift when a stage is added.
type Place struct {
	Site string
	// Nth counts the earlier stages of the same call site.
	Nth int
}

// The properties of a Databricks cluster that are followed.
const (
	DatabricksTags       = "spark.databricks.clusterUsageTags."
	DatabricksWorkers    = DatabricksTags + "clusterWorkers"
	DatabricksMinWorkers = DatabricksTags + "clusterMinWorkers"
	DatabricksMaxWorkers = DatabricksTags + "clusterMaxWorkers"
	DatabricksNodeType   = DatabricksTags + "clusterNodeType"
)

var (
	followed = lazyregexp.New(`^spark\.(` +
		`executor\.(instances|cores|memory|memoryOverhead|pyspark\.memory)|cores\.max|memory\.offHeap\.size|driver\.memory|` +
		`dynamicAllocation\..+|shuffle\.service\..+|speculation|default\.parallelism|` +
		`sql\.(shuffle\.partitions|files\.maxPartitionBytes|autoBroadcastJoinThreshold|adaptive\..+)|` +
		`databricks\.clusterUsageTags\.cluster(Workers|MinWorkers|MaxWorkers|NodeType))$`)
	// plainValue matches every value that Spark accepts for them, and none that a shell would interpret.
	plainValue = lazyregexp.New(`^[\w.+-]{1,64}$`)
)

func trailOf(e *model.Execution) Trail {
	t := Trail{Settings: map[string]string{}, Stages: stageTimes(e), ShuffledBytes: e.Tasks.ShuffleWriteBytes}
	if e.LostEvents() {
		t.ShuffledBytes = 0
	}
	if stages := cmp.Or(e.Graph, &model.StageGraph{}).Stages; e.Tasks.Count > 0 { // those releases kept no task groups either
		t.Partial = !slices.ContainsFunc(stages, func(s model.Stage) bool { return len(s.TaskGroups) > 0 })
	}
	for key, value := range e.Properties {
		if strings.EqualFold(value, "true") || strings.EqualFold(value, "false") {
			value = strings.ToLower(value)
		}
		if followed.MatchString(key) && plainValue.MatchString(value) {
			t.Settings[key] = value
		}
	}
	if e.Cluster.DynamicAllocation { // it is then only the size at the start
		delete(t.Settings, DatabricksWorkers)
	}
	return t
}

func stageTimes(e *model.Execution) (out []StageTime) {
	seen := map[string]int{}
	for _, s := range cmp.Or(e.Graph, &model.StageGraph{}).Stages {
		if s.Outcome == model.OK {
			out = append(out, StageTime{s.ID, Place{s.CallSite, seen[s.CallSite]}, s.EndSeconds - s.StartSeconds, s.TaskSeconds})
			seen[s.CallSite]++
		}
	}
	slices.SortStableFunc(out, func(a, b StageTime) int { return cmp.Compare(b.Seconds, a.Seconds) })
	return slices.Clone(calc.First(out, params.ComparedStages))
}
