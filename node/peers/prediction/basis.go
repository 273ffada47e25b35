package prediction

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Origins of models that predictions are based on.
const (
	OwnRuns  = "own runs"
	PeerRuns = "peer"
)

// Basis says what the predictions so far are based on.
func (o *Outlook) Basis() *karasuv1.PredictionBasis {
	b := &karasuv1.PredictionBasis{}
	all := &karasuv1.PredictionSource{Origin: OwnRuns, Organisation: o.organisation, Share: o.tally.mean(o.tally.own)}
	for i, h := range o.own.histories {
		all.Contexts++
		all.Runs += uint32(len(h.Runs))
		if o.tally.contexts[i] {
			b.ContextRuns += uint32(len(h.Runs))
			continue
		}
		b.OtherContexts++
		b.OtherRuns += uint32(len(h.Runs))
	}
	if all.Runs > 0 {
		b.Sources = append(b.Sources, all)
	}
	for i, p := range o.peers {
		s := &karasuv1.PredictionSource{
			Origin: PeerRuns, Organisation: p.organisation, Author: p.author, Share: o.tally.mean(o.tally.peers[i]),
		}
		if p.weights != nil {
			s.Contexts, s.Runs = uint32(p.weights.Contexts), uint32(p.weights.Runs)
		}
		if err := o.tally.problems[i]; err != nil {
			s.Problem = err.Error()
		} else if s.Share == 0 {
			s.Problem = "its runtimes contradict your runs or scale implausibly"
		}
		b.Sources = append(b.Sources, s)
	}
	slices.SortStableFunc(b.Sources, func(x, y *karasuv1.PredictionSource) int {
		switch {
		case x.Share > y.Share:
			return -1
		case x.Share < y.Share:
			return 1
		}
		return 0
	})
	b.Summary = summary(b)
	b.Notes = o.notes()
	return b
}

func (t *tally) mean(sum float64) float64 { return sum / float64(max(t.predictions, 1)) }

// anyPeer says whether some peer's model has a say.
func (t *tally) anyPeer() bool {
	return slices.ContainsFunc(t.peers, func(share float64) bool { return share > 0 })
}

// summary is the basis in one sentence.
func summary(b *karasuv1.PredictionBasis) string {
	var parts []string
	if n := b.GetContextRuns(); n > 0 {
		parts = append(parts, english.Plural(int(n), "own run", "")+" with this input and machine type")
	}
	if n := b.GetOtherRuns(); n > 0 {
		parts = append(parts, english.Plural(int(n), "own run", "")+" of the same algorithm")
	}
	return strings.Join(append(parts, peerModels(b)...), ", ")
}

// AsPartOfBasis names the general model in the basis of a job with runs. It gives only the total of the
// model's runs, because they include the job's own.
func AsPartOfBasis(b *karasuv1.PredictionBasis) string {
	var parts []string
	if n := b.GetContextRuns() + b.GetOtherRuns(); n > 0 {
		parts = append(parts, english.Plural(int(n), "own run", "")+" in all")
	}
	return "a general model of the algorithm (" + strings.Join(append(parts, peerModels(b)...), " and ") + ")"
}

// peerModels returns a phrase that counts the peers' models with any weight, unless there is none.
func peerModels(b *karasuv1.PredictionBasis) []string {
	peers := 0
	for _, s := range b.GetSources() {
		if s.GetOrigin() == PeerRuns && s.GetShare() > 0 {
			peers++
		}
	}
	if peers == 0 {
		return nil
	}
	return []string{english.Plural(peers, "peer model", "")}
}

// notes say what was assumed, and which arguments nobody knows.
func (o *Outlook) notes() []string {
	var out []string
	if o.workload.InputBytes == 0 {
		out = append(out, "no input size specified: assuming the mean of the known sizes")
	}
	out = append(out, o.extents().extrapolations(o.workload, o.tally.leastNodes, o.tally.mostNodes)...)
	if text := o.tally.apart.note(); text != "" {
		out = append(out, text)
	}
	known, here := map[string]bool{}, o.tally.anyPeer()
	for _, h := range o.own.histories {
		here = here || h.Context.Environment == o.workload.Infrastructure
		for _, a := range h.Context.Arguments {
			known[a.Name] = true
		}
	}
	for _, p := range o.peers {
		if p.general != nil {
			for _, a := range p.weights.Arguments {
				known[a.Name] = true
			}
		}
	}
	for i, p := range o.peers {
		if o.tally.peers[i] > 0 && p.infrastructure != o.workload.Infrastructure {
			out = append(out, fmt.Sprintf("the model of %s was measured on %s, which has the same machines but may add other overheads", p.organisation, p.infrastructure))
		}
	}
	if !here {
		out = append(out, "none of your runs is on "+o.workload.Infrastructure+", so runtimes there are rough estimates")
	}
	var names []string
	for name := range known {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, a := range o.workload.Arguments {
		if known[a.Name] {
			continue
		}
		text := fmt.Sprintf("argument %s is ignored: no known run has it", a.Name)
		if len(names) > 0 {
			text += "; known: " + strings.Join(names, ", ")
		}
		out = append(out, text)
	}
	return out
}
