package analyze

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// wantRemedy is a finding with its flags, abbreviated, and words of its text.
type wantRemedy struct{ kind, flags, says string }

// noRemedy is in place of words if the finding must end with its facts.
const noRemedy = "-"

func (want wantRemedy) check(t *testing.T, name string, limits []*karasuv1.AnalysisFinding) {
	t.Helper()
	f := findingOf(limits, want.kind)
	flags := strings.NewReplacer("--conf spark.", "", "adaptive.coalescePartitions", "coalesce").Replace(report.ConfFlags(f.GetSettings()))
	says := strings.Contains(f.GetText(), want.says)
	if want.says == noRemedy {
		says = !strings.Contains(strings.ReplaceAll(f.GetText(), ".py", ""), ". ")
	}
	if f == nil || flags != want.flags || !says {
		t.Errorf("%s: want %+v, got %q", name, want, f.GetText())
	}
}

func TestRemediesTakeEffect(t *testing.T) {
	const hash = "Exchange hashpartitioning(k#1, 400), ENSURE_REQUIREMENTS"
	const partitions, initial, off = "sql.shuffle.partitions=", "sql.adaptive.coalescePartitions.initialPartitionNum=", "sql.adaptive.enabled=false"
	scan := loggedStage{tasks: 128, seconds: 30, input: 100, write: 400, plan: hash, rdd: "FileScanRDD"}
	after := func(conf string, s loggedStage) eventLog {
		if s.rdd != "ShuffledRDD" {
			s.plan = cmp.Or(s.plan, hash)
		}
		return eventLog{executors: 8, conf: conf, stages: []loggedStage{scan, s}}
	}
	inCode := func(settings string, l eventLog) eventLog {
		l.inCode = settings
		return l
	}
	reading := func(conf string, size float64, rdd, operator string) eventLog {
		return eventLog{executors: 8, conf: conf, stages: []loggedStage{{tasks: 8, seconds: 900, input: size, rdd: rdd, operators: []string{operator}, plan: operator}}}
	}
	skewed := func(share float64, operators ...string) loggedStage {
		return loggedStage{tasks: 200, seconds: 10, read: 400, spill: 10, slow: 1, slowSeconds: 900, slowShare: share, operators: operators}
	}
	narrow, spilling := loggedStage{tasks: 8, seconds: 600, read: 400}, loggedStage{tasks: 400, seconds: 20, read: 400, spill: 200}
	export, single, rdd, smallJoin := narrow, narrow, narrow, skewed(0.3, "SortMergeJoin")
	export.plan, single.plan, single.tasks = "Exchange RoundRobinPartitioning(8), REPARTITION_BY_NUM", "Exchange SinglePartition, ENSURE_REQUIREMENTS", 1
	rdd.rdd, smallJoin.read = "ShuffledRDD", 0.5
	secondScan := after("", reading("", 1, "FileScanRDD", "Scan csv").stages[0])
	for name, c := range map[string]struct {
		log  eventLog
		want wantRemedy
	}{
		"few partitions":           {after(partitions+"8", narrow), wantRemedy{"few-tasks", partitions + "64", ""}},
		"merged partitions":        {after(partitions+"2000", narrow), wantRemedy{"few-tasks", "sql.coalesce.enabled=false", ""}},
		"merged initial ones":      {after(initial+"1000", narrow), wantRemedy{"few-tasks", partitions + "1000 sql.coalesce.enabled=false", ""}},
		"an export in few files":   {after(partitions+"2000", export), wantRemedy{"few-tasks", "", "repartition(8)"}},
		"one partition":            {after("", single), wantRemedy{"few-tasks", "", "window without partitionBy"}},
		"fewer than configured":    {after(off, narrow), wantRemedy{"few-tasks", "", "code sets the number"}},
		"the default parallelism":  {after("default.parallelism=8", rdd), wantRemedy{"few-tasks", "default.parallelism=64", ""}},
		"an RDD's own number":      {after("default.parallelism=500", rdd), wantRemedy{"few-tasks", "", "reduceByKey"}},
		"large splits":             {reading("", 1, "FileScanRDD", "Scan csv"), wantRemedy{"few-tasks", "sql.files.maxPartitionBytes=16m", ""}},
		"beside another scan":      {secondScan, wantRemedy{"few-tasks", "", "for this query only"}},
		"row groups":               {reading("", 1, "FileScanRDD", "Scan parquet"), wantRemedy{"few-tasks", "", "repartition(64)"}},
		"files that are not split": {reading("", 8, "FileScanRDD", "Scan csv"), wantRemedy{"few-tasks", "", "cannot be split"}},
		"Iceberg":                  {reading("sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog", 4, "DataSourceRDD", "BatchScan lake.orders"), wantRemedy{"few-tasks", "", "read.split.target-size"}},
		"Hive":                     {reading("", 4, "HadoopRDD", "Scan hive db.orders"), wantRemedy{"few-tasks", "", "split.maxsize"}},
		"JDBC":                     {reading("", 0, "JDBCRDD", "Scan JDBCRelation"), wantRemedy{"few-tasks", "", "numPartitions=64"}},
		"spill":                    {after(partitions+"400", spilling), wantRemedy{"spill", partitions + "1200", ""}},
		"initial partitions":       {after(initial+"400", spilling), wantRemedy{"spill", "sql.coalesce.initialPartitionNum=1200", ""}},
		"set in code":              {inCode(partitions+"400", after("", spilling)), wantRemedy{"spill", "", "The code sets spark.sql.shuffle.partitions to 400"}},
		"a small spill":            {after(partitions+"3800", loggedStage{tasks: 3800, seconds: 5, read: 4000, spill: 3}), wantRemedy{"spill", "", noRemedy}},
		"one key spills":           {after("", skewed(0.3, "Window")), wantRemedy{"spill", "", noRemedy}},
		"one key":                  {after("", skewed(0.3, "Window")), wantRemedy{"skew", "", "salt"}},
		"a slow task":              {after("", skewed(0, "HashAggregate")), wantRemedy{"skew", "", "worker-0 and the calls"}},
		"a skewed join":            {after(off, skewed(0.3, "SortMergeJoin")), wantRemedy{"skew", "sql.adaptive.enabled=true", ""}},
		"too small to be split":    {after(off, smallJoin), wantRemedy{"skew", "", "too small"}},
		"then a window":            {after("", skewed(0.3, "SortMergeJoin", "Window")), wantRemedy{"skew", "", "forceOptimizeSkewedJoin"}},
		"AQE is off":               {after(off, narrow), wantRemedy{"no-aqe", "sql.adaptive.enabled=true", ""}},
		"the code turns it off":    {inCode(off, after("", narrow)), wantRemedy{"no-aqe", "", "The code sets"}},
	} {
		t.Run(name, func(t *testing.T) { c.want.check(t, name, c.log.analysis(t).GetLimits()) })
	}
	old := after("", narrow)
	old.version = "3.1.2"
	wantRemedy{"no-aqe", "sql.adaptive.enabled=true", ""}.check(t, "AQE is off by default", old.analysis(t).GetLimits())
}

func TestRemediesForPublicLogs(t *testing.T) {
	for name, want := range map[string]wantRemedy{
		"spark-events/eventlog_v2_spark-cc4d115f011443d787f03a71a476a745":        {"few-tasks", "", "repartition(2)"},
		"second/spark-events/eventlog_v2_spark-110be3a8424d4a2789cb88134418217b": {"few-tasks", "", "repartition(2)"},
		"spark-events/v1.5.2-event_log_0":                                        {"skew", "", "straggler"},
		"spark-events/v3.1.1-speculation":                                        {"skew", "", "straggler"},
		"spark-events/v1.6.1-dynamic-allocation":                                 {"few-tasks", "", "code sets the number"},
		"second/spark-events/v3.1.3-tpcds-q66.zstd":                              {"few-tasks", "", noRemedy},
	} {
		want.check(t, name, analyzeFile(t, modeltest.Data(t, name)).GetLimits())
	}
}

func TestLostExecutorsAreReported(t *testing.T) {
	warnings := analyzeFile(t, modeltest.Data(t, "spark-events/v2.5-executors-lost")).GetAdvice().GetWarnings()
	if f := findingOf(warnings, "lost-executors"); f == nil || f.GetFigures()[0] != 8 {
		t.Errorf("want eight lost executors: %v", warnings)
	}
}

func TestExecutorsThatExitDuringShutdownAreNotLost(t *testing.T) {
	for secondsAfterLastStage, want := range map[float64]bool{-50: true, 0.3: false} {
		exits := func(e *model.Execution) {
			x := &e.Executors[0]
			x.Removed, x.Reason = true, "Command exited with code 143"
			x.RemovedSeconds = e.Graph.Stages[0].EndSeconds + secondsAfterLastStage
			e.End = e.End.Add(time.Second)
		}
		warnings := analyzeRuns(t, nil, busy(exits)).GetAdvice().GetWarnings()
		if got := findingOf(warnings, "lost-executors") != nil; got != want {
			t.Errorf("an exit %g s after the last stage: %v", secondsAfterLastStage, warnings)
		}
	}
}

func TestQueuedStagesDoNotCountTwice(t *testing.T) {
	stages, total := analyzeFile(t, modeltest.Data(t, "second/spark-events/databricks-photon-q88.zstd")).GetLongestStages(), 0.0
	for _, f := range stages {
		total += f.GetFigures()[1]
	}
	if len(stages) != 3 || total > 1 {
		t.Errorf("want three shares of the task time: %v", stages)
	}
}

func TestAnExportDoesNotLowerTheJoinsPartitions(t *testing.T) {
	before := analyzeFile(t, modeltest.Recorded(t, "partitions/before.gz"))
	wantRemedy{"few-tasks", "", "repartition(2)"}.check(t, "before", before.GetLimits())
	after := analyzeFile(t, modeltest.Recorded(t, "partitions/after.gz"))
	wantRemedy{"failure", "", "hash join that does not fit"}.check(t, "after", after.GetFailures())
}
