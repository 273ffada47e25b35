package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// answerNew ranks the candidates of a job without a completed run by the rule for a first run.
func (a *Advisor) answerNew(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	ranked := ev.rank()
	alone, err := a.soloAnswer(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	abandoned, err := a.stoppedSearch(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	return &answer{
		model: ev, ranking: ranked, credits: a.credits(ev, ranked.options), abandoned: abandoned,
		alone: alone, peers: ev.firstPeerEffect(ranked, alone), caveats: ev.firstRunCaveats(q, ranked),
	}, nil
}

// firstRunCaveats state the limits of an answer for a job without a completed run.
func (ev *evaluation) firstRunCaveats(q question, ranked ranking) []string {
	if len(ranked.options) == 0 {
		return nil
	}
	p, caveats := ev.problem, ev.retryNotes()
	if ev.limited() && !ev.levelKnown() {
		caveats = append(caveats, uncheckedLimits(p))
	}
	switch {
	case ev.foreseen != "":
		nodes := ranked.options[0].Configuration.ScaleOut
		caveats = append(caveats, ev.foresight.extents().extrapolations(ev.foresight.workload, nodes, nodes)...)
	case p.InputBytes == 0:
		caveats = append(caveats, "the input size is unknown, so the size is a rough guess; pass --input")
	case ev.lacksEvidence() && slices.ContainsFunc(p.Supports, func(s search.Support) bool { return informs(p, &s) }):
		caveats = append(caveats, "the known jobs of this algorithm are not used, because their input differs by a factor of about a thousand or more")
	}
	if others := otherPrograms(p); ev.lacksEvidence() && len(others) > 0 {
		caveats = append(caveats, fmt.Sprintf("only jobs with the same framework and algorithm are used, and peers' known jobs are labelled %s; see karasu topics", strings.Join(others, ", ")))
	}
	mayBeTooSmall := p.InputBytes >= largeInputBytes || isLargest(p, ev.result.Next)
	if mayBeTooSmall && !q.listsSizes() {
		caveats = append(caveats, "even the largest default candidates may be too small or have too little memory for this job; to consider more nodes, pass --nodes")
	}
	return caveats
}

// otherPrograms names a few programs that peers have published and that are not the problem's, in
// case the user spelled a label differently. Names that contain each other come first.
func otherPrograms(p *search.Problem) []string {
	const shown = 3
	var similar, others []string
	for i := range p.Supports {
		s := &p.Supports[i]
		theirs, ours := s.Summary.Topic.Algorithm, p.Topic.Algorithm
		if s.Author == "" || s.SameProgram(p.Topic) || model.IsFallbackAlgorithm(theirs) {
			continue
		}
		name := s.Summary.Topic.Framework + "/" + theirs
		if strings.Contains(theirs, ours) || strings.Contains(ours, theirs) {
			similar = append(similar, name)
		} else {
			others = append(others, name)
		}
	}
	slices.Sort(similar)
	slices.Sort(others)
	names := slices.Compact(slices.Concat(similar, others))
	return names[:min(len(names), shown)]
}

// largeInputBytes gives each vCPU of the largest default candidates 2 GB.
const largeInputBytes = 512e9

// informs reports whether a support would inform a first answer at a similar input.
func informs(p *search.Problem, s *search.Support) bool {
	return s.SameProgram(p.Topic) && len(s.Summary.Points) > 1 && s.Summary.InputBytes() > 0
}

// uncheckedLimits says that nothing shows yet whether a job can meet its limits.
func uncheckedLimits(p *search.Problem) string {
	text := fmt.Sprintf("the %s cannot be checked until a run has completed", limits(p))
	if p.Target > 0 {
		text += "; until then, a faster size is preferred if it costs little more, however tight the target is"
	}
	return text
}

func isLargest(p *search.Problem, i int) bool {
	vcpus := func(c search.Candidate) float64 { return float64(c.Configuration.ScaleOut) * c.Resources.VCPUs }
	return i >= 0 && !slices.ContainsFunc(p.Candidates, func(c search.Candidate) bool { return vcpus(c) > vcpus(p.Candidates[i]) })
}

// firstPeerEffect says what peers' summaries made of a first answer; nil if none has weight. A
// runtime model is credited in the answer's basis.
func (ev *evaluation) firstPeerEffect(ranked ranking, alone *option) *karasuv1.PeerEffect {
	p := ev.problem
	var owners, names []string
	peerJobs := 0
	for _, w := range ev.result.Weights {
		if w.Support < 0 || w.Share < smallWeight {
			continue
		}
		s := &p.Supports[w.Support]
		if s.Author == "" || s.Author == search.PredictionAuthor {
			continue
		}
		peerJobs++
		if owner := cmp.Or(s.Owner, s.Author); !slices.Contains(owners, owner) {
			owners, names = append(owners, owner), append(names, s.Organisation)
		}
	}
	if peerJobs == 0 || alone == nil || len(ranked.options) == 0 {
		return nil
	}
	effect := &karasuv1.PeerEffect{
		Alone: alone.Configuration.String(), Joined: ranked.options[0].Configuration.String(), Organisations: uint32(len(owners)),
	}
	const maxNames = 3
	whose := english.WordSeries(names, "and")
	if len(names) > maxNames {
		whose = english.Plural(len(names), "organisation", "")
	}
	effect.Text = fmt.Sprintf("Based on %s of %s.", english.Plural(peerJobs, p.Topic.Algorithm+" job", ""), whose)
	switch {
	case len(ranked.front) > 0: // a front has no single answer to compare
	case effect.GetAlone() == effect.GetJoined():
		effect.Text += " Without any other jobs' runs, the answer is the same."
	default:
		effect.Text += " Without any other jobs' runs, the answer is " + effect.GetAlone() + "."
	}
	return effect
}
