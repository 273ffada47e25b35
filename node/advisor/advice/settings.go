package advice

import (
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// sizeSettings returns the Spark properties and the change outside Spark that give the job
// a size. Either may be nil.
func sizeSettings(j *sizing.Assessment, to *karasuv1.ScalingPoint) ([]*karasuv1.SizingSetting, *karasuv1.AnalysisFinding) {
	v, p, workers := j.Latest.Log, j.Platform(), float64(to.GetScaleOut())
	switch {
	case v == nil || to.GetMachineType() != j.Latest.Configuration.MachineType:
		return nil, nil
	case p.Workers != "":
		change := &karasuv1.AnalysisFinding{Kind: p.Name + "-workers", Figures: []float64{workers + float64(p.DriverWorkers)}}
		setting, note := p.Workers, ""
		if j.Latest.Autoscaled() {
			change.Kind, setting = p.Name+"-autoscale", p.Maximum
		}
		if p.DriverWorkers > 0 {
			note = ", which includes the driver"
		} else if j.Latest.Autoscaled() {
			note = ", and lower its minimum if that is higher"
		}
		change.Text = fmt.Sprintf("Set %s to %.0f%s.", setting, change.GetFigures()[0], note)
		return nil, change
	case j.DriverNeedsNode(j.Current()):
		change := report.Finding(report.FindingWorkers, workers)
		change.Text += " Keep one more for the driver, which does not fit beside an executor."
		return executorSettings(v, int(to.GetExecutors())), change
	case j.OnNodes():
		return executorSettings(v, int(to.GetExecutors())), report.Finding(report.FindingWorkers, workers)
	}
	return executorSettings(v, int(to.GetExecutors())), nil
}

func settings(all []finding.Setting) (out []*karasuv1.SizingSetting) {
	for _, s := range all {
		out = append(out, &karasuv1.SizingSetting{Key: s.Key, Value: s.Value})
	}
	return out
}

// Memory returns the properties that apply a decision's executor memory; nil keeps the user's.
func Memory(d *policy.Decision) map[string]string {
	if d.Memory.HeapBytes == 0 {
		return nil
	}
	out := map[string]string{}
	// All pools are stated, since the logs of the baseline may be gone.
	for _, s := range memorySettings(&sparklog.Log{}, d.Memory) {
		out[s.GetKey()] = s.GetValue()
	}
	return out
}

// proposedSize returns the Spark properties of a proposal's size, even if that does not change.
func proposedSize(j *sizing.Assessment, to *karasuv1.ScalingPoint) []*karasuv1.SizingSetting {
	v := j.Latest.Log
	if v == nil || to.GetExecutors() == 0 || j.OnNodes() && to.GetMachineType() != j.Latest.Configuration.MachineType {
		return nil
	}
	return executorSettings(v, int(to.GetExecutors()))
}

func executorSettings(v *sparklog.Log, executors int) []*karasuv1.SizingSetting {
	out := platform.Allocation{Cluster: v.Cluster, Min: v.MinExecutors, Initial: v.InitialExecutors, Instances: v.Instances}.Resize(executors)
	if v.UnitExecutors > 0 {
		out = append(out, &karasuv1.SizingSetting{Key: "spark.yarn.heterogeneousExecutors.enabled", Value: "false"})
	}
	return out
}

// memorySettings returns the properties that change an execution's memory to next.
func memorySettings(v *sparklog.Log, next model.MemoryRequest) (out []*karasuv1.SizingSetting) {
	const mib, gib = 1 << 20, 1 << 30
	set := func(key string, bytes float64) {
		value := fmt.Sprintf("%.0fm", math.Floor(bytes/mib))
		if math.Mod(bytes, gib) == 0 {
			value = fmt.Sprintf("%.0fg", bytes/gib)
		}
		out = append(out, &karasuv1.SizingSetting{Key: key, Value: value})
	}
	now := v.Cluster.ExecutorMemory
	switch {
	case next.HeapBytes == now.HeapBytes:
	case v.Local():
		set("spark.driver.memory", next.HeapBytes)
	default:
		set("spark.executor.memory", next.HeapBytes)
	}
	// The default overhead follows the heap, but the memory used outside the heap does not.
	if next.OverheadBytes != now.OverheadBytes || next.OverheadBytes > 0 && next.HeapBytes < now.HeapBytes {
		// Before Spark 2.3, the property was specific to YARN. A plain number is in MiB.
		if v.Cluster.Manager == "yarn" && v.Version < 2.03 {
			out = append(out, &karasuv1.SizingSetting{Key: "spark.yarn.executor.memoryOverhead", Value: fmt.Sprintf("%.0f", math.Floor(next.OverheadBytes/mib))})
		} else {
			set("spark.executor.memoryOverhead", next.OverheadBytes)
		}
	}
	if next.OffHeapBytes != now.OffHeapBytes {
		set("spark.memory.offHeap.size", next.OffHeapBytes)
	}
	if next.PythonBytes != now.PythonBytes {
		set("spark.executor.pyspark.memory", next.PythonBytes)
	}
	return out
}
