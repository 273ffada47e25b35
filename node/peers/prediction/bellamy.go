package prediction

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/bellamy"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// unseenScale is the scale of ln(runtime) in a context that the job has not run in, for which
	// the network itself states no uncertainty. It makes the 80% interval a factor of 1.7 each way,
	// which covers C3O's jobs at an input size that pre-training lacked.
	unseenScale = .35
	// maxDoublings bounds how much a scale-out's distance from the measured ones widens its interval.
	maxDoublings = 3
	// pretrainedDoublings is that bound within the sizes on which other jobs of the same program have run.
	pretrainedDoublings = .5
	// curveScaleOuts is how many scale-outs show a job's curve to a network without pre-training.
	curveScaleOuts = 3
)

// BellamyQuestion is a request for predictions by Bellamy's network.
type BellamyQuestion struct {
	Workload model.Workload
	// Runs are the job's stored ones, oldest first, if it has any.
	Runs     []model.Run
	Machines []catalog.MachineType
	Nodes    []int
	Variant  bellamy.Variant
	Solo     bool
}

// context returns the question's context on its first machine type.
func (q BellamyQuestion) context() predict.Context {
	return predict.ContextOf(q.Workload, q.Machines[0].Name, q.Machines[0].Resources)
}

// asks reports whether the question is about a context.
func (q BellamyQuestion) asks(c predict.Context) bool {
	return slices.ContainsFunc(q.Machines, func(m catalog.MachineType) bool {
		return sameToBellamy(c, predict.ContextOf(q.Workload, m.Name, m.Resources))
	})
}

func sameToBellamy(a, b predict.Context) bool {
	return plain(bellamy.Round(a)).Equal(plain(bellamy.Round(b)))
}

// Network is the network that answers a question, and how it came about.
type Network struct {
	BellamyQuestion
	organisation string
	// job has the runs for fine-tuning, and others the organisation's remaining runs of the algorithm.
	job, others []predict.History
	// networks are all that were considered, usable or not.
	networks []*pretrained
	// chosen is nil if the network was trained on the job's runs alone.
	chosen *pretrained
	tuned  *bellamy.Tuned
}

// Bellamy chooses a pre-trained network, and fine-tunes it on the job's runs. The error wraps [ErrNoModel]
// if there is nothing to train on.
func (a *Models) Bellamy(ctx context.Context, q BellamyQuestion) (_ *Network, err error) {
	m := &Network{BellamyQuestion: q, organisation: a.Organisation}
	if m.job, m.others, err = a.splitRuns(ctx, q); err != nil {
		return nil, err
	}
	if m.networks, err = a.pretrainedNetworks(ctx, q, m.others); err != nil {
		return nil, err
	}
	return m, m.train(ctx)
}

// splitRuns divides the organisation's runs of the algorithm into the job's and the others. A
// question that names no job with runs owns the runs of the contexts that it asks about.
func (a *Models) splitRuns(ctx context.Context, q BellamyQuestion) (own, others []predict.History, err error) {
	of := ScopeOf(ctx, q.Workload, q.Machines[0].Accelerated)
	runs, err := a.Runs(ctx, of)
	if err != nil {
		return nil, nil, err
	}
	if len(q.Runs) == 0 {
		for _, h := range a.groupRuns(runs, of) {
			if q.asks(h.Context) {
				own = append(own, h)
			} else {
				others = append(others, h)
			}
		}
		return own, others, nil
	}
	identities := map[string]bool{}
	for _, r := range q.Runs {
		identities[r.Workload.Identity()] = true
	}
	runs = slices.DeleteFunc(runs, func(r model.Run) bool { return identities[r.Workload.Identity()] })
	latest := q.Runs[max(len(q.Runs)-job.MaxRuns, 0):]
	return a.groupRuns(latest, of), a.groupRuns(runs, of), nil
}

// Predictor predicts the job's runtimes on a machine type.
func (m *Network) Predictor(machineType string, r model.Resources) (predict.Predictor, error) {
	c := predict.ContextOf(m.Workload, machineType, r)
	p, err := m.tuned.Predictor(c)
	if err != nil {
		return nil, err
	}
	return widened{p, m, m.hasSeen(c)}, nil
}

// hasSeen reports whether the job's runs show the network its runtimes in a context.
func (m *Network) hasSeen(c predict.Context) bool {
	var runs []predict.Observation
	for _, h := range m.job {
		if sameToBellamy(h.Context, c) {
			runs = append(runs, h.Runs...)
		}
	}
	if m.chosen == nil {
		return len(predict.Summarise(runs)) >= curveScaleOuts
	}
	return len(runs) > 0
}

// widened adds the uncertainty that the network does not state: [unseenScale] in a context that the job has not run
// in, and as much again for each doubling between a scale-out and the measured ones.
type widened struct {
	predict.Predictor
	network       *Network
	isSeenContext bool
}

func (w widened) Predict(scaleOut int) (predict.Distribution, error) {
	d, err := w.Predictor.Predict(scaleOut)
	if !w.isSeenContext {
		d.Scale = max(d.Scale, unseenScale)
	}
	d.Scale = math.Hypot(d.Scale, unseenScale*w.network.doublingsFromMeasured(scaleOut))
	return d, err
}

func doublingsBetween(a, b int) float64 { return math.Abs(math.Log2(float64(a) / float64(b))) }

// doublingsFromTried is 0 for a scale-out on which the job has completed, and at most [maxDoublings].
func (m *Network) doublingsFromTried(scaleOut int) float64 {
	nearest := float64(maxDoublings)
	for _, h := range m.job {
		for _, r := range h.Runs {
			nearest = min(nearest, doublingsBetween(scaleOut, r.ScaleOut))
		}
	}
	return nearest
}

// doublingsFromMeasured also counts the sizes of pre-training.
func (m *Network) doublingsFromMeasured(scaleOut int) float64 {
	fromTried := m.doublingsFromTried(scaleOut)
	// The jobs of a class such as batch say nothing about each other's sizes.
	if m.chosen == nil || len(m.job) > 0 && model.IsFallbackAlgorithm(m.Workload.Algorithm) {
		return fromTried
	}
	low, high := m.chosen.network.ScaleOuts()
	fromPretrained := doublingsBetween(scaleOut, min(max(scaleOut, low), high))
	if len(m.job) > 0 { // otherwise the unseen context already covers this
		fromPretrained += pretrainedDoublings
	}
	return min(fromTried, fromPretrained)
}

// Basis describes the evidence for the predictions.
func (m *Network) Basis() *karasuv1.PredictionBasis {
	b := &karasuv1.PredictionBasis{ContextRuns: uint32(countRuns(m.job)), Summary: m.summary(), Notes: m.notes()}
	if m.chosen == nil {
		b.Sources = append(b.Sources, &karasuv1.PredictionSource{
			Origin: OwnRuns, Organisation: m.organisation, Contexts: uint32(len(m.job)), Runs: b.ContextRuns, Share: 1,
		})
	}
	for _, n := range m.networks {
		s := &karasuv1.PredictionSource{Origin: PeerRuns, Organisation: n.organisation, Author: n.author}
		if n.own {
			s.Origin = OwnRuns
			b.OtherContexts, b.OtherRuns = uint32(n.weights.Contexts), uint32(n.weights.Runs)
		}
		if n.weights != nil {
			s.Contexts, s.Runs = uint32(n.weights.Contexts), uint32(n.weights.Runs)
		}
		if n.err != nil {
			s.Problem = n.err.Error()
		}
		if n == m.chosen {
			s.Share = 1
			b.Sources = slices.Insert(b.Sources, 0, s)
		} else {
			b.Sources = append(b.Sources, s)
		}
	}
	return b
}

func (m *Network) summary() string {
	runs := english.Plural(countRuns(m.job), "run", "") + " of this job"
	if m.chosen == nil {
		return "Bellamy's network, trained only on " + runs
	}
	text := "Bellamy's network, pre-trained by " + m.chosen.organisation
	if m.chosen.own {
		text = "Bellamy's network, pre-trained on " + english.Plural(m.chosen.weights.Runs, "own run", "") + " of the same algorithm"
	}
	if len(m.job) == 0 {
		return text
	}
	return text + " and fine-tuned on " + runs
}

func (m *Network) notes() []string {
	var out []string
	known := extentsOf(m.job)
	if n := m.chosen; n != nil {
		if extent := n.network.Extent(); extent != nil {
			known.addModel(extent)
		}
		if usable := len(m.usableNetworks()); usable > 1 {
			out = append(out, fmt.Sprintf("of %d pre-trained networks, %s", usable, m.choice()))
		}
		if !n.own && n.infrastructure != m.Workload.Infrastructure {
			out = append(out, fmt.Sprintf("the network was pre-trained on %s, where runtimes may differ", n.infrastructure))
		}
		for _, a := range m.Workload.Arguments {
			if !slices.ContainsFunc(n.weights.Arguments, func(known predict.WeightArgument) bool { return known.Name == a.Name }) {
				out = append(out, fmt.Sprintf("argument %s is ignored: the network does not know it", a.Name))
			}
		}
	}
	if m.Workload.InputBytes == 0 && known.input.Least <= known.input.Largest {
		out = append(out, "no input size specified: the network was trained with sizes, so give one with --input")
	}
	if !m.hasSeen(m.context()) {
		out = append(out, "the job has too few runs with this input, these arguments and this machine type, so the network may be far off")
	}
	if len(m.job) > 0 && slices.ContainsFunc(m.Nodes, func(n int) bool { return m.doublingsFromTried(n) > 0 }) {
		out = append(out, m.untriedNote())
	}
	return append(out, known.extrapolations(m.Workload, slices.Min(m.Nodes), slices.Max(m.Nodes))...)
}

func (m *Network) untriedNote() string {
	if len(m.Nodes) == 1 {
		return "the job has no completed run of this size, so the interval is wider; confirm with a trial run"
	}
	return "the intervals are wider on the sizes on which the job has no completed run"
}

// choice says why the chosen network was preferred to the others.
func (m *Network) choice() string {
	switch {
	case len(m.job) > 0:
		return "this one predicts the job's runs best"
	case m.chosen.own:
		return "your own is used until the job has runs to compare them on"
	}
	return "the peer's with the median prediction is used until the job has runs to compare them on"
}

func countRuns(histories []predict.History) int {
	n := 0
	for _, h := range histories {
		n += len(h.Runs)
	}
	return n
}
