package advisor

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
)

// answerNew ranks the candidates of a job without a completed run by the rule for a first run.
func (a *Advisor) answerNew(ctx context.Context, q question, ev *evaluation) (*answer, error) {
	ranked := ev.rank()
	if q.firstOnly {
		return &answer{model: ev, ranking: ranked}, nil
	}
	alone, err := a.soloAnswer(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	abandoned, err := a.stoppedSearch(ctx, q, ev)
	if err != nil {
		return nil, err
	}
	sources := ev.sources()
	return &answer{
		model: ev, ranking: ranked, credits: a.credits(ev, ranked.options), stopped: abandoned,
		alone: alone, peers: ev.firstPeerEffect(ranked, alone), sources: sources,
		caveats: append(ev.firstRunCaveats(q, ranked), omissionCaveats(sources.GetOmitted(), ev.workload.Algorithm)...),
	}, nil
}

// firstRunCaveats state the limits of an answer for a job without a completed run.
func (ev *evaluation) firstRunCaveats(q question, ranked ranking) []string {
	if len(ranked.options) == 0 {
		return nil
	}
	p, caveats := ev.problem, ev.retryNotes()
	if ev.goal.Limited() && !ev.checksLimits() {
		caveats = append(caveats, ev.uncheckedLimits())
	}
	if gap := ev.gap(); gap != prediction.NoGap {
		caveats = append(caveats, "the runtime is only a guess, because "+gap.String())
	}
	if models := ev.foresight.outlook; models != nil {
		caveats = append(caveats, models.Extrapolations(ranked.options[0].Configuration.ScaleOut)...)
	}
	switch {
	case ev.foresight.basis != "":
	case p.InputBytes == 0:
		caveats = append(caveats, "the input size is unknown, so the size is a rough guess; pass --input")
	default:
		caveats = append(caveats, ev.distanceCaveats()...)
	}
	if ev.accelerated && len(ev.past.runs) == 0 && q.baseline == nil {
		caveats = append(caveats, "the candidates have GPUs, because most known jobs of this algorithm ran on them; for other machines, pass --machine-types")
	}
	if others := otherPrograms(p); ev.lacksEvidence() && len(others) > 0 {
		caveats = append(caveats, fmt.Sprintf("only jobs with the same framework and algorithm are used, and peers' known jobs are labelled %s; see karasu topics --all", strings.Join(others, ", ")))
	}
	return slices.Concat(caveats, ev.frameworkCaveats(q), ev.sizeCaveats(q))
}

// frameworkCaveats say if the job's framework is unknown, or usually needs GPUs that no default candidate has.
func (ev *evaluation) frameworkCaveats(q question) []string {
	switch f := ev.framework; {
	case !f.Known():
		return []string{advice.UnknownFramework(ev.workload.Framework)}
	case f.Training && !kindsOf(ev.problem.Candidates).with && len(q.goal.Listed.Types()) == 0:
		return []string{"no machine type with GPUs was considered; name some with --machine-types, or plan the training with karasu elastic plan"}
	}
	return nil
}

// sizeCaveats say that no candidate may be large enough, and how to ask about larger ones.
func (ev *evaluation) sizeCaveats(q question) []string {
	p := ev.problem
	memory := func(c search.Candidate) float64 { return float64(c.Configuration.ScaleOut) * c.Resources.MemoryGiB }
	largest := slices.MaxFunc(p.Candidates, func(a, b search.Candidate) int { return cmp.Compare(memory(a), memory(b)) })
	if ev.workload.Infrastructure == catalog.Local {
		return localCaveats(q, ev.result.NeededGiB, memory(largest))
	}
	if needed := ev.result.NeededGiB; needed > memory(largest) {
		return []string{fmt.Sprintf("no candidate is likely to have enough memory: the job needs about %s GiB, and the largest has %s GiB; to consider larger ones, pass --nodes %s",
			humanize.Commaf(roughly(needed)), humanize.Commaf(math.Round(memory(largest))), nodesFrom(needed/largest.Resources.MemoryGiB))}
	}
	isLargeGuess := p.InputBytes >= largeInputBytes && ev.pooledShare() < likelierThanNot
	if mayBeTooSmall := isLargeGuess || isLargest(p, ev.result.Next); mayBeTooSmall && !q.goal.Listed.ListsNodes() {
		widest := slices.MaxFunc(p.Candidates, func(a, b search.Candidate) int { return a.Configuration.ScaleOut - b.Configuration.ScaleOut })
		return []string{"even the largest default candidates may be too small or have too little memory for this job; to consider more nodes, pass --nodes " +
			nodesFrom(float64(widest.Configuration.ScaleOut))}
	}
	return nil
}

// localCaveats replace the advice on nodes for Spark's local mode, which has one process.
func localCaveats(q question, neededGiB, largestGiB float64) (caveats []string) {
	if neededGiB > largestGiB {
		caveats = append(caveats, fmt.Sprintf("the job needs about %s GiB, which is more than any candidate has; consider a cluster", humanize.Commaf(roughly(neededGiB))))
	}
	if !q.goal.Listed.ListsNodes() {
		caveats = append(caveats, "one process may be too small for the job, and the size of your machine is not known; state it with --machine-types, such as exec-4c-16g")
	}
	return caveats
}

// roughly rounds a positive number up to a whole one with two significant digits.
func roughly(x float64) float64 {
	unit := math.Pow(10, max(math.Floor(math.Log10(x))-1, 0))
	return math.Ceil(x/unit) * unit
}

// nodesFrom returns a value of --nodes that spans one to four times a number of nodes.
func nodesFrom(nodes float64) string {
	var sizes []string
	for _, factor := range [...]float64{1, 1.5, 2, 3, 4} {
		sizes = append(sizes, fmt.Sprintf("%.0f", min(math.Ceil(factor*roughly(nodes)), model.MaxScaleOut)))
	}
	return strings.Join(slices.Compact(sizes), ",")
}

// otherPrograms names a few programs that peers have published and that are not the problem's, in
// case the user spelled a label differently. Names that contain each other come first, and then those of the same framework.
func otherPrograms(p *search.Problem) []string {
	const shown = 3
	var similar, ofFramework, others []string
	for i := range p.Supports {
		s := &p.Supports[i]
		theirs, ours := s.Summary.Topic.Algorithm, p.Topic.Algorithm
		if s.Author == "" || s.SameProgram(p.Topic) || model.IsFallbackAlgorithm(theirs) {
			continue
		}
		name := s.Summary.Topic.Framework + "/" + theirs
		switch {
		case strings.Contains(theirs, ours), strings.Contains(ours, theirs):
			similar = append(similar, name)
		case s.Summary.Topic.Framework == p.Topic.Framework:
			ofFramework = append(ofFramework, name)
		default:
			others = append(others, name)
		}
	}
	slices.Sort(similar)
	slices.Sort(ofFramework)
	slices.Sort(others)
	names := slices.Compact(slices.Concat(similar, ofFramework, others))
	if len(names) > shown {
		return append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	return names
}

// largeInputBytes gives each vCPU of the largest default candidates 2 GB.
const largeInputBytes = 512e9

// uncheckedLimits says that nothing shows yet whether a job can meet its limits.
func (ev *evaluation) uncheckedLimits() string {
	text := fmt.Sprintf("the %s cannot be checked until a run has completed", ev.goal.Noun())
	if ev.goal.Deadline > 0 && !ev.levelKnown() {
		text += "; until then, a faster size is preferred if it costs little more, however tight the target is"
	}
	return text
}

func isLargest(p *search.Problem, i int) bool {
	cores := func(c search.Candidate) float64 {
		return float64(c.Configuration.ScaleOut) * c.Resources.WorkingCores()
	}
	return i >= 0 && !slices.ContainsFunc(p.Candidates, func(c search.Candidate) bool { return cores(c) > cores(p.Candidates[i]) })
}
