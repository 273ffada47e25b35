package web_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func TestGuard(t *testing.T) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 600))
	user := login(t, d.Server)
	stranger := session{Client: &http.Client{}, base: user.base}
	retract := "name=orders&" + user.seen(t, "retract?name=orders")
	for _, c := range []struct {
		name          string
		from          session
		form          string
		header, value string
		want          int
	}{
		{"no login", stranger, "", "Origin", user.origin, 401},
		{"form without login", stranger, retract, "Origin", user.origin, 401},
		{"wrong cookie", stranger, "", "Cookie", "karasu-session=guess", 401},
		{"other host", user, "", "Host", "127.0.0.1.example", 403},
		{"read from another origin", user, "", "Origin", "http://other.example", 403},
		{"form from another port", user, retract, "Origin", "http://127.0.0.1:1", 403},
		{"form from a file", user, retract, "Origin", "null", 403},
		{"form without origin", user, retract, "Origin", "", 403},
	} {
		status, body := c.from.fetch(t, "retract?name=orders", c.form, c.header, c.value)
		if status != c.want || strings.Contains(body, "acme") || strings.Contains(body, "orders") {
			t.Errorf("%s: status %d, want %d\n%s", c.name, status, c.want, body)
		}
	}
	user.fetch(t, "retract?"+retract, "")
	if jobs := call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{}).GetJobs(); len(jobs) > 0 {
		t.Errorf("a rejected or read-only request retracted %v", jobs)
	}
	if cookies := user.Jar.Cookies(&url.URL{Scheme: "http", Host: "127.0.0.1:1", Path: "/"}); len(cookies) > 0 {
		t.Error("other local servers would receive the session cookie")
	}
}

func TestLoginLinks(t *testing.T) {
	s := serve(t)
	c := session{Client: &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
	for i, step := range []struct {
		link string
		want int
	}{{s.LoginURL() + "x", 401}, {strings.Split(s.LoginURL(), "?")[0], 401}, {s.LoginURL(), 303}, {s.LoginURL(), 303}, {s.OneTimeURL(), 303}, {s.OneTimeURL(), 401}} {
		if status, _ := c.fetch(t, step.link, ""); status != step.want || !strings.HasPrefix(step.link, "http://127.0.0.1:") {
			t.Errorf("step %d, %s: status %d, want %d", i, step.link, status, step.want)
		}
	}
}

func TestBadValuesAndSparseJobs(t *testing.T) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 600))
	for name, change := range map[string]func(*model.Run){
		"failed":    func(r *model.Run) { r.Outcome, r.RuntimeSeconds = model.Failed, 0 },
		"inputless": func(r *model.Run) { r.Workload.InputBytes = 0 },
		"undated":   func(r *model.Run) { r.Start = model.Run{}.Start },
		"unpriced": func(r *model.Run) {
			r.Workload.Infrastructure, r.Configuration.MachineType = "gcp-dataproc", "n1-ultramem-40"
		},
	} {
		runs := daily(name, 0, 2, 600)
		for i := range runs {
			change(&runs[i])
		}
		d.store(t, runs)
	}
	user := login(t, d.Server)
	for _, c := range []struct {
		page, form string
		status     int
		text       string
	}{
		{"job?name=failed", "", 200, "2 failed"},
		{"job?name=undated", "", 200, "Run number"},
		{"job?name=unpriced", "", 200, "price unknown"},
		{"shared-job?name=unpriced", "", 200, "Withheld:"},
		{"job?name=ordres", "", 404, "did you mean orders?"},
		{"job?name=%ff", "", 400, "UTF-8"},
		{"job?name=orders&input=200", "", 200, "such as 200 GB"},
		{"job?name=orders&input=5EB", "", 200, "usual advice"},
		{"job?name=orders&deadline=30m", "", 200, "Ideal"},
		{"job?name=orders&deadline=-5m", "", 200, "such as 30 min"},
		{"jobs?page=0", "", 400, "number from 1"},
		{"jobs?page=9", "", 200, "past the end"},
		{"sharing?page=9", "", 200, "past the end"},
		{"jobs?sort=colour", "", 400, "must be saving"},
		{"jobs?since=2025-03-04&until=2025-03-05", "", 200, "Spend, 2025-03-04 to 2025-03-05</dt><dd>$0.512<"},
		{"jobs?by=tag:%3Cb%3E", "", 200, "<th>tag:&lt;b&gt;</th>"},
		{"jobs?by=team", "", 400, "must be user, queue, namespace or tag:KEY"},
		{"jobs", "", 200, "Spend excludes 2 runs without a start time."},
		{"training-job?name=none", "", 404, "Not found"},
		{"nowhere", "", 404, "no page"},
		{"jobs?since=1066-10-14", "", 200, "from 1990 to 2200"},
		{"jobs?by=tag:%3F", "", 200, "No run of this period has a tag"},
		{"job?name=inputless&input=200GB", "", 200, "no run of the job has an input size"},
		{"job", "name=orders&do=pin&nodes=1.5", 404, "is not tuned"},
		{"shared-job", "name=orders&do=resume", 400, "Unknown action"},
		{"shared-job", "do=label", 400, "Name a job"},
		{"retract", "seen=", 400, "Name a job"},
		{"retract", "name=orders", 409, "changed nothing"},
		{"approve", "names=", 409, "changed nothing"},
		{"approve", "name=orders", 409, "changed nothing"},
	} {
		if status, body := user.fetch(t, c.page, c.form, "Origin", user.origin); status != c.status || !strings.Contains(body, c.text) {
			t.Errorf("%s %s: status %d, want %d and %q\n%.2000s", c.page, c.form, status, c.status, c.text, body)
		}
	}
}

func TestPeersSeeThePreviousRevisionUntilTheNextBatch(t *testing.T) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 600))
	call(t, client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	trial := daily("orders", 5, 1, 900)
	trial[0].Configuration.ScaleOut = 4
	d.store(t, trial)
	_, body := login(t, d.Server).fetch(t, "shared-job?name=orders", "")
	_, records, _ := strings.Cut(body, `id="public"`)
	current, next, _ := strings.Cut(records, `id="next"`)
	if !strings.Contains(current, "8 × m5") || strings.Contains(current, "4 × m5") || !strings.Contains(next, "4 × m5") {
		t.Errorf("published: %s\nnext: %s", current, next)
	}
}

func TestSharingPageReportsRetractionsUntilAPeerHasThem(t *testing.T) {
	d := newDaemon(t, "acme")
	d.store(t, daily("orders", 0, 5, 600))
	call(t, client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
	// Only the retraction of a record that has been sent or exported is pending.
	call(t, client.Service(d.conn, karasuv1connect.NewCommonsServiceClient).ExportRecords, &karasuv1.ExportRecordsRequest{})
	user := login(t, d.Server)
	isPending := func(page string) bool {
		_, body := user.fetch(t, page, "")
		return strings.Contains(body, "Some retractions are pending")
	}
	if isPending("sharing") {
		t.Error("the notice is shown before any retraction")
	}
	user.fetch(t, "retract", "name=orders&"+user.seen(t, "retract?name=orders"), "Origin", user.origin)
	if !isPending("sharing") || isPending("jobs") {
		t.Errorf("without a peer, Sharing has the notice: %t, and Jobs: %t", isPending("sharing"), isPending("jobs"))
	}
	d.addPeer(t)
	for deadline := time.Now().Add(patience); isPending("sharing"); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the notice remains although a peer is connected")
		}
	}
}
