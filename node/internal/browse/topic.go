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
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Bounds of a description; commons.proto states them for clients.
const maxContributors, maxCurves, maxCurvePoints, maxMachineTypes, maxFailures = 50, 24, 32, 30, 20

// Topics implements DescribeTopic of CommonsService.
type Topics struct {
	Commons *commons.DB
	Signer  *commons.Signer
}

// contribution is what one organisation has published in some topics.
type contribution struct {
	id   peer.ID
	name string
	// workloads has true for each with a summary, and false for each with only a model.
	workloads map[string]bool
	summaries []model.Summary
}

// DescribeTopic summarises the stored summaries and support models of the matching topics.
func (t Topics) DescribeTopic(ctx context.Context, req *connect.Request[karasuv1.DescribeTopicRequest]) (*connect.Response[karasuv1.DescribeTopicResponse], error) {
	pattern, err := parseSelector(req.Msg.GetTopic())
	if err != nil {
		return nil, api.Invalid("give a topic such as aws-emr/spark/kmeans, or an algorithm such as kmeans: %v", err)
	}
	contributions, topics, err := t.read(ctx, pattern)
	if err != nil {
		return nil, err
	}
	out := describe(contributions, t.Signer.Writer().Organisation)
	out.Pattern, out.Topics = pattern.String(), topics
	return connect.NewResponse(out), nil
}

// parseSelector reads a topic, a pattern, or an algorithm on any infrastructure and framework.
func parseSelector(text string) (exchange.Pattern, error) {
	text = strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), model.TopicPrefix)
	if !strings.Contains(text, "/") {
		text = "*/*/" + text
	}
	return exchange.ParsePattern(text)
}

func shortName(t model.Topic) string { return strings.TrimPrefix(t.String(), model.TopicPrefix) }

// read returns the contributions, those with the most workloads first, and their topics.
func (t Topics) read(ctx context.Context, pattern exchange.Pattern) ([]*contribution, []string, error) {
	byAuthor, topics := make(map[peer.ID]*contribution), make(map[string]bool)
	for _, h := range t.Commons.Held(pattern.Match) {
		isSummary := h.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY
		if h.State != commons.Counts || !isSummary && h.Kind != karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL {
			continue
		}
		c := byAuthor[h.Author]
		if c == nil {
			c = &contribution{id: h.Author, name: h.Organisation, workloads: make(map[string]bool)}
			byAuthor[h.Author] = c
		}
		pseudonym, _, _ := strings.Cut(h.Key, "/")
		workload := h.Topic.String() + "/" + pseudonym
		c.workloads[workload] = c.workloads[workload] || isSummary
		topics[shortName(h.Topic)] = true
		if !isSummary {
			continue
		}
		if err := cmp.Or(ctx.Err(), t.addSummary(c, h.ID)); err != nil {
			return nil, nil, err
		}
	}
	contributions := slices.SortedFunc(maps.Values(byAuthor), func(a, b *contribution) int {
		return cmp.Or(cmp.Compare(len(b.workloads), len(a.workloads)), cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id))
	})
	return contributions, slices.Sorted(maps.Keys(topics)), nil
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
		c.summaries = append(c.summaries, summary.Plausible())
	}
	return err
}

func describe(contributions []*contribution, self peer.ID) *karasuv1.DescribeTopicResponse {
	out := &karasuv1.DescribeTopicResponse{Organisations: uint32(len(contributions))}
	for _, c := range contributions {
		out.Workloads += uint32(len(c.workloads))
		if len(out.Contributors) < maxContributors {
			out.Contributors = append(out.Contributors, c.contributor(self))
		}
	}
	curves, machineTypes, failures := scalingCurves(contributions), compareMachineTypes(contributions), findFailures(contributions)
	out.Curves, out.TotalCurves = first(curves, maxCurves), uint32(len(curves))
	out.MachineTypes, out.TotalMachineTypes = first(machineTypes, maxMachineTypes), uint32(len(machineTypes))
	out.Failures, out.TotalFailures = first(failures, maxFailures), uint32(len(failures))
	return out
}

func (c *contribution) contributor(self peer.ID) *karasuv1.TopicContributor {
	out := &karasuv1.TopicContributor{OrganisationId: c.id.String(), Organisation: c.name, Own: c.id == self, Workloads: uint32(len(c.workloads))}
	for _, summarised := range c.workloads {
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
