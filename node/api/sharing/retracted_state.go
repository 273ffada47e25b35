package sharing

import (
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// retractedState is a set of retractions. It is immutable.
type retractedState struct {
	jobs     map[string]bool
	patterns []exchange.Pattern
}

// topic reports whether nothing of a topic may be published.
func (r *retractedState) topic(t model.Topic) bool {
	return slices.ContainsFunc(r.patterns, func(p exchange.Pattern) bool { return p.Match(t) })
}

// job reports whether nothing of a job may be published. A retraction covers the jobs split from its name.
func (r *retractedState) job(name string) bool {
	name = model.NormalizeName(name)
	return r.jobs[name] || r.jobs[naming.SharedName(name)]
}

// covers reports whether a workload's job is retracted, or its topic if it states one.
func (r *retractedState) covers(w model.Workload) bool {
	return r.job(w.Job) || w.Topic() != (model.Topic{}) && r.topic(w.Topic())
}

// of returns the retractions that cover a job or one of its topics.
func (r *retractedState) of(job string, topics []model.Topic) (out []*karasuv1.Retraction) {
	for _, name := range slices.Compact([]string{job, naming.SharedName(job)}) {
		if r.jobs[name] {
			out = append(out, &karasuv1.Retraction{Job: name})
		}
	}
	for _, p := range r.patterns {
		if slices.ContainsFunc(topics, p.Match) {
			out = append(out, &karasuv1.Retraction{Topic: p.String()})
		}
	}
	return out
}

// with returns the state after the retraction of a job or, if that is "", of a pattern.
func (r *retractedState) with(job string, pattern exchange.Pattern) *retractedState {
	out := &retractedState{maps.Clone(r.jobs), slices.Clone(r.patterns)}
	if job != "" {
		out.jobs[job] = true
	} else {
		out.patterns = append(out.patterns, pattern)
	}
	return out
}

// without returns the state after some retractions are undone.
func (r *retractedState) without(undone ...*karasuv1.Retraction) *retractedState {
	out := &retractedState{maps.Clone(r.jobs), slices.Clone(r.patterns)}
	for _, u := range undone {
		delete(out.jobs, u.GetJob())
		out.patterns = slices.DeleteFunc(out.patterns, func(p exchange.Pattern) bool { return p.String() == u.GetTopic() })
	}
	return out
}
