package sparklog

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/internal/sizing/finding"
	"github.com/karasu-project/karasu/node/internal/sizing/internal/calc"
	"github.com/karasu-project/karasu/node/internal/sizing/params"
)

const (
	keyAdaptive   = "spark.sql.adaptive.enabled"
	keyPartitions = "spark.sql.shuffle.partitions"
	// tasksPerSlot is the parallelism that Spark's tuning guide recommends.
	tasksPerSlot = 2
	// maxPartitions stays below the 2,001 from which Spark tracks shuffle block sizes less exactly.
	maxPartitions = 2000
)

// adaptive reports whether adaptive query execution is on. It is the default from Spark 3.2,
// and on EMR and Databricks.
func adaptive(e *model.Execution, v *Log) bool {
	if set := e.Properties[keyAdaptive]; set != "" {
		return strings.EqualFold(set, "true")
	}
	return v.Version >= 3.02 || v.Databricks() || strings.HasPrefix(v.Cluster.Platform, "emr")
}

// moreTasks returns what splits a stage into about a number of tasks.
func moreTasks(e *model.Execution, v *Log, s *model.Stage, tasks float64) (remedy string, settings []finding.Setting) {
	sql, shuffled := e.QuerySignature != "" && s.Query >= 0, s.ShuffleReadBytes > 0
	configured, _ := strconv.Atoi(cmp.Or(e.Properties[keyPartitions], "200"))
	if s.Tasks < maxPartitions {
		tasks = min(tasks, maxPartitions)
	}
	n, size := fmt.Sprintf("%.0f", tasks), fmt.Sprintf("%.0fm", max(1, math.Floor(max(s.InputBytes, s.ShuffleReadBytes)/tasks/params.MiB)))
	singleOnPurpose := s.Tasks == 1 && (configured > 1 && !adaptive(e, v) || s.ShuffleReadBytes > params.GiB)
	// Adaptive execution merges partitions below 1 MiB.
	merged := adaptive(e, v) && (s.Tasks < configured || s.ShuffleReadBytes < tasks*params.MiB)
	switch {
	case !shuffled && sql && s.InputBytes >= tasks*params.MiB:
		return "If its files can be split (gzip cannot), read them in smaller parts:", []finding.Setting{finding.Set("spark.sql.files.maxPartitionBytes", size)}
	case !shuffled:
		return "Read the source in more partitions (minPartitions, or numPartitions for JDBC), or call repartition(" + n + ") after reading.", nil
	case sql && singleOnPurpose:
		return "Look for coalesce(1), or a window without partitionBy.", nil
	case sql && merged:
		return "Unless the code sets the number, use more partitions and stop Spark from merging them:", []finding.Setting{finding.Set(keyPartitions, n), finding.Set("spark.sql.adaptive.coalescePartitions.enabled", "false")}
	case sql && s.Tasks >= configured:
		return "Unless the code sets the number, use more partitions:", []finding.Setting{finding.Set(keyPartitions, n)}
	case sql:
		return "The code sets the number; raise it to " + n + ".", nil
	}
	return "Unless the code sets the number, use more partitions:", []finding.Setting{finding.Set("spark.default.parallelism", n)}
}

// spillTasks returns the number of tasks at which a stage's data would fit execution memory.
func spillTasks(v *Log, s *model.Stage) float64 {
	perSlot := (v.Cluster.ExecutorMemory.HeapBytes - ReservedBytes) * v.MemoryFraction / max(1, float64(v.Cluster.ExecutorCores)*v.SlotsPerCore)
	return float64(s.Tasks) * min(max(2, math.Ceil(1+calc.Ratio(s.SpillMemoryBytes/float64(s.Tasks), perSlot))), 16)
}

func lessSkew(e *model.Execution, v *Log, s *model.Stage) (remedy string, settings []finding.Setting) {
	const prefix = "spark.sql.adaptive.skewJoin."
	join := slices.ContainsFunc(s.Operators, func(name string) bool { return name == "SortMergeJoin" || name == "ShuffledHashJoin" })
	switch {
	case s.ShuffleReadBytes == 0:
		return "Look for one large file that cannot be split, or an uneven JDBC partition column.", nil
	case !join || v.Version < 3:
		return "A few keys hold most of the work, and no setting splits them: filter, pre-aggregate or salt those keys.", nil
	case !adaptive(e, v) || strings.EqualFold(e.Properties[prefix+"enabled"], "false"):
		return "Let Spark split the join's large partitions:", []finding.Setting{finding.Set(keyAdaptive, "true"), finding.Set(prefix+"enabled", "true")}
	}
	return "Let Spark split smaller partitions too, or salt the join key:", []finding.Setting{finding.Set(prefix+"skewedPartitionFactor", "2"), finding.Set(prefix+"skewedPartitionThresholdInBytes", "64m")}
}
