package jobs

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Remember keeps a copy of a job's tuning state without its history, for lists of all jobs.
func (l *Loader) Remember(t *karasuv1.StoredTuning) {
	history := t.GetStatus().GetHistory()
	t.Status.History = nil
	summary := proto.CloneOf(t)
	t.Status.History = history
	l.mu.Lock()
	defer l.mu.Unlock()
	l.summaries[t.GetStatus().GetJob()] = summary
}

// Forget reverses [Loader.Remember].
func (l *Loader) Forget(job string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.summaries, job)
}

// Summary returns nil if the job is not tuned, and a new pointer after every change. The message
// must not be modified.
func (l *Loader) Summary(job string) *karasuv1.StoredTuning {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.summaries[job]
}

// Statuses returns all tuned jobs by name, without history. They must not be modified.
func (l *Loader) Statuses() (out []*karasuv1.TuningStatus) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(l.summaries)) {
		out = append(out, l.summaries[name].GetStatus())
	}
	return out
}
