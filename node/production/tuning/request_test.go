package tuning

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestTheLargestRequestOutlivesItsRun(t *testing.T) {
	d := newDaily(t)
	advisedAfter := func(peakMiB, scriptMiB uint32) uint32 {
		r := d.begin("")
		r.Usage = &karasuv1.ResourceUsage{Ending: karasuv1.UsageEnding_USAGE_ENDING_COMPLETED, PeakMib: peakMiB, ScriptMib: scriptMiB, GrantedMib: scriptMiB}
		return d.finish(r).GetTuning().GetRequest().GetMemoryMib()
	}
	pasted := advisedAfter(4000, 65536)
	advisedAfter(4000, pasted)
	l := must(d.open(t.Context(), "orders"))
	l.status.History = l.status.GetHistory()[1:]
	must(0, l.update(t.Context()))
	if got := advisedAfter(5200, pasted); pasted != 5256 || got != 6756 {
		t.Errorf("the advice went from %d to %d MiB", pasted, got)
	}
}

// onNodes completes a run of a script that asks for some nodes and memory, and returns the advice on its memory.
func (d *daily) onNodes(nodes, scriptMiB, peakMiB uint32) uint32 {
	d.request.Baseline.ScaleOut = nodes
	r := d.begin("baseline")
	r.Usage = &karasuv1.ResourceUsage{Ending: karasuv1.UsageEnding_USAGE_ENDING_COMPLETED, PeakMib: peakMiB, ScriptMib: scriptMiB, GrantedMib: scriptMiB}
	return d.finish(r).GetTuning().GetRequest().GetMemoryMib()
}

func TestALargeInputOnOtherNodesKeepsCounting(t *testing.T) {
	for name, c := range map[string]struct{ nodes, scriptMiB, want uint32 }{
		"fewer nodes":                     {1, 60000, 51200},
		"more nodes with the same memory": {8, 60000, 51200},
		"more nodes with less memory":     {8, 16000, 12756},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDaily(t)
			d.onNodes(2, 60000, 40000)
			advised := d.onNodes(c.nodes, c.scriptMiB, 2000)
			d.change(&karasuv1.UpdateTuningRequest{Paused: new(true)})
			r := d.begin("")
			r.Usage = &karasuv1.ResourceUsage{Ending: karasuv1.UsageEnding_USAGE_ENDING_COMPLETED, PeakMib: 2000, ScriptMib: advised, GrantedMib: advised}
			if afterPasting := d.finish(r).GetTuning().GetRequest().GetMemoryMib(); advised != c.want || afterPasting != c.want {
				t.Errorf("the advice is %d MiB, and %d once it is taken; want %d", advised, afterPasting, c.want)
			}
		})
	}
}
