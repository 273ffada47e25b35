package advisor_test

import (
	"cmp"
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

var otherCurves = flag.String("curves", "", "a table with the columns of third/owners.csv, to use in its place")

// realCurve is a public study on CPUs that starts on one node, and has at least three sizes.
type realCurve struct {
	program, owner    string
	inputBytes, vcpus float64
	seconds           map[int]float64
}

func (c realCurve) inputLog2() int { return int(math.Round(math.Log2(c.inputBytes))) }

func (c realCurve) efficiency(nodes int) float64 {
	return c.seconds[1] / c.seconds[nodes] / float64(nodes)
}

// isShownAs allows for the rounding of published runtimes, by which a size at the threshold may fall on either side.
func (c realCurve) isShownAs(m *karasuv1.MeasuredCurve) bool {
	rounding, shown := math.Exp(share.LogStep), int(m.GetEfficientNodes())
	for nodes := range c.seconds {
		if nodes > shown && c.efficiency(nodes) >= 0.7*rounding {
			return false
		}
	}
	hasFigures := math.Abs(math.Log(m.GetEfficiency()/c.efficiency(shown))) <= share.LogStep && m.GetEfficiency() >= 0.7
	hasSizes := m.GetSmallestNodes() == 1 && int(m.GetLargestNodes()) == slices.Max(slices.Collect(maps.Keys(c.seconds)))
	return hasFigures && hasSizes && m.GetOrganisation() == c.owner && m.GetVcpus() == c.vcpus && m.GetInputBytes() == math.Exp2(float64(c.inputLog2()))
}

func realCurves(t *testing.T) (curves []realCurve) {
	t.Helper()
	text := succeeded(os.ReadFile(cmp.Or(*otherCurves, modeltest.Data(t, "third/owners.csv"))))
	rows := succeeded(csv.NewReader(strings.NewReader(string(text))).ReadAll())
	byKey := map[string]realCurve{}
	for _, row := range rows[1:] {
		cell := func(column string) string { return row[slices.Index(rows[0], column)] }
		number := func(column string) float64 { return succeeded(strconv.ParseFloat(cell(column), 64)) }
		if cell("gpus") != "0" || cell("input_bytes") == "" {
			continue
		}
		owner := strings.Replace(cell("organisation"), "hecbiosim", "edinburgh", 1) // both have measured one machine
		c := realCurve{cell("algorithm"), owner, number("input_bytes"), number("vcpus"), map[int]float64{}}
		key := fmt.Sprint(c.program, c.inputLog2(), cell("organisation"), cell("machine_type"), cell("dataset"))
		if _, exists := byKey[key]; !exists {
			byKey[key] = c
		}
		byKey[key].seconds[int(number("nodes"))] = number("runtime_s")
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if c := byKey[key]; c.seconds[1] > 0 && len(c.seconds) > 2 {
			curves = append(curves, c)
		}
	}
	return curves
}

func (c *community) publishCurves(curves []realCurve) {
	for i, curve := range curves {
		var runs []model.Run
		for nodes, seconds := range curve.seconds {
			runs = append(runs, model.Run{
				Workload: labelled("mpi", curve.program, fmt.Sprint("job", i), curve.inputBytes), Outcome: model.OK,
				Configuration: model.Configuration{MachineType: "node", ScaleOut: nodes}, RuntimeSeconds: seconds,
			})
		}
		c.publishAs(curve.owner, runs, share.Policy{Mode: share.Summaries, MinimumRuns: 3}, func(string, string) (model.Resources, bool, bool) {
			return model.Resources{VCPUs: curve.vcpus, MemoryGiB: 2 * curve.vcpus}, false, true
		})
	}
}

// Each owner is the only partner in turn, and every longer curve of another owner is a question. A partner's curve is
// similar if its input rounds to the same power of two or the next smaller one.
func TestASinglePartnersSimilarCurvesAreShownWithTheirTrueFigures(t *testing.T) {
	t.Parallel()
	all, byPartner := realCurves(t), map[[2]string][]realCurve{}
	for _, c := range all {
		byPartner[[2]string{c.program, c.owner}] = append(byPartner[[2]string{c.program, c.owner}], c)
	}
	withSimilar := 0
	for _, theirs := range byPartner {
		partner := newCommunity()
		partner.publishCurves(theirs)
		f, answers := partner.open(t), map[int][]*karasuv1.MeasuredCurve{}
		for _, asked := range all {
			if asked.program != theirs[0].program || asked.owner == theirs[0].owner || len(asked.seconds) < 5 {
				continue
			}
			if answers[asked.inputLog2()] == nil {
				goal := efficiencyGoal(0.7)
				goal.Workload = wire.FromWorkload(labelled("mpi", asked.program, "new", asked.inputBytes))
				answers[asked.inputLog2()] = f.recommend(t, goal).GetScaling().GetMeasuredCurves()
			}
			shown := answers[asked.inputLog2()]
			similar := slices.DeleteFunc(slices.Clone(theirs), func(c realCurve) bool {
				return c.inputLog2() != asked.inputLog2() && c.inputLog2() != asked.inputLog2()-1
			})
			hasSimilar, eligible := len(similar) > 0, slices.Clone(theirs)
			if hasSimilar {
				eligible, withSimilar = similar, withSimilar+1
			}
			if len(shown) != min(len(eligible), 3) {
				t.Errorf("%s of %s for 2^%d bytes: %d of %d curves are shown", asked.program, theirs[0].owner, asked.inputLog2(), len(shown), len(eligible))
			}
			for _, m := range shown {
				if !slices.ContainsFunc(eligible, func(c realCurve) bool { return c.isShownAs(m) }) || m.GetSimilarInput() != hasSimilar {
					t.Errorf("%s for 2^%d bytes: %v is none of %v", asked.program, asked.inputLog2(), m, eligible)
				}
			}
		}
	}
	t.Logf("%d questions have a similar curve", withSimilar)
	if withSimilar < 20 {
		t.Error("those are too few to test the choice")
	}
}

func TestAPartnersCurveIsShownBesideTheCautiousAnswer(t *testing.T) {
	t.Parallel()
	curve := func(owner string, inputBytes float64) realCurve {
		return realCurve{"gromacs", owner, inputBytes, 56, map[int]float64{1: 9300, 4: 2400, 16: 625, 56: 346}}
	}
	c := newCommunity()
	c.publishCurves([]realCurve{curve("acme", 1<<24), curve("acme", 1<<24), curve("acme", 1<<24), curve("acme", 1<<25), curve("globex", 1<<24)})
	f, goal := c.open(t), efficiencyGoal(0.7)
	goal.Workload.InputBytes = 1 << 24
	answer := f.recommend(t, goal)
	var owners []string
	for _, m := range answer.GetScaling().GetMeasuredCurves() {
		if owners = append(owners, m.GetOrganisation()); m.GetEfficientNodes() != 16 || !curve(m.GetOrganisation(), 1<<24).isShownAs(m) {
			t.Errorf("want 16 nodes of 56 cores at 93%%: %v", m)
		}
	}
	if slices.Sort(owners); !slices.Equal(owners, []string{"acme", "acme", "globex"}) {
		t.Errorf("the curves are those of %v, want one of each organisation before a second", owners)
	}
	if chosen, alone := answer.GetScaling().GetChosenNodes(), answer.GetWithoutOthers().GetConfiguration().GetScaleOut(); chosen != alone {
		t.Errorf("two partners give %d nodes, and none gives %d", chosen, alone)
	}
	goal.Solo = true
	if shown := f.recommend(t, goal).GetScaling().GetMeasuredCurves(); len(shown) > 0 {
		t.Errorf("an answer without peers has %v", shown)
	}
}

func TestOneLabelDoesNotChangeTheSizesOfAStudy(t *testing.T) {
	t.Parallel()
	host, sizes := catalog.Host{Cores: 16, MemoryGiB: 64}, []uint32{1, 2, 3, 4, 6, 8, 10, 12, 16}
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 16))
		law, minEfficiency := serialShare(0.6*math.Exp(-5*random.Float64())), 0.5+0.45*random.Float64()
		study := func(w model.Workload, machineType string) string {
			w.Job, w.InputBytes = "pack", float64(seed%2)*200e9
			goal := &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), MinEfficiency: minEfficiency, MachineTypes: []string{machineType}, ScaleOuts: sizes}
			_, tried := newFixture(t).follow(t, goal, 10, law.run)
			return strings.ReplaceAll(strings.Join(tried, " "), machineType, "")
		}
		without := study(model.Workload{Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled}, "rank")
		with := study(model.Workload{Infrastructure: catalog.Hosts, Framework: catalog.HostFramework("xz"), Algorithm: "xz"}, host.Core())
		if with != without {
			t.Errorf("serial share %.3f, efficiency %.2f: the label changes the trials from %s to %s", law, minEfficiency, without, with)
		}
	}
}
