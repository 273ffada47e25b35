package community

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// shownOrganisations are printed; --json has all of them.
const shownOrganisations = 12

// Print describes the hubs, the organisations and some topics. Topics with the algorithm of one of the
// user's own topics come first; the comparison is local.
func (c *Community) Print(w *bytes.Buffer, ownTopics []string, shownTopics int) {
	fmt.Fprintf(w, "Hubs of %s:\n", c.Title())
	for _, hub := range c.Hubs {
		state := "reachable"
		if !hub.Open() {
			state = "not usable: " + cmdutil.OneLine(hub.Err.Error())
		}
		fmt.Fprintf(w, "  %s  %s\n", hub.ID, state)
	}
	switch {
	case c.Overview == nil:
		fmt.Fprintln(w, "The hubs run an earlier release, which cannot list their organisations and topics.")
	case c.Overview.GetTotalOrganisations() == 0:
		fmt.Fprintln(w, "No organisation has published anything here yet.")
	default:
		c.printOrganisations(w)
		c.printTopics(w, ownTopics, shownTopics)
	}
}

func (c *Community) printOrganisations(w *bytes.Buffer) {
	var names []string
	for _, o := range c.Overview.GetOrganisations() {
		if len(names) < shownOrganisations {
			names = append(names, report.TableName(report.Dash(o.GetName())))
		}
	}
	total := c.Overview.GetTotalOrganisations()
	if more := total - uint32(len(names)); more > 0 {
		names = append(names, report.Number(more)+" more")
	}
	fmt.Fprintf(w, "%s here: %s. These names are not verified.\n",
		report.Plural(total, "organisation publishes", "organisations publish"), report.Listed(names))
}

func (c *Community) printTopics(w *bytes.Buffer, ownTopics []string, shownTopics int) {
	own := make(map[string]bool)
	for _, name := range ownTopics {
		own[programOf(name)] = true
	}
	var matching, others []*karasuv1.CommunityTopic
	for _, topic := range c.Overview.GetTopics() {
		if program := programOf(topic.GetName()); program != "" && own[program] {
			matching = append(matching, topic)
		} else {
			others = append(others, topic)
		}
	}
	if shownTopics == 0 {
		fmt.Fprintf(w, "You run the algorithms of %d of its %s; --dry-run lists them.\n", len(matching), report.Counted(c.Overview.GetTotalTopics(), "topic"))
		return
	}
	topics := slices.Concat(matching, others)
	topics = topics[:min(len(topics), shownTopics)]
	t := report.NewTable("TOPIC", ">ORGANISATIONS", ">RECORDS", "NOTE")
	for i, topic := range topics {
		note := "-"
		if i < len(matching) {
			note = "you run this algorithm"
		}
		t.Add(strings.TrimPrefix(topic.GetName(), model.TopicPrefix), report.Number(topic.GetOrganisations()), report.Number(topic.GetRecords()), note)
	}
	t.HideUnknown("NOTE").Print(w, "")
	if more := c.Overview.GetTotalTopics() - uint32(len(topics)); more > 0 {
		fmt.Fprintf(w, "%s not shown; see --dry-run --json.\n", report.Plural(more, "more topic is", "more topics are"))
	}
}

// programOf returns a topic's framework and algorithm, or "" if the label names no algorithm.
func programOf(name string) string {
	topic, err := model.ParseTopic(name)
	if err != nil || model.IsFallbackAlgorithm(topic.Algorithm) {
		return ""
	}
	return topic.Framework + "/" + topic.Algorithm
}
