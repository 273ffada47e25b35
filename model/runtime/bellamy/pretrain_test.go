package bellamy

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/structured"
)

func roundedWeights(tb testing.TB, history []predict.History) *predict.Weights {
	tb.Helper()
	g, err := Pretrain(context.Background(), history)
	if err != nil {
		tb.Fatal(err)
	}
	w, err := g.Weights()
	if err != nil {
		tb.Fatal(err)
	}
	return w
}

func median(t *testing.T, network *Tuned, c predict.Context, nodes int) float64 {
	t.Helper()
	p, err := network.Predictor(c)
	if err != nil {
		t.Fatal(err)
	}
	d, err := p.Predict(nodes)
	if err != nil {
		t.Fatal(err)
	}
	return d.Median()
}

func TestRoundedWeightsHoldNoExactFigure(t *testing.T) {
	exact := history(5)
	for i := range exact {
		exact[i].Context.InputBytes *= 1.003
		exact[i].Context.Arguments[0].Number *= 1.003
	}
	if diff := cmp.Diff(roundedWeights(t, history(5)), roundedWeights(t, exact)); diff != "" {
		t.Errorf("the weights depend on the third digit of sizes and arguments:\n%s", diff)
	}
}

func TestExtentSurvivesSinglePrecision(t *testing.T) {
	w := roundedWeights(t, history(5))
	for i, v := range w.Values {
		w.Values[i] = float64(float32(v))
	}
	g, err := FromWeights(w, PartialUnfreeze)
	if err != nil {
		t.Fatal(err)
	}
	want := &structured.Extent{
		InputBytes: structured.Range{Least: 4e9, Largest: 34e9},
		ScaleOuts:  structured.Range{Least: 2, Largest: 12},
		Seconds:    structured.Range{Least: 30, Largest: 590},
		Arguments: []structured.ArgumentExtent{
			{WeightArgument: predict.WeightArgument{Name: "k"}, Range: structured.Range{Largest: 1}},
			{WeightArgument: predict.WeightArgument{Name: "note", Text: true, Optional: true}},
		},
	}
	if diff := cmp.Diff(want, g.Extent()); diff != "" {
		t.Error(diff)
	}
}

func TestFineTuningMeetsRunsInSeveralContexts(t *testing.T) {
	g, err := Pretrain(t.Context(), history(5))
	if err != nil {
		t.Fatal(err)
	}
	for _, slowdown := range []float64{1.5, 20} {
		job := history(7)[5:]
		for _, h := range job {
			for i := range h.Runs {
				h.Runs[i].RuntimeSeconds *= slowdown
			}
		}
		tuned, err := g.FineTune(job)
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range job {
			for _, r := range h.Runs {
				if got := median(t, tuned, h.Context, r.ScaleOut); math.Abs(got/r.RuntimeSeconds-1) > .2 {
					t.Errorf("%gx slower, %d nodes: predicted %.0f s, measured %.0f s", slowdown, r.ScaleOut, got, r.RuntimeSeconds)
				}
			}
		}
	}
}

func TestInvalidRangesAreRejected(t *testing.T) {
	good := roundedWeights(t, history(5))
	first := len(good.Values) - 2*(firstArgumentRange+len(good.Arguments))
	for name, change := range map[string]func(*predict.Weights){
		"missing":          func(w *predict.Weights) { w.Values = w.Values[:first] },
		"in exact family":  func(w *predict.Weights) { w.Family = Family },
		"reversed":         func(w *predict.Weights) { w.Values[first] = w.Values[first+1] + 1 },
		"negative runtime": func(w *predict.Weights) { w.Values[first] = -1 },
		"overflowing":      func(w *predict.Weights) { w.Values[len(w.Values)-1] = 1000 },
	} {
		w := *good
		w.Values = slices.Clone(good.Values)
		change(&w)
		if _, err := FromWeights(&w, PartialUnfreeze); !errors.Is(err, predict.ErrWeights) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzRoundedWeights(f *testing.F) {
	good := roundedWeights(f, history(5))
	f.Add(uint16(0), binary.LittleEndian.AppendUint64(nil, math.Float64bits(49)))
	f.Add(uint16(len(good.Values)-1), binary.LittleEndian.AppendUint64(nil, math.Float64bits(-1e5)))
	job := history(1)
	f.Fuzz(func(t *testing.T, fromEnd uint16, raw []byte) {
		w := *good
		w.Values = slices.Clone(good.Values)
		for i := len(w.Values) - 1 - int(fromEnd); i >= 0 && len(raw) >= 8; i, raw = i-1, raw[8:] {
			w.Values[i] = math.Float64frombits(binary.LittleEndian.Uint64(raw))
		}
		g, err := FromWeights(&w, PartialUnfreeze)
		if err != nil {
			if !errors.Is(err, predict.ErrWeights) {
				t.Fatalf("error %v is not ErrWeights", err)
			}
			return
		}
		e := g.Extent()
		for _, r := range []structured.Range{e.InputBytes, e.ScaleOuts, e.Seconds, e.Arguments[0].Range} {
			if !(r.Least <= r.Largest) || math.IsInf(r.Largest-r.Least, 0) {
				t.Fatalf("extent %+v", e)
			}
		}
		p, err := g.Condition(job[0].Context, job[0].Runs[:1])
		if err != nil {
			if !errors.Is(err, predict.ErrNumeric) {
				t.Fatalf("condition: %v", err)
			}
			return
		}
		if d, err := p.Predict(8); err == nil && (math.IsNaN(d.LogMedian) || math.IsInf(d.Quantile(.9), 0)) {
			t.Fatalf("prediction %+v", d)
		}
	})
}
