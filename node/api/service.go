package api

import (
	"cmp"
	"context"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/training/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// MaxRequestBytes bounds one request: 2,000 runs with long names fit.
const MaxRequestBytes = 8 << 20

// handlerOptions tell an observer of all requests; nil tells nobody.
func handlerOptions(tell Observer) []connect.HandlerOption {
	interceptors := []connect.Interceptor{connect.UnaryInterceptorFunc(mapErrors)}
	if tell != nil {
		interceptors = append([]connect.Interceptor{observe(tell)}, interceptors...)
	}
	return []connect.HandlerOption{
		connect.WithReadMaxBytes(MaxRequestBytes),
		connect.WithCodec(boundedProto{}), connect.WithCodec(strictJSON{jsonName}), connect.WithCodec(strictJSON{jsonCharsetName}),
		connect.WithInterceptors(interceptors...),
	}
}

// Daemon is what the service asks of the node as a whole.
type Daemon interface {
	Status(ctx context.Context) (*karasuv1.StatusResponse, error)
	Diagnose(ctx context.Context) ([]*karasuv1.Check, error)
	// Backup calls send with the parts of a file, in order, and last with its checksum.
	Backup(ctx context.Context, send func(*karasuv1.BackupResponse) error) error
}

// Runs is what the service asks of the stored runs.
type Runs interface {
	List(ctx context.Context, req *karasuv1.ListRunsRequest) (*karasuv1.ListRunsResponse, error)
	// Get takes an ID or its first digits.
	Get(ctx context.Context, id string) (model.Run, error)
	// Delete deletes runs by ID, or all of a job.
	Delete(ctx context.Context, ids []string, job string) (runs, searches int, err error)
	Workloads(ctx context.Context) ([]*karasuv1.WorkloadRuns, error)
}

// Service implements the KarasuService of the schema.
type Service struct {
	Daemon      Daemon
	Importer    Importer
	Runs        Runs
	Publication Publication
	Circle      Circle
	Peers       Peers
	// Topics lists those of which records are held, and with all also those that others announce.
	Topics      func(ctx context.Context, all bool) ([]*karasuv1.Topic, error)
	Advisor     *advisor.Advisor
	Checkpoints Checkpoints
	Elastic     *elastic.Service
	Sharing     Sharing
	Tuning      *tuning.Service
	// Analyses tells whether the job of a recommendation has stopped running.
	Analyses *analyze.Service
	// FirstExchangeUnfinished reports whether the home has joined a network, but has not yet received all of its records.
	FirstExchangeUnfinished func() bool
}

// reply wraps a message, or passes the error on.
func reply[T any](msg *T, err error) (*connect.Response[T], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(msg), nil
}

// Status implements the service.
func (s *Service) Status(ctx context.Context, _ *connect.Request[karasuv1.StatusRequest]) (*connect.Response[karasuv1.StatusResponse], error) {
	status, err := s.Daemon.Status(ctx)
	if who, ok := ctx.Value(callerKey{}).(caller); ok && status != nil {
		if !mayListRuns(ctx) { // such a token learns no job's name
			status.RetractedAgainJobs, status.RetractedAgainTopics = nil, nil
		}
		status.Token = who.name
		for _, scope := range who.scopes {
			status.Scopes = append(status.Scopes, string(scope))
		}
	}
	return reply(status, err)
}

// ListRuns implements the service.
func (s *Service) ListRuns(ctx context.Context, req *connect.Request[karasuv1.ListRunsRequest]) (*connect.Response[karasuv1.ListRunsResponse], error) {
	if req.Msg.GetId() != "" {
		run, err := s.Runs.Get(ctx, req.Msg.GetId())
		return reply(&karasuv1.ListRunsResponse{Runs: []*karasuv1.Run{wire.FromRun(run)}, Total: 1}, err)
	}
	return reply(s.Runs.List(ctx, req.Msg))
}

// DeleteRuns implements the service.
func (s *Service) DeleteRuns(ctx context.Context, req *connect.Request[karasuv1.DeleteRunsRequest]) (*connect.Response[karasuv1.DeleteRunsResponse], error) {
	runs, searches, err := s.Runs.Delete(ctx, req.Msg.GetIds(), req.Msg.GetJob())
	return reply(&karasuv1.DeleteRunsResponse{Deleted: uint32(runs), Searches: uint32(searches)}, err)
}

// StartSearch implements the service.
func (s *Service) StartSearch(ctx context.Context, req *connect.Request[karasuv1.StartSearchRequest]) (*connect.Response[karasuv1.StartSearchResponse], error) {
	state, err := s.Advisor.StartSearch(ctx, req.Msg)
	return reply(&karasuv1.StartSearchResponse{State: state}, cmp.Or(err, s.addDoubts(ctx, state)))
}

// NextConfiguration implements the service.
func (s *Service) NextConfiguration(ctx context.Context, req *connect.Request[karasuv1.NextConfigurationRequest]) (*connect.Response[karasuv1.NextConfigurationResponse], error) {
	next, err := s.Advisor.Suggest(ctx, req.Msg)
	if err == nil && req.Msg.GetAtLimit() {
		s.Sharing.PublishSoon(model.NormalizeName(req.Msg.GetJob()))
	}
	return reply(&karasuv1.NextConfigurationResponse{Suggestion: next}, err)
}

// ReportRun implements the service.
func (s *Service) ReportRun(ctx context.Context, req *connect.Request[karasuv1.ReportRunRequest]) (*connect.Response[karasuv1.ReportRunResponse], error) {
	// What cannot be expected cannot be reported either, which Report says best.
	expected, _ := s.Advisor.Expect(ctx, req.Msg.GetJob(), req.Msg.GetConfiguration())
	state, err := s.Advisor.Report(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	state = redactSearch(ctx, state, req.Msg.GetAbandon())
	err = s.addDoubts(ctx, state)
	if wasLast := state.GetNext().GetStop() && len(state.GetClaims()) == 0; wasLast {
		s.Sharing.PublishSoon(state.GetSettings().GetWorkload().GetJob())
	}
	return reply(&karasuv1.ReportRunResponse{State: state, Expected: expected}, err)
}

// UndoReport implements the service.
func (s *Service) UndoReport(ctx context.Context, req *connect.Request[karasuv1.UndoReportRequest]) (*connect.Response[karasuv1.UndoReportResponse], error) {
	state, run, err := s.Advisor.Undo(ctx, req.Msg.GetJob())
	return reply(&karasuv1.UndoReportResponse{State: state, Run: wire.FromRun(run)}, cmp.Or(err, s.addDoubts(ctx, state)))
}

// DeleteSearch implements the service.
func (s *Service) DeleteSearch(ctx context.Context, req *connect.Request[karasuv1.DeleteSearchRequest]) (*connect.Response[karasuv1.DeleteSearchResponse], error) {
	return reply(&karasuv1.DeleteSearchResponse{}, s.Advisor.Delete(ctx, req.Msg.GetJob()))
}

// PreviewShare implements the service.
func (s *Service) PreviewShare(ctx context.Context, req *connect.Request[karasuv1.PreviewShareRequest]) (*connect.Response[karasuv1.PreviewShareResponse], error) {
	return reply(s.Publication.Preview(ctx, share.Trial{
		Mode: share.Mode(req.Msg.GetPolicy()), Runtimes: req.Msg.GetRuntimeModels(), Stages: req.Msg.GetStageModels(), Throughput: req.Msg.GetThroughput(),
		Bellamy: req.Msg.GetBellamyWeights(), TrainingSpeeds: req.Msg.GetTrainingSpeeds(), Accelerators: req.Msg.GetAccelerators(), Epsilon: req.Msg.GetEpsilon(),
		AllMethods: req.Msg.GetAllMethods(), Lasting: req.Msg.GetLasting(), ModelSpreads: req.Msg.GetModelSpreads(), GPUModels: req.Msg.GetGpuModels(),
	}))
}
