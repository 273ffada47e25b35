package analyze

import (
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/peers/prediction"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// related fetches other jobs' records for one request, once per topic. It is safe for concurrent use.
type related struct {
	peers   Peers
	killed  map[string][]model.Run
	jobless jobless
	mu      sync.Mutex
	topics  map[model.Topic]relatedTopic
}

type relatedTopic struct {
	supports []search.Support
	// revision changes with the records; 0 is none.
	revision uint64
}

func (s *Service) related(unfinished []*unfinishedRun) *related {
	return &related{peers: s.peers, killed: jobs.Killed(unfinished), jobless: jobs.Jobless(unfinished), topics: map[model.Topic]relatedTopic{}}
}

func (r *related) topic(ctx context.Context, topic model.Topic) (t relatedTopic, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t, known := r.topics[topic]; known || r.peers == nil {
		return t, nil
	}
	if a, ok := r.peers.(*advisor.Advisor); ok {
		t.supports, err = a.Related(ctx, topic.Workload())
		for _, s := range t.supports {
			if s.Runtime != nil { // its pseudonym is the record's ID
				t.revision += uint64(crc32.ChecksumIEEE([]byte(s.Summary.Pseudonym)))
			}
			for _, p := range s.Summary.Points {
				t.revision += uint64(crc32.ChecksumIEEE(fmt.Append(nil, s.Author, s.Summary.InputBytes(), p.Configuration, p.LogRuntime, p.OK, p.Failed)))
			}
		}
	} else {
		var revisions map[model.Topic]uint64
		revisions, err = r.peers.PeerRevisions()
		t.revision = revisions[topic]
	}
	if err == nil {
		r.topics[topic] = t
	}
	return t, err
}

// supports returns the jobs related to a workload. Any [Peers] other than the advisor provide a
// scaling curve, which stands for one job of each organisation.
func (r *related) supports(ctx context.Context, w model.Workload, h history.History, machine func(string) cluster.Machine) ([]search.Support, error) {
	t, err := r.topic(ctx, w.Topic())
	if err != nil || t.supports != nil || t.revision == 0 {
		return t.supports, err
	}
	sizes := h.Sizes(w.InputBytes)
	estimates, weights, err := r.peers.PeerScaling(ctx, w, sizes)
	var curve model.Summary
	for i, e := range estimates {
		curve.Points = append(curve.Points, model.Point{Configuration: sizes[i], Resources: machine(sizes[i].MachineType).Resources, OK: 1, LogRuntime: math.Log(e.Seconds)})
	}
	for name := range weights {
		t.supports = append(t.supports, search.Support{Organisation: name, Author: name, Summary: curve})
	}
	return t.supports, err
}

// revision returns that of the records which an analysis depends on. If they cannot be read, it is
// one that no analysis has, so that the error surfaces when the job is analyzed.
func (r *related) revision(ctx context.Context, j *karasuv1.JobAnalysis) uint64 {
	t, err := r.topic(ctx, model.Topic{Infrastructure: j.GetInfrastructure(), Framework: j.GetFramework(), Algorithm: j.GetAlgorithm()})
	if err != nil {
		return math.MaxUint64
	}
	return t.revision
}

// generalModel identifies the state of the runtime model of a program's jobs.
type generalModel struct {
	scope    prediction.Scope
	revision uint64
}

// general returns the present state of a model. The peers must be the advisor.
func (r *related) general(ctx context.Context, of prediction.Scope) (*generalModel, error) {
	revision, err := r.peers.(*advisor.Advisor).ModelRevision(ctx, of)
	return &generalModel{of, revision}, err
}

// isCurrent reports whether a model, which may be nil, is unchanged. An error surfaces when its job is analyzed again.
func (r *related) isCurrent(ctx context.Context, used *generalModel) bool {
	if used == nil {
		return true
	}
	now, err := r.general(ctx, used.scope)
	return err == nil && *now == *used
}
