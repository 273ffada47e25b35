package searches

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
)

func TestABillCoversSizesThatItsSearchLacked(t *testing.T) {
	on := func(machineType string, n int) search.Candidate {
		return search.Candidate{Configuration: model.Configuration{MachineType: machineType, ScaleOut: n}, Resources: model.Resources{VCPUs: 2}}
	}
	all := []search.Candidate{on("l40s", 1), on("l40s", 4), on("h100", 1), on("other", 1)}
	if (Bill{"1xelsewhere": 1}).Apply(all) || Bill(nil).Apply(all) {
		t.Error("a bill applies to machine types that it lacks")
	}
	if !(Bill{"1xl40s": 16, "1xh100": 90}).Apply(all) {
		t.Fatal("the bill does not apply")
	}
	for i, want := range []float64{16, 64, 90, 90} {
		if got, _ := all[i].Value(search.CoreHours, 3600); got < want-1e-9 || got > want+1e-9 {
			t.Errorf("an hour on %s is billed %g, want %g", all[i].Configuration, got, want)
		}
	}
}
