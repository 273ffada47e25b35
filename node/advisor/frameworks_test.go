package advisor_test

import (
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

func TestOneProgramGetsOneSizeUnderAnyLabel(t *testing.T) {
	f := newFixture(t)
	first := func(framework string) string {
		return nameOf(firstOf(f.recommend(t, &karasuv1.SearchSettings{Workload: wire.FromWorkload(labelled(framework, "model", "", 500e9)), MachineTypes: []string{"c5.4xlarge"}})))
	}
	for label, usual := range map[string]string{"gromacs": "mpi", "lammps-2023": "mpi", "lightning": "pytorch", "pytorch-lightning": "pytorch", "deepspeed": "pytorch"} {
		if got, want := first(label), first(usual); got != want {
			t.Errorf("%s starts on %s, and %s on %s", label, got, usual, want)
		}
	}
}

func TestAFirstAnswerSaysWhatItAssumesOfTheFramework(t *testing.T) {
	const unknown, noGPU = `the framework "inhouse" is unknown`, "karasu elastic plan"
	for framework, want := range map[string]string{"inhouse": unknown, "pytorch": noGPU, "lightning": noGPU, "spark": "", "mpi": ""} {
		r := newFixture(t).recommend(t, &karasuv1.SearchSettings{Workload: wire.FromWorkload(labelled(framework, "bert", "", 500e9))})
		for _, caveat := range []string{unknown, noGPU} {
			if strings.Contains(strings.Join(r.GetCaveats(), "; "), caveat) != (caveat == want) {
				t.Errorf("%s has the caveats %q, want %q", framework, r.GetCaveats(), want)
			}
		}
	}
}

func TestASearchNamesAnUnknownFramework(t *testing.T) {
	for framework, isUnknown := range map[string]bool{"inhouse": true, "gromacs": false, "spark": false} {
		s := smoothSearch(0)
		s.Workload.Framework = framework
		note := succeeded(newFixture(t).Start(t.Context(), s)).GetNext().GetFrameworkNote()
		if strings.Contains(note, "is unknown") != isUnknown {
			t.Errorf("%s: %q", framework, note)
		}
	}
}
