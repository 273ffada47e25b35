package catalog

import (
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

const (
	// coresPerDPU is the size of a data processing unit, in which Glue bills.
	coresPerDPU = 4
	// lastPricedGlue is the latest major version of Glue to which the catalog's rate applies.
	lastPricedGlue = 6
)

// glueWorker matches a worker type, with its family and its number of DPUs.
var glueWorker = lazyregexp.New(`^([GR])\.(1|2|4|8|12|16)X(?:\.GRAVITON)?$`)

// GlueWorker returns the executor that a worker type of AWS Glue runs, such as exec-4c-16g for G.1X.
func GlueWorker(workerType string) (_ model.ExecutorShape, known bool) {
	m := glueWorker.FindStringSubmatch(workerType)
	if m == nil {
		return model.ExecutorShape{}, false
	}
	dpus, _ := strconv.Atoi(m[2]) // only digits
	gibPerDPU := map[string]float64{"G": 16, "R": 32}[m[1]]
	return model.ExecutorShape{Cores: coresPerDPU * dpus, MemoryGiB: float64(dpus) * gibPerDPU}, true
}

// GlueRun has the fields that set the price of a run on AWS Glue, as a job's definition, a request to start it or
// a finished run states them. A field that is not stated is zero.
type GlueRun struct {
	WorkerType, ExecutionClass, GlueVersion string
	// ExecutionTime is in seconds.
	ExecutionTime, DPUSeconds float64
}

// Executor extends [GlueWorker] to the worker type of streaming jobs, which has 2 vCPUs and 4 GB.
func (r GlueRun) Executor() (_ model.ExecutorShape, known bool) {
	if r.isStreaming() {
		return model.ExecutorShape{Cores: 2, MemoryGiB: 4}, true
	}
	return GlueWorker(r.WorkerType)
}

func (r GlueRun) isStreaming() bool { return r.WorkerType == "G.025X" }

// Billing returns what selects the run's rate.
func (r GlueRun) Billing() model.Billing {
	return model.Billing{Flex: r.ExecutionClass == "FLEX", GlueVersion: model.MajorVersion(r.GlueVersion)}
}

// WhyUnpriced returns why the catalog's rate may not be the run's, as a clause, or "".
func (r GlueRun) WhyUnpriced() string {
	_, isWorker := GlueWorker(r.WorkerType)
	isGeneralPurpose := isWorker && strings.HasPrefix(r.WorkerType, "G.") && !strings.HasSuffix(r.WorkerType, ".GRAVITON")
	version := r.Billing().GlueVersion
	isUnnumbered := version == 0 && r.GlueVersion != "" && r.GlueVersion != "0.9"
	switch {
	case !slices.Contains([]string{"", "STANDARD", "FLEX"}, r.ExecutionClass):
		return "ExecutionClass has a value whose price is unknown"
	case !isGeneralPurpose:
		return "WorkerType has a value whose price is unknown"
	case version > lastPricedGlue || isUnnumbered:
		return "the catalog has no price for this version of Glue"
	}
	return ""
}

// MeanWorkers returns the mean number of workers that a finished run was billed for, including its driver. With Auto
// Scaling or the class FLEX, that can be far below NumberOfWorkers. It is 0 if the run does not show it.
func (r GlueRun) MeanWorkers() float64 {
	shape, known := r.Executor()
	if !known || r.ExecutionTime <= 0 {
		return 0
	}
	dpusPerWorker := float64(shape.Cores) / coresPerDPU
	if r.isStreaming() {
		dpusPerWorker = 0.25
	}
	return r.DPUSeconds / dpusPerWorker / r.ExecutionTime
}

// GlueRunOn returns a run on the general-purpose worker type that has as many DPUs as an executor.
func GlueRunOn(executor model.ExecutorShape) GlueRun {
	return GlueRun{WorkerType: "G." + strconv.Itoa(executor.Cores/coresPerDPU) + "X"}
}
