package web_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// TestBrowserHoldsNoSurprise does what people do by accident: double clicks, Back, reloads and forgotten units.
func TestBrowserHoldsNoSurprise(t *testing.T) {
	b, searching := startBrowser(t), newDaemon(t, "acme")
	searching.interruptSearch(t) // its lease runs out during the other tests
	b.run("double click", testDoubleClick, 409)
	b.run("other size", testOtherSize)
	b.run("bare numbers", testBareNumbers)
	b.run("pin and pause", testPinAndPause, 400, 409)
	b.run("back", testBack)
	b.run("logout", testLogout, 401)
	b.run("revocation", testRevocation, 401)
	b.run("labels", testLabels, 400)
	b.run("ignore", testIgnoreKeepsTheQuestion)
	b.run("period", testPeriod)
	b.run("unfinished search", searching.testUnfinishedSearch)
}

// visit logs in and opens a page.
func (d *daemon) visit(b *browser, page string) {
	b.t.Helper()
	b.open(d.LoginURL())
	b.open(login(b.t, d.Server).base + page)
}

func (d *daemon) sharingOf(t *testing.T, job string) string {
	service := client.Service(d.conn, karasuv1connect.NewPublicationServiceClient)
	return call(t, service.ListJobSharing, &karasuv1.ListJobSharingRequest{Job: job}).GetJobs()[0].GetState()
}

// scalingJob returns runs at three sizes, on which the job scales well.
func scalingJob(job string) []model.Run {
	runs := daily(job, 0, 3, 0)
	for i, seconds := range []float64{2000, 1100, 640} {
		runs[i].Configuration.ScaleOut, runs[i].RuntimeSeconds = 4<<i, seconds
	}
	return runs
}

// repeatLater remembers what a button would send, and returns a function that sends it and returns the status.
func (b *browser) repeatLater(button string) func() any {
	b.t.Helper()
	action := b.eval("$(%q).form.getAttribute('action')", button)
	fields := b.eval("(e => new URLSearchParams(new FormData(e.form, e)).toString())($(%q))", button)
	return func() any {
		return b.eval("(await fetch(%q, {method: 'POST', body: new URLSearchParams(%q)})).status", action, fields)
	}
}

func testDoubleClick(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, daily("orders", 0, 5, 600))
	d.visit(b, "shared-job?name=orders")
	// The second click arrives after the next page, and hits whatever that offers.
	const action = "main .action :is(button, .button)"
	doubleClick := func(want string) {
		t.Helper()
		b.await("performance.now() > 1000")
		b.navigate(func() { b.click(action, 1) })
		b.eval("addEventListener('click', e => sessionStorage.acted = !e.defaultPrevented, {once: true})")
		b.click(action, 2)
		if acted := b.eval("sessionStorage.acted"); acted == "true" {
			t.Fatalf("the second click has acted on the next page, on the way to %s", want)
		}
		if b.reload(); d.sharingOf(t, "orders") != want {
			t.Fatalf("the job is %s, want %s", d.sharingOf(t, "orders"), want)
		}
	}
	doubleClick("published")
	retract := b.repeatLater(action)
	doubleClick("retracted")
	doubleClick("retracted")
	b.see("main", "What peers will get", "Run summary", "8 × m5.xlarge")
	publish := b.repeatLater(action)
	doubleClick("published")
	if status := publish(); status != 409.0 {
		t.Errorf("a repeated confirmation has the status %v", status)
	}
	b.back()
	b.await("!$('main [method=post]')")
	if retract(); d.sharingOf(t, "orders") != "retracted" {
		t.Error("an older form cannot retract the job")
	}
	if status := publish(); status != 409.0 || d.sharingOf(t, "orders") != "retracted" {
		t.Errorf("a confirmation from before the retraction has the status %v", status)
	}
}

func testOtherSize(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.store(t, scalingJob("orders"))
	d.visit(b, "job?name=orders")
	ask := func(settings *karasuv1.SearchSettings) {
		first := call(t, d.api.Recommend, &karasuv1.RecommendRequest{Settings: settings}).GetPredictions()[0].GetConfiguration()
		b.see(".advice", first.GetMachineType(), fmt.Sprint(first.GetScaleOut(), " × ", first.GetMachineType()))
	}
	ask(&karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders"}})
	b.see(".advice .lead", "Keep as is")
	b.fill("input", "200 GB")
	b.fill("deadline", "30 min")
	b.follow("Predict")
	ask(&karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders", InputBytes: 200e9}, TargetSeconds: 1800})
}

// seeProblem waits for an error beside a field, which must have kept its text.
func (b *browser) seeProblem(field, kept, text string) {
	b.t.Helper()
	b.await(`(e => e.value === %q && e.ariaInvalid === 'true' && document.getElementById(e.getAttribute('aria-describedby')).innerText.includes(%q))
		($('[name=%s]:not([type=hidden])'))`, kept, text, field)
}

func newMember(t *testing.T) *daemon {
	d := newDaemon(t, "acme")
	d.join(t, member{name: "north", topic: "aws-ec2/spark/kmeans", nodes: allNodes[:6]}, member{name: "south", topic: "aws-ec2/spark/kmeans", nodes: allNodes[:6]})
	return d
}

func testBareNumbers(t *testing.T, b *browser) {
	newMember(t).visit(b, "topic?name=kmeans")
	b.fill("input", "200")
	b.fill("deadline", "30")
	b.follow("Recommend")
	b.await("!$('#ranking')")
	b.seeProblem("input", "200", "such as 200 GB")
	b.seeProblem("deadline", "30", "such as 30 min")
	b.fill("input", "200GB")
	b.fill("deadline", "")
	b.fill("nodes", "2-20")
	b.follow("Recommend")
	b.await("[...$('#ranking tbody').rows].every(r => parseInt(r.innerText) <= 20)")
}

func testPinAndPause(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 600))
	call(t, d.tune.BeginRun, &karasuv1.BeginRunRequest{RunId: "1", Job: "orders"})
	d.visit(b, "job?name=orders&deadline=1h")
	pause := b.repeatLater("[value=pause]")
	b.follow("Pin", "Pause tuning")
	b.see("#tuning h2", "pinned", "paused")
	b.follow("Unpin 8 × m5.xlarge")
	b.see("#tuning h2", "paused")
	b.see(".advice", "deadline of 1 h")
	if status := pause(); status != 409.0 {
		t.Errorf("a stale form has the status %v", status)
	}
	b.fill("nodes", "99999")
	b.follow("Pin")
	b.seeProblem("nodes", "99999", "1 to 80")
	b.fill("nodes", "6")
	b.fill("type", "c5.xlarge")
	b.follow("Pin")
	b.seeProblem("type", "c5.xlarge", "must be m5.xlarge")
}

func testBack(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.store(t, scalingJob("orders"))
	d.visit(b, "job?name=orders")
	// Only typed text is restored by the browser.
	for _, input := range []string{"200GB", "20GB"} {
		b.eval("$('[name=input]').select()")
		b.do("Input.insertText", object{"text": input})
		b.follow("Predict")
	}
	for _, button := range []func(){b.back, b.reload} {
		button()
		b.see(".tiles", "for 200 GB")
		if shown := b.eval("await new Promise(r => setTimeout(() => r($('[name=input]').value), 200))"); shown != "200GB" {
			t.Fatalf("the field says %v above the answer for 200 GB", shown)
		}
	}
	b.follow("Jobs")
	b.fill("advice", "grow")
	b.follow("Filter")
	b.back()
	b.await("$('[name=advice]').value === '' && $('tbody')")
}

// shareLocally serves the shared page without a proxy, and logs in with a new token.
func (d *daemon) shareLocally(t *testing.T, b *browser, page string) (public string, restart func()) {
	free := httptest.NewServer(nil)
	free.Close()
	public = free.URL + "/"
	stop := d.share(t, public, free.Listener.Addr().String())
	tokens := client.Service(d.conn, karasuv1connect.NewTokenServiceClient)
	b.open(public + page)
	b.fill("token", call(t, tokens.CreateToken, &karasuv1.CreateTokenRequest{Name: "analyst", Scopes: []string{"read"}}).GetSecret())
	b.follow("Log in")
	return public, func() {
		stop()
		stop = d.share(t, public, free.Listener.Addr().String())
	}
}

func testLogout(t *testing.T, b *browser) {
	public, restart := newDaemon(t, "acme").shareLocally(t, b, "jobs")
	cookies := b.do("Network.getCookies", object{}).Cookies
	copied := cookies[slices.IndexFunc(cookies, func(c cookie) bool { return c.Name == "karasu-login" })]
	expect := func(want int) {
		t.Helper()
		thief := session{Client: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, base: public}
		if status, _ := thief.fetch(t, "jobs", "", "Cookie", copied.Name+"="+copied.Value); status != want {
			t.Errorf("a copy of the cookie gets the status %d, want %d", status, want)
		}
	}
	expect(http.StatusOK)
	b.follow("Log out")
	expect(http.StatusUnauthorized)
	restart()
	expect(http.StatusUnauthorized)
}

func testRevocation(t *testing.T, b *browser) {
	for page, shown := range map[string]string{"jobs": "orders", "searches": "no search yet"} { // the second does not update itself
		d := newDaemon(t, "acme")
		d.store(t, daily("orders", 0, 5, 600))
		d.shareLocally(t, b, page)
		b.see("main", shown)
		call(t, client.Service(d.conn, karasuv1connect.NewTokenServiceClient).RevokeToken, &karasuv1.RevokeTokenRequest{Name: "analyst"})
		b.see("main", "Login required")
		b.lacks("body", shown, "acme")
	}
}

func testLabels(t *testing.T, b *browser) {
	d, runs := newDaemon(t, "acme"), scalingJob("table")
	for i := range runs {
		w := &runs[i].Workload
		w.Infrastructure, w.Framework, w.Algorithm = model.Unlabelled, model.Unlabelled, model.Unlabelled
		runs[i].Configuration.MachineType = "rank"
		runs[i].Doubts = []model.Doubt{{Reason: model.DoubtOnlyMeasured}}
	}
	d.store(t, runs)
	d.visit(b, "sharing")
	b.lacks("main", "Review and approve")
	b.follow("table")
	b.lacks("main", "Approve", "karasu jobs set")
	for field, value := range map[string]string{"infrastructure": "aws-ec2", "framework": "spark", "type": "m5.xlarge"} {
		b.fill(field, value)
	}
	b.follow("Save and review")
	b.seeProblem("algorithm", "", "Enter")
	b.fill("algorithm", "sort")
	b.fill("type", "no-such-type")
	b.follow("Save and review")
	b.see("#labels [role=alert]", "no-such-type")
	b.fill("type", "m5.xlarge")
	b.follow("Save and review")
	b.see("main", "What peers will get", "aws-ec2/spark/sort")
	call(t, client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	if records := call(t, d.api.ListRecords, &karasuv1.ListRecordsRequest{Topic: "aws-ec2/*/*"}).GetRecords(); len(records) > 0 {
		t.Errorf("the labels alone have published %v", records)
	}
}

func testIgnoreKeepsTheQuestion(t *testing.T, b *browser) {
	newMember(t).visit(b, "topic?name=kmeans")
	b.fill("input", "200GB")
	b.follow("Recommend", "Ignore north")
	b.await("$('[name=input]').value === '200GB' && $('#ranking')")
	b.lacks("#sources", "north")
	b.follow("Ignore south")
	b.see("main", "You ignore")
	b.lacks("main", "is stored")
	b.follow("Programs")
	b.lacks("main", "karasu join")
	b.back()
	b.follow("Undo ignoring north")
	b.await("$('[name=input]').value === '200GB' && $('#ranking')")
	b.see("#sources", "north")
}

func testPeriod(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.store(t, badlyScaling("march-", "sql"))
	const march, saving = "jobs?since=2025-03-01&until=2025-03-31", "[...$('#totals').children].find(e => e.innerText.includes('Possible savings')).children[1].innerText"
	d.visit(b, march)
	before := fmt.Sprint(b.eval(saving))
	if !strings.HasPrefix(before, "$") {
		t.Fatalf("the jobs of March can save %s", before)
	}
	d.store(t, daily("newer", 90, 3, 600))
	b.reload() // the jobs of March have stopped, so nothing more can be saved on them
	b.see("#totals", "None found", "without 4 jobs that no longer run")
	b.see(".heading", "4 jobs, 40 runs")
	b.fill("since", "2025-03-09")
	b.follow("Apply")
	b.see(".heading", "4 jobs, 8 runs")
	b.await("$('#list tbody tr').lastElementChild.textContent === '2'")
	b.fill("since", "2025-04-09")
	b.follow("Filter")
	b.seeProblem("until", "2025-03-31", "before")
	b.follow("Jobs")
	b.see("main", "no longer runs", "4 jobs that no longer run")
	b.follow("march-0")
	b.see(".heading", "no longer runs")
}

// interruptSearch makes a search whose first trial has ended, whose second was interrupted, and whose third was killed.
func (d *daemon) interruptSearch(t *testing.T) {
	const job = "solver"
	trials := client.Service(d.conn, karasuv1connect.NewTrialServiceClient)
	call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
		Workload:     &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"},
		MachineTypes: []string{"m5.xlarge"}, ScaleOuts: []uint32{2, 4, 8, 16}, Objective: "runtime",
	}})
	for i, trial := range []*karasuv1.LoggedTrial{
		{Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Outcome: karasuv1.Outcome_OUTCOME_OK, Cost: 0.4, WallSeconds: 3750},
		{Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Cost: 0.2, WallSeconds: 900},
		{Phase: karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED, StartUnixMillis: float64(time.Now().UnixMilli())},
	} {
		trial.Id, trial.Host, trial.Configuration = fmt.Sprint(i), "login1", &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 2 << i}
		if trial.GetOutcome() == karasuv1.Outcome_OUTCOME_OK {
			call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: trial.GetConfiguration(), RuntimeSeconds: time.Hour.Seconds(), Outcome: trial.GetOutcome()})
		}
		call(t, trials.SaveTrial, &karasuv1.SaveTrialRequest{Job: job, Trial: trial})
	}
}

func (d *daemon) testUnfinishedSearch(t *testing.T, b *browser) {
	d.visit(b, "search?name=solver")
	b.lacks("main", "the result of the job's search", "Result")
	const sum = "[...document.querySelectorAll('#trials tbody tr')].reduce((sum, r) => sum + Number(r.querySelector('[data-label=Cost]').textContent.replace('$', '')), 0).toFixed(3)"
	if b.see("#spent", "$0.600"); b.eval(sum) != "0.600" {
		t.Errorf("the rows of a search that has cost $0.600 add up to %v", b.eval(sum))
	}
	b.see("#status", "has gone", "8 × m5.xlarge", "login1", "The trial began at")
	b.lacks("#status", "in progress")
	b.follow("Searches")
	b.see("tbody", "interrupted", "so far")
}
