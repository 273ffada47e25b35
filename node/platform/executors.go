package platform

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
)

// NativeFormat returns the format in which executors are sized on an infrastructure.
func NativeFormat(infrastructure string) string {
	switch cluster.PlatformOf(infrastructure).Name {
	case cluster.Glue:
		return "glue"
	case cluster.Databricks:
		return "databricks"
	default:
		return "spark-conf"
	}
}

const (
	keyMaster = "spark.master"
	mibPerGiB = 1024
)

// executorProperties returns the properties that ask for the plan's executors.
func (p *Plan) executorProperties(shape model.ExecutorShape) (map[string]string, error) {
	out := countProperties(int(p.configuration.GetScaleOut()), shape.Cores)
	switch p.target.Name {
	case cluster.Glue:
		return nil, fmt.Errorf("%s is sized in workers, not by Spark's properties; use --format glue", p.Infrastructure)
	case cluster.EMRServerless: // it starts three executors by default, which may exceed the maximum
		out[KeyInitialExecutors] = out[KeyInstances]
		delete(out, KeyTotalCores)
	case cluster.DataprocServerless:
		delete(out, KeyTotalCores)
	}
	switch {
	case p.Infrastructure == catalog.Local:
		return map[string]string{keyMaster: fmt.Sprintf("local[%d]", shape.Cores), "spark.driver.memory": fmt.Sprintf("%.0fm", shape.MemoryGiB*mibPerGiB)}, nil
	case p.keepsShape:
		p.note("keep the job's own executor memory; the prediction assumes %g GiB including overhead", shape.MemoryGiB)
	default:
		p.setMemory(out, shape)
	}
	return out, nil
}

// nodeProperties returns the properties that ask for one executor on each of the plan's nodes.
func (p *Plan) nodeProperties() (map[string]string, error) {
	m, err := p.machine(p.machines.Clouds()...)
	if err != nil {
		return nil, err
	}
	shape, err := p.nodeExecutor(m)
	if err != nil {
		return nil, err
	}
	granted := p.target.Grant(m).MemoryGiB
	assumption := fmt.Sprintf("assuming one executor with %d of the %g vCPUs of each %s node, and that %s grants %.0f MiB (%.0f%%) of its memory",
		shape.Cores, m.VCPUs, m.Name, cmp.Or(p.target.Title, "the cluster"), math.Floor(granted*mibPerGiB), 100*granted/m.MemoryGiB)
	if other := p.target.Neighbour; other.GiB > 0 {
		assumption += fmt.Sprintf(", of which %.0f MiB are left for %s", other.GiB*mibPerGiB, other.Name)
	}
	p.note("%s", assumption)
	out := countProperties(int(p.configuration.GetScaleOut()), shape.Cores)
	p.setMemory(out, shape)
	return out, nil
}

// setMemory states the overhead too, because its default differs between cluster managers and languages.
func (p *Plan) setMemory(properties map[string]string, shape model.ExecutorShape) {
	heapMiB, overheadMiB := p.target.SplitMemory(shape)
	properties[KeyMemory] = fmt.Sprintf("%dm", heapMiB)
	properties[KeyOverhead] = fmt.Sprintf("%dm", overheadMiB)
	p.note("an overhead of %d MiB is assumed to be enough; if Python workers need more, take it from the heap of %d MiB", overheadMiB, heapMiB)
}

// countProperties asks any cluster manager for a number of executors, with or without dynamic allocation.
func countProperties(executors, cores int) map[string]string {
	n := strconv.Itoa(executors)
	return map[string]string{KeyInstances: n, KeyMaxExecutors: n, KeyCores: strconv.Itoa(cores), KeyTotalCores: strconv.Itoa(executors * cores)}
}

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
		p.note("keep the job's WorkerType, which Glue requires beside NumberOfWorkers")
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
