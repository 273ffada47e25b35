package wrapper

import (
	"slices"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestVariablesWithoutTheSearchWarnOfAnUnknownUnit(t *testing.T) {
	spool := NewSpool(t.TempDir(), "")
	for machineType, isPart := range map[string]bool{"batch-2cpu": true, "batch": false} {
		variables, caveat := spool.copyOf("md").Environment(&karasuv1.Configuration{MachineType: machineType, ScaleOut: 8})
		if !slices.Contains(variables, "KARASU_UNITS=8") || (caveat != "") != isPart {
			t.Errorf("%s: got %q with the caveat %q", machineType, variables, caveat)
		}
	}
}
