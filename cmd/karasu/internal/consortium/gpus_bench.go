package consortium

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// The methods that are Karasu itself, without and with the other owners' records.
const (
	karasuAlone  = "karasu alone"
	karasuJoined = "karasu joined"
)

// GPUChoice leaves out each owner of a table in turn, and asks a real node which GPU and how many suit its jobs.
// docs/benchmarks/gpus.md describes the protocol.
type GPUChoice struct {
	Table  *GPUTable
	Rounds int
	Seed   uint64
	// ProductionRuns is the number of runs for which the searches plan; 0 is their default.
	ProductionRuns uint32
	// Progress may be nil.
	Progress func(done, total int)
}

// Run returns the losses of Karasu and of its rivals. It removes the temporary homes that it creates.
func (b GPUChoice) Run(ctx context.Context) (_ *GPUResult, err error) {
	dir, err := os.MkdirTemp("", "karasu-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	owners, nodes := b.Table.owners(), 0
	withNode := func(owner string, prices map[string]float64, use func(*daemon) error) error {
		nodeDir := filepath.Join(dir, fmt.Sprint(nodes))
		if err := writeCatalog(nodeDir, b.Table.catalogOf(owner, prices)); err != nil {
			return err
		}
		if err := withDaemon(ctx, filepath.Join(nodeDir, fmt.Sprint("owner", nodes)), use); err != nil {
			return fmt.Errorf("%s: %w", owner, err)
		}
		if nodes++; b.Progress != nil {
			b.Progress(nodes, (b.Rounds+1)*len(owners))
		}
		return os.RemoveAll(nodeDir)
	}
	records := make([][][]byte, len(owners))
	for i, owner := range owners {
		err := withNode(owner, nil, func(d *daemon) (err error) {
			records[i], err = b.publish(ctx, d, owner)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	var scores gpuScores
	for round := range b.Rounds {
		prices := b.Table.pricesIn(b.Seed, round)
		for i, owner := range owners {
			err := withNode(owner, prices, func(d *daemon) error {
				if err := d.importEnvelopes(ctx, slices.Concat(slices.Concat(records[:i], records[i+1:])...)); err != nil {
					return err
				}
				return b.askOwner(ctx, d, owner, prices, round, &scores)
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return scores.result(), nil
}

// publish returns the records that an owner publishes with default settings.
func (b GPUChoice) publish(ctx context.Context, d *daemon, owner string) ([][]byte, error) {
	var runs []model.Run
	for _, j := range b.Table.jobsWhere(func(j *gpuJob) bool { return j.owner == owner }) {
		for _, s := range j.sizes() {
			r := model.Run{Workload: b.Table.workload(j), Configuration: b.Table.configuration(j, s), Outcome: model.OK, RuntimeSeconds: j.seconds[s]}
			if r.Start = time.Now().Add(-time.Duration(len(runs)+1) * time.Hour); r.RuntimeSeconds == 0 {
				r.Outcome, r.RuntimeSeconds = model.Failed, failedSeconds
			}
			runs = append(runs, r)
		}
	}
	if err := d.importRuns(ctx, runs); err != nil {
		return nil, err
	}
	return d.export(ctx)
}

// askOwner scores every method on one round of an owner's jobs.
func (b GPUChoice) askOwner(ctx context.Context, d *daemon, owner string, prices map[string]float64, round int, scores *gpuScores) error {
	for _, j := range b.Table.jobsWhere(func(j *gpuJob) bool { return j.owner == owner }) {
		for _, q := range b.Table.draw(j, prices, b.Seed, round) {
			for _, method := range []string{karasuAlone, karasuJoined} {
				s := &gpuSearch{gpuQuestion: &q, table: b.Table, daemon: d, method: method, productionRuns: b.ProductionRuns, scores: scores}
				if err := s.follow(ctx); err != nil {
					return fmt.Errorf("%s, %s: %w", j.name, method, err)
				}
				scores.add(method, &q, s.answer)
			}
			for _, rival := range b.Table.rivalsOn(&q) {
				scores.add(rival.method, &q, rival.answer)
			}
		}
	}
	return nil
}

// gpuSearch asks a node for a first size, and then runs the trials that it suggests.
type gpuSearch struct {
	*gpuQuestion
	table  *GPUTable
	daemon *daemon
	method string
	scores *gpuScores
	answer gpuAnswer
	// productionRuns is as in [GPUChoice].
	productionRuns uint32
}

func (s *gpuSearch) follow(ctx context.Context) (err error) {
	w := s.table.workload(s.gpuJob)
	settings := &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), TargetSeconds: s.deadline, Solo: s.method == karasuAlone, ProductionRuns: s.productionRuns}
	for _, size := range s.offered {
		settings.Configurations = append(settings.Configurations, wire.FromConfiguration(s.table.configuration(s.gpuJob, size)))
	}
	first, err := s.daemon.recommend(ctx, settings)
	if err != nil {
		return err
	}
	s.answer.first = s.sizeOf(first)
	started, err := s.daemon.api().StartSearch(ctx, connect.NewRequest(&karasuv1.StartSearchRequest{Settings: settings}))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, forget(ctx, s.daemon.api(), w.Job)) }()
	state := started.Msg.GetState()
	for !state.GetNext().GetStop() && len(s.answer.trials) < maxGPUTrials {
		if state, err = s.try(ctx, state.GetNext().GetPrediction().GetConfiguration()); err != nil {
			return err
		}
		if len(s.answer.trials) == 1 {
			if err := s.scoreForecasts(ctx, afterOneTrial); err != nil {
				return err
			}
		}
	}
	if hasResult := state.GetIncumbent() != nil; hasResult {
		named, err := s.daemon.recommend(ctx, settings)
		if err != nil {
			return err
		}
		s.answer.result = s.sizeOf(named)
	}
	return s.scoreForecasts(ctx, afterSearch)
}

// sizeOf returns the offered size with a configuration, or zero.
func (s *gpuSearch) sizeOf(c model.Configuration) gpuSize {
	for _, size := range s.offered {
		if s.table.configuration(s.gpuJob, size) == c {
			return size
		}
	}
	return gpuSize{}
}

// try runs and reports one trial. Every failure in the table is a lack of memory.
func (s *gpuSearch) try(ctx context.Context, suggested *karasuv1.Configuration) (*karasuv1.SearchState, error) {
	c, err := wire.ToConfiguration(suggested)
	if err != nil {
		return nil, err
	}
	size := s.sizeOf(c)
	request := &karasuv1.ReportRunRequest{
		Job: s.table.workload(s.gpuJob).Job, Configuration: suggested, Repeat: slices.Contains(s.answer.trials, size),
		Outcome: karasuv1.Outcome_OUTCOME_OK, RuntimeSeconds: s.run(size, s.answer.trials),
	}
	if request.GetRuntimeSeconds() == 0 {
		request.Outcome, request.LackedMemory = karasuv1.Outcome_OUTCOME_FAILED, true
	}
	s.answer.trials = append(s.answer.trials, size)
	response, err := s.daemon.api().ReportRun(ctx, connect.NewRequest(request))
	if err != nil {
		return nil, err
	}
	return response.Msg.GetState(), nil
}

// scoreForecasts rates what predict states about the untried sizes that complete, in a search without a deadline.
func (s *gpuSearch) scoreForecasts(ctx context.Context, when string) error {
	hasCompleted := slices.ContainsFunc(s.answer.trials, func(size gpuSize) bool { return s.seconds[size] > 0 })
	if s.deadline > 0 || !hasCompleted {
		return nil
	}
	request := &karasuv1.SweepRequest{Target: &karasuv1.PredictionTarget{Job: s.table.workload(s.gpuJob).Job, Solo: s.method == karasuAlone}}
	for _, size := range s.offered {
		request.MachineTypes = append(request.MachineTypes, s.table.configuration(s.gpuJob, size).MachineType)
		request.Nodes = append(request.Nodes, uint32(size.count))
	}
	request.MachineTypes, request.Nodes = slices.Compact(request.GetMachineTypes()), slices.Compact(slices.Sorted(slices.Values(request.GetNodes())))
	response, err := s.daemon.api().Sweep(ctx, connect.NewRequest(request))
	if err != nil {
		return err
	}
	for _, p := range response.Msg.GetPredictions() {
		size := s.sizeOf(model.Configuration{MachineType: p.GetMachineType(), ScaleOut: int(p.GetNodes())})
		if seconds := s.seconds[size]; seconds > 0 && !slices.Contains(s.answer.trials, size) {
			s.scores.forecasts = append(s.scores.forecasts, gpuForecast{
				method: s.method, when: when, group: s.group(), logError: math.Abs(math.Log(p.GetRuntimeSeconds() / seconds)),
				held: chanceWithin(p.GetRuntimeLowSeconds(), p.GetRuntimeHighSeconds(), seconds),
			})
		}
	}
	return nil
}
