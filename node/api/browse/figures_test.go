package browse

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
)

// sweep is a linearly scaling workload on a machine type that takes slowdown times as long.
func sweep(machineType string, vcpus, slowdown float64, nodes ...int) (points []model.Point) {
	for _, n := range nodes {
		points = append(points, model.Point{
			Configuration: model.Configuration{MachineType: machineType, ScaleOut: n}, Resources: model.Resources{VCPUs: vcpus, MemoryGiB: 4 * vcpus},
			LogRuntime: math.Log(slowdown / (vcpus * float64(n))), OK: 1,
		})
	}
	return points
}

func organisation(name string, workloads int, points ...[]model.Point) *contribution {
	summary := model.Summary{Points: slices.Concat(points...)}
	return &contribution{id: peer.ID(name), name: name, summaries: slices.Repeat([]model.Summary{summary}, workloads)}
}

func TestNamesakesBeyondTheListedContributors(t *testing.T) {
	var all []*contribution
	for i := range maxContributors + 2 {
		all = append(all, organisation(fmt.Sprint("lab", i), 0))
	}
	all[maxContributors+1].name = "LAB0"
	if notes := describe(all).GetNotes(); len(notes) != 1 || !strings.HasPrefix(notes[0], `2 identities use the name "LAB0"`) {
		t.Errorf("the notes are %q", notes)
	}
}

func TestMachineTypesAreComparedAtEqualVCPUsWithOneVoteEach(t *testing.T) {
	slow, beyond := sweep("slow", 4, 4, 2, 8), sweep("beyond", 64, 1, 10, 20)
	got := compareMachineTypes([]*contribution{
		organisation("a", 1, slow, sweep("fast", 8, 1, 2, 3), beyond),
		organisation("b", 1, slow, sweep("fast", 8, 1, 2)),
		organisation("loud", 50, slow, sweep("fast", 8, 100, 2)),
	})
	var rows []string
	for _, m := range got {
		rows = append(rows, fmt.Sprintf("%s %.2f %d %d", m.GetMachineType(), m.GetRelativeRuntime(), m.GetOrganisations(), m.GetWorkloads()))
	}
	if want := []string{"fast 0.50 3 52", "slow 2.00 3 52"}; !slices.Equal(rows, want) {
		t.Errorf("got %q, want %q", rows, want)
	}
}

func TestEveryOrganisationGetsACurve(t *testing.T) {
	var sizes []int
	for n := range 100 {
		sizes = append(sizes, n+1)
	}
	got := describe([]*contribution{organisation("loud", 50, sweep("m", 4, 1, sizes...)), organisation("quiet", 1, sweep("m", 4, 1, 2, 4))})
	if len(got.GetCurves()) != maxCurves || got.GetTotalCurves() != 51 || got.GetCurves()[1].GetOrganisation() != "quiet" {
		t.Fatalf("%d of %d curves, the second of %s", len(got.GetCurves()), got.GetTotalCurves(), got.GetCurves()[1].GetOrganisation())
	}
	points := got.GetCurves()[0].GetPoints()
	if last := points[len(points)-1]; len(points) != maxCurvePoints || last.GetNodes() != 100 || math.Abs(last.GetRelativeRuntime()-0.01) > 1e-9 {
		t.Errorf("%d points that end with %v", len(points), last)
	}
}

func TestFailuresCountOrganisationsOnce(t *testing.T) {
	failing := sweep("m", 4, 1, 2, 4)
	failing[0].OK, failing[0].Failed = 0, 2
	got := findFailures([]*contribution{organisation("a", 3, failing), organisation("b", 1, sweep("m", 4, 1, 2))})
	if len(got) != 1 || got[0].GetFailed() != 6 || got[0].GetRuns() != 7 || got[0].GetOrganisations() != 1 || got[0].GetMemoryGib() != 32 {
		t.Errorf("got %v", got)
	}
}
