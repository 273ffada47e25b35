package wrapper

import (
	"testing"

	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnOutageGivesAnObservedJobNoSize(t *testing.T) {
	own, small := &karasuv1.Configuration{MachineType: "main", ScaleOut: 8}, &karasuv1.Configuration{MachineType: "main", ScaleOut: 2}
	const managedNote = "\x08\x03"
	for name, c := range map[string]struct {
		note           string
		hasPlaceholder bool
		wantNodes      uint32
	}{"observed": {observedNote, false, 0}, "with a placeholder": {observedNote, true, 2}, "managed": {managedNote, false, 2}} {
		s, r := NewSpool(t.TempDir(), ""), &karasuv1.BeginRunRequest{Job: "foam", Baseline: own, SlurmWithoutPlaceholder: new(!c.hasPlaceholder)}
		if err := s.store(s.lastGoodFile(r), &karasuv1.BeginRunResponse{Configuration: small, LastGood: small, Baseline: own}); err != nil {
			t.Fatal(err)
		}
		if err := statefile.Write(s.observedFile("foam"), []byte(c.note)); err != nil {
			t.Fatal(err)
		}
		if got := s.lastGood(r).GetConfiguration().GetScaleOut(); got != c.wantNodes {
			t.Errorf("%s: the job gets %d nodes, want %d", name, got, c.wantNodes)
		}
	}
}
