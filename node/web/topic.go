package web

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/web/internal/chart"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// topicView is what the commons holds about a topic or an algorithm, and the form for a new job.
type topicView struct {
	*karasuv1.DescribeTopicResponse
	Query    query
	Programs []choice
	Chart    *chart.Chart
	// Answer is nil until the form is sent; Problem says why it has none.
	Answer  *newJobAnswer
	Problem string
}

// newJobAnswer is a recommendation in the words of the command line, and its sources.
type newJobAnswer struct{ Headline, Ranking, Basis, Sources string }

func (s *site) topic(ctx context.Context, r request) (*page, error) {
	res, err := call(ctx, s.commons.DescribeTopic, &karasuv1.DescribeTopicRequest{Topic: r.Get("name")})
	if err != nil {
		return nil, err
	}
	v := topicView{DescribeTopicResponse: res, Query: r.query, Chart: curvesChart(res.GetCurves())}
	for _, topic := range res.GetTopics() {
		v.Programs = append(v.Programs, choice{topic, topic, topic == r.Get("program")})
	}
	asked := r.Has("program")
	if asked {
		v.Answer, err = s.recommendNewJob(ctx, r.query, res.GetTopics())
	}
	if code := connect.CodeOf(err); code == connect.CodeInvalidArgument || code == connect.CodeFailedPrecondition {
		v.Problem = message(err)
	} else if err != nil {
		return nil, err
	}
	// An answer takes a search over all candidates, so it is not repeated in the background.
	return &page{Title: r.Get("name"), template: "topic", view: v, Frozen: asked}, nil
}

// recommendNewJob accepts only stored topics: asking subscribes to the topic, which peers see, and
// a link from elsewhere must not choose it.
func (s *site) recommendNewJob(ctx context.Context, q query, topics []string) (*newJobAnswer, error) {
	topic, err := model.ParseTopic(model.TopicPrefix + q.Get("program"))
	if err != nil || !slices.Contains(topics, q.Get("program")) {
		return nil, invalid("choose a program from the list")
	}
	settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Infrastructure: topic.Infrastructure, Framework: topic.Framework, Algorithm: topic.Algorithm}}
	if text := strings.TrimSpace(q.Get("input")); text != "" {
		size, err := units.ParseBytes(text)
		if err != nil {
			return nil, invalid("the input must be a size such as 200GB: %.40q", text)
		}
		settings.Workload.InputBytes = float64(size)
	}
	if text := strings.TrimSpace(q.Get("deadline")); text != "" {
		if settings.TargetSeconds, err = units.ParseSeconds(text); err != nil {
			return nil, invalid("the deadline must be a duration such as 30m: %.40q", text)
		}
	}
	res, err := call(ctx, s.main.Recommend, &karasuv1.RecommendRequest{Settings: settings})
	if err != nil {
		return nil, err
	}
	var text, sources bytes.Buffer
	report.PrintRecommendation(&text, settings, res)
	report.PrintWeights(&sources, res.GetWeights())
	report.PrintSources(&sources, res.GetSources())
	headline, details, _ := strings.Cut(text.String(), "\n")
	// The last paragraph is prose, which has to wrap.
	ranking, basis := details, ""
	if i := strings.LastIndex(details, "\n\n"); i >= 0 {
		ranking, basis = details[:i], strings.TrimSpace(details[i:])
	}
	return &newJobAnswer{headline, strings.Trim(ranking, "\n"), basis, strings.Trim(sources.String(), "\n")}, nil
}

// curvesChart gives the first organisations a colour each. It is nil without curves.
func curvesChart(curves []*karasuv1.TopicCurve) *chart.Chart {
	if len(curves) == 0 {
		return nil
	}
	palette := []chart.Colour{chart.Primary, chart.Good, chart.Warning, chart.Bad, chart.Ink}
	c := &chart.Chart{Title: "Runtime relative to each workload's smallest size", XLabel: "Total vCPUs", X: chart.Count, Y: chart.Number}
	colours := make(map[string]chart.Colour)
	for _, curve := range curves {
		name, legend := report.TableName(report.Dash(curve.GetOrganisation())), ""
		if _, seen := colours[curve.GetOrganisationId()]; !seen {
			colour := chart.Muted
			if len(colours) < len(palette) {
				colour, legend = palette[len(colours)], name
			} else if len(colours) == len(palette) {
				legend = "Others"
			}
			colours[curve.GetOrganisationId()] = colour
		}
		var line, dots []chart.Point
		for _, p := range curve.GetPoints() {
			tip := fmt.Sprintf("%s, workload %s\n%d × %s: %s", name, report.Short(curve.GetWorkload()), p.GetNodes(),
				report.TableName(curve.GetMachineType()), cmp.Or(report.ComparedText(p.GetRelativeRuntime(), "+%s", "−%s"), "unchanged"))
			line = append(line, chart.Point{X: p.GetVcpus(), Y: p.GetRelativeRuntime()})
			dots = append(dots, chart.Point{X: p.GetVcpus(), Y: p.GetRelativeRuntime(), Tip: tip})
		}
		c.Add(legend, chart.Line, colours[curve.GetOrganisationId()], line...)
		c.Add("", chart.Dots, colours[curve.GetOrganisationId()], dots...)
	}
	return c
}
