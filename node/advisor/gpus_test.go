package advisor_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// gpuLab is a cluster with one machine type for each GPU model, which is named after the model.
type gpuLab struct {
	name       string
	usdPerHour map[string]float64
	// vcpus has the hosts that differ from 8 vCPUs.
	vcpus map[string]int
}

var fourGPUs = gpuLab{name: "lab", usdPerHour: map[string]float64{"t4": 0.5, "l4": 0.8, "a10g": 1, "l40s": 1.8}}

func (l gpuLab) models() []string { return slices.Sorted(maps.Keys(l.usdPerHour)) }

func (l gpuLab) catalog(t *testing.T) *catalog.Catalog {
	t.Helper()
	text := "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model,usd_per_hour\n"
	for _, name := range l.models() {
		text += fmt.Sprintf("%s,%s,%d,64,1,%[2]s,%[4]g\n", l.name, name, max(l.vcpus[name], 8), l.usdPerHour[name])
	}
	path := filepath.Join(t.TempDir(), "machines.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return succeeded(catalog.Load(catalog.Builtin(), path))
}

func (l gpuLab) open(t *testing.T, records peers) fixture {
	t.Helper()
	machines := l.catalog(t)
	return newFixture(t, func(o *advisor.Options) {
		o.Catalog, o.Lookup, o.Commons = machines, sharing.MachineLookup(machines), records
	})
}

func (l gpuLab) workload() model.Workload {
	return model.Workload{Infrastructure: l.name, Framework: "mpi", Algorithm: "openmm", Job: "md"}
}

func (l gpuLab) settings(deadline float64, counts ...uint32) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{Workload: wire.FromWorkload(l.workload()), TargetSeconds: deadline, MachineTypes: l.models(), ScaleOuts: counts}
}

// search follows a search on single GPUs, whose runtime is 0 if they lack memory. It returns the trials and the result.
func (l gpuLab) search(t *testing.T, deadline float64, seconds map[string]float64) (trials []string, result string) {
	t.Helper()
	return l.searchWith(t, nil, deadline, seconds)
}

func (l gpuLab) searchWith(t *testing.T, records peers, deadline float64, seconds map[string]float64) (trials []string, result string) {
	t.Helper()
	f := l.open(t, records)
	state := succeeded(f.Start(t.Context(), l.settings(deadline, 1)))
	for !state.GetNext().GetStop() && len(trials) < 3*len(seconds) {
		name := state.GetNext().GetPrediction().GetConfiguration().GetMachineType()
		run := report("md", name, 1, seconds[name], ok)
		if run.Repeat = slices.Contains(trials, name); seconds[name] == 0 {
			run.Outcome, run.LackedMemory = failed, true
		}
		state, trials = succeeded(f.Report(t.Context(), run)), append(trials, name)
	}
	return trials, state.GetIncumbent().GetConfiguration().GetMachineType()
}

// peersWith returns the records of three other clusters that have each measured some models.
func peersWith(t *testing.T, statesModels bool, seconds map[string]float64) peers {
	t.Helper()
	c, policy := &community{}, share.DefaultPolicy()
	policy.Accelerators, policy.GPUModels = true, statesModels
	for i := range 3 {
		theirs := gpuLab{name: fmt.Sprint("site", i), usdPerHour: seconds}
		var runs []model.Run
		for day, name := range theirs.models() {
			for _, count := range []int{1, 2} {
				on := model.Configuration{MachineType: name, ScaleOut: count}
				runs = append(runs, model.Run{Workload: theirs.workload(), Configuration: on, Outcome: model.OK, RuntimeSeconds: seconds[name] / math.Pow(float64(count), 0.8), Start: worldDay(day)})
			}
		}
		c.publishAs(theirs.name, runs, policy, sharing.MachineLookup(theirs.catalog(t)))
	}
	return c.records
}

func (f fixture) firstRuntimes(t *testing.T, l gpuLab) (seconds map[string]float64, support string) {
	t.Helper()
	answer := succeeded(f.Recommend(t.Context(), l.settings(0, 1), nil))
	seconds = map[string]float64{}
	for _, p := range answer.GetPredictions() {
		seconds[p.GetConfiguration().GetMachineType()] = p.GetRuntimeSeconds()
	}
	return seconds, answer.GetPeers().GetText()
}

func TestAFirstAnswerFollowsTheSpecificationsAndNotTheHosts(t *testing.T) {
	seconds, _ := fourGPUs.open(t, nil).firstRuntimes(t, fourGPUs)
	if ratio := seconds["t4"] / seconds["l40s"]; ratio < 2.5 || ratio > 4.5 {
		t.Errorf("a T4 takes %.2f times as long as an L40S", ratio)
	}
	uneven := fourGPUs
	uneven.vcpus = map[string]int{"t4": 64, "l40s": 32}
	if onOtherHosts, _ := uneven.open(t, nil).firstRuntimes(t, uneven); !cmp.Equal(seconds, onOtherHosts) {
		t.Errorf("the runtimes are %v on equal hosts, and %v on others", seconds, onOtherHosts)
	}
}

func TestOneGPUOnALargerHostIsNoLargerSize(t *testing.T) {
	seconds := map[string]float64{"t4": 4700, "l4": 2900, "a10g": 2500, "l40s": 1000}
	uneven := fourGPUs
	uneven.vcpus = map[string]int{"l40s": 64}
	for _, lab := range []gpuLab{fourGPUs, uneven} {
		for _, deadline := range []float64{0, 1500} {
			if trials, result := lab.search(t, deadline, seconds); result != "l40s" {
				t.Errorf("hosts %v, deadline %g: the trials %v end on %q", lab.vcpus, deadline, trials, result)
			}
		}
	}
}

// The runtimes have nothing to do with the specifications, and only one model meets the deadline.
func TestASearchGivesUpOnlyOnModelsThatATriedOneEqualsInEveryRate(t *testing.T) {
	all := []string{"t4", "v100", "a10g", "a30", "l4", "l40s", "a100-40", "rtx3090", "mi210"}
	covers := func(tried, other string) bool {
		a, _ := gpu.Lookup(tried)
		b, _ := gpu.Lookup(other)
		return a.LogRates()[0] >= b.LogRates()[0] && a.LogRates()[1] >= b.LogRates()[1] && a.LogRates()[2] >= b.LogRates()[2]
	}
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		lab, seconds := gpuLab{name: "lab", usdPerHour: map[string]float64{}}, map[string]float64{}
		offered := random.Perm(len(all))[:6]
		for _, i := range offered {
			lab.usdPerHour[all[i]], seconds[all[i]] = 0.5+random.Float64(), 20000*(1+random.Float64())
		}
		timely := all[offered[0]]
		seconds[timely] = 900
		trials, result := lab.search(t, 1000, seconds)
		if isExcused := slices.ContainsFunc(trials, func(tried string) bool { return tried != timely && covers(tried, timely) }); result != timely && !isExcused {
			t.Errorf("seed %d: the search gave up after %v, although %s is in time", seed, trials, timely)
		}
	}
}

func TestALackOfGPUMemoryLeadsToAModelWithMore(t *testing.T) {
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"t4": 0.2, "v100": 0.4, "a4000": 0.3, "l4": 0.4, "a10g": 0.5, "rtx3090": 0.4, "a6000": 1.5}}
	seconds := map[string]float64{"t4": 0, "v100": 0, "a4000": 0, "l4": 0, "a10g": 0, "rtx3090": 0, "a6000": 1000}
	if trials, result := lab.search(t, 0, seconds); result != "a6000" || len(trials) > 4 {
		t.Errorf("a job that needs 40 GB has the trials %v, and the result %q", trials, result)
	}
}

func TestPeersOnOtherClustersOverruleASpecification(t *testing.T) {
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"v100": 1, "l40s": 1}}
	measured := map[string]float64{"v100": 1000, "l40s": 1800}
	seconds, support := lab.open(t, peersWith(t, true, measured)).firstRuntimes(t, lab)
	if ratio := seconds["l40s"] / seconds["v100"]; ratio < 1.5 || ratio > 2 || !strings.Contains(support, "They agree with each other.") {
		t.Errorf("an L40S takes %.2f times as long as a V100. %s", ratio, support)
	}
	seconds, support = lab.open(t, peersWith(t, false, measured)).firstRuntimes(t, lab)
	if seconds["l40s"] > seconds["v100"] || strings.Contains(support, "agree") || !strings.Contains(support, "No such job is known to have run on L40S or V100") {
		t.Errorf("without the models, the runtimes are %v. %s", seconds, support)
	}
}

func TestAProgramComparesItsGPUModels(t *testing.T) {
	records := peersWith(t, true, map[string]float64{"v100": 1000, "l40s": 2000, "t4": 4000})
	lab := gpuLab{name: "lab", usdPerHour: map[string]float64{"t4": 0.25, "v100": 2}}
	p := succeeded(lab.open(t, records).DescribeProgram(t.Context(), "mpi", "openmm")).Pooled
	var rows []string
	for _, g := range p.GetGpus() {
		rows = append(rows, fmt.Sprintf("%s %.0f %.0f %q %d", g.GetModel(), g.GetRelativeSpeed(), g.GetRelativeCost(), g.GetMachineType(), g.GetComparingOrganisations()))
	}
	want := []string{`v100 4 2 "v100" 3`, `l40s 2 0 "" 3`, `t4 1 1 "t4" 3`}
	if diff := cmp.Diff(want, rows); diff != "" || p.GetGpuPricesOf() != "lab" {
		t.Errorf("the prices are those of %q (-want +got):\n%s", p.GetGpuPricesOf(), diff)
	}
}
