package share

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stage"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// MinimumQueries is the number of distinct queries needed to train a stage model. A program that uses
	// no SQL counts as one query. The minimum is five because the model's error is measured by five-fold
	// cross-validation, and each fold needs a query of its own.
	MinimumQueries = 5
	// maxStageJobs is the maximum number of executions that are read to train one model. The newest
	// executions are preferred. Training uses at most [stage.MaxStages] stages in total.
	maxStageJobs = 2000
)

// StageSource reads the executions that runs were derived from.
type StageSource interface {
	// Executions maps the ID of each of a workload's runs to a version that changes whenever its
	// execution does.
	Executions(ctx context.Context, w *model.Workload) (map[string]string, error)
	// StageJob returns the stages of a run's execution. If the execution has no stages, the error wraps
	// [stage.ErrInput].
	StageJob(ctx context.Context, runID string) (stage.Job, error)
}

// stageTrainer trains one stage model for each combination of infrastructure and framework. It caches each
// model until the training data changes.
//
// Models are not trained per algorithm, because predicting unseen queries requires many training queries.
// A model of a single algorithm would be inaccurate, and would reveal too much about that algorithm.
type stageTrainer struct {
	made map[model.Topic]stageTrained
	runs map[workloadKey]stageRuns
}

type stageTrained struct {
	// inputHash is a hash of the runs and policy settings from which this result was computed.
	inputHash [sha256.Size]byte
	// reason, if set, explains why the model is withheld.
	reason string
	draft  Draft
	err    error
}

// stageModels produces one stage model per infrastructure and framework.
func (p *Publisher) stageModels(ctx context.Context, in *input) ([]Draft, []Withheld, error) {
	t, policy, source := &p.stages, in.policy, p.Stages
	if source == nil {
		return nil, nil, nil
	}
	byTopic, err := p.stageRunsByTopic(ctx, in)
	if err != nil {
		return nil, nil, err
	}
	if t.made == nil {
		t.made = make(map[model.Topic]stageTrained)
	}
	maps.DeleteFunc(t.made, func(topic model.Topic, _ stageTrained) bool { return byTopic[topic] == nil })
	var drafts []Draft
	var withheld []Withheld
	for _, topic := range slices.SortedFunc(maps.Keys(byTopic), compareTopics) {
		m, err := t.train(ctx, topic, byTopic[topic].Runs, policy, source)
		switch {
		case err != nil:
			return nil, nil, err
		case m.err != nil:
			withheld = append(withheld, unfit(topicWorkload(topic), fmt.Errorf("its stage model cannot be fitted: %w", m.err)))
		case m.reason != "":
			withheld = append(withheld, Withheld{Workload: topicWorkload(topic), Reason: "stage model: " + m.reason})
		default:
			m.draft.basis = byTopic[topic].Total
			drafts = append(drafts, m.draft)
		}
	}
	return drafts, withheld, nil
}

// train fits a topic's stage model to the given runs. It returns the cached result if the runs and the
// policy's settings have not changed.
func (t *stageTrainer) train(ctx context.Context, topic model.Topic, runs []stageRun, policy Policy, source StageSource) (stageTrained, error) {
	h := sha256.New()
	h.Write(fmt.Appendf(nil, "%d %g\n", policy.MinimumRuns, policy.Epsilon))
	for _, r := range runs {
		h.Write(fmt.Appendf(nil, "%s %q %q\n", r.ID, r.identity, r.Version))
	}
	inputHash := [sha256.Size]byte(h.Sum(nil))
	if m, ok := t.made[topic]; ok && m.inputHash == inputHash {
		return m, nil
	}
	m := stageTrained{inputHash: inputHash}
	if policy.Epsilon > 0 {
		m.reason = "its leaf values would be published without the noise that share.epsilon requires"
	} else {
		jobs, numDropped, err := stageJobs(ctx, runs, policy.MinimumRuns, source)
		if err != nil {
			return m, err
		}
		if n := queries(jobs); n < MinimumQueries {
			m.reason = fmt.Sprintf("%d applications of %d queries with stages, excluding %d of workloads with fewer than %d; the minimum is %d queries",
				len(jobs), n, numDropped, policy.MinimumRuns, MinimumQueries)
		} else if m.draft, err = trainStages(ctx, topic, jobs); errors.Is(err, stage.ErrNoHistory) {
			m.reason = err.Error()
		} else {
			m.err = err
		}
	}
	if err := ctx.Err(); err != nil {
		return m, err
	}
	t.made[topic] = m
	return m, nil
}

// stageJobs returns the training data for a stage model, with stage names removed. The given runs must be
// sorted oldest first.
//
// A workload is included only if it has at least minRuns runs with stages. numDropped counts the runs that
// were dropped because their workload has too few.
func stageJobs(ctx context.Context, runs []stageRun, minRuns int, source StageSource) (jobs []stage.Job, numDropped int, err error) {
	type one struct {
		job      stage.Job
		identity string
	}
	var read []one
	counts := make(map[string]int)
	stages := 0
	for _, r := range slices.Backward(runs) {
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		j, err := source.StageJob(ctx, r.ID)
		if errors.Is(err, stage.ErrInput) {
			continue // the execution has no stages
		}
		if err != nil {
			return nil, 0, err
		}
		if len(j.Graph.Stages) > stage.MaxStages {
			continue // a streaming job that ran for weeks would dominate the model
		}
		if stages += len(j.Graph.Stages); stages > stage.MaxStages {
			break
		}
		for i := range j.Graph.Stages {
			j.Graph.Stages[i].Name, j.Graph.Stages[i].Details = "", ""
		}
		quantiseJob(&j)
		read = append(read, one{j, r.identity})
		counts[r.identity]++
	}
	for _, o := range slices.Backward(read) {
		if counts[o.identity] < minRuns {
			numDropped++
			continue
		}
		jobs = append(jobs, o.job)
	}
	stage.FillSlots(jobs)
	return jobs, numDropped, nil
}

// queries returns the number of distinct queries that the given jobs ran.
func queries(jobs []stage.Job) int {
	groups := make(map[string]bool)
	for _, j := range jobs {
		groups[j.Group] = true
	}
	return len(groups)
}

// trainStages fits a model and verifies that peers can load it.
func trainStages(ctx context.Context, topic model.Topic, jobs []stage.Job) (Draft, error) {
	general, err := stage.Fit(ctx, jobs, stage.Options{})
	if err != nil {
		return Draft{}, err
	}
	weights, err := general.Weights()
	if err != nil {
		return Draft{}, err
	}
	m, err := commons.EncodeStageModel(weights)
	if err != nil {
		return Draft{}, fmt.Errorf("peers would reject it: %w", err)
	}
	quantiseStageModel(m)
	d := Draft{
		Topic: topic, Kind: karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL,
		Key: commons.StageKey(weights.Family), Stage: m,
	}
	if err := d.encode(m); err != nil {
		return Draft{}, err
	}
	if len(d.Body) > maxBody {
		return Draft{}, errors.New("it exceeds the record size limit")
	}
	return d, nil
}
