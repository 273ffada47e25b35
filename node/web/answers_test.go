package web_test

import (
	"fmt"
	"html"
	"math"
	"math/rand/v2"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// text returns what a part of a page says, from one marker in its markup to the next.
func (s session) text(t *testing.T, page, from, to string) string {
	t.Helper()
	_, body := s.fetch(t, page, "")
	_, body, _ = strings.Cut(body, from)
	body, _, _ = strings.Cut(body, to)
	return strings.Join(strings.Fields(html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(body, " "))), " ")
}

// generateHome adds a job from a table, a tuned one, a searched one and one with Slurm's weights, each with its own curve.
func (d *daemon) generateHome(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	curve := func() func(nodes uint32) float64 {
		work, serial := 2000+6000*random.Float64(), 0.02+0.2*random.Float64()
		return func(nodes uint32) float64 { return math.Round(work * (serial + 1/float64(nodes))) }
	}
	table, seconds := scalingJob(fmt.Sprint("table-", seed)), curve()
	for i := range table {
		table[i].RuntimeSeconds = seconds(uint32(table[i].Configuration.ScaleOut))
	}
	tuned, seconds := fmt.Sprint("tuned-", seed), curve()
	d.store(t, slices.Concat(table, daily(tuned, 0, 5, seconds(8))))
	for i := range 4 {
		begin := &karasuv1.BeginRunRequest{RunId: fmt.Sprint(i), Job: tuned, InputBytes: 100e9}
		nodes := call(t, d.tune.BeginRun, begin).GetConfiguration().GetScaleOut()
		call(t, d.tune.FinishRun, &karasuv1.FinishRunRequest{Run: begin, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: seconds(nodes)})
	}
	for _, where := range [][2]string{{"aws-ec2", "m5.xlarge"}, {"campus", "standard"}} {
		job, seconds, sizes := fmt.Sprint(where[0], "-", seed), curve(), []uint32{2, 4, 8, 16}
		call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
			Workload:     &karasuv1.Workload{Job: job, Infrastructure: where[0], Framework: "mpi", Algorithm: "gromacs"},
			MachineTypes: where[1:], ScaleOuts: sizes, TargetSeconds: 1.2 * seconds(sizes[random.IntN(3)]),
		}})
		if where[0] == "campus" {
			rates := map[string]float64{}
			for _, n := range sizes {
				rates[fmt.Sprint(n, "xstandard")] = float64(40*n + 100)
			}
			terms := &karasuv1.TrialTerms{MaxRuns: 9, Parallel: 1, Script: &karasuv1.ScriptRequest{BillingRates: rates}, Billing: &karasuv1.BillingRates{Rates: rates}}
			call(t, client.Service(d.conn, karasuv1connect.NewTrialServiceClient).ReviewTrials, &karasuv1.ReviewTrialsRequest{Job: job, Terms: terms})
		}
		for _, n := range sizes[:3] {
			on := &karasuv1.Configuration{MachineType: where[1], ScaleOut: n}
			call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: on, RuntimeSeconds: seconds(n), Outcome: karasuv1.Outcome_OUTCOME_OK})
		}
		if seed%2 == 0 {
			call(t, d.api.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, AtLimit: true})
		}
	}
}

// The messages that this test asks for are what analyze --json and recommend --json print.
func TestAJobsPageShowsTheAnswersOfAnalyzeAndRecommend(t *testing.T) {
	d := newClusterDaemon(t)
	d.storeSampleLogs(t)
	for seed := range uint64(4) {
		d.generateHome(t, seed)
	}
	user, analyze, seen := login(t, d.Server), client.Service(d.conn, karasuv1connect.NewAnalyzeServiceClient), map[string]bool{}
	for _, listed := range call(t, analyze.AnalyzeFleet, &karasuv1.AnalyzeFleetRequest{}).GetJobs() {
		name := listed.GetJob()
		j := call(t, analyze.AnalyzeJob, &karasuv1.AnalyzeJobRequest{Job: name}).GetJob()
		first := call(t, d.api.Recommend, &karasuv1.RecommendRequest{Settings: &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: name}}}).GetAnswer().GetPrediction()
		shows := func(from, to, machineType string, n uint32, figures proto.Message) {
			size := fmt.Sprint(n, " × ", machineType)
			if shape, isShape := model.ParseExecutorShape(machineType); isShape {
				size = fmt.Sprintf("%s (%d cores, %g GiB)", report.Counted(n, "executor"), shape.Cores, shape.MemoryGiB)
			}
			text := user.text(t, "job?name="+url.QueryEscape(name), from, to)
			if cost := report.DescribeCost(figures); !strings.Contains(text, size) || !strings.Contains(text, cost) {
				t.Errorf("%s lacks %s at %s: %s", name, size, cost, text)
			}
		}
		shows(`class="tiles"`, "</dl>", j.GetMachineType(), j.GetScaleOut(), j)
		if to := j.GetAdvice().GetProposed(); slices.Contains([]string{report.ActionShrink, report.ActionGrow, report.ActionSwitch}, j.GetAdvice().GetAction()) {
			shows(`class="advice"`, `id="recommended"`, to.GetMachineType(), to.GetScaleOut(), to)
			seen["proposal"] = true
		}
		if j.GetFailedRuns() == j.GetRuns() { // nothing is predicted, so both commands give the advice of the analysis
			continue
		}
		shows(`id="recommended"`, "</p>", first.GetConfiguration().GetMachineType(), first.GetConfiguration().GetScaleOut(), first)
		seen[j.GetCostUnit()] = true
		seen["other size"] = seen["other size"] || first.GetConfiguration().GetMachineType() != j.GetMachineType()
	}
	for _, kind := range []string{"proposal", "other size", "billing-hours"} {
		if !seen[kind] {
			t.Errorf("the home has no job with %s", kind)
		}
	}
}

func TestOpeningAJobsPageAsksNoPeer(t *testing.T) {
	d := newDaemon(t, "acme")
	d.stop()
	d.config.Network.Subscribe = []string{"*/*/other"}
	d.start(t)
	d.store(t, scalingJob("orders")[:2]) // too few runs to publish, which would subscribe
	peer := newDaemon(t, "north")
	peer.store(t, scalingJob("theirs"))
	call(t, client.Service(peer.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	must(t, d.Network().Connect(t.Context(), fmt.Sprintf("%s/p2p/%s", peer.Network().Addrs()[0], peer.Network().ID())))
	must(t, d.Sync(t.Context()))
	isSubscribed := func() bool {
		return slices.ContainsFunc(d.Network().PubSub().GetTopics(), func(topic string) bool { return strings.Contains(topic, "/sql") })
	}
	if _, body := login(t, d.Server).fetch(t, "job?name=orders", "", "Karasu-Refresh", "1"); !strings.Contains(body, `id="recommended"`) || isSubscribed() {
		t.Errorf("the page has subscribed to the job's topic, or has no recommendation:\n%s", body)
	}
	call(t, d.api.Recommend, &karasuv1.RecommendRequest{Settings: &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders"}}})
	if !isSubscribed() {
		t.Error("the command has not subscribed either, so this test shows nothing")
	}
}

// storeDoubtfulJob adds a job that ran last on 16 nodes, and is far faster on fewer.
func (d *daemon) storeDoubtfulJob(t *testing.T, job string) {
	runs := daily(job, 0, 4, 0)
	for i := range runs {
		runs[i].Configuration.ScaleOut, runs[i].RuntimeSeconds = 2<<i, []float64{500, 520, 540, 4000}[i]
	}
	d.store(t, runs)
}

func TestAJobInDoubtIsOfferedAConfirmationAndNoOtherSize(t *testing.T) {
	d := newDaemon(t, "acme")
	d.storeDoubtfulJob(t, "weak")
	user := login(t, d.Server)
	otherSize := regexp.MustCompile(`\b[1-9] × |karasu recommend|to save`)
	for _, step := range []struct {
		do, offers string
		isInDoubt  bool
	}{{"doubt", "Confirm the runs", true}, {"confirm", "Withdraw the confirmation", false}, {"confirm", "Withdraw the confirmation", false}, {"doubt", "Confirm the runs", true}} {
		user.fetch(t, "job", "name=weak&do="+step.do, "Origin", user.origin)
		advice, row := user.text(t, "job?name=weak", `class="advice"`, "</section>"), user.text(t, "jobs", "<tbody>", "</tbody>")
		if otherSize.MatchString(advice+row) == step.isInDoubt || !strings.Contains(user.text(t, "job?name=weak", `id="doubts"`, "</section>"), step.offers) {
			t.Errorf("after %s, the page does not offer %q, or says:\n%s\n%s", step.do, step.offers, advice, row)
		}
	}
	if state := d.sharingOf(t, "weak"); state != "unapproved" {
		t.Errorf("after its confirmation, the job is %s", state)
	}
}

func TestTheListNamesFailingJobsAndSortsBySavingAlone(t *testing.T) {
	d, broken := newDaemon(t, "acme"), daily("broken", 0, 10, 600)
	for i := range broken[5:] {
		broken[5+i].Outcome = model.Failed
	}
	d.store(t, append(badlyScaling("wasteful-", "sql"), broken...))
	user := login(t, d.Server)
	if text := user.text(t, "jobs?sort=job&reverse=1", `id="failing"`, "</p>"); !strings.HasSuffix(text, "1 job fails repeatedly: broken") {
		t.Errorf("the warning is %q", text)
	}
	for page, first := range map[string]string{"jobs": "broken", "jobs?sort=saving": "wasteful-", "jobs?sort=saving&reverse=1": "broken"} {
		if rows := user.text(t, page, "<tbody>", "</tbody>"); !strings.HasPrefix(rows, first) {
			t.Errorf("%s does not begin with %s: %s", page, first, rows)
		}
	}
}

func TestProgramsAreFoundWithUnderscores(t *testing.T) {
	if rows := login(t, newMember(t).Server).text(t, "programs?filter=k_means", "<tbody>", "</tbody>"); !strings.HasPrefix(rows, "spark/kmeans") {
		t.Errorf("k_means finds %q", rows)
	}
}
