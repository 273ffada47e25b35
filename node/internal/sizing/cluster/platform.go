package cluster

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// Platform is how a service sizes Spark jobs. The zero value is plain Spark.
type Platform struct {
	// Name is matched against the words of an infrastructure label.
	Name string
	// Workers, Maximum and Minimum name the settings for a fixed size and for an autoscaler's range,
	// if Spark's properties do not set them. Autoscale is an instruction that enables the autoscaler.
	Workers, Maximum, Minimum, Autoscale string
	// DriverWorkers is 1 if those settings count the driver.
	DriverWorkers int
	// MoreMemory is set if the worker type fixes executor memory, and says how to get more.
	MoreMemory string
	// IdleTimeout names the setting that ends an idle session.
	IdleTimeout string

	minNodes, minExecutors int
	// If maxCores is set, an executor's cores must be a power of two between these.
	minCores, maxCores int
	// MinGiBPerCore and MaxGiBPerCore bound an executor's memory; 0 does not.
	MinGiBPerCore, MaxGiBPerCore float64
	// An executor's default disk is DiskGiB plus DiskGiBPerCore per core; DiskSetting enlarges it.
	DiskGiB, DiskGiBPerCore float64
	DiskSetting             string
	// ShuffleService is true if YARN's nodes serve the shuffle files of executors that have ended.
	ShuffleService bool
	// KeepsShuffleFiles is true if the platform does that by itself, and rejects settings for it.
	KeepsShuffleFiles bool
}

// platforms is searched in order. Its sources are listed in docs/reference/platforms.md.
var platforms = []Platform{
	{Name: "emr-serverless", minCores: 1, maxCores: 16, MinGiBPerCore: 2, MaxGiBPerCore: 7.5, DiskGiB: 20, DiskSetting: "spark.emr-serverless.executor.disk"},
	{Name: "emr-eks"},
	{Name: "emr", ShuffleService: true},
	{Name: "dataproc-serverless", KeepsShuffleFiles: true, minExecutors: 2, minCores: 4, maxCores: 16, MinGiBPerCore: 1, MaxGiBPerCore: 7.25, DiskGiBPerCore: 100, DiskSetting: "spark.dataproc.executor.disk.size"},
	{Name: "dataproc", minNodes: 2, ShuffleService: true},
	{
		Name: "glue", Workers: "the job's NumberOfWorkers", Maximum: "the job's NumberOfWorkers", DriverWorkers: 1,
		Autoscale: "Set the job parameter --enable-auto-scaling to true.", IdleTimeout: "the session's idle_timeout",
		MoreMemory: "Change the job's WorkerType to one with more memory, such as R.1X or G.2X in place of G.1X.", DiskGiBPerCore: 9, DiskSetting: "a larger WorkerType",
	},
	{
		Name: "databricks", Workers: "the cluster's num_workers", Maximum: "the cluster's autoscale.max_workers", Minimum: "the cluster's autoscale.min_workers",
		Autoscale: "Replace num_workers by autoscale.", IdleTimeout: "the cluster's autotermination_minutes",
		MoreMemory: "Choose a node_type_id with more memory per core, or split the data into more partitions.",
	},
}

// PlatformOf returns the platform that an infrastructure label or a log names.
func PlatformOf(label string) Platform {
	if i := slices.IndexFunc(platforms, func(p Platform) bool { return strings.Contains("-"+label+"-", "-"+p.Name+"-") }); i >= 0 {
		return platforms[i]
	}
	return Platform{}
}

// MinWorkers returns the size of the smallest cluster of a configuration's kind.
func (p Platform) MinWorkers(c model.Configuration) int {
	if InExecutors(c) {
		return max(1, p.minExecutors)
	}
	return max(1, p.minNodes)
}

// Managed reports whether the platform's settings, not Spark's properties, set the size.
func (p Platform) Managed() bool { return p.Workers != "" }

// FixesMemory reports whether the worker type fixes executor memory.
func (p Platform) FixesMemory() bool { return p.MoreMemory != "" }

// KnowsDisk reports whether the size of an executor's disk is known.
func (p Platform) KnowsDisk() bool { return p.DiskSetting != "" }

// Offers reports whether a job can ask for executors of a shape. If the worker type fixes the memory, it cannot.
func (p Platform) Offers(s model.ExecutorShape) bool {
	const minGiB = 1 // Spark's smallest heap with its overhead
	perCore := s.MemoryGiB / float64(s.Cores)
	isPowerOfTwo := s.Cores&(s.Cores-1) == 0
	hasCores := p.maxCores == 0 || isPowerOfTwo && s.Cores >= p.minCores && s.Cores <= p.maxCores
	hasMemory := s.MemoryGiB >= minGiB && perCore >= p.MinGiBPerCore && (p.MaxGiBPerCore == 0 || perCore <= p.MaxGiBPerCore)
	return hasCores && hasMemory && !p.FixesMemory()
}
