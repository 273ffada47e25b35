package browse

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/interest"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Bounds of a description; commons.proto states them for clients.
const maxContributors, maxCurves, maxCurvePoints, maxMachineTypes, maxFailures, maxNotes = 50, 24, 32, 30, 20, 10

// Topics implements DescribeTopic of CommonsService, and ProgramService.
type Topics struct {
	Commons  *commons.DB
	Signer   *commons.Signer
	Advisor  *advisor.Advisor
	Labels   labels.Rule
	Exchange *exchange.Exchange
	Follower *interest.Follower
	// ModeFor returns the share policy of a topic.
	ModeFor func(model.Topic) share.Mode
}

// contribution is what one organisation has published in some topics.
type contribution struct {
	id   peer.ID
	name string
	// workloads has true for each with a summary, and false for each with only a model.
	workloads map[workload]bool
	summaries []model.Summary
	// published holds when each workload last changed, in Unix seconds.
	published map[workload]int64
}

// DescribeTopic summarises the stored summaries and support models of the matching topics.
func (t Topics) DescribeTopic(ctx context.Context, req *connect.Request[karasuv1.DescribeTopicRequest]) (*connect.Response[karasuv1.DescribeTopicResponse], error) {
	pattern, err := parseSelector(req.Msg.GetTopic())
	if err != nil {
		return nil, api.Invalid("give a topic such as aws-emr/spark/kmeans, a program such as spark/kmeans, or an algorithm such as kmeans: %v", err)
	}
	t.Follower.FetchUnused(ctx, t.matcher(pattern))
	t.Follower.AwaitRecords(ctx)
	records := t.evidence(t.matcher(pattern))
	contributions, err := t.read(ctx, records)
	if err != nil {
		return nil, err
	}
	programs := t.groupByProgram(records)
	pools, judged, err := t.describePools(ctx, first(programs, maxPrograms), req.Msg.GetCompareForecasts())
	if err != nil {
		return nil, err
	}
	out := describe(contributions)
	out.Pattern, out.Programs, out.TotalPrograms = pattern.String(), pools, uint32(len(programs))
	out.Contributors = listContributors(contributions, judged, t.Signer.Writer().Organisation, req.Msg.GetContributor())
	programOf := make(map[string]string) // by topic
	for _, p := range programs {
		for topic := range p.topics {
			programOf[topic] = p.label.String()
		}
	}
	out.Topics = slices.Sorted(maps.Keys(programOf))
	for _, c := range out.GetCurves() {
		c.Program = programOf[c.GetTopic()]
		c.Verdict = judged.ofCurve(c)
	}
	framework := ""
	if len(programs) > 0 {
		framework = programs[0].label.Framework
		out.NearestCurves = nearestCurves(contributions, programs[0], req.Msg.GetInputBytes())
	}
	// Those of ignored and retracted records come last, so that a question about one keeps its answer.
	ofPeers := slices.Concat(infrastructuresOf(records), infrastructuresOf(t.Commons.Held(t.matcher(pattern))))
	if out.Infrastructures, err = t.Advisor.Infrastructures(ctx, framework, ofPeers); err != nil {
		return nil, err
	}
	return connect.NewResponse(out), nil
}

func infrastructuresOf(records []commons.Held) (names []string) {
	for i := range records {
		names = append(names, records[i].Topic.Infrastructure)
	}
	return slices.Compact(names) // the records are sorted by topic
}

// parseSelector reads a topic, a pattern, a program on any infrastructure, or an algorithm of any framework.
func parseSelector(text string) (exchange.Pattern, error) {
	text = strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), model.TopicPrefix)
	omitted := max(2-strings.Count(text, "/"), 0)
	return exchange.ParsePattern(strings.Repeat(exchange.Wildcard+"/", omitted) + text)
}

// queryOf returns a pattern's label, with wildcards as [labels.Rule.Selects] takes them.
func queryOf(p exchange.Pattern) labels.Label {
	return labels.Label{Framework: strings.TrimPrefix(p.Framework, exchange.Wildcard), Algorithm: strings.TrimPrefix(p.Algorithm, exchange.Wildcard)}
}

// matcher selects the topics that match a pattern in any spelling of their label.
func (t Topics) matcher(p exchange.Pattern) func(model.Topic) bool {
	selected := make(map[labels.Label]bool) // the commons asks once for each record
	return func(topic model.Topic) bool {
		l := labels.Of(topic)
		if _, known := selected[l]; !known {
			selected[l] = t.Labels.Selects(queryOf(p), l)
		}
		return selected[l] && (p.Infrastructure == exchange.Wildcard || p.Infrastructure == topic.Infrastructure)
	}
}

func shortName(t model.Topic) string { return strings.TrimPrefix(t.String(), model.TopicPrefix) }

// read returns the contributions in some records, those with the most workloads first.
func (t Topics) read(ctx context.Context, records []commons.Held) ([]*contribution, error) {
	byAuthor := make(map[peer.ID]*contribution)
	for i := range records {
		h := &records[i]
		c := byAuthor[h.Author]
		if c == nil {
			c = &contribution{id: h.Author, name: h.Organisation, workloads: make(map[workload]bool), published: make(map[workload]int64)}
			byAuthor[h.Author] = c
		}
		w, isSummary := workloadOf(h), h.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY
		c.workloads[w] = c.workloads[w] || isSummary
		c.published[w] = max(c.published[w], h.Published.Unix())
		if !isSummary {
			continue
		}
		if err := cmp.Or(ctx.Err(), t.addSummary(c, h.ID)); err != nil {
			return nil, err
		}
	}
	return slices.SortedFunc(maps.Values(byAuthor), func(a, b *contribution) int {
		return cmp.Or(cmp.Compare(len(b.workloads), len(a.workloads)), cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id))
	}), nil
}

func (t Topics) addSummary(c *contribution, id commons.ID) error {
	r, err := t.Commons.Get(id)
	if errors.Is(err, commons.ErrNotFound) {
		return nil // replaced since it was listed
	}
	if err != nil {
		return err
	}
	summary, err := commons.DecodeSummary(r)
	if err == nil {
		c.summaries = append(c.summaries, withPublicNames(summary.Plausible()))
	}
	return err
}

// withPublicNames replaces hashed machine types by the names that their organisation has declared public.
// It ignores all names of a summary that gives two points the same configuration.
func withPublicNames(s model.Summary) model.Summary {
	points, seen := slices.Clone(s.Points), map[model.Configuration]bool{}
	for i := range points {
		c := &points[i].Configuration
		c.MachineType = cmp.Or(model.Clip(points[i].PublicName), c.MachineType)
		if seen[*c] {
			return s
		}
		seen[*c] = true
	}
	search.SortPoints(points)
	s.Points = points
	return s
}

func describe(contributions []*contribution) *karasuv1.DescribeTopicResponse {
	out := &karasuv1.DescribeTopicResponse{Organisations: uint32(len(contributions))}
	names := make(map[string]string, len(contributions))
	for _, c := range contributions {
		out.Workloads += uint32(len(c.workloads))
		names[c.id.String()] = c.name
	}
	out.Notes = first(report.Namesakes(names), maxNotes)
	curves, machineTypes, failures := scalingCurves(contributions), compareMachineTypes(contributions), findFailures(contributions)
	out.Curves, out.TotalCurves = first(curves, maxCurves), uint32(len(curves))
	out.MachineTypes, out.TotalMachineTypes = first(machineTypes, maxMachineTypes), uint32(len(machineTypes))
	out.Failures, out.TotalFailures = first(failures, maxFailures), uint32(len(failures))
	return out
}

// listContributors returns the first of those whose name or id contains a text. Those that disagree come
// first, so that a long list does not hide them.
func listContributors(contributions []*contribution, judged verdicts, self peer.ID, text string) []*karasuv1.TopicContributor {
	text = strings.ToLower(strings.TrimSpace(text))
	var disagreeing, others []*karasuv1.TopicContributor
	for _, c := range contributions {
		row := c.contributor(self)
		row.Verdict = judged.worst(row.GetOrganisationId())
		switch {
		case !strings.Contains(strings.ToLower(c.name+"\n"+row.GetOrganisationId()), text):
		case row.GetVerdict() == karasuv1.Verdict_VERDICT_DISAGREES:
			disagreeing = append(disagreeing, row)
		default:
			others = append(others, row)
		}
	}
	return first(slices.Concat(disagreeing, others), maxContributors)
}

func (c *contribution) contributor(self peer.ID) *karasuv1.TopicContributor {
	out := &karasuv1.TopicContributor{OrganisationId: c.id.String(), Organisation: c.name, Own: c.id == self, Workloads: uint32(len(c.workloads))}
	for w, summarised := range c.workloads {
		out.Published = max(out.GetPublished(), c.published[w])
		if !summarised {
			out.ModelOnlyWorkloads++
		}
	}
	for _, s := range c.summaries {
		for _, p := range s.Points {
			out.Runs = addCount(out.GetRuns(), p.OK+p.Failed+p.Timeout)
		}
	}
	return out
}
