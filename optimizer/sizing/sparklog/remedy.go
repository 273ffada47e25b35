package sparklog

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
)

const (
	keyAdaptive          = "spark.sql.adaptive.enabled"
	keyCoalesce          = "spark.sql.adaptive.coalescePartitions.enabled"
	keyInitialPartitions = "spark.sql.adaptive.coalescePartitions.initialPartitionNum"
	keySkewJoin          = "spark.sql.adaptive.skewJoin.enabled"
	keySkewFactor        = "spark.sql.adaptive.skewJoin.skewedPartitionFactor"
	keySkewThreshold     = "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes"
	keyPartitions        = "spark.sql.shuffle.partitions"
	keyFileBytes         = "spark.sql.files.maxPartitionBytes"
	keyParallelism       = "spark.default.parallelism"

	defaultPartitions    = "200"
	defaultFileBytes     = 128 * params.MiB
	defaultSkewFactor    = 5
	defaultSkewThreshold = 256 * params.MiB
	// tasksPerSlot is the parallelism that Spark's tuning guide recommends.
	tasksPerSlot = 2
	// maxPartitions stays below the 2,001 from which Spark tracks shuffle block sizes less exactly.
	maxPartitions = 2000
)

// remedy is what to do about a stage. It has settings only if the log shows that they take effect
// and lower nothing for other stages.
type remedy struct {
	text     string
	settings []finding.Setting
}

func say(format string, args ...any) remedy { return remedy{text: fmt.Sprintf(format, args...)} }

// stage is a stage with the application that it ran in.
type stage struct {
	*model.Stage
	application *model.Execution
	log         *Log
}

// detailed is false for summaries of older releases, which lack the facts that remedies need.
func (s stage) detailed() bool { return len(s.TaskGroups) > 0 }

// setting returns the value that the stage ran with, and whether the code had set it.
func (s stage) setting(key string) (value string, inCode bool) {
	for _, changed := range s.CodeSettings {
		if value, found := strings.CutPrefix(changed, key+"="); found {
			return value, true
		}
	}
	return s.application.Properties[key], false
}

func (s stage) enabled(key string, byDefault bool) bool {
	if value, _ := s.setting(key); value != "" {
		return strings.EqualFold(value, "true")
	}
	return byDefault
}

func (s stage) bytes(key string, byDefault float64) float64 {
	value, _ := s.setting(key)
	digits := strings.TrimRight(strings.ToLower(value), "kmgtb")
	n, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return byDefault
	}
	unit := strings.TrimSuffix(strings.ToLower(value[len(digits):]), "b")
	return n * max(1, map[string]float64{"k": 1 << 10, "m": 1 << 20, "g": 1 << 30, "t": 1 << 40}[unit])
}

// adaptive reports whether adaptive query execution was on. It is the default from Spark 3.2,
// and on EMR and Databricks.
func (s stage) adaptive() bool {
	v := s.log
	return s.enabled(keyAdaptive, v.Version >= 3.02 || v.Databricks() || strings.HasPrefix(v.Cluster.Platform, "emr"))
}

// change returns a remedy that applies settings. What the code sets overrides any flag, so then it names the change there.
func (s stage) change(purpose string, settings ...finding.Setting) remedy {
	var pairs []string
	overridden := ""
	for _, setting := range settings {
		pairs = append(pairs, setting.Key+" to "+setting.Value)
		if value, inCode := s.setting(setting.Key); inCode {
			overridden = setting.Key + " to " + value
		}
	}
	if overridden != "" {
		return say("%s. The code sets %s, which overrides any flag; set %s there.", purpose, overridden, strings.Join(pairs, " and "))
	}
	return remedy{purpose + ":", settings}
}

func (s stage) readBytes() float64 { return s.InputBytes + s.ShuffleReadBytes }

// others reports whether another stage of the application meets a condition.
func (s stage) others(meets func(*model.Stage) bool) bool {
	stages := s.application.Graph.Stages
	for i := range stages {
		if stages[i].ID != s.ID && meets(&stages[i]) {
			return true
		}
	}
	return false
}

// moreTasks returns what splits the stage into about a number of tasks.
func (s stage) moreTasks(wanted float64) remedy {
	if s.Tasks < maxPartitions {
		wanted = min(wanted, maxPartitions)
	}
	tasks := int(min(wanted, model.MaxTasks))
	if !s.detailed() {
		return remedy{}
	}
	switch s.Partitioning {
	case model.ByRepartition:
		return say("The code calls repartition(%d), which no setting changes; raise it to about %d.", s.Tasks, tasks)
	case model.ByCoalesce:
		return say("The code calls coalesce(%d), which also narrows the steps before it; raise it to about %d, or call repartition instead.", s.Tasks, tasks)
	case model.BySinglePartition:
		return say("The plan brings all rows to one task, which no setting changes; look for a window without partitionBy, a limit or an aggregation without keys.")
	case model.BySQLShuffle:
		return s.moreSQLPartitions(tasks)
	case model.ByRDDShuffle:
		return s.moreRDDPartitions(tasks)
	case model.ByJDBC:
		return say("Read the table in parallel, with the options partitionColumn, lowerBound, upperBound and numPartitions=%d.", tasks)
	}
	if s.ShuffleReadBytes > 0 {
		return say("Shuffle into about %d partitions in the code.", tasks)
	}
	return s.moreInputSplits(tasks)
}

func (s stage) moreSQLPartitions(tasks int) remedy {
	coalesces := s.log.Version >= 3 && s.adaptive() && s.enabled(keyCoalesce, true)
	key := keyPartitions
	if initial, _ := s.setting(keyInitialPartitions); coalesces && initial != "" {
		key = keyInitialPartitions
	}
	value, _ := s.setting(key)
	configured, err := strconv.Atoi(cmp.Or(value, defaultPartitions))
	if err != nil {
		return say("The platform chooses the number of partitions; call repartition(%d) before this step.", tasks)
	}
	shuffled := cmp.Or(s.ShufflePartitions, configured)
	merged := s.Tasks < shuffled
	// Adaptive execution splits skewed partitions, so only it explains more tasks than partitions.
	unexplained := s.Tasks != shuffled && !s.adaptive() || merged && !coalesces
	if shuffled != configured || unexplained {
		return say("The code sets the number of partitions; raise it to about %d there.", tasks)
	}
	// It also merges partitions below 1 MiB.
	wouldMerge := coalesces && (merged || s.ShuffleReadBytes < float64(tasks)*params.MiB)
	if !wouldMerge {
		return s.change("Use more partitions", finding.Set(key, strconv.Itoa(tasks)))
	}
	unmerged := finding.Set(keyCoalesce, "false")
	if key == keyPartitions && tasks <= configured {
		return s.change("Stop Spark from merging its partitions", unmerged)
	}
	// Without merging, Spark ignores initialPartitionNum.
	plain, _ := s.setting(keyPartitions)
	otherwise, _ := strconv.Atoi(cmp.Or(plain, defaultPartitions)) // "auto" counts as none
	partitions := finding.Set(keyPartitions, strconv.Itoa(max(tasks, configured, otherwise)))
	return s.change("Use more partitions, and stop Spark from merging them", partitions, unmerged)
}

// moreRDDPartitions raises the default only if the stage has that many tasks. Without the setting, a
// shuffle has as many partitions as its input, which the code may equally have stated.
func (s stage) moreRDDPartitions(tasks int) remedy {
	if count(s.application, keyParallelism) == s.Tasks {
		return s.change("Use more partitions", finding.Set(keyParallelism, strconv.Itoa(tasks)))
	}
	return say("Pass about %d as the number of partitions to the call that shuffles, such as reduceByKey or join.", tasks)
}

func (s stage) moreInputSplits(tasks int) remedy {
	splitMiB := math.Floor(s.InputBytes / float64(tasks) / params.MiB)
	tiny := s.InputBytes > 0 && s.InputBytes < params.MiB
	switch {
	case tiny:
		return remedy{}
	case s.InputBytes == 0:
		return say("Create its input in about %d partitions.", tasks)
	case splitMiB < 1:
	case s.Partitioning == model.ByIceberg:
		return say("Set Iceberg's read option split-size, or the table property read.split.target-size, to %.0f.", splitMiB*params.MiB)
	case s.Partitioning == model.ByHadoop:
		return say("If the files can be split (gzip cannot), lower Hadoop's mapreduce.input.fileinputformat.split.maxsize for this read, or pass minPartitions=%d.", tasks)
	case s.Partitioning == model.ByFiles:
		return s.smallerFileSplits(tasks, splitMiB)
	}
	return say("Call repartition(%d) after reading.", tasks)
}

// smallerFileSplits lowers the limit on splits only if it decided their size and no other stage reads files.
func (s stage) smallerFileSplits(tasks int, splitMiB float64) remedy {
	limit, each := s.bytes(keyFileBytes, defaultFileBytes), s.InputBytes/float64(s.Tasks)
	const overshoot = 1.25 // a task reads to the end of its last record or row group
	if each > overshoot*limit {
		return say("Its files cannot be split, as with gzip; write smaller files, or call repartition(%d) after reading.", tasks)
	}
	// Parquet and ORC are split only between row groups, which have 128 MiB by default.
	columnar := slices.Contains(s.Operators, "Scan parquet") || slices.Contains(s.Operators, "Scan orc")
	if each < limit/2 || columnar && splitMiB*params.MiB < defaultFileBytes {
		return say("Call repartition(%d) after reading.", tasks)
	}
	size := fmt.Sprintf("%.0fm", splitMiB)
	if s.others(func(o *model.Stage) bool { return o.Partitioning == model.ByFiles && o.InputBytes > 0 }) {
		return say("In the code, set %s to %s for this query only, or call repartition(%d) after reading.", keyFileBytes, size, tasks)
	}
	return s.change("Read its files in smaller parts", finding.Set(keyFileBytes, size))
}

// lessSpill returns more tasks if the spill is notable and most tasks have it.
func (s stage) lessSpill() remedy {
	if s.SpillDiskBytes < params.MinSpillShare*max(s.readBytes(), s.ShuffleWriteBytes) {
		return remedy{}
	}
	if s.detailed() && 2*s.SpillingTasks < s.Finished && s.unevenData() {
		return remedy{} // more partitions do not split a key
	}
	v := s.log
	perSlot := (v.Cluster.ExecutorMemory.HeapBytes - ReservedBytes) * v.MemoryFraction / max(1, float64(v.Cluster.ExecutorCores)*v.SlotsPerCore)
	const maxFactor = 16
	factor := math.Ceil(1 + calc.Ratio(s.SpillMemoryBytes/float64(s.Tasks), perSlot))
	return s.moreTasks(float64(s.Tasks) * min(max(2, factor), maxFactor))
}

// unevenData reports whether the longest task read much more than most others.
func (s stage) unevenData() bool {
	// Slow tasks would raise the mean that they are compared with, so they are assumed to be alike and left out.
	slow := 0
	for _, g := range s.TaskGroups {
		if g.Seconds > s.MaxTaskSeconds/2 && 2*(slow+g.Tasks) < s.Finished {
			slow += g.Tasks
		}
	}
	slow = max(slow, 1)
	exceeds := func(own, total float64) bool {
		return own*float64(s.Finished-slow) > params.MinDataSkew*max(0, total-own*float64(slow))
	}
	return exceeds(s.Slowest.Bytes, s.readBytes()) || exceeds(s.Slowest.Records, s.InputRecords+s.ShuffleReadRecords)
}

// lessSkew returns what to do about a stage whose longest task takes much longer than the others.
func (s stage) lessSkew() remedy {
	switch {
	case !s.detailed():
		return remedy{}
	case !s.unevenData():
		host := cmp.Or(s.Slowest.Host, "the host")
		return say("Check %s and the calls that the task makes. It read no more than the others, so it is a straggler.", host)
	case s.Partitioning == model.ByJDBC:
		return say("Choose a partitionColumn whose values are spread more evenly.")
	case s.ShuffleReadBytes == 0:
		return say("Look for one large file that cannot be split.")
	case s.Joins && s.log.Version >= 3:
		return s.splitJoin()
	}
	return say("A few keys hold most of the work, and no setting splits them: filter, pre-aggregate or salt those keys.")
}

// splitJoin lets Spark split a skewed join only if the large partition meets its conditions for that.
func (s stage) splitJoin() remedy {
	factor := float64(defaultSkewFactor)
	if value, _ := s.setting(keySkewFactor); value != "" {
		factor, _ = strconv.ParseFloat(value, 64) // Spark does not start with another value
	}
	mean := (s.ShuffleReadBytes - s.Slowest.Bytes) / float64(s.Finished-1)
	large := s.Slowest.Bytes > max(s.bytes(keySkewThreshold, defaultSkewThreshold), factor*mean)
	var off []finding.Setting
	if !s.adaptive() {
		off = append(off, finding.Set(keyAdaptive, "true"))
	}
	if !s.enabled(keySkewJoin, true) {
		off = append(off, finding.Set(keySkewJoin, "true"))
	}
	needsKeyAfterwards := slices.ContainsFunc(s.Operators, func(name string) bool { return strings.HasPrefix(name, "Window") })
	switch {
	case !large:
		return say("Its largest partition is too small for Spark to split; salt the join key, or broadcast the smaller side.")
	case len(off) > 0 && !needsKeyAfterwards:
		return s.change("Let Spark split the join's large partitions", off...)
	}
	const text = "Salt the join key. Spark does not split this join, as when a window or aggregation on the same key follows"
	if s.log.Version >= 3.03 && len(off) == 0 && !s.enabled("spark.sql.adaptive.forceOptimizeSkewedJoin", false) {
		return say(text + ", unless the query sets spark.sql.adaptive.forceOptimizeSkewedJoin.")
	}
	return say(text + ".")
}

func (s stage) enableAdaptive() remedy {
	if !s.detailed() {
		return remedy{}
	}
	return s.change("Enable it", finding.Set(keyAdaptive, "true"))
}
