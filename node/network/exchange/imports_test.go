package exchange

import (
	"os/exec"
	"strings"
	"testing"
)

// TestCannotReachPrivateRuns checks that the network packages do not import, even indirectly, any package
// that can open the private store.
func TestCannotReachPrivateRuns(t *testing.T) {
	const module = "github.com/karasu-project/karasu/"
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", module+"node/network/exchange", module+"node/network/p2p").CombinedOutput()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, out)
	}
	deps := strings.Fields(string(out))
	if len(deps) < 100 {
		t.Fatalf("go list names only %d packages", len(deps))
	}
	for _, d := range deps {
		if strings.HasPrefix(d, module+"store/private") || strings.HasPrefix(d, module+"store/ingest") || strings.HasPrefix(d, module+"node/share") {
			t.Errorf("node/network/p2p or node/network/exchange depends on %s", d)
		}
	}
}
