package prediction

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/runtime/bellamy"
)

const (
	// selfSufficientContexts is the number of contexts from which the organisation's own network
	// is preferred to peers', which cannot be checked without runs of the job.
	selfSufficientContexts = 8
	// maxTunedError is the mean error of ln(runtime) on the job's runs above which fine-tuning has
	// failed: five times the error at which it stops.
	maxTunedError = .15
)

// Reasons why a pre-trained network is not used.
var (
	errImplausible = errors.New("its runtimes scale implausibly")
	errUntunable   = errors.New("it cannot be fine-tuned to the job's runs")
)

// pretrained is a network that a prediction may start from.
type pretrained struct {
	peerModel
	// own marks the network of the organisation's runs.
	own bool
	// network is nil if the weights could not be read.
	network *bellamy.General
}

// pretrainedNetworks trains a network on the organisation's other runs, and adds the peers'.
func (a *Models) pretrainedNetworks(ctx context.Context, q BellamyQuestion, others []predict.History) ([]*pretrained, error) {
	if q.Variant == bellamy.Local {
		return nil, nil
	}
	var networks []*pretrained
	if len(others) > 0 {
		network, err := bellamy.Pretrain(ctx, others)
		if err != nil {
			return nil, fmt.Errorf("pre-train Bellamy's network: %w", err)
		}
		weights, err := network.Weights()
		if err != nil {
			return nil, fmt.Errorf("pre-train Bellamy's network: %w", err)
		}
		own := peerModel{organisation: a.Organisation, weights: weights, err: lackingFor(q.Workload, weights)}
		networks = append(networks, &pretrained{peerModel: own, own: true, network: network})
	}
	if q.Solo {
		return networks, nil
	}
	peers, err := a.peerNetworks(q)
	return append(networks, peers...), err
}

// peerNetworks returns the peers' networks of the algorithm. Those of other infrastructures are
// left out if the question's own has a usable one.
func (a *Models) peerNetworks(q BellamyQuestion) ([]*pretrained, error) {
	usable, skipped, err := a.PeerModels(q.Workload.Topic(), func(w *predict.Weights) error {
		return cmp.Or(suitsBellamy(w), lackingFor(q.Workload, w))
	})
	if err != nil {
		return nil, err
	}
	var all, here []*pretrained
	for _, m := range slices.Concat(usable, skipped) {
		if errors.Is(m.Err, errNotBellamy) {
			continue
		}
		n := &pretrained{peerModel: peerModel{
			organisation: m.Organisation, author: m.Author.String(), infrastructure: m.Topic.Infrastructure, weights: m.Weights, err: m.Err,
		}}
		if n.err == nil {
			n.network, n.err = bellamy.FromWeights(m.Weights, q.Variant)
		}
		if n.err == nil {
			n.err = n.check(q)
		}
		all = append(all, n)
		if n.infrastructure == q.Workload.Infrastructure {
			here = append(here, n)
		}
	}
	if slices.ContainsFunc(here, (*pretrained).usable) {
		return here, nil
	}
	return all, nil
}

func (n *pretrained) usable() bool { return n.err == nil }

// check returns why a peer's network cannot answer a question, or nil.
func (n *pretrained) check(q BellamyQuestion) error {
	if q.Machines[0].Accelerated {
		return errNoAccelerators
	}
	p, err := n.network.Condition(q.context(), nil)
	if err != nil {
		return err
	}
	if low, high := n.network.ScaleOuts(); low < high && !predict.ScalesPlausibly(p, low, high) {
		return errImplausible
	}
	return nil
}

// train chooses a network and fine-tunes it. If none fits the job's runs, it trains one on these
// alone. The error wraps [ErrNoModel] if there is nothing to train on.
func (m *Network) train(ctx context.Context) error {
	var err error
	if len(m.job) == 0 {
		if m.chosen = m.chooseWithoutRuns(); m.chosen == nil {
			return m.nothing()
		}
		m.tuned, err = m.chosen.network.FineTune(nil)
		return err
	}
	if best := m.chooseByRuns(); best != nil {
		tuned, err := best.network.With(m.Variant).FineTune(m.job)
		if err == nil && meanError(tuned, m.job) <= maxTunedError {
			m.chosen, m.tuned = best, tuned
			return nil
		}
		best.err = errUntunable
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	m.tuned, err = bellamy.TrainLocally(m.job)
	return err
}

// chooseByRuns returns the network that predicts the job's runs best before fine-tuning, or nil.
// No network was pre-trained on these runs, so the comparison is fair.
func (m *Network) chooseByRuns() *pretrained {
	var best *pretrained
	least := math.Inf(1)
	for _, n := range m.usableNetworks() {
		untuned, err := n.network.FineTune(nil)
		if err != nil {
			n.err = err
			continue
		}
		switch e := meanError(untuned, m.job); {
		case math.IsInf(e, 1):
			n.err = errUntunable
		case e < least:
			best, least = n, e
		}
	}
	return best
}

// chooseWithoutRuns returns the organisation's own network if it is broad enough or the only one,
// and otherwise the peer's with the median prediction, so that one malicious peer among three is
// outvoted. It returns nil if no network is usable.
func (m *Network) chooseWithoutRuns() *pretrained {
	var chosen *pretrained
	var peers []*pretrained
	logRuntime := map[*pretrained]float64{}
	for _, n := range m.usableNetworks() {
		if n.own {
			chosen = n
			continue
		}
		var d predict.Distribution
		if d, n.err = n.predict(m.context(), m.Nodes[len(m.Nodes)/2]); n.usable() {
			peers, logRuntime[n] = append(peers, n), d.LogMedian
		}
	}
	selfSufficient := chosen != nil && len(m.others) >= selfSufficientContexts
	if !selfSufficient && len(peers) > 0 {
		slices.SortStableFunc(peers, func(a, b *pretrained) int { return cmp.Compare(logRuntime[a], logRuntime[b]) })
		chosen = peers[len(peers)/2]
	}
	return chosen
}

// predict returns the network's runtime without fine-tuning.
func (n *pretrained) predict(c predict.Context, nodes int) (predict.Distribution, error) {
	p, err := n.network.Condition(c, nil)
	if err != nil {
		return predict.Distribution{}, err
	}
	return p.Predict(nodes)
}

func (m *Network) usableNetworks() []*pretrained {
	return slices.DeleteFunc(slices.Clone(m.networks), func(n *pretrained) bool { return !n.usable() })
}

// meanError is the mean absolute error of ln(runtime) on the runs, of which there must be
// some. It is +Inf if the network cannot predict one of them.
func meanError(network *bellamy.Tuned, histories []predict.History) float64 {
	var sum, n float64
	for _, h := range histories {
		p, err := network.Predictor(h.Context)
		if err != nil {
			return math.Inf(1)
		}
		for _, s := range predict.Summarise(h.Runs) {
			d, err := p.Predict(s.ScaleOut)
			if err != nil {
				return math.Inf(1)
			}
			sum += math.Abs(d.LogMedian - math.Log(s.MedianSeconds))
			n++
		}
	}
	return sum / n
}

// nothing explains why a job without runs has no network, and what to do about it.
func (m *Network) nothing() error {
	if err := ownLack(m.Workload, m.others); err != nil && m.Variant != bellamy.Local {
		return err
	}
	var peers []*peerModel
	for _, n := range m.networks {
		peers = append(peers, &n.peerModel)
	}
	if err := peersLack(peers); err != nil {
		return err
	}
	const importRuns = "import runs of it (karasu import csv FILE)"
	noRuns := fmt.Sprintf("you have no completed runs of %s/%s on machines %s", m.Workload.Framework, m.Workload.Algorithm, WithOrWithout(m.Machines[0].Accelerated))
	switch {
	case m.Variant == bellamy.Local:
		return fmt.Errorf("%w: the variant local trains only on the job's own runs, and it has none; %s, or omit --variant", ErrNoModel, importRuns)
	case m.Solo:
		return fmt.Errorf("%w: %s; %s, or omit --solo", ErrNoModel, noRuns, importRuns)
	case len(peers) > 0:
		return fmt.Errorf("%w: %s, and the Bellamy network of %s cannot be used (%w); %s", ErrNoModel, noRuns, peers[0].organisation, peers[0].err, importRuns)
	}
	return fmt.Errorf("%w: %s, and no peer publishes Bellamy weights for it (share.bellamy_weights); %s, or omit --method", ErrNoModel, noRuns, importRuns)
}
