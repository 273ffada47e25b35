package naming

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

const usageTags = "spark.databricks.clusterUsageTags."

// billing returns what an execution states about the price of its run.
func billing(e model.Execution, run model.Run) model.Billing {
	p, c := e.Properties, e.Cluster
	b := model.Billing{
		DriverType: c.DriverMachineType, DriverCores: cores(p["spark.driver.cores"]), Spot: c.Spot, AllPurpose: e.Tags[model.TagCompute] == "all-purpose",
		Photon: strings.Contains(strings.ToLower(p[usageTags+"runtimeEngine"]+p[usageTags+"sparkVersion"]), "photon"),
	}
	if c.Platform == "glue" {
		b.GlueVersion = model.MajorVersion(p["spark.glue.GLUE_VERSION"])
	}
	if heap := memoryGiB(p["spark.driver.memory"]); heap > 0 {
		overhead := cmp.Or(memoryGiB(p["spark.driver.memoryOverhead"]), max(0.375, 0.1*heap)) // Spark's default
		b.DriverGiB = model.NewExecutorShape(1, (heap+overhead)*(1<<30)).MemoryGiB
	}
	if c.Manager == kubernetes {
		b.CoreRequest = cores(p["spark.kubernetes.executor.request.cores"])
		b.DriverCores = cmp.Or(cores(p["spark.kubernetes.driver.request.cores"]), b.DriverCores)
	}
	hundredths := func(share float64) float64 { return math.Round(100*min(share, 1)) / 100 }
	if strings.HasPrefix(p[usageTags+"clusterAvailability"], "ON_DEMAND") {
		b.OnDemandShare = 1
	} else if first, err := strconv.Atoi(p[usageTags+"clusterFirstOnDemand"]); err == nil && c.Spot && first > 1 { // the first is the driver
		b.OnDemandShare = hundredths(float64(first-1) / run.MeanScaleOut())
	}
	// A held share is already weighted by cores.
	if _, shape := model.ParseExecutorShape(run.Configuration.MachineType); shape && run.HeldShare == 0 {
		var held, largest float64
		for _, x := range e.Executors {
			held += float64(cmp.Or(x.Cores, c.ExecutorCores)) * (x.RemovedSeconds - x.AddedSeconds)
			largest += float64(c.ExecutorCores) * (x.RemovedSeconds - x.AddedSeconds)
		}
		if held < largest {
			b.MeanSize = hundredths(held / largest)
		}
	}
	return b
}

var (
	cpuQuantity = lazyregexp.New(`^(\d{1,6}(?:\.\d+)?)(m?)$`)
	sparkMemory = lazyregexp.New(`^(\d{1,12})(?:([kmgt])b?)?$`)
)

// cores parses a Kubernetes CPU quantity such as 2, 0.5 or 500m; 0 is unset.
func cores(s string) (n float64) {
	if m := cpuQuantity.FindStringSubmatch(s); m != nil {
		if n, _ = strconv.ParseFloat(m[1], 64); m[2] != "" {
			n /= 1000
		}
	}
	return n
}

// memoryGiB parses a Spark memory setting, whose default unit is MiB; 0 is unset.
func memoryGiB(s string) float64 {
	const maxGiB = 1 << 16
	if m := sparkMemory.FindStringSubmatch(strings.ToLower(s)); m != nil {
		n, _ := strconv.ParseFloat(m[1], 64)
		return min(math.Ldexp(n, 10*strings.Index("kmgt", cmp.Or(m[2], "m"))-20), maxGiB)
	}
	return 0
}
