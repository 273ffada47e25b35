package elastic

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// The timeouts and bounds keep a client from holding on to anything.
	readTimeout    = 10 * time.Second
	writeTimeout   = 30 * time.Second
	idleTimeout    = 2 * time.Minute
	maxHeaderBytes = 8 << 10
)

// NewServer returns what serves [Handler] on a host:port once it is started.
func NewServer(listen string, s *Service, logger *slog.Logger) *listener.HTTP {
	return &listener.HTTP{
		Setting: "elastic.http", Address: listen, Serving: "listening for training job reports", Logger: logger,
		Server: &http.Server{Handler: Handler(s), ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes},
	}
}

// Handler is a small HTTP endpoint for jobs that run anywhere, as plain JSON:
//
//	POST /jobs            a job, as [elastic.Job]: begins it and answers with its first decision
//	PATCH /jobs           bounds or length of a job that runs: changes what is named
//	POST /report          a report or an event ("kind"), or several, one a line
//	GET  /plan?job=ID     what the job should run on now, as [elastic.Decision]
//	POST /finish?job=ID   ends the job
//
// It asks for no token. So it is for loopback only, and refuses what a browser could be
// made to send: other names of the host, and bodies that are not application/json.
func Handler(s *Service) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, answer func(*http.Request, []byte) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			out, err := guarded(w, r, answer)
			code := http.StatusOK
			if err != nil {
				code = statusOf(err)
				out = map[string]string{"error": Plain(err).Error()}
			}
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Cache-Control", "no-store")
			w.WriteHeader(code)
			// What a client does not take is its loss.
			_ = json.NewEncoder(w).Encode(out)
		})
	}
	handle("POST /jobs", s.postJob)
	handle("PATCH /jobs", s.patchJob)
	handle("POST /report", s.postReport)
	handle("GET /plan", func(r *http.Request, _ []byte) (any, error) {
		return s.Plan(r.Context(), model.NormalizeName(r.URL.Query().Get("job")))
	})
	handle("POST /finish", func(r *http.Request, _ []byte) (any, error) {
		summary, err := s.Finish(r.Context(), model.NormalizeName(r.URL.Query().Get("job")))
		return finishedAnswer{summary.Reports, summary}, err
	})
	// What is none of these is answered in JSON, too.
	handle("/", func(*http.Request, []byte) (any, error) { return nil, errPath })
	for _, path := range []string{"/jobs", "/report", "/plan", "/finish"} {
		handle(path, func(*http.Request, []byte) (any, error) { return nil, errMethod })
	}
	return mux
}

// Errors of requests.
var (
	errHost   = errors.New("the Host header must be localhost or a loopback address")
	errType   = errors.New("the body must be application/json")
	errPath   = errors.New("no such path: POST or PATCH /jobs, POST /report, GET /plan or POST /finish")
	errMethod = errors.New("method not allowed: POST or PATCH /jobs, POST /report, GET /plan or POST /finish")
	errEmpty  = fmt.Errorf("the body contains no report: %w", elastic.ErrInvalid)
)

func statusOf(err error) int {
	var large *http.MaxBytesError
	switch {
	case errors.Is(err, errHost):
		return http.StatusForbidden
	case errors.Is(err, errType):
		return http.StatusUnsupportedMediaType
	case errors.Is(err, errPath):
		return http.StatusNotFound
	case errors.Is(err, errMethod):
		return http.StatusMethodNotAllowed
	case errors.Is(err, os.ErrDeadlineExceeded):
		return http.StatusRequestTimeout
	case errors.Is(err, private.ErrDiskFull):
		return http.StatusInsufficientStorage
	case errors.As(err, &large):
		return http.StatusRequestEntityTooLarge
	case errors.Is(err, elastic.ErrUnknownJob):
		return http.StatusNotFound
	case errors.Is(err, elastic.ErrJobExists):
		return http.StatusConflict
	case errors.Is(err, elastic.ErrFull):
		return http.StatusTooManyRequests
	case errors.Is(err, elastic.ErrInvalid):
		return http.StatusBadRequest
	}
	return http.StatusInternalServerError
}

// guarded reads the body of a request that may be one.
func guarded(w http.ResponseWriter, r *http.Request, answer func(*http.Request, []byte) (any, error)) (any, error) {
	host := r.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	if ip := net.ParseIP(host); !strings.EqualFold(strings.TrimSuffix(host, "."), "localhost") && (ip == nil || !ip.IsLoopback()) {
		return nil, errHost
	}
	if r.Method == http.MethodGet {
		return answer(r, nil)
	}
	// A page of a browser can send an empty body without asking first: so it takes the type.
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		return nil, errType
	}
	raw, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxLine))
	if large := (*http.MaxBytesError)(nil); errors.As(err, &large) {
		return nil, fmt.Errorf("the body is larger than %d bytes: %w", MaxLine, err)
	}
	if err != nil {
		return nil, err
	}
	return answer(r, raw)
}

// jobBody is a job whose name may be where reports have it.
type jobBody struct {
	Name string `json:"job"`
	elastic.Job
}

func (s *Service) postJob(r *http.Request, raw []byte) (any, error) {
	var body jobBody
	if err := decodeJob(raw, &body, &body.Job); err != nil {
		return nil, err
	}
	j := body.Job
	j.ID, j.Submitted, j.Origin = orName(j.ID, body.Name), s.Now().UTC(), ""
	if err := s.CheckMachine(j); err != nil {
		return nil, err
	}
	j, _ = s.OnMachine(j)
	return s.Start(r.Context(), s.Sized(j))
}

func (s *Service) patchJob(r *http.Request, raw []byte) (any, error) {
	var named jobBody
	if err := decodeStrict(raw, &named); err != nil {
		return nil, err
	}
	return s.Amend(r.Context(), orName(named.ID, named.Name), func(j *elastic.Job) error {
		relength(j, named.TotalSteps > 0, named.TotalSamples > 0)
		body := jobBody{Job: *j} // what the body does not name stays
		err := decodeStrict(raw, &body)
		*j = body.Job
		return err
	})
}

// finishedAnswer is what later jobs learn; nothing where there are no reports.
type finishedAnswer struct {
	Reports int             `json:"reports"`
	Summary elastic.Summary `json:"summary"`
}

// reported is the answer to news: what became of them, and for news of one job its plan.
type reported struct {
	Taken    int               `json:"taken"`
	Repeated int               `json:"repeated"`
	Late     int               `json:"late"`
	Decision *elastic.Decision `json:"decision,omitempty"`
	// Notes say what cannot be right of what was taken.
	Notes []string `json:"notes,omitempty"`
}

func (s *Service) postReport(r *http.Request, raw []byte) (any, error) {
	news, err := parseNews(raw, r.URL.Query().Get("job"), s.Now())
	if err != nil {
		return nil, err
	}
	if news.Len() == 0 {
		return nil, errEmpty
	}
	taken, notes, err := s.Tell(r.Context(), news)
	if err != nil {
		return nil, err
	}
	out := reported{Taken: taken.Taken, Repeated: taken.Repeated, Late: taken.Late, Notes: notes}
	if id, ok := news.Single(); ok {
		d, err := s.Plan(r.Context(), id)
		switch {
		case errors.Is(err, elastic.ErrUnknownJob): // it has finished
		case err != nil:
			return nil, err
		default:
			out.Decision = &d
		}
	}
	return out, nil
}
