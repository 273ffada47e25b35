package spark

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model"
)

const (
	maxQueryName = 200     // bytes
	maxMetrics   = 200_000 // of scans and exchanges, in all open queries
	maxUnplaced  = 64      // shuffles of one query
)

// queries tracks SQL executions.
type queries struct {
	signature
	open map[int]*query
	// last is the query that started last, and lastRoot the one that it is nested in.
	last, lastRoot int
	lastFailed     bool // of the query that ended last
	metrics        int
}

// query is a SQL execution that has not ended.
type query struct {
	name, writes, callSite, algorithm string
	// nodes by the IDs of their metrics. A stage lists the metrics that its tasks updated,
	// which is the only link between stages and plan nodes.
	nodes map[int64]*dataNode
	// exchanges are those of its first plan, and settings what the code had changed.
	exchanges []exchangeSize
	settings  []string
	// unplaced are shuffles whose exchange was in no plan when they ended. Spark logs the final plan of a
	// cached DataFrame only after it has filled the cache.
	unplaced []unplacedShuffle
}

type unplacedShuffle struct {
	stage  *stage
	metric accumulable
}

// dataNode is a scan, with location and source, or an exchange, with keys, output and size.
type dataNode struct {
	location, source, keys string
	output                 exchangeOutput
	size                   exchangeSize
}

func (p *Parser) sqlExecutionStart(text []byte) error {
	var e sqlExecutionStart
	if err := decode(text, &e); err != nil {
		return err
	}
	p.worked(e.Time)
	if e.Plan.shape != nil {
		p.queries.join([sha256.Size]byte(e.Plan.shape.Sum(nil)))
	}
	p.program.seePlan(&e.Plan)
	p.trackFileScans(&e.Plan)
	p.program.seeStack(e.Details)
	p.queries.last, p.queries.lastRoot = e.ID, e.ID
	if e.Root != nil {
		p.queries.lastRoot = *e.Root
	}
	p.queries.close(e.ID)
	if len(p.queries.open) >= maxQueries {
		p.note("too many concurrent queries; some are not tracked")
		return nil
	}
	words := &p.stages.words
	q := &query{
		name:   words.intern(clean(strings.Join(strings.Fields(clip(e.Description, maxNodeText)), " "), maxQueryName)),
		writes: words.intern(e.Plan.writes), callSite: words.intern(callSite(e.Description, e.Details)),
		nodes: make(map[int64]*dataNode), algorithm: queryAlgorithm(&e),
		exchanges: e.Plan.exchanges, settings: p.stages.codeSettings(e.Modified),
	}
	if root := p.queries.open[p.queries.lastRoot]; root != nil {
		q.writes, q.algorithm = cmp.Or(root.writes, q.writes), cmp.Or(root.algorithm, q.algorithm)
	}
	p.queries.open[e.ID] = q
	p.indexNodes(q, &e.Plan, text)
	return nil
}

// sqlPlanUpdate reads the plan after adaptive execution changed it: new nodes have new metrics.
// These events can be most of a log, so the plan's text before the tree is not decoded.
func (p *Parser) sqlPlanUpdate(text []byte) error {
	var e sqlExecutionStart
	head, rest, _ := bytes.Cut(text, []byte(`,"physicalPlanDescription":`))
	description, tree, found := bytes.Cut(rest, []byte(`"sparkPlanInfo":`))
	if found {
		text = append(slices.Clip(head), '}')
		if err := json.UnmarshalDecode(jsontext.NewDecoder(bytes.NewBuffer(tree), lenient), &e.Plan); err != nil {
			return err
		}
	}
	if err := decode(text, &e); err != nil {
		return err
	}
	p.trackFileScans(&e.Plan)
	if q := p.queries.open[e.ID]; q != nil {
		p.indexNodes(q, &e.Plan, description)
		waiting := q.unplaced
		q.unplaced = nil
		for _, u := range waiting {
			p.queries.describe(u.stage, []accumulable{u.metric})
		}
	}
	return nil
}

func (p *Parser) indexNodes(q *query, plan *plan, description []byte) {
	words := &p.stages.words
	outputs := sync.OnceValue(func() map[string]exchangeOutput { return exchangeOutputs(description) })
	for _, n := range plan.nodes {
		if q.nodes[n.metrics[0].ID] != nil || p.queries.metrics+len(n.metrics) > maxMetrics {
			continue
		}
		node := &dataNode{}
		if kindOf(operator(n.name)) == scanNode {
			node.location, node.source = words.intern(n.location()), words.intern(n.source())
		} else {
			node.keys, node.output = words.intern(n.keys()), outputs()[planID(n.text)]
			node.size = n.exchange
		}
		before := len(q.nodes)
		for _, m := range n.metrics {
			q.nodes[m.ID] = node
		}
		p.queries.metrics += len(q.nodes) - before
	}
}

func (p *Parser) sqlExecutionEnd(text []byte) error {
	var e sqlExecutionEnd
	if err := decode(text, &e); err != nil {
		return err
	}
	p.worked(e.Time)
	p.queries.lastFailed = e.Error != nil && *e.Error != ""
	p.queries.close(e.ID)
	// A query that ends after the application was aborted by the shutdown.
	if succeeded := e.Error != nil && *e.Error == ""; succeeded || !p.ended {
		p.jobs.queryEnded(e.ID, succeeded)
	}
	return nil
}

func (qs *queries) close(id int) {
	if q := qs.open[id]; q != nil {
		qs.metrics -= len(q.nodes)
		delete(qs.open, id)
	}
}

// interrupted reports that the last query has not ended. Earlier ones do not count, since
// Spark drops events when its listener queue is full.
func (qs *queries) interrupted() bool { return qs.open[qs.last] != nil || qs.open[qs.lastRoot] != nil }

// describe links a stage to its query and to the plan nodes whose metrics it updated.
func (qs *queries) describe(st *stage, updated []accumulable) {
	q := qs.open[st.Query]
	if q == nil {
		return
	}
	st.QueryName, st.Writes, st.CallSite = q.name, q.writes, cmp.Or(st.CallSite, q.callSite)
	st.algorithm, st.CodeSettings = cmp.Or(st.algorithm, q.algorithm), q.settings
	add := func(list []string, s string) []string {
		at, found := slices.BinarySearch(list, s)
		if s == "" || found || len(list) >= model.MaxLocations {
			return list
		}
		return slices.Insert(slices.Clip(list), at, s)
	}
	for _, metric := range updated {
		n := q.nodes[metric.ID]
		if n == nil {
			if metric.Name == "shuffle bytes written" && len(q.unplaced) < maxUnplaced {
				q.unplaced = append(q.unplaced, unplacedShuffle{st, metric})
			}
			continue
		}
		st.Reads, st.scans = add(st.Reads, n.location), add(st.scans, n.source)
		// The stage that reads an exchange updates its other metrics.
		if (n.keys != "" || n.output != exchangeOutput{}) && containsAny(metric.Name, "written", "data size") {
			st.ShuffleKeys, st.ShuffleColumns, st.Combined = n.keys, n.output.columns(), n.output.combined
		}
	}
}
