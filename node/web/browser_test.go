package web_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// TestBrowser walks every page and action by keyboard, at a width of 390 px.
func TestBrowser(t *testing.T) {
	b, d := startBrowser(t), newDaemon(t, markupOrg)
	b.run("login", d.testLogin, 401)
	b.run("empty", testEmptyAndStopped, 502, 503)

	d.storeSampleLogs(t)
	d.store(t, slices.Concat(daily(markupJob, 0, 20, 900), daily(markupJob, 20, 7, 1800)))
	peer := d.addPeer(t)
	b.run("job", d.testJob)
	b.run("peers", func(t *testing.T, b *browser) { d.testPeers(t, b, peer) })
	b.run("topic", func(t *testing.T, b *browser) { d.testTopic(t, b, peer) })
	b.run("audit", d.testAudit)
	b.run("tuning", d.testTuning)
	b.run("training", d.testTraining)
	b.run("sharing", d.testSharing)
	b.run("report", d.testReport)
	b.run("list", d.testList)
	b.run("search", d.testSearch)
}

// addPeer connects an organisation whose jobs scale badly and run faster on m6i.
func (d *daemon) addPeer(t *testing.T) *daemon {
	peer := newDaemon(t, "Peer "+markupOrg)
	must(t, d.Network().Connect(t.Context(), fmt.Sprintf("%s/p2p/%s", peer.Network().Addrs()[0], peer.Network().ID())))
	d.receive(t, peer, badlyScaling("theirs-", "sql"))
	peer.receive(t, d, nil)
	return peer
}

// badlyScaling returns the runs of four jobs of an algorithm, whose names begin with a prefix.
func badlyScaling(prefix, algorithm string) (runs []model.Run) {
	for job := range 4 {
		for i, r := range daily(fmt.Sprint(prefix, job), 0, 10, 0) {
			r.Workload.Algorithm = algorithm
			r.Configuration = model.Configuration{MachineType: []string{"m5.xlarge", "m6i.xlarge"}[i%2], ScaleOut: 2 << (i / 2)}
			r.RuntimeSeconds = float64(3000+100*job) * math.Pow(float64(r.Configuration.ScaleOut), -0.2) / (1 + 0.3*float64(i%2))
			runs = append(runs, r)
		}
	}
	return runs
}

// receive gives a peer more runs, and waits until d has all records that the peer publishes.
func (d *daemon) receive(t *testing.T, peer *daemon, runs []model.Run) {
	peer.store(t, runs)
	call(t, client.Service(peer.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	published := call(t, peer.api.Status, &karasuv1.StatusRequest{}).GetOwnRecords()
	for deadline := time.Now().Add(patience); call(t, d.api.Status, &karasuv1.StatusRequest{}).GetReceivedRecords() < published; time.Sleep(50 * time.Millisecond) {
		if err := d.Sync(t.Context()); time.Now().After(deadline) {
			t.Fatalf("the peer's %d records did not arrive: %v", published, err)
		}
	}
}

func (d *daemon) testLogin(t *testing.T, b *browser) {
	b.open(login(t, d.Server).base + "jobs")
	b.see("main", "Login required")
	b.open(d.OneTimeURL())
	b.see("header", markupOrg)
	b.await("document.cookie === '' && location.search === ''")

	const background = "getComputedStyle(document.body).backgroundColor"
	before := b.eval(background)
	b.activate("Switch between light and dark")
	b.follow("Training")
	b.await("%s !== %q", background, before)
}

func testEmptyAndStopped(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	b.open(d.LoginURL())
	for _, page := range [][2]string{{"Training", "elastic plan"}, {"Network", "invite"}, {"Sharing", "import spark"}, {"Audit log", "share preview"}, {"Jobs", "import spark"}} {
		b.follow(page[0])
		b.see(".code", "karasu "+page[1])
	}
	d.store(t, daily("orders", 0, 3, 600))
	d.stop()
	b.see("#offline", "The daemon is not running", "karasu daemon")
	b.follow("Jobs")
	b.see("main", "The daemon is not running", "karasu daemon")
	d.start(t)
	b.see("tbody", "orders")
}

func (d *daemon) testJob(t *testing.T, b *browser) {
	b.open(d.LoginURL())
	b.follow("nightly-orders")
	b.see(".advice", "Use 1 executor (2 cores, 2 GiB)")
	b.see(".charts", "Runtime per run", "Cost per run", "80% interval", "Ideal", "Pareto front", "Proposed")
	b.activate("Copy")
	b.await("(await navigator.clipboard.readText()).startsWith('--conf spark.')")

	b.eval("$('.chart').focus()")
	b.do("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "ArrowRight"})
	b.see("#tip", "4 executors (2 cores, 2 GiB)", "UTC")
	at, ok := b.eval("(e => (e.scrollIntoView({block: 'center'}), e.getBoundingClientRect().toJSON()))($('#stages [data-tip]'))").(object)
	if !ok {
		t.Fatal("the timeline has no stage")
	}
	b.do("Input.dispatchMouseEvent", object{"type": "mouseMoved", "x": at["right"], "y": at["bottom"]})
	b.see("#tip", "Stage ", "<img")
	b.follow("Restart faster")
	b.see("#stages [aria-current]", "Restart faster")
	b.see("#stages", "Not worth it")

	b.fill("deadline", markupJob)
	b.follow("Predict")
	b.seeProblem("deadline", markupJob, "Enter a duration")
	b.fill("deadline", "10m")
	b.fill("input", "2 GB")
	b.follow("Predict")
	b.see("main", "for a deadline of 10 min", "for 2.0 GB of input")
	b.follow("Reset")
	b.await("$('.advice h2').innerText === 'Advice'")
}

func (d *daemon) testPeers(t *testing.T, b *browser, peer *daemon) {
	b.open(serve(t, web.Daemon{Name: "theirs", Conn: peer.conn}, web.Daemon{Name: "ours", Conn: d.conn}).LoginURL())
	b.see("tbody", "theirs-0")
	b.follow("ours", markupJob)
	b.see(".knowledge", "Peer "+markupOrg)
	b.see("#effect", "Alone: keep ")
	b.see(".charts", "Change point", "Without peers")
	b.follow("Network")
	b.see("#peers", "Peer "+markupOrg, "connected")
	b.see("#effects", "Peers change the advice for 1 job", "Alone: keep ")
	b.see("#families", "m6i", "% faster")
	b.see("#topics", "aws-ec2/spark/sql")
	b.await("$('#health').textContent.includes('listening')")
}

func (d *daemon) testTuning(t *testing.T, b *browser) {
	for i, seconds := range []float64{1800, 1800, 1800, 9000} {
		begin := &karasuv1.BeginRunRequest{RunId: fmt.Sprint(i), Job: markupJob, TargetSeconds: 7200}
		call(t, d.tune.BeginRun, begin)
		call(t, d.tune.FinishRun, &karasuv1.FinishRunRequest{Run: begin, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: seconds})
	}
	b.open(d.LoginURL())
	b.see("#totals", "Saved by tuning", "Deadline misses\n1\nin 4 tuned runs")
	b.follow("Misses")
	b.see("tbody tr", markupJob)
	b.follow(markupJob)
	b.see(".legend", "Trial", "Deadline")
	b.see("main", "missed deadline")
	for _, step := range []struct {
		button string
		paused bool
		pin    uint32
	}{{"Pause tuning", true, 0}, {"Resume tuning", false, 0}, {"Pin", false, 6}, {"Unpin 6 × m5.xlarge", false, 0}} {
		if step.pin > 0 {
			b.fill("nodes", fmt.Sprint(step.pin))
		}
		b.follow(step.button)
		if s := call(t, d.tune.GetTuning, &karasuv1.GetTuningRequest{Job: markupJob}).GetTuning(); s.GetPaused() != step.paused || s.GetPin().GetScaleOut() != step.pin {
			t.Errorf("after %s: paused %t, pin %v", step.button, s.GetPaused(), s.GetPin())
		}
	}
}

func (d *daemon) testTraining(t *testing.T, b *browser) {
	start := call(t, d.api.PlanElasticJob, &karasuv1.PlanElasticJobRequest{Start: true, Job: &karasuv1.ElasticJob{
		Id: markupJob, Mode: "async", Topic: &karasuv1.ElasticTopic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: "cnn"},
	}}).GetDecision()
	b.open(d.LoginURL())
	b.follow("Training", markupJob)
	b.see("#decision-1", "start", start.GetReason()[1:])
	call(t, d.api.ReportElastic, &karasuv1.ReportElasticRequest{Reports: []*karasuv1.ElasticReport{
		{Job: markupJob, Step: 7500, StepsPerSecond: 12.5, Seconds: 600, Workers: start.GetPlan().GetWorkers().GetReplicas(), Servers: 1},
	}})
	b.see(".tiles", "12.5")
	b.see(".charts", "Throughput", "Measured", "Running", "Decision")
	call(t, d.api.FinishElasticJob, &karasuv1.FinishElasticJobRequest{Job: markupJob})
	b.follow("Training", markupJob)
	b.see(".heading", "finished")

	call(t, d.api.PlanElasticJob, &karasuv1.PlanElasticJobRequest{Start: true, Job: &karasuv1.ElasticJob{
		Id: "second", Mode: "async", TotalSteps: 400_000, Topic: &karasuv1.ElasticTopic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: "cnn"},
	}})
	b.follow("Training", "second")
	b.await(`/\d min \d+ s and .* remaining/.test($('#decision-1').innerText)`)
}

func (d *daemon) testSharing(t *testing.T, b *browser) {
	storePending := func(name string) {
		runs := daily(name, 0, 5, 777)
		for i := range runs {
			runs[i].AutoNamed = true
		}
		d.store(t, runs)
	}
	storePending("secret")
	storePending("new " + markupJob)
	b.open(d.LoginURL())
	b.follow("secret", "What peers see")
	b.see("#private", "12 min 57 s")
	b.see("#public", "Nothing.")
	pseudonym := fmt.Sprint(b.eval("$('#next code').innerText"))
	for _, step := range []struct {
		controls []string
		state    string
	}{{[]string{"Review and approve", "Publish 1 job"}, "published"}, {[]string{"Retract", "Retract 1 job"}, "retracted"}, {[]string{"Review and resume", "Publish 1 job"}, "published"}} {
		b.follow(step.controls...)
		b.see("#state", step.state)
		stored := strings.Contains(call(t, d.api.ListRecords, &karasuv1.ListRecordsRequest{Usable: true}).String(), pseudonym)
		shown := fmt.Sprint(b.eval("$('#public').textContent"))
		if stored != (step.state == "published") || stored != strings.Contains(shown, pseudonym) || strings.Contains(shown, "secret") {
			t.Errorf("after %s: the record exists: %t; peers are said to see %s", step.controls, stored, shown)
		}
	}
	b.follow("Sharing", "Review and approve")
	storePending("after-the-preview")
	b.follow("Publish 4 jobs")
	b.fill("state", "unapproved")
	b.follow("Filter")
	b.await("$('tbody').rows.length === 1 && $('tbody a').innerText === 'after-the-preview'")
}

func (d *daemon) testAudit(_ *testing.T, b *browser) {
	b.open(d.LoginURL())
	b.follow("Sharing", "Audit log")
	b.see("tbody", "aws-ec2/spark/sql", "12D3Koo")
	b.await("(await Promise.all([...document.querySelectorAll('tbody a')].map(a => fetch(a.href)))).every(r => r.ok)")
	b.follow("Run summary")
	b.activate("Every field, as JSON")
	b.see("main", markupOrg, `"ok_runs"`)
}

func (d *daemon) testReport(t *testing.T, b *browser) {
	source := client.Service(d.conn, karasuv1connect.NewAnalyzeServiceClient)
	var out bytes.Buffer
	must(t, web.WriteReport(t.Context(), &out, web.Report{Fleet: call(t, source.AnalyzeFleet, &karasuv1.AnalyzeFleetRequest{}), Source: source}))
	path := filepath.Join(t.TempDir(), "report.html")
	must(t, os.WriteFile(path, out.Bytes(), 0o600))
	b.open("file://" + path)
	b.await(`!$('form, [src], a:not([href^="#"])')`)
	b.activate(markupJob)
	b.see("main", "Change point")
	b.await("!$('#jobs').checkVisibility()")
	b.activate("Jobs")
	b.see("main", "Possible savings")
}

func (d *daemon) testList(t *testing.T, b *browser) {
	for i := range 60 {
		runs := daily(fmt.Sprintf("batch-%02d", i), 0, 1, float64(100+i))
		runs[0].Workload.Algorithm = "batch"
		d.store(t, runs)
	}
	b.open(d.LoginURL())
	b.follow("Drift")
	b.see("tbody tr", markupJob)
	b.fill("advice", "add-memory")
	b.follow("Filter")
	b.see(".heading", "1 job,")
	b.fill("advice", "")
	b.fill("filter", "BATCH")
	b.follow("Filter", "Runtime")
	b.see("tbody tr", "batch-59")
	b.follow("Runtime", "Next")
	b.see("tbody tr", "batch-50")
	b.see(".pager", "51–60 of 60")
	b.follow("Previous")

	b.fill("filter", "half-typed")
	d.store(t, daily("batch-new", 0, 1, 10))
	b.see("tbody tr", "batch-new")
	b.await("document.activeElement.value === 'half-typed'")

	// A panel that the page has opened stays as its reader leaves it.
	b.open(login(t, d.Server).base + "jobs?filter=batch-new&by=user")
	b.await("$('form details').open")
	b.activate("Period and groups")
	d.store(t, daily("batch-newer", 0, 1, 10))
	b.see("main", "batch-newer")
	b.await("!$('form details').open")
}
