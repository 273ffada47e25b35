package platform

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// service is a way to run executors that changes which settings size them.
type service int

const (
	anyCluster service = iota
	emrServerless
	dataprocServerless
	glue
	databricks
	localMode
)

// serviceOf recognises a service by the hyphen-separated words of an infrastructure.
func serviceOf(infrastructure string) service {
	words := strings.Split(strings.ToLower(infrastructure), "-")
	has := func(word string) bool { return slices.Contains(words, word) }
	switch {
	case has("emr") && has("serverless"):
		return emrServerless
	case has("dataproc") && has("serverless"):
		return dataprocServerless
	case has("glue"):
		return glue
	case has("databricks"):
		return databricks
	case infrastructure == catalog.Local:
		return localMode
	}
	return anyCluster
}

// NativeFormat returns the format in which executors are sized on an infrastructure.
func NativeFormat(infrastructure string) string {
	switch serviceOf(infrastructure) {
	case glue:
		return "glue"
	case databricks:
		return "databricks"
	default:
		return "spark-conf"
	}
}

// checkFormat rejects the format of another platform for a first size in workers or in one process.
func (p *Plan) checkFormat(name string) error {
	service, native := serviceOf(p.Infrastructure), NativeFormat(p.Infrastructure)
	hasOneFormat := p.analysis == nil && !p.onNodes && (service == glue || service == localMode)
	if hasOneFormat && name != native && name != "env" {
		return fmt.Errorf("%s cannot be sized with --format %s; use --format %s", p.Infrastructure, name, native)
	}
	return nil
}

const keyMaster = "spark.master"

// Spark adds a tenth of the heap as overhead, and at least 384 MiB.
const (
	mibPerGiB      = 1024
	overheadFactor = 1.1
	minOverheadMiB = 384
)

// executorProperties returns the properties that ask for the plan's executors.
func (p *Plan) executorProperties(shape model.ExecutorShape) (map[string]string, error) {
	n, totalMiB := int(p.configuration.GetScaleOut()), shape.MemoryGiB*mibPerGiB
	out := countProperties(n, shape.Cores)
	switch serviceOf(p.Infrastructure) {
	case glue:
		return nil, fmt.Errorf("%s is sized in workers, not by Spark's properties; use --format glue", p.Infrastructure)
	case localMode:
		return map[string]string{keyMaster: fmt.Sprintf("local[%d]", shape.Cores), "spark.driver.memory": mebibytes(totalMiB)}, nil
	case emrServerless: // it starts three executors by default, which may exceed the maximum
		out[KeyInitialExecutors] = out[KeyInstances]
		delete(out, KeyTotalCores)
	case dataprocServerless:
		delete(out, KeyTotalCores)
	case anyCluster, databricks:
	}
	if p.keepsShape {
		p.Notes = append(p.Notes, fmt.Sprintf("keep the job's own executor memory; the prediction assumes %g GiB including overhead", shape.MemoryGiB))
		return out, nil
	}
	// The overhead is stated too, because its default differs between cluster managers and languages.
	heapMiB := min(math.Floor(totalMiB/overheadFactor), max(totalMiB-minOverheadMiB, totalMiB/2))
	out[KeyMemory], out[KeyOverhead] = mebibytes(heapMiB), mebibytes(totalMiB-heapMiB)
	return out, nil
}

// countProperties asks any cluster manager for a number of executors, with or without dynamic allocation.
func countProperties(executors, cores int) map[string]string {
	n := strconv.Itoa(executors)
	return map[string]string{KeyInstances: n, KeyMaxExecutors: n, KeyCores: strconv.Itoa(cores), KeyTotalCores: strconv.Itoa(executors * cores)}
}

func mebibytes(n float64) string { return fmt.Sprintf("%.0fm", n) }

// emrServerless returns part of a StartJobRun request.
func (p *Plan) emrServerless() (object, error) {
	if p.onNodes {
		return nil, p.needsExecutors("aws-emr-serverless")
	}
	properties, err := p.properties()
	defaults := object{"classification": "spark-defaults", "properties": properties}
	return object{"configurationOverrides": object{"applicationConfiguration": []object{defaults}}}, err
}

// glueWorkers are the worker types by the shapes that they offer.
var glueWorkers = map[string]string{
	"exec-4c-16g": "G.1X", "exec-8c-32g": "G.2X", "exec-16c-64g": "G.4X", "exec-32c-128g": "G.8X", "exec-48c-192g": "G.12X", "exec-64c-256g": "G.16X",
	"exec-4c-32g": "R.1X", "exec-8c-64g": "R.2X", "exec-16c-128g": "R.4X", "exec-32c-256g": "R.8X",
}

// glue returns part of a StartJobRun request. One of its workers is the driver.
func (p *Plan) glue() (object, error) {
	if p.onNodes {
		return nil, p.needsExecutors("aws-glue")
	}
	if p.keepsLimits {
		return object{}, nil
	}
	shape := p.configuration.GetMachineType()
	out := object{"NumberOfWorkers": p.configuration.GetScaleOut() + 1}
	switch worker, isWorker := glueWorkers[shape]; {
	case p.analysis != nil || p.keepsShape: // a log shows the heap, which is less than the worker's memory
		p.Notes = append(p.Notes, "keep the job's WorkerType, which Glue requires beside NumberOfWorkers")
	case isWorker:
		out["WorkerType"] = worker
	default:
		return nil, fmt.Errorf("no Glue worker type has the shape %s; G.1X is exec-4c-16g, and G.2X is exec-8c-32g", shape)
	}
	return out, nil
}

func (p *Plan) needsExecutors(infrastructure string) error {
	return fmt.Errorf("the recommendation is for machines of type %s; choose another format, or pass --infrastructure %s", p.configuration.GetMachineType(), infrastructure)
}
