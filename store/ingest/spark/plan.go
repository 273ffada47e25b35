package spark

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"hash"
	"slices"
	"strings"
)

// Bounds of a query's plan.
const (
	maxPlanDepth     = 2000
	maxPlanNodes     = 10_000 // scans and exchanges kept per plan
	maxExchangeSizes = 32     // distinct ones per plan
	maxQueries       = 10_000 // distinct ones that enter the signature, and those open at one time
)

var errPlan = errors.New("not a plan")

// signature hashes the shapes of an application's queries: the operators of their first
// plans, before adaptive execution changes them with the data.
type signature struct {
	seen map[[sha256.Size]byte]bool
	sum  hash.Hash
}

func (s *signature) join(shape [sha256.Size]byte) {
	if s.seen == nil {
		s.seen, s.sum = make(map[[sha256.Size]byte]bool), sha256.New()
	}
	if !s.seen[shape] && len(s.seen) < maxQueries {
		s.seen[shape] = true
		s.sum.Write(shape[:])
	}
}

// hex returns 16 digits; empty without queries.
func (s *signature) hex() string {
	if s.sum == nil {
		return ""
	}
	return hex.EncodeToString(s.sum.Sum(nil)[:8])
}

// plan is what is kept of a sparkPlanInfo. Plans can have megabytes, so they are walked
// as a stream and only scans, exchanges and writes are decoded.
type plan struct {
	shape             hash.Hash // nil if the event has no plan
	nodes             []planNode
	exchanges         []exchangeSize // distinct ones
	root, writes      string
	joins, aggregates bool
	// sorts and ranges are a sort and an exchange by range; mergesRows is the operator of MERGE INTO.
	sorts, ranges, mergesRows, iceberg bool
}

// planNode is a scan, an exchange or a write.
type planNode struct {
	name, text string
	exchange   exchangeSize
	metadata   struct{ Location, PartitionFilters string }
	metrics    []planMetric
}

type planMetric struct {
	ID   int64  `json:"accumulatorId"`
	Name string `json:"name"`
}

// UnmarshalJSONFrom implements [json.UnmarshalerFrom].
func (p *plan) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	if d.PeekKind() != '{' {
		return d.SkipValue()
	}
	p.shape = sha256.New()
	return p.walk(d, 0)
}

func (p *plan) walk(d *jsontext.Decoder, depth int) error {
	if depth > maxPlanDepth {
		return errPlan
	}
	if _, err := d.ReadToken(); err != nil { // the opening brace
		return err
	}
	var n planNode
	kind := otherNode
	for d.PeekKind() == '"' {
		key, err := d.ReadToken()
		if err != nil {
			return err
		}
		switch field := key.String(); {
		case field == "nodeName" && d.PeekKind() == '"':
			err = json.UnmarshalDecode(d, &n.name)
			kind = p.addOperator(operator(n.name))
		case field == "children" && d.PeekKind() == '[':
			err = p.walkChildren(d, depth)
		case field == "simpleString" && kind != otherNode:
			err = json.UnmarshalDecode(d, &n.text)
		case field == "metadata" && kind == scanNode && d.PeekKind() == '{':
			err = json.UnmarshalDecode(d, &n.metadata)
		case field == "metrics" && kind != otherNode:
			err = json.UnmarshalDecode(d, &n.metrics)
		default:
			err = d.SkipValue()
		}
		if err != nil {
			return err
		}
	}
	p.ranges = p.ranges || kind == exchangeNode && strings.Contains(n.text, "rangepartitioning(")
	p.iceberg = p.iceberg || kind == scanNode && strings.Contains(n.text, " [filters=") // how Iceberg describes a scan
	if kind == exchangeNode {
		n.exchange = n.size()
		if n.exchange.partitions > 0 && len(p.exchanges) < maxExchangeSizes && !slices.Contains(p.exchanges, n.exchange) {
			p.exchanges = append(p.exchanges, n.exchange)
		}
	}
	if depth == 0 {
		p.root = n.name
	}
	if kind == writeNode && p.writes == "" {
		p.writes = n.target()
	} else if len(n.metrics) > 0 && len(p.nodes) < maxPlanNodes {
		p.nodes = append(p.nodes, n)
	}
	_, err := d.ReadToken()
	return err
}

func (p *plan) addOperator(name string) nodeKind {
	p.shape.Write([]byte(name))
	p.joins = p.joins || strings.Contains(name, "Join") || name == "CartesianProduct"
	p.aggregates = p.aggregates || containsAny(name, "Agg", "Window")
	p.sorts, p.mergesRows = p.sorts || strings.HasSuffix(name, "Sort"), p.mergesRows || name == "MergeRows"
	return kindOf(name)
}

func (p *plan) walkChildren(d *jsontext.Decoder, depth int) error {
	p.shape.Write([]byte{'('})
	if _, err := d.ReadToken(); err != nil { // the opening bracket
		return err
	}
	for d.PeekKind() == '{' {
		if err := p.walk(d, depth+1); err != nil {
			return err
		}
		p.shape.Write([]byte{','})
	}
	p.shape.Write([]byte{')'})
	if d.PeekKind() != ']' {
		return errPlan
	}
	_, err := d.ReadToken()
	return err
}
