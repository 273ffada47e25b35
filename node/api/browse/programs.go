package browse

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// maxPrograms bounds the pools that one description may have to fit, and maxOwnCurves the user's curves in each.
const maxPrograms, maxOwnCurves = 4, 8

// program is what is stored about one program, under any of its labels.
type program struct {
	// label is the most common spelling, with one vote for each organisation in each topic.
	label         labels.Label
	organisations map[peer.ID]bool
	workloads     map[workload]bool
	// topics is keyed by their short names.
	topics map[string]model.Topic
}

func newProgram(records []commons.Held) *program {
	type ballot struct {
		topic  model.Topic
		author peer.ID
	}
	p := &program{organisations: map[peer.ID]bool{}, workloads: map[workload]bool{}, topics: map[string]model.Topic{}}
	votes, counted := labels.Votes{}, map[ballot]bool{}
	for i := range records {
		h := &records[i]
		p.organisations[h.Author], p.workloads[workloadOf(h)], p.topics[shortName(h.Topic)] = true, true, h.Topic
		if b := (ballot{h.Topic, h.Author}); !counted[b] {
			counted[b] = true
			votes[labels.Of(h.Topic)]++
		}
	}
	p.label = votes.Ranked()[0]
	return p
}

// workload identifies the summary and the support model of one workload.
type workload struct {
	author    peer.ID
	topic     model.Topic
	pseudonym string
}

func workloadOf(h *commons.Held) workload {
	pseudonym, _, _ := strings.Cut(h.Key, "/")
	return workload{h.Author, h.Topic, pseudonym}
}

// evidence lists the summaries and support models that are in effect.
func (t Topics) evidence(match func(model.Topic) bool) []commons.Held {
	return slices.DeleteFunc(t.Commons.Held(match), func(h commons.Held) bool {
		describesWorkload := h.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY || h.Kind == karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL
		return h.State != commons.Counts || !describesWorkload
	})
}

// groupByProgram returns the programs of some records, those with the most organisations first.
func (t Topics) groupByProgram(records []commons.Held) []*program {
	byLabel, byProgram := make(map[labels.Label][]commons.Held), make(map[labels.Program][]commons.Held)
	for i := range records {
		l := labels.Of(records[i].Topic)
		byLabel[l] = append(byLabel[l], records[i])
	}
	for l, held := range byLabel {
		key := t.Labels.Program(l)
		byProgram[key] = append(byProgram[key], held...)
	}
	var programs []*program
	for _, held := range byProgram {
		programs = append(programs, newProgram(held))
	}
	slices.SortFunc(programs, func(a, b *program) int {
		return cmp.Or(cmp.Compare(len(b.organisations), len(a.organisations)), cmp.Compare(len(b.workloads), len(a.workloads)), a.label.Compare(b.label))
	})
	return programs
}

// ProgramNames returns a function that names a label's program by its most common spelling in some topics.
// Any other program takes the first label that the function is given for it.
func ProgramNames(rule labels.Rule, stored []commons.TopicCount) func(labels.Label) string {
	votes := labels.Votes{}
	for _, t := range stored {
		votes[labels.Of(t.Topic)] += t.Authors
	}
	names := make(map[labels.Program]string)
	for _, l := range slices.Backward(votes.Ranked()) {
		names[rule.Program(l)] = l.String()
	}
	return func(l labels.Label) string {
		key := rule.Program(l)
		names[key] = cmp.Or(names[key], l.String())
		return names[key]
	}
}

// ListPrograms counts the stored evidence of each program. It reads no record from disk.
func (t Topics) ListPrograms(ctx context.Context, req *connect.Request[karasuv1.ListProgramsRequest]) (*connect.Response[karasuv1.ListProgramsResponse], error) {
	t.Follower.AwaitRecords(ctx)
	words := strings.Fields(strings.ToLower(req.Msg.GetFilter()))
	filter, self := strings.Join(words, "-"), t.Signer.Writer().Organisation
	out, organisations := &karasuv1.ListProgramsResponse{}, make(map[peer.ID]bool)
	for _, p := range t.groupByProgram(t.evidence(nil)) {
		if !t.matchesFilter(p, filter) && !t.matchesFilter(p, strings.ReplaceAll(filter, "_", "-")) {
			continue
		}
		maps.Copy(organisations, p.organisations)
		out.Programs = append(out.Programs, p.describe(self))
		out.Workloads += uint32(len(p.workloads))
	}
	out.Organisations = uint32(len(organisations))
	return connect.NewResponse(out), nil
}

// matchesFilter reports whether one of a program's topics contains a text, or is selected by it as in [Topics.DescribeTopic].
func (t Topics) matchesFilter(p *program, filter string) bool {
	pattern, err := parseSelector(filter)
	selects := t.matcher(pattern)
	for name, topic := range p.topics {
		if strings.Contains(name, filter) || err == nil && selects(topic) {
			return true
		}
	}
	return false
}

func (p *program) describe(self peer.ID) *karasuv1.KnownProgram {
	out := &karasuv1.KnownProgram{
		Name: p.label.String(), Organisations: uint32(len(p.organisations)), Workloads: uint32(len(p.workloads)), Topics: slices.Sorted(maps.Keys(p.topics)),
	}
	for w := range p.workloads {
		if w.author == self {
			out.OwnWorkloads++
		}
	}
	return out
}

// verdicts holds the advisor's judgement of each program, by its name.
type verdicts map[string]*advisor.Program

// ofCurve returns the verdict of a curve's workload.
func (v verdicts) ofCurve(c *karasuv1.TopicCurve) karasuv1.Verdict {
	p, isJudged := v[c.GetProgram()]
	if !isJudged {
		return karasuv1.Verdict_VERDICT_UNSPECIFIED
	}
	return p.WorkloadVerdicts[advisor.WorkloadID{Organisation: c.GetOrganisationId(), Pseudonym: c.GetWorkload()}]
}

// worst returns an organisation's worst verdict in any program.
func (v verdicts) worst(id string) (worst karasuv1.Verdict) {
	for _, p := range v {
		worst = max(worst, p.Verdicts[id])
	}
	return worst
}

// describePools returns the advisor's pooled models of some programs.
func (t Topics) describePools(ctx context.Context, programs []*program, compares bool) ([]*karasuv1.PooledProgram, verdicts, error) {
	var out []*karasuv1.PooledProgram
	judged := make(verdicts)
	for _, p := range programs {
		described, err := t.Advisor.DescribeProgram(ctx, p.label.Framework, p.label.Algorithm)
		if err == nil && compares {
			described.Pooled.ForecastComparison, err = t.Advisor.CompareProgram(ctx, p.label)
		}
		if err != nil {
			return nil, nil, err
		}
		name := p.label.String()
		described.Pooled.Name, described.Pooled.OwnCurves = name, first(ownCurves(described.Own), maxOwnCurves)
		out, judged[name] = append(out, described.Pooled), described
	}
	return out, judged, nil
}

// ownCurves describes the user's private runs, the longest curves first.
func ownCurves(workloads []advisor.OwnWorkload) (out []*karasuv1.TopicCurve) {
	for _, w := range workloads {
		for _, points := range curvesOf(w.Summary) {
			c := describeCurve(w.Summary, points)
			c.Workload, c.InputBytes = w.Job, w.Summary.InputBytes()
			for _, p := range c.GetPoints() {
				p.RuntimeSeconds = p.GetRelativeRuntime() * math.Exp(w.Summary.Level+points[0].LogRuntime)
			}
			out = append(out, c)
		}
	}
	slices.SortStableFunc(out, longestFirst)
	return out
}
