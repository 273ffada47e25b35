package usage

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestARunCountsInFullOnMoreNodesUntilLessHasSufficed(t *testing.T) {
	run := &karasuv1.ResourceUsage{Ending: completed, PeakMib: 40000, GrantedMib: 64000, ElapsedSeconds: 4000, GrantedSeconds: 8000}
	for _, c := range []struct{ grantedMiB, grantedSeconds, wantMiB, wantSeconds uint32 }{
		{48000, 6000, 40000, 4000}, {16000, 6000, 10000, 4000}, {48000, 2000, 40000, 1000},
	} {
		present := &karasuv1.ResourceUsage{Ending: completed, GrantedMib: c.grantedMiB, GrantedSeconds: c.grantedSeconds}
		if got := OnMoreNodes(run, 0.25, []*karasuv1.ResourceUsage{present}); got.GetPeakMib() != c.wantMiB || got.GetElapsedSeconds() != c.wantSeconds {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
