package web_test

import (
	"context"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/api/doctor"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/web"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

const (
	markupJob  = `"><img src=x onerror=alert(1)> a&b/#?%+`
	markupOrg  = `</title><img src=x> & Co`
	sampleLogs = "../../scripts/sparklogs/sample"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func call[In, Out any](t testing.TB, method func(context.Context, *connect.Request[In]) (*connect.Response[Out], error), in *In) *Out {
	t.Helper()
	res, err := method(t.Context(), connect.NewRequest(in))
	must(t, err)
	return res.Msg
}

// daemon is a real node on loopback with its web interface.
type daemon struct {
	*node.App
	*web.Server
	home   config.Home
	config config.Config
	conn   *client.Conn
	api    karasuv1connect.KarasuServiceClient
	tune   karasuv1connect.TuneServiceClient
	stop   func()
}

func newDaemon(t testing.TB, organisation string) *daemon {
	t.Helper()
	dir, err := os.MkdirTemp("", "karasu-") // short enough for a socket
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	d := &daemon{home: config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}, config: config.Default(organisation)}
	must(t, d.home.Init(organisation, config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	d.config.Naming.Automatic = true
	d.start(t)
	d.conn = client.Unix(d.home.Socket(), client.Options{})
	d.api, d.tune = client.Service(d.conn, karasuv1connect.NewKarasuServiceClient), client.Service(d.conn, karasuv1connect.NewTuneServiceClient)
	d.Server = serve(t, web.Daemon{Conn: d.conn, CheckHome: func(ctx context.Context) []*karasuv1.Check { return doctor.CheckHome(ctx, d.home) }})
	return d
}

func (d *daemon) start(t testing.TB) {
	t.Helper()
	app, err := node.New(t.Context(), d.home, d.config, node.Options{Network: new(p2p.Loopback())})
	must(t, err)
	d.App, d.stop = app, sync.OnceFunc(func() { must(t, app.Stop(context.Background())) })
	t.Cleanup(d.stop)
	must(t, app.Start(t.Context()))
}

func serve(t testing.TB, daemons ...web.Daemon) *web.Server {
	t.Helper()
	s, err := web.Listen(t.Context(), 0, daemons...)
	must(t, err)
	done := make(chan error, 1)
	go func() { done <- s.Serve(t.Context()) }()
	t.Cleanup(func() { must(t, <-done) })
	return s
}

// daily returns one run per day on 8 nodes.
func daily(job string, firstDay, days int, seconds float64) []model.Run {
	runs := make([]model.Run, days)
	for i := range runs {
		runs[i] = model.Run{
			Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql", Job: job, InputBytes: 100e9},
			Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 8},
			Outcome:       model.OK, RuntimeSeconds: seconds + float64(i%3), Start: time.Date(2025, 3, 1+firstDay+i, 2, 0, 0, 0, time.UTC),
		}
	}
	return runs
}

func (d *daemon) store(t testing.TB, runs []model.Run) {
	t.Helper()
	_, _, err := d.Importer().ImportRuns(t.Context(), runs)
	must(t, err)
}

// storeSampleLogs imports three automatically named jobs, with markup in their stage names.
func (d *daemon) storeSampleLogs(t testing.TB) {
	t.Helper()
	sender := client.ExecutionSender{Client: d.api, Stored: func(string, *karasuv1.ImportedExecution) {}}
	for log, err := range spark.FindPath(t.Context(), sampleLogs) {
		must(t, err)
		e, err := log.Read(t.Context(), spark.Options{})
		must(t, err)
		for i := range e.Graph.Stages {
			e.Graph.Stages[i].Name = `"><img src=x>`
		}
		_, err = sender.Add(t.Context(), "", *e, nil)
		must(t, err)
	}
	must(t, sender.Flush(t.Context()))
}

// session is an HTTP client that has logged in.
type session struct {
	*http.Client
	// base is the directory of the pages.
	base, origin string
}

func login(t testing.TB, s *web.Server) session {
	t.Helper()
	jar, err := cookiejar.New(nil)
	must(t, err)
	c := &http.Client{Jar: jar}
	res, err := c.Get(s.LoginURL())
	must(t, err)
	must(t, res.Body.Close())
	return session{c, res.Request.URL.JoinPath("..").String() + "/", "http://" + res.Request.URL.Host}
}

// fetch gets a page, or posts a form to it. headers are pairs of name and value.
func (s session) fetch(t testing.TB, page, form string, headers ...string) (status int, body string) {
	t.Helper()
	req, err := http.NewRequest(http.MethodGet, s.base+page, strings.NewReader(form))
	must(t, err)
	if form != "" {
		req.Method = http.MethodPost
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = req.Header.Get("Host")
	res, err := s.Do(req)
	must(t, err)
	raw, err := io.ReadAll(res.Body)
	must(t, err)
	must(t, res.Body.Close())
	if policy := res.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
		t.Errorf("%s has the policy %q", page, policy)
	}
	_, body, _ = strings.Cut(string(raw), "</style>")
	body, _, _ = strings.Cut(body, "<script")
	return res.StatusCode, body
}

// seen returns the field with which a page's form states what its user has seen.
func (s session) seen(t testing.TB, page string) string {
	t.Helper()
	_, body := s.fetch(t, page, "")
	return "seen=" + url.QueryEscape(regexp.MustCompile(`name="seen" value="(.*?)"`).FindStringSubmatch(body)[1])
}
