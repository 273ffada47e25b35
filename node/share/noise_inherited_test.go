package share_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// formerNoise is the noise that release 0.4.0 added to a log runtime.
func formerNoise(scale, logRuntime float64, labels ...string) float64 {
	h := hmac.New(sha256.New, secret)
	for _, part := range slices.Concat([]string{"noise"}, labels, []string{fmt.Sprintf("%.9g %.6f", scale, logRuntime)}) {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part))))
		h.Write([]byte(part))
	}
	u := (float64(binary.BigEndian.Uint64(h.Sum(nil))>>11)+0.5)/(1<<53) - 0.5
	return -scale * math.Copysign(math.Log1p(-2*math.Abs(u)), u)
}

// publishWithoutLedger publishes what release 0.4.0 did for runs on distinct configurations: each runtime
// with its noise, and then rounded. It then restarts the publisher with an empty ledger.
func (p *published) publishWithoutLedger(t *testing.T, runs []model.Run, noiseOf func(model.Run) float64) {
	t.Helper()
	policy, noisy := p.Policy, slices.Clone(runs)
	for i, r := range runs {
		noisy[i].RuntimeSeconds *= math.Exp(noiseOf(r))
	}
	p.Policy.Epsilon = 0
	records := previewedRecords(t, p, noisy)
	p.Policy = policy
	for i, r := range records {
		if r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			records[i] = p.withNoiseScale(t, r)
		}
	}
	if err := p.Publish(t.Context(), records); err != nil {
		t.Fatal(err)
	}
	p.restart(t, filepath.Join(t.TempDir(), "noise.json"))
}

func previewedRecords(t *testing.T, p *published, runs []model.Run) (records []*commons.Record) {
	t.Helper()
	preview, err := sharetest.Preview(t.Context(), p.Publisher, runs, share.Trial{})
	if err != nil || len(preview.Records) == 0 {
		t.Fatalf("preview %+v, error %v", preview, err)
	}
	for _, r := range preview.Records {
		records = append(records, r.Record)
	}
	return records
}

func summaryIn(t *testing.T, r *commons.Record) model.Summary {
	t.Helper()
	s, err := commons.DecodeSummary(r)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// withNoiseScale signs a summary again with the policy's noise scale.
func (p *published) withNoiseScale(t *testing.T, r *commons.Record) *commons.Record {
	t.Helper()
	s, wire := summaryIn(t, r), r.Wire()
	s.NoiseScale = p.Policy.NoiseScale()
	var err error
	if wire.Body, err = proto.Marshal(commons.EncodeSummary(s)); err != nil {
		t.Fatal(err)
	}
	signed, err := p.Signer.Seal(wire)
	if err != nil {
		t.Fatal(err)
	}
	return signed
}

// noiseOfSummary returns the noise that release 0.4.0 gave the only run of a configuration.
func (p *published) noiseOfSummary(r model.Run) float64 {
	return formerNoise(p.Policy.NoiseScale(), math.Log(r.RuntimeSeconds), pseudonyms.Workload(r.Workload), r.Configuration.String(), "1 0")
}

func randomSweep(random *rand.Rand) (runs []model.Run) {
	for nodes := range 3 + random.IntN(6) {
		runs = append(runs, run("m4.large", nodes+2, (90+5000/float64(nodes+2))*math.Exp(0.05*random.NormFloat64()), model.OK))
	}
	return runs
}

// Under every policy, an upgrade without new runs revises no record, and counts its noise as one draw.
func TestUpgradeKeepsThePublishedNoise(t *testing.T) {
	for seed := range uint64(18) {
		p, runs := newPublisher(t), randomSweep(rand.New(rand.NewPCG(seed, 0)))
		p.Policy.Mode = []share.Mode{share.Summaries, share.Models, share.Both}[seed%3]
		p.Policy.Epsilon = []float64{3, 10, 50}[seed/3%3]
		p.Policy.Absolute = seed >= 9
		p.publishWithoutLedger(t, runs, p.noiseOfSummary)
		for _, when := range []string{"the first start", "the next batch"} {
			if revised := p.refresh(t, slices.Clone(runs)); len(revised) > 0 {
				t.Errorf("seed %d: %s revised %d records", seed, when, len(revised))
			}
		}
		if spent := budgetAfterPreview(t, p, runs).Spent; spent != p.Policy.Epsilon {
			t.Errorf("seed %d: spent %g, want %g", seed, spent, p.Policy.Epsilon)
		}
	}
}

func TestUpgradeKeepsTheNoiseOfARuntimeModel(t *testing.T) {
	p := runtimePublisher(t)
	p.Policy.Epsilon = 20
	var runs []model.Run
	for _, logBytes := range []float64{22, 23, 24} { // on the grid to which input sizes are rounded
		for _, nodes := range []int{2, 4} { // too few for a support model
			r := run("m4.large", nodes, 20+math.Exp(logBytes-17)/float64(nodes), model.OK)
			r.Workload.InputBytes = math.Exp(logBytes)
			runs = append(runs, r)
		}
	}
	p.publishWithoutLedger(t, runs, func(r model.Run) float64 {
		resources, _, _ := machines(r.Workload.Infrastructure, r.Configuration.MachineType)
		c := predict.ContextOf(r.Workload, r.Configuration.MachineType, resources)
		// The released versions printed their context with %+v.
		context := fmt.Sprintf("{Environment:%s MachineType:%s Resources:{VCPUs:%v MemoryGiB:%v Accelerated:false} InputBytes:%v Arguments:[]}",
			c.Environment, c.MachineType, c.Resources.VCPUs, c.Resources.MemoryGiB, c.InputBytes)
		counts := fmt.Sprint(r.Configuration.ScaleOut, " 1")
		return formerNoise(p.Policy.NoiseScale(), math.Log(r.RuntimeSeconds), "runtime", r.Workload.Topic().String(), context, counts)
	})
	if revised := p.refresh(t, slices.Clone(runs)); len(revised) > 0 {
		t.Errorf("the upgrade revised %s", revised[0].Key)
	}
	if spent := budgetAfterPreview(t, p, runs).Spent; spent != 20 {
		t.Errorf("spent %g, want 20", spent)
	}
}

// A release may compute slightly different medians from the same runs, which changes the former seed.
func TestUpgradeDrawsAgainOnlyForAMedianThatMoved(t *testing.T) {
	for _, c := range []struct {
		name           string
		factor         float64
		epsilon, spent float64
		changed        int
	}{
		{name: "slightly corrected", factor: 1.01, epsilon: 30, spent: 30},
		{name: "clearly corrected", factor: 2, epsilon: 30, spent: 60, changed: 1},
		{name: "another epsilon", factor: 1, epsilon: 1, spent: 31, changed: 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newPublisher(t)
			p.Policy.Mode, p.Policy.Absolute, p.Policy.Epsilon = share.Summaries, true, 30
			runs := append(threeRuns(), run("m4.large", 16, 100, model.OK))
			p.publishWithoutLedger(t, runs, p.noiseOfSummary)
			before := summaryIn(t, p.records[0])
			runs[0].RuntimeSeconds *= c.factor
			p.Policy.Epsilon = c.epsilon
			p.refresh(t, slices.Clone(runs))
			p.refresh(t, slices.Clone(runs))
			after, changed := summaryIn(t, previewedRecords(t, p, runs)[0]), 0
			for i, pt := range after.Points {
				if math.Abs(after.Level+pt.LogRuntime-before.Level-before.Points[i].LogRuntime) > share.LogStep/2 {
					changed++
				}
			}
			if spent := budgetAfterPreview(t, p, runs).Spent; changed != c.changed || math.Abs(spent-c.spent) > 1e-9 {
				t.Errorf("%d medians changed and %g is spent, want %d and %g", changed, spent, c.changed, c.spent)
			}
		})
	}
}

// The level was not published, so it cannot be inherited. It must still carry noise when it is turned on.
func TestInheritedLevelCarriesNoise(t *testing.T) {
	p, runs := newPublisher(t), randomSweep(rand.New(rand.NewPCG(1, 0)))
	p.Policy.Mode, p.Policy.Epsilon = share.Summaries, 3
	p.publishWithoutLedger(t, runs, p.noiseOfSummary)
	p.refresh(t, slices.Clone(runs))
	p.Policy.Absolute = true
	s := summaryIn(t, p.refresh(t, slices.Clone(runs))[0])
	for i, r := range runs {
		want := math.Log(r.RuntimeSeconds) + p.noiseOfSummary(r)
		if got := s.Level + s.Points[i].LogRuntime; math.Abs(got-want) > 1.5*share.LogStep {
			t.Errorf("%s: log runtime %.2f, want %.2f", r.Configuration, got, want)
		}
	}
}

// Without its ledger, a publisher draws the same noise again, and must not mistake it for that of 0.4.0.
func TestLosingTheLedgerRevisesNoModel(t *testing.T) {
	p, runs := runtimePublisher(t), contexts(3)
	p.Policy.Epsilon = 20
	p.refresh(t, slices.Clone(runs))
	p.restart(t, filepath.Join(t.TempDir(), "noise.json"))
	if revised := p.refresh(t, runs); len(revised) > 0 {
		t.Errorf("revised %s", revised[0].Key)
	}
}
