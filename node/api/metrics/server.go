package metrics

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/karasu-project/karasu/node/base/listener"
)

const (
	// The timeouts and bounds keep a client from holding on to anything.
	readTimeout    = 5 * time.Second
	writeTimeout   = 30 * time.Second
	idleTimeout    = 2 * time.Minute
	maxHeaderBytes = 8 << 10
	maxScrapes     = 4
	// maxConnections bounds open connections: a scraper and some probes keep one each.
	// More wait until one of these closes, at the latest after idleTimeout.
	maxConnections = 64
	// checkEvery is how often checks run at most: one of them writes to disk, and
	// everybody who can connect may ask.
	checkEvery = 2 * time.Second
)

// Check is one thing that has to work.
type Check struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	// Problem says what is wrong and what to do; empty where all is well.
	Problem string `json:"problem,omitempty"`
}

// Passed returns a check that found nothing, or the error that it found.
func Passed(name string, err error) Check {
	if err == nil {
		return Check{Name: name, OK: true}
	}
	return Check{Name: name, Problem: err.Error()}
}

// Health tells whether a node lives (else it should be restarted) and whether it is
// ready (else it does not do its work, and a restart may not help).
type Health struct {
	Alive, Ready func(ctx context.Context) []Check
}

// NewServer returns what serves /metrics, /healthz and /readyz on a host:port once it is
// started.
func NewServer(listen string, m *Metrics, h Health, logger *slog.Logger) *listener.HTTP {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{
		ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelError), ErrorHandling: promhttp.ContinueOnError,
		MaxRequestsInFlight: maxScrapes, Timeout: writeTimeout,
		Registry: m.registry, // counts what could not be read
	}))
	mux.Handle("GET /healthz", &checked{run: h.Alive})
	ready := &checked{run: h.Ready}
	mux.Handle("GET /readyz", ready)
	if h.Ready != nil { // registering fails only for a second server of the same metrics
		_ = m.registry.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "karasu_ready", Help: "1 if the checks of /readyz pass."}, ready.value))
	}
	return &listener.HTTP{
		Setting: "metrics.listen", Address: listen, Serving: "serving metrics", Logger: logger, MaxConnections: maxConnections,
		Server: &http.Server{Handler: mux, ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes},
	}
}

// checked answers with 200 where all checks pass and with 503 otherwise, and with the
// checks in JSON.
type checked struct {
	run func(context.Context) []Check

	mu     sync.Mutex
	at     time.Time
	latest []Check
}

func (c *checked) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	checks := c.checks(r.Context())
	body := struct {
		OK     bool    `json:"ok"`
		Checks []Check `json:"checks"`
	}{true, checks}
	for _, check := range checks {
		body.OK = body.OK && check.OK
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if !body.OK {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	// What a client does not take is its loss.
	_ = json.NewEncoder(w).Encode(body)
}

// value is 1 if all checks pass, and 0 otherwise.
func (c *checked) value() float64 {
	if slices.ContainsFunc(c.checks(context.Background()), func(check Check) bool { return !check.OK }) {
		return 0
	}
	return 1
}

// checks runs the checks, or returns what they said a moment ago.
func (c *checked) checks(ctx context.Context) []Check {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest == nil || time.Since(c.at) >= checkEvery {
		// The outcome is for others, too, so it must not depend on this client's patience.
		c.latest, c.at = c.run(context.WithoutCancel(ctx)), time.Now()
	}
	return c.latest
}
