package share

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// stageRun is a successful run whose execution is stored, so that it can be used to train a stage model.
type stageRun struct {
	ID, Version string
	StartMicros int64
	identity    string
	user        users.User
}

// stageRuns holds the runs of a workload or topic on which a stage model can be trained.
type stageRuns struct {
	// Runs holds the newest runs, at most maxStageJobs of them.
	Runs []stageRun
	// Total counts all runs, including the older ones that Runs omits.
	Total   int
	version uint64
}

// trim keeps the newest maxStageJobs runs, oldest first. A site's users take turns on these places.
func (s *stageRuns) trim() {
	oldestFirst := func(a, b stageRun) int {
		return cmp.Or(cmp.Compare(a.StartMicros, b.StartMicros), cmp.Compare(a.ID, b.ID))
	}
	slices.SortFunc(s.Runs, oldestFirst)
	if len(s.Runs) <= maxStageJobs {
		return
	}
	var turns [][]stageRun
	taken := map[users.User]int{}
	for _, r := range slices.Backward(s.Runs) {
		turn := taken[r.user]
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn], taken[r.user] = append(turns[turn], r), turn+1
	}
	s.Runs = slices.SortedFunc(slices.Values(slices.Concat(turns...)[:maxStageJobs]), oldestFirst)
}

// stageRunsByTopic returns the training runs for each stage model, indexed by the model's topic. It reads
// a workload's runs only if they have changed.
func (p *Publisher) stageRunsByTopic(ctx context.Context, in *input) (map[model.Topic]*stageRuns, error) {
	byTopic, next := map[model.Topic]*stageRuns{}, map[workloadKey]stageRuns{}
	for _, w := range in.workloads {
		key, topic := keyOf(w.Workload), commons.StageTopic(w.Workload.Infrastructure, w.Workload.Framework)
		if !in.policy.sharesStages(key.topic) || !in.policy.sharesStages(topic) {
			continue
		}
		s := p.stages.runs[key]
		if w.Version == 0 || s.version != w.Version {
			var err error
			if s, err = p.readStageRuns(ctx, in, w); err != nil {
				return nil, err
			}
			s.version = w.Version
		}
		if next[key] = s; s.Total == 0 {
			continue
		}
		sum, identity := cmp.Or(byTopic[topic], &stageRuns{}), in.summaries.workloads[key].identity
		byTopic[topic], sum.Total = sum, sum.Total+s.Total
		for _, r := range s.Runs {
			r.identity, r.user = identity, users.Of(w.Workload.Job)
			sum.Runs = append(sum.Runs, r)
		}
	}
	for _, sum := range byTopic {
		sum.trim()
	}
	p.stages.runs = next
	return byTopic, nil
}

func (p *Publisher) readStageRuns(ctx context.Context, in *input, w SourceWorkload) (stageRuns, error) {
	var stored, s stageRuns
	if p.cached(private.CachedStageRuns, w, &stored) {
		return stored, nil
	}
	runs, err := in.source.Runs(ctx, w.Workload)
	if err != nil {
		return s, err
	}
	versions, err := p.Stages.Executions(ctx, &w.Workload)
	if err != nil {
		return s, err
	}
	for _, r := range runs {
		if id := r.ID(); r.Outcome == model.OK && versions[id] != "" {
			s.Runs = append(s.Runs, stageRun{ID: id, Version: versions[id], StartMicros: r.Start.UnixMicro()})
		}
	}
	s.Total = len(s.Runs)
	s.trim()
	return s, p.cache(private.CachedStageRuns, w, s)
}
