package advice

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/sizing"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/finding"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// addSwitch adds how to apply a proposal of another machine type or executor shape, and the risks
// that other jobs have shown.
func addSwitch(j *sizing.Assessment, a policy.Advice, out *karasuv1.SizingAdvice) {
	now, to := j.Current(), a.Size
	if clause := j.Option(a.Configuration).Cliff.Warning(); clause != "" && a.Configuration != now {
		text := finding.Sentence(clause)
		out.Warnings = append(out.Warnings, &karasuv1.AnalysisFinding{Kind: string(report.FindingPeerCliff), Text: text})
	}
	if a.Action != policy.Switch {
		return
	}
	warn := func(applies bool, kind report.FindingKind) {
		if applies {
			out.Warnings = append(out.Warnings, report.Finding(kind))
		}
	}
	before, after, v := j.Machine(now), j.Machine(to), j.Latest.Log
	if j.OnNodes() {
		out.ClusterChange = &karasuv1.AnalysisFinding{
			Kind: string(report.FindingMachineType), Figures: []float64{float64(to.ScaleOut)},
			Text: fmt.Sprintf("Change the cluster's workers to %s.", report.ClusterSize(to.MachineType, uint32(to.ScaleOut), j.Latest.Autoscaled())),
		}
		warn(cluster.OtherArchitecture(to, j.Own()) && !j.Proven(to), report.FindingArchitecture)
		warn(v != nil && !v.Databricks() && (after.VCPUs != before.VCPUs || after.MemoryGiB < before.MemoryGiB), report.FindingExecutorsMustFit)
	} else if v != nil && after.VCPUs != before.VCPUs {
		out.Settings = shapeSettings(v, after.Resources, to.ScaleOut)
		out.SizeSettings = out.GetSettings()
		warn(after.VCPUs > before.VCPUs || after.MemoryGiB > before.MemoryGiB, report.FindingMustFit)
	}
}

// shapeSettings returns the properties of executors with other cores. All memory pools are scaled
// alike, so that together they fill the shape.
func shapeSettings(v *sparklog.Log, shape model.Resources, executors int) []*karasuv1.SizingSetting {
	const mib = 1 << 20
	reshaped, m := *v, v.Cluster.ExecutorMemory
	reshaped.Cluster.ExecutorCores = int(shape.VCPUs)
	scale := func(bytes float64) float64 { return math.Floor(bytes/m.TotalBytes()*shape.MemoryGiB*1024) * mib }
	out := slices.DeleteFunc(executorSettings(&reshaped, executors), func(s *karasuv1.SizingSetting) bool { return s.GetKey() == platform.KeyCores })
	return slices.Concat(out, []*karasuv1.SizingSetting{{Key: platform.KeyCores, Value: strconv.Itoa(reshaped.Cluster.ExecutorCores)}},
		memorySettings(v, model.MemoryRequest{HeapBytes: scale(m.HeapBytes), OverheadBytes: scale(m.OverheadBytes), OffHeapBytes: scale(m.OffHeapBytes), PythonBytes: scale(m.PythonBytes)}))
}
