package node_test

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"time"

	connectrpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	rpc "github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/wire"
)

// site is a daemon with its API.
type site struct {
	testing.TB
	*node.App
	home   config.Home
	config config.Config
	conn   *client.Conn
	stop   func()
	tokens map[string]string
}

func startSite(t testing.TB, changes ...func(*config.Config)) *site {
	t.Helper()
	s := &site{TB: t, home: oneFolder(t.TempDir()), config: config.Default("uni"), tokens: map[string]string{}}
	s.check(s.home.Init("uni", config.InitOptions{}))
	s.config.API.TCP = "127.0.0.1:0" // the first user would otherwise open a fixed port
	for _, change := range changes {
		change(&s.config)
	}
	s.start()
	return s
}

func (s *site) start() {
	s.Helper()
	loopback := p2p.Loopback()
	app, err := node.New(s.Context(), s.home, s.config, node.Options{Network: &loopback})
	s.check(err)
	s.App, s.conn = app, client.Unix(s.home.Socket(), client.Options{})
	s.stop = sync.OnceFunc(func() { s.check(app.Stop(context.Background())) })
	s.Cleanup(s.stop)
	s.check(app.Start(s.Context()))
}

func (s *site) restart() {
	s.stop()
	s.start()
}

func (s *site) export() {
	ask(s.operator(), rpc.NewCommonsServiceClient, rpc.CommonsServiceClient.ExportRecords, &karasuv1.ExportRecordsRequest{})
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// caller makes requests to a site, as a user or as its operator.
type caller struct {
	*site
	ctx context.Context
}

func (s *site) operator() caller { return caller{s, s.Context()} }

func (s *site) user(name string) caller {
	s.Helper()
	if s.tokens[name] == "" {
		request := &karasuv1.CreateTokenRequest{Name: name, Scopes: []string{"user"}}
		s.tokens[name] = ask(s.operator(), rpc.NewTokenServiceClient, rpc.TokenServiceClient.CreateToken, request).GetSecret()
	}
	return caller{s, users.OnBehalfOf(s.Context(), s.tokens[name])}
}

// ask calls a method of a service, which must succeed.
func ask[S, Q, R any](c caller, service client.Constructor[S], method func(S, context.Context, *connectrpc.Request[Q]) (*connectrpc.Response[R], error), request *Q) *R {
	c.Helper()
	res, err := method(client.Service(c.conn, service), c.ctx, connectrpc.NewRequest(request))
	c.check(err)
	return res.Msg
}

// scaling is the runtime in seconds on a number of nodes.
type scaling func(nodes float64) float64

func scalesWell(n float64) float64   { return 3000/n + 20 }
func scalesPoorly(n float64) float64 { return 1500/n + 1500 }
func slowsDown(n float64) float64    { return 100 * math.Pow(n, 1.5) }
func isFlat(n float64) float64       { return 600 + n }

func (s scaling) times(factor float64) scaling {
	return func(n float64) float64 { return factor * s(n) }
}

var fiveSizes, sixSizes = []int{1, 2, 4, 8, 16}, []int{1, 2, 4, 8, 16, 32}

func simulation(job, algorithm string) model.Workload {
	return model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: algorithm, Job: job, InputBytes: 1e9}
}

// curve returns one run on each size, a day apart.
func curve(w model.Workload, seconds scaling, sizes []int) (runs []model.Run) {
	for day, n := range sizes {
		runs = append(runs, model.Run{
			Workload: w, Configuration: model.Configuration{MachineType: "c5.xlarge", ScaleOut: n},
			RuntimeSeconds: seconds(float64(n)), Outcome: model.OK, Start: time.Date(2026, 3, 1+day, 0, 0, 0, 0, time.UTC),
		})
	}
	return runs
}

// curves returns a number of similar GROMACS jobs, named j0, j1 and so on.
func curves(jobs int, seconds scaling, sizes []int) (runs []model.Run) {
	for j := range jobs {
		runs = append(runs, curve(simulation(fmt.Sprint("j", j), "gromacs"), seconds.times(1+float64(j)/50), sizes)...)
	}
	return runs
}

func wireRuns(runs []model.Run) (out []*karasuv1.Run) {
	for _, r := range runs {
		out = append(out, wire.FromRun(r))
	}
	return out
}

func (c caller) imports(runs []model.Run) {
	c.Helper()
	ask(c, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.ImportRuns, &karasuv1.ImportRunsRequest{Runs: wireRuns(runs)})
}

func (c caller) replaces(old, runs []model.Run) {
	c.Helper()
	r := &karasuv1.Replacement{Runs: wireRuns(runs)}
	for i := range old {
		r.Ids = append(r.Ids, old[i].ID())
	}
	ask(c, rpc.NewCorrectionServiceClient, rpc.CorrectionServiceClient.ReplaceRuns, &karasuv1.ReplaceRunsRequest{Replacements: []*karasuv1.Replacement{r}})
}

func (c caller) deletes(job string) {
	c.Helper()
	ask(c, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.DeleteRuns, &karasuv1.DeleteRunsRequest{Job: job})
}

func studyOf(w model.Workload) *karasuv1.SearchSettings {
	return &karasuv1.SearchSettings{Workload: wire.FromWorkload(w), MachineTypes: []string{"c5.xlarge"}, ScaleOuts: []uint32{1, 2, 4, 8, 16}, MinEfficiency: 0.7}
}

func (c caller) recommend(settings *karasuv1.SearchSettings) *karasuv1.RecommendResponse {
	c.Helper()
	return ask(c, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.Recommend, &karasuv1.RecommendRequest{Settings: settings})
}

// isAdvised checks the largest efficient size of a new GROMACS job.
func (c caller) isAdvised(want uint32, when string) {
	c.Helper()
	if got := c.recommend(studyOf(simulation("", "gromacs"))).GetScaling().GetChosenNodes(); got != want {
		c.Errorf("%s, the advice is %d nodes, want %d", when, got, want)
	}
}

func (c caller) publishes(job string) *karasuv1.PublishJobResponse {
	c.Helper()
	return ask(c, rpc.NewReviewServiceClient, rpc.ReviewServiceClient.PublishJob, &karasuv1.PublishJobRequest{Job: job})
}

func (s *site) approve(job string) {
	s.Helper()
	ask(s.operator(), rpc.NewApprovalServiceClient, rpc.ApprovalServiceClient.ApproveJobs, &karasuv1.ApproveJobsRequest{Jobs: []string{job}})
}

func (s *site) retract(job string) {
	s.Helper()
	_, err := s.Publication().Retract(s.Context(), &karasuv1.RetractShareRequest{Job: job})
	s.check(err)
}

func (s *site) ignore(user string, undo bool) {
	s.Helper()
	ask(s.operator(), rpc.NewEvidenceServiceClient, rpc.EvidenceServiceClient.Ignore, &karasuv1.IgnoreRequest{User: user, Undo: undo})
}

func (s *site) flush() {
	s.Helper()
	ask(s.operator(), rpc.NewPublicationServiceClient, rpc.PublicationServiceClient.PublishPending, &karasuv1.PublishPendingRequest{})
}

// speedUps publishes what is pending, and returns for each summary the speed-up from its smallest size to its largest.
func (s *site) speedUps() (out []float64) {
	s.Helper()
	s.flush()
	records, err := s.Commons().All(shared)
	s.check(err)
	for _, r := range records {
		if r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			summary, err := commons.DecodeSummary(r)
			s.check(err)
			out = append(out, math.Exp(summary.Points[0].LogRuntime-summary.Points[len(summary.Points)-1].LogRuntime))
		}
	}
	return out
}

// storeStudies has each of some new users make a study of three trials, and publish it as karasu search run does.
func (s *site) storeStudies(users int) {
	for i := range users {
		u, w := s.user(fmt.Sprint("user", i)), simulation("md", "gromacs")
		seconds := func(n float64) float64 { return (scalesWell(n) + float64(i%50)) * float64(1+i%7) }
		ask(u, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.StartSearch, &karasuv1.StartSearchRequest{Settings: studyOf(w)})
		for _, r := range curve(w, seconds, []int{1, 4, 16}) {
			ask(u, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.ReportRun, &karasuv1.ReportRunRequest{
				Job: w.Job, Configuration: wire.FromConfiguration(r.Configuration), RuntimeSeconds: r.RuntimeSeconds, Outcome: karasuv1.Outcome_OUTCOME_OK,
			})
		}
		if got := u.publishes(w.Job); got.GetState() != "published" {
			s.Fatalf("study %d is %v", i, got)
		}
	}
}
