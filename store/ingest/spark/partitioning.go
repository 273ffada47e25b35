package spark

import (
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// partitioningOf tells from a stage's RDDs what decided the number of its tasks. The plan
// refines that; see [query.partition].
func partitioningOf(rdds []rddInfo, operators []string, iceberg bool) model.Partitioning {
	has := func(names ...string) bool {
		return slices.ContainsFunc(rdds, func(r rddInfo) bool { return slices.Contains(names, r.Name) })
	}
	runs := func(names ...string) bool {
		return slices.ContainsFunc(operators, func(name string) bool { return slices.Contains(names, name) })
	}
	switch {
	case runs("Coalesce", "coalesce"):
		return model.ByCoalesce
	case runs("repartition") && has("CoalescedRDD"): // the stage that writes the shuffle lacks this RDD
		return model.ByRepartition
	case has("ShuffledRowRDD", "ShuffledRowRDD2", "ShuffledBatchRDD", "ShuffledColumnarBatchRDD"):
		return model.BySQLShuffle
	case has("ShuffledRDD", "CoGroupedRDD"):
		return model.ByRDDShuffle
	case has("JDBCRDD"):
		return model.ByJDBC
	case iceberg && (has("DataSourceRDD") || runs("BatchScan")):
		return model.ByIceberg
	case has("HadoopRDD", "NewHadoopRDD") || runs("Scan hive", "HiveTableScan", "textFile", "hadoopFile", "newAPIHadoopFile", "sequenceFile"):
		return model.ByHadoop
	case has("FileScanRDD") || runs("Scan parquet", "Scan orc", "Scan csv", "Scan json", "Scan text", "Scan avro"):
		return model.ByFiles
	}
	return ""
}

// joinsShuffles reports whether a stage of a query joins two shuffles. Generated code hides the
// operator's name, but not the RDD that pairs the partitions.
func joinsShuffles(rdds []rddInfo, operators []string) bool {
	named := slices.Contains(operators, "SortMergeJoin") || slices.Contains(operators, "ShuffledHashJoin")
	shuffles := 0
	for _, r := range rdds {
		if r.Name == "ShuffledRowRDD" {
			shuffles++
		}
	}
	return named || shuffles > 1 && slices.ContainsFunc(rdds, func(r rddInfo) bool { return r.Name == "ZippedPartitionsRDD2" })
}

// exchangeSize is the number of partitions that an exchange writes, and what decided it. The
// zero value is unknown.
type exchangeSize struct {
	partitions int
	by         model.Partitioning
}

var partitionCount = lazyregexp.New(`(?i)partitioning ?\((?:.*,\s?)?(\d{1,9})\)`)

// size reads the description of an exchange, such as "Exchange hashpartitioning(k#1, 200), ENSURE_REQUIREMENTS".
func (n planNode) size() exchangeSize {
	text := clip(n.text, maxNodeText)
	if strings.Contains(text, "SinglePartition") {
		if strings.Contains(text, "REPARTITION_") {
			return exchangeSize{1, model.ByRepartition}
		}
		return exchangeSize{1, model.BySinglePartition}
	}
	m := partitionCount.FindStringSubmatch(text)
	if m == nil {
		return exchangeSize{}
	}
	partitions, _ := strconv.Atoi(m[1]) // it has at most nine digits
	// Before Spark 3.1, plans do not name an exchange's origin; only repartition(n) made it round-robin.
	roundRobin := strings.Contains(text, "RoundRobin") && !containsAny(text, "REBALANCE", "REPARTITION_BY_COL")
	if roundRobin || containsAny(text, "REPARTITION_BY_NUM", "REPARTITION_WITH_NUM") {
		return exchangeSize{partitions, model.ByRepartition}
	}
	return exchangeSize{partitions, model.BySQLShuffle}
}

// partition sets what decided the number of tasks of a stage that reads an exchange. If the metrics
// that it updated do not show which, it may be any exchange of the query.
func (q *query) partition(st *stage, updated []accumulable) {
	readsExchange := st.Partitioning == model.BySQLShuffle || st.Partitioning == "" && len(st.Parents) > 0
	if !readsExchange {
		return
	}
	st.Partitioning = model.BySQLShuffle
	var read []exchangeSize
	for _, metric := range updated {
		if n := q.nodes[metric.ID]; n != nil && n.size.partitions > 0 && strings.HasSuffix(metric.Name, " read") {
			read = append(read, n.size)
		}
	}
	if len(read) > 0 {
		st.ShufflePartitions = read[0].partitions
	} else {
		read = q.exchanges
	}
	for _, x := range read {
		if x.by != model.BySQLShuffle && x.partitions == st.Tasks {
			st.Partitioning, st.ShufflePartitions = x.by, x.partitions
		}
	}
}

// codeSettings returns the kept settings among those that a query changed, as sorted "key=value".
func (s *stages) codeSettings(modified map[string]string) []string {
	var out []string
	for key, value := range modified {
		if !kept[key] || !strings.HasPrefix(key, "spark.sql.") {
			continue
		}
		if setting := s.words.intern(cleanName(key + "=" + strings.TrimSpace(value))); setting != "" {
			out = append(out, setting)
		}
	}
	slices.Sort(out)
	return out
}
