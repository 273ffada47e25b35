package handover

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAScriptThatAdoptsItsResultIsNotResized(t *testing.T) {
	for _, c := range []struct {
		searched, present, result int
		want                      bool
	}{{2, 2, 6, false}, {2, 6, 6, false}, {2, 4, 6, true}, {0, 1, 6, false}, {2, 0, 6, true}} {
		if got := IsResized(c.searched, c.present, c.result); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestAnObjectionIsKnownWithAndWithoutItsKind(t *testing.T) {
	for _, o := range []Objection{None, NoTrial, Doubtful, Unfinished, Lost, Uncompared, Resized, Departed} {
		decided := Decision{Baseline: Baseline{Size: &karasuv1.Configuration{}}, Objection: o}.Message()
		reworded := &karasuv1.ProductionSize{ObjectionKind: decided.GetObjectionKind()}
		ofOlderDaemon := &karasuv1.ProductionSize{Objection: decided.GetObjection()}
		if ObjectionIn(reworded) != o || ObjectionIn(ofOlderDaemon) != o {
			t.Errorf("%q is read as %q, and as %q from an older daemon", o, ObjectionIn(reworded), ObjectionIn(ofOlderDaemon))
		}
	}
}
