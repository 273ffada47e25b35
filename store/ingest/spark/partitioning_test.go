package spark

import (
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestExchangeSizes(t *testing.T) {
	for text, want := range map[string]exchangeSize{
		"Exchange hashpartitioning(id#5L, 200), ENSURE_REQUIREMENTS, [plan_id=25]":        {200, model.BySQLShuffle},
		"Exchange hashpartitioning(substring(a#1, 1, 2), b#2, 64), REPARTITION_BY_COL":    {64, model.BySQLShuffle},
		"Exchange rangepartitioning(k#1 ASC NULLS FIRST, 8), REPARTITION_BY_NUM, [id=#3]": {8, model.ByRepartition},
		"Exchange hashpartitioning(k#1, 8), REPARTITION_WITH_NUM, [id=#3]":                {8, model.ByRepartition},
		"Exchange RoundRobinPartitioning(2)":                                              {2, model.ByRepartition},
		"Exchange RoundRobinPartitioning(200), REBALANCE_PARTITIONS_BY_NONE":              {200, model.BySQLShuffle},
		"Exchange SinglePartition, ENSURE_REQUIREMENTS":                                   {1, model.BySinglePartition},
		"Exchange SinglePartition, REPARTITION_BY_NUM":                                    {1, model.ByRepartition},
		"GpuColumnarExchange gpuhashpartitioning(k#1, 200), ENSURE_REQUIREMENTS":          {200, model.BySQLShuffle},
		"Exchange": {},
	} {
		if got := (planNode{text: text}).size(); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}

func TestCachesEndAfterTheyAreUnpersisted(t *testing.T) {
	persisted := func(id int64, name string) []rddInfo {
		r := rddInfo{ID: id, Name: name}
		r.Level.Memory = true
		return []rddInfo{r}
	}
	var c caches
	filler, reader, delta := &stage{}, &stage{Stage: model.Stage{ID: 1}}, &stage{Stage: model.Stage{ID: 2}}
	computedBy := map[int64]int{7: 0, 9: 2}
	c.fill(filler, persisted(7, "orders"), computedBy)
	c.fill(reader, persisted(7, "orders"), computedBy)
	c.fill(delta, persisted(9, "Delta Table State #0"), computedBy)
	c.dropped = []int64{7}
	c.expire(500)
	if filler.Cache != model.DataCache || filler.uncached != 500 || reader.Cache != "" || delta.Cache != model.MetadataCache || delta.uncached != 0 {
		t.Errorf("filler %q until %d, reader %q, Delta %q until %d", filler.Cache, filler.uncached, reader.Cache, delta.Cache, delta.uncached)
	}
}

func TestDataprocServerlessHasADefaultOverhead(t *testing.T) {
	var v environment
	v.update(environmentUpdate{Spark: map[string]string{"spark.master": "dataproc"}})
	if jvm, python := v.overhead(20*gib, "scala"), v.overhead(20*gib, "python"); jvm != 2*gib || python != 8*gib {
		t.Errorf("got %g and %g bytes, want 10%% and 40%% of the heap", jvm, python)
	}
}

func TestDataprocServerlessIsRecognisedByItsMaster(t *testing.T) {
	for master, want := range map[string]string{
		"dataproc": "dataproc-serverless", "spark://gdpic-srvls-batch-0000-m:7077": "dataproc-serverless", "yarn": "dataproc",
	} {
		var v environment
		v.update(environmentUpdate{Spark: map[string]string{"spark.master": master, "spark.dataproc.engine": "default"}})
		if got := v.platform(""); got != want {
			t.Errorf("%s: got %s, want %s", master, got, want)
		}
	}
}
