package share_test

import (
	"math"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/commons"
)

// lastDraft returns the model of a job, or its summary if the mode has no models.
func (j *cliffJob) lastDraft(mode share.Mode, statesSpreads bool, epsilon float64) share.Draft {
	drafts, _ := share.Prepare(j.runs, share.Policy{Mode: mode, MinimumRuns: 3, ModelSpreads: statesSpreads, Epsilon: epsilon}, pseudonyms, machines)
	return drafts[len(drafts)-1]
}

func receivedModel(t *testing.T, d share.Draft) commons.Model {
	t.Helper()
	body, _ := proto.Marshal(d.Model)
	m, err := commons.DecodeModel(&commons.Record{Topic: d.Topic, Kind: d.Kind, Body: body})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestOnlyAModelWithoutItsSummaryStatesItsSpread(t *testing.T) {
	j := newCliffJob(0, 0)
	j.measure()
	for _, mode := range []share.Mode{share.Models, share.Both} {
		for _, hasOptedIn := range []bool{false, true} {
			m, want := j.lastDraft(mode, hasOptedIn, 3).Model, hasOptedIn && mode == share.Models
			if (m.GetSpread() > 0) != want || (m.GetNoiseScale() > 0) != want {
				t.Errorf("%s, model_spreads = %t: spread %g, noise scale %g", mode, hasOptedIn, m.GetSpread(), m.GetNoiseScale())
			}
		}
	}
}

func TestAModelHasTheRatiosAndTheNoiseOfItsSummary(t *testing.T) {
	for i := range 40 {
		j, epsilon := newCliffJob(i, 0.03), float64(3*(i%2))
		j.measure()
		want, m := j.lastDraft(share.Summaries, true, epsilon).Summary, receivedModel(t, j.lastDraft(share.Models, true, epsilon))
		got, err := search.SummaryOfModel(model.Summary{Topic: m.Topic, Pseudonym: m.Pseudonym}, m.Weights)
		if err != nil || m.NoiseScale != want.GetNoiseScale() {
			t.Fatalf("job %d: noise scale %g, want %g: %v", i, m.NoiseScale, want.GetNoiseScale(), err)
		}
		for k, c := range want.GetConfigurations() {
			if p := got.Points[k]; math.Abs(p.LogRuntime-c.GetLogRuntime()) > 1.5*share.LogStep {
				t.Errorf("job %d: %d nodes have %.3f, want %.3f", i, c.GetScaleOut(), p.LogRuntime, c.GetLogRuntime())
			}
		}
	}
}

func TestASpreadOutOfRangeCountsAsNotStated(t *testing.T) {
	j := newCliffJob(0, 0)
	j.measure()
	d := j.lastDraft(share.Models, true, 0)
	for _, bad := range []float64{-1, 1e3, math.Inf(1), math.NaN()} {
		for _, stated := range [][2]float64{{bad, 0}, {1, bad}} {
			d.Model.Spread, d.Model.NoiseScale = stated[0], stated[1]
			if m := receivedModel(t, d); m.Weights.Spread != 0 || m.NoiseScale != 0 {
				t.Errorf("%v is read as %g and %g", stated, m.Weights.Spread, m.NoiseScale)
			}
		}
	}
}
