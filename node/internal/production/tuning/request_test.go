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
