package handover

import (
	"testing"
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
