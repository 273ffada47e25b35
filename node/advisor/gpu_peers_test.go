package advisor_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/share"
)

// gpuPeer has the seconds of one job on a single GPU of some models, and the counts on which it has run with linear scaling.
type gpuPeer struct {
	seconds map[string]float64
	counts  []int
}

func onOneGPU(seconds map[string]float64) gpuPeer { return gpuPeer{seconds, []int{1}} }

func recordsOfGPUPeers(t *testing.T, all ...gpuPeer) peers {
	t.Helper()
	c, policy := &community{}, share.DefaultPolicy()
	policy.Accelerators, policy.GPUModels = true, true
	for i, peer := range all {
		theirs := gpuLab{name: fmt.Sprint("site", i), usdPerHour: map[string]float64{}}
		for name := range peer.seconds {
			theirs.usdPerHour[name] = 1
		}
		var runs []model.Run
		for day, name := range theirs.models() {
			for _, count := range peer.counts {
				on := model.Configuration{MachineType: name, ScaleOut: count}
				runs = append(runs, model.Run{Workload: theirs.workload(), Configuration: on, Outcome: model.OK, RuntimeSeconds: peer.seconds[name] / float64(count), Start: worldDay(day)})
			}
		}
		c.publishAs(theirs.name, runs, policy, sharing.MachineLookup(theirs.catalog(t)))
	}
	return c.records
}

func TestPeersAddNoTrialAmongGPUModels(t *testing.T) {
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"t4": 0.53, "a10g": 1.01, "ada4000": 0.38}}
	seconds := map[string]float64{"t4": 1970, "a10g": 1830, "ada4000": 1770}
	records := recordsOfGPUPeers(t,
		onOneGPU(map[string]float64{"rtx4090": 1150, "l40s": 1900, "rtx5090": 1100}),
		onOneGPU(map[string]float64{"rtx3090": 1600, "rtx5080": 1500, "rtx3080ti": 1550}))
	if trials, _ := lab.searchWith(t, records, 0, seconds); !slices.Equal(trials, []string{"ada4000"}) {
		t.Errorf("the search tries %q, although one trial is enough without peers", trials)
	}
}

func TestPeersShowThatAProgramNeedsDoublePrecision(t *testing.T) {
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"a40": 0.39, "rtx3090": 0.43, "a100-40": 1.1}}
	records := recordsOfGPUPeers(t,
		onOneGPU(map[string]float64{"t4": 24000, "v100": 900, "p100": 1400}),
		onOneGPU(map[string]float64{"rtx2080ti": 13000, "v100": 950, "h100-sxm": 230}),
		onOneGPU(map[string]float64{"l4": 14000, "a30": 1300, "rtx4090": 5200}))
	if trials, result := lab.searchWith(t, records, 0, map[string]float64{"a40": 11000, "rtx3090": 12000, "a100-40": 690}); result != "a100-40" {
		t.Errorf("the result is the %s, after %q", result, trials)
	}
}

func TestScalingOnManyGPUsDoesNotMakeFourCheaperThanOne(t *testing.T) {
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"a100-40": 1.1, "rtx3090": 0.43}}
	records := recordsOfGPUPeers(t,
		gpuPeer{map[string]float64{"a100-40": 30400, "h100-sxm": 13600}, []int{8, 16, 32}},
		onOneGPU(map[string]float64{"a100-40": 1320, "h100-sxm": 600, "l4": 3150}))
	answer := succeeded(lab.open(t, records).Recommend(t.Context(), lab.settings(0, 1, 2, 4), nil))
	if first := answer.GetPredictions()[0].GetConfiguration(); first.GetScaleOut() != 1 {
		t.Errorf("the first size is %v", first)
	}
}

func TestASearchTriesAChipWhoseLargerVariantMayFit(t *testing.T) {
	for _, c := range []struct {
		prices, seconds map[string]float64
		want            string
	}{
		{map[string]float64{"t4": 0.2, "v100": 1, "h100-sxm": 20}, map[string]float64{"t4": 0, "v100": 2400, "h100-sxm": 700}, "v100"},
		{map[string]float64{"l40s": 1, "a100": 4}, map[string]float64{"l40s": 0, "a100": 1200}, "a100"},
	} {
		if trials, result := (gpuLab{name: "lab", usdPerHour: c.prices}).search(t, 0, c.seconds); result != c.want {
			t.Errorf("the result is %q after %q, want the %s", result, trials, c.want)
		}
	}
}
