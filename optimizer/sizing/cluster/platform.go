package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The names of the platforms.
const (
	EMRServerless      = "emr-serverless"
	EMROnEKS           = "emr-eks"
	EMR                = "emr"
	DataprocServerless = "dataproc-serverless"
	Dataproc           = "dataproc"
	Glue               = "glue"
	Databricks         = "databricks"
	Kubernetes         = "kubernetes"
)

// Platform is how a service sizes Spark jobs, and what it accepts. The zero value is plain Spark.
type Platform struct {
	// Name consists of words that an infrastructure label must all have. Any one of the aliases also matches.
	Name    string
	aliases []string
	// Title names the platform in messages.
	Title string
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

	// offers reports whether the platform is known to run a machine type; nil accepts all.
	offers func(catalog.MachineType) bool
	// needsVolume reports whether a definition must attach storage to a machine type; nil is never.
	needsVolume func(catalog.MachineType) bool
	// grant returns what a node gives to containers; nil is [assumedGrant].
	grant func(catalog.MachineType) model.Resources
	// Neighbour is what must fit on a node beside an executor.
	Neighbour Neighbour
	// overheadFactor is the platform's default overhead as a share of the heap; 0 is Spark's.
	overheadFactor float64
}

// platforms is searched in order. The limits are those of the vendors' manuals:
//
//   - EMR Serverless: https://docs.aws.amazon.com/emr/latest/EMR-Serverless-UserGuide/app-behavior.html
//   - Dataproc Serverless, in its standard tier: https://cloud.google.com/dataproc-serverless/docs/concepts/properties
//   - Glue, whose disk is the free part: https://docs.aws.amazon.com/glue/latest/dg/worker-types.html
//   - YARN's memory on EMR, as of 2022: https://docs.aws.amazon.com/emr/latest/ReleaseGuide/emr-hadoop-task-config.html
//   - YARN's memory on Dataproc: https://cloud.google.com/data-fusion/docs/concepts/cluster-sizing
//   - The reservations of AKS: https://learn.microsoft.com/azure/aks/node-resource-reservations
var platforms = []Platform{
	{
		Name: EMRServerless, Title: "EMR Serverless", minCores: 1, maxCores: 16, MinGiBPerCore: 2, MaxGiBPerCore: 7.5,
		DiskGiB: 20, DiskSetting: "spark.emr-serverless.executor.disk",
	},
	{Name: EMROnEKS, Title: "EMR on EKS", grant: kubernetesGrant, Neighbour: daemonSets},
	{Name: EMR, Title: "EMR", ShuffleService: true, offers: emrOffers, grant: emrGrant, Neighbour: applicationMaster, overheadFactor: emrOverheadFactor},
	{
		Name: DataprocServerless, Title: "Dataproc Serverless", KeepsShuffleFiles: true, minExecutors: 2, minCores: 4, maxCores: 16,
		MinGiBPerCore: 1, MaxGiBPerCore: 7.25, DiskGiBPerCore: 100, DiskSetting: "spark.dataproc.executor.disk.size",
	},
	{Name: Dataproc, Title: "Dataproc", minNodes: 2, ShuffleService: true, offers: dataprocOffers, Neighbour: applicationMaster},
	{
		Name: Glue, Title: "Glue", Workers: "the job's NumberOfWorkers", Maximum: "the job's NumberOfWorkers", DriverWorkers: 1,
		Autoscale: "Set the job parameter --enable-auto-scaling to true.", IdleTimeout: "the session's idle_timeout",
		MoreMemory: "Change the job's WorkerType to one with more memory, such as R.1X or G.2X in place of G.1X.", DiskGiBPerCore: 9, DiskSetting: "a larger WorkerType",
	},
	{
		Name: Databricks, Title: "Databricks", offers: catalog.MachineType.OnDatabricks, needsVolume: lacksInstanceStore, grant: databricksGrant,
		Workers: "the cluster's num_workers", Maximum: "the cluster's autoscale.max_workers", Minimum: "the cluster's autoscale.min_workers",
		Autoscale: "Replace num_workers by autoscale.", IdleTimeout: "the cluster's autotermination_minutes",
		MoreMemory: "Choose a node_type_id with more memory per core, or split the data into more partitions.",
	},
	{Name: Kubernetes, aliases: []string{"k8s", "eks", "gke", "aks"}, Title: "Kubernetes", grant: kubernetesGrant, Neighbour: daemonSets},
}

// PlatformOf returns the platform that an infrastructure label or a log names.
func PlatformOf(label string) Platform {
	words := strings.Split(strings.ToLower(label), "-")
	has := func(word string) bool { return slices.Contains(words, word) }
	lacks := func(word string) bool { return !has(word) }
	for _, p := range platforms {
		hasName := !slices.ContainsFunc(strings.Split(p.Name, "-"), lacks)
		if hasName || slices.ContainsFunc(p.aliases, has) {
			return p
		}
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
	perCore := s.MemoryGiB / float64(s.Cores)
	isPowerOfTwo := s.Cores&(s.Cores-1) == 0
	hasCores := p.maxCores == 0 || isPowerOfTwo && s.Cores >= p.minCores && s.Cores <= p.maxCores
	hasMemory := s.MemoryGiB >= minExecutorGiB && perCore >= p.MinGiBPerCore && (p.MaxGiBPerCore == 0 || perCore <= p.MaxGiBPerCore)
	return hasCores && hasMemory && !p.FixesMemory()
}

// ShapeLimits describes the executors that a serverless platform offers. It is empty for other platforms.
func (p Platform) ShapeLimits() string {
	if p.maxCores == 0 {
		return ""
	}
	return fmt.Sprintf("a power of two from %d to %d cores, and %g to %g GiB per core", p.minCores, p.maxCores, p.MinGiBPerCore, p.MaxGiBPerCore)
}

// OffersMachine reports whether the platform is known to run a machine type. Services add types, so
// a user's own choice may be valid although this is false.
func (p Platform) OffersMachine(m catalog.MachineType) bool { return p.offers == nil || p.offers(m) }

// NeedsVolume reports whether the platform refuses a machine type unless storage is attached to it.
func (p Platform) NeedsVolume(m catalog.MachineType) bool {
	return p.needsVolume != nil && p.needsVolume(m)
}
