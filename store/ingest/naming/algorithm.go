package naming

import (
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Recognised algorithms that plans and stages show.
const (
	AlgorithmSort         = "sort"
	AlgorithmXGBoost      = "xgboost"
	AlgorithmIcebergMerge = "iceberg-merge"
)

// The public vocabulary of recognised algorithms. libraryClasses are those of MLlib, GraphX and
// GraphFrames. libraryMarks occur in the call stacks, query descriptions or commands of other libraries.
var (
	libraryClasses = map[string]string{
		"KMeans": "kmeans", "BisectingKMeans": "bisecting-kmeans", "GaussianMixture": "gaussian-mixture", "LDA": "lda", "ALS": "als",
		"PowerIterationClustering": "power-iteration-clustering", "LogisticRegression": "logistic-regression", "LinearRegression": "linear-regression",
		"GeneralizedLinearRegression": "generalized-linear-regression", "LinearSVC": "svm", "SVM": "svm", "NaiveBayes": "naive-bayes",
		"DecisionTree": "decision-tree", "RandomForest": "random-forest", "GBT": "gradient-boosted-trees", "GradientBoostedTrees": "gradient-boosted-trees",
		"MultilayerPerceptron": "multilayer-perceptron", "FPGrowth": "fp-growth", "PrefixSpan": "prefixspan", "Word2Vec": "word2vec", "PCA": "pca",
		"PageRank": "pagerank", "ConnectedComponents": "connected-components", "StronglyConnectedComponents": "strongly-connected-components",
		"TriangleCount": "triangle-count", "LabelPropagation": "label-propagation", "ShortestPaths": "shortest-paths",
	}
	libraryMarks = [][2]string{
		{"ml.dmlc.xgboost4j.scala.spark.XGBoost$", AlgorithmXGBoost}, {"/xgboost/spark/core.py:", AlgorithmXGBoost},
		{"Execute MergeIntoCommand", "delta-merge"}, {"io.delta.tables.DeltaMergeBuilder.", "delta-merge"}, {"sql.delta.commands.MergeIntoCommand", "delta-merge"},
		{"sql.delta.commands.merge.", "delta-merge"}, {"Execute OptimizeTableCommand", "delta-compaction"}, {"io.delta.tables.DeltaOptimizeBuilder.", "delta-compaction"},
		{"sql.delta.commands.OptimizeExecutor", "delta-compaction"}, {"<br/>Optimizing ", "delta-compaction"},
		{"org.apache.iceberg.spark.actions.RewriteDataFilesSparkAction", "iceberg-compaction"},
		{"org.apache.hudi.table.action.compact.", "hudi-compaction"}, {"org.apache.hudi.client.SparkRDDTableServiceClient.compact", "hudi-compaction"},
		{"hudi.command.procedures.RunCompactionProcedure", "hudi-compaction"}, {"org.apache.hudi.utilities.HoodieCompactor", "hudi-compaction"},
		{"Execute MergeIntoHoodieTableCommand", "hudi-merge"}, {"org.apache.hudi.table.action.commit.SparkUpsertCommitActionExecutor", "hudi-merge"},
		{"org.apache.hudi.table.action.deltacommit.SparkUpsertDeltaCommitActionExecutor", "hudi-merge"},
	}
	libraryClass = lazyregexp.New(`^org\.(?:apache\.spark\.(?:ml|mllib|graphx)|graphframes)\.[a-z]+\.([A-Z]\w*?)(?:Classifier|Regressor|With[A-Z]+)?[.$]`)
)

// IsRecognised reports whether a label is in the vocabulary of algorithms that logs can show.
func IsRecognised(algorithm string) bool {
	return algorithm != "" && (algorithm == AlgorithmSort || algorithm == AlgorithmIcebergMerge ||
		slices.Contains(slices.Collect(maps.Values(libraryClasses)), algorithm) ||
		slices.ContainsFunc(libraryMarks, func(m [2]string) bool { return m[1] == algorithm }))
}

// PublicAlgorithms returns the algorithms that logs can show, and those that are suggested for rules. One may repeat.
func PublicAlgorithms() []string {
	names := slices.AppendSeq([]string{AlgorithmSort, AlgorithmIcebergMerge}, maps.Values(libraryClasses))
	for _, m := range libraryMarks {
		names = append(names, m[1])
	}
	for _, a := range algorithms {
		names = append(names, a.algorithm)
	}
	return names
}

// LibraryAlgorithm returns the algorithm that a call stack or a description shows, or "". Of nested
// ones it is the outermost: gradient boosting calls random forests.
func LibraryAlgorithm(text string) (algorithm string) {
	for _, m := range libraryMarks {
		if strings.Contains(text, m[0]) {
			return m[1]
		}
	}
	for frame := range strings.Lines(text) {
		if m := libraryClass.FindStringSubmatch(frame); m != nil && libraryClasses[m[1]] != "" {
			algorithm = libraryClasses[m[1]]
		}
	}
	return algorithm
}
