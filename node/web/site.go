package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// Daemon is a daemon whose pages are served.
type Daemon struct {
	Conn *client.Conn
	// Name labels the daemon if there are several.
	Name string
	// Notice is shown on every page; it may be empty.
	Notice string
	// CheckHome returns the findings about the daemon's files; nil if they are on another machine.
	CheckHome func(context.Context) []*karasuv1.Check
}

// site is the pages of one daemon. They are in one directory, so all links are relative.
type site struct {
	Daemon
	organisations []choice
	main          karasuv1connect.KarasuServiceClient
	analyze       karasuv1connect.AnalyzeServiceClient
	tune          karasuv1connect.TuneServiceClient
	families      karasuv1connect.FamilyServiceClient
	approval      karasuv1connect.ApprovalServiceClient
	commons       karasuv1connect.CommonsServiceClient
	program       karasuv1connect.ProgramServiceClient
	evidence      karasuv1connect.EvidenceServiceClient
	trials        karasuv1connect.TrialServiceClient
	details       karasuv1connect.JobServiceClient
	review        karasuv1connect.ReviewServiceClient
	// retractions counts those made on these pages, so that an earlier confirmation cannot undo one.
	retractions atomic.Uint64
}

func newSite(daemons []Daemon, index int) *site {
	d := daemons[index]
	s := &site{
		Daemon:   d,
		main:     client.Service(d.Conn, karasuv1connect.NewKarasuServiceClient),
		analyze:  client.Service(d.Conn, karasuv1connect.NewAnalyzeServiceClient),
		tune:     client.Service(d.Conn, karasuv1connect.NewTuneServiceClient),
		families: client.Service(d.Conn, karasuv1connect.NewFamilyServiceClient),
		approval: client.Service(d.Conn, karasuv1connect.NewApprovalServiceClient),
		commons:  client.Service(d.Conn, karasuv1connect.NewCommonsServiceClient),
		program:  client.Service(d.Conn, karasuv1connect.NewProgramServiceClient),
		evidence: client.Service(d.Conn, karasuv1connect.NewEvidenceServiceClient),
		trials:   client.Service(d.Conn, karasuv1connect.NewTrialServiceClient),
		details:  client.Service(d.Conn, karasuv1connect.NewJobServiceClient),
		review:   client.Service(d.Conn, karasuv1connect.NewReviewServiceClient),
	}
	for i, other := range daemons {
		s.organisations = append(s.organisations, choice{other.Name, fmt.Sprintf("../%d/", i), i == index})
	}
	return s
}

func (s *site) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.start)
	mux.Handle("GET /jobs", s.show("jobs", s.jobs))
	mux.Handle("GET /job", s.show("jobs", s.job))
	mux.Handle("POST /job", s.change("jobs", s.job, s.updateJob))
	mux.Handle("GET /searches", s.show("jobs", s.searches))
	mux.Handle("GET /search", s.show("jobs", s.search))
	mux.Handle("GET /programs", s.show("programs", s.programs))
	mux.Handle("GET /topic", s.show("programs", s.topic))
	mux.Handle("POST /ignore", s.change("programs", s.programs, s.updateIgnored))
	mux.Handle("GET /training", s.show("training", s.trainingJobs))
	mux.Handle("GET /training-job", s.show("training", s.trainingJob))
	mux.Handle("GET /network", s.show("network", s.network))
	mux.Handle("GET /sharing", s.show("sharing", s.sharing))
	mux.Handle("GET /shared-job", s.show("sharing", s.sharedJob))
	mux.Handle("POST /shared-job", s.change("sharing", s.sharedJob, s.label))
	mux.Handle("GET /approve", s.show("sharing", s.confirm))
	mux.Handle("POST /approve", s.change("sharing", s.confirm, s.publish))
	mux.Handle("GET /retract", s.show("sharing", s.confirmRetraction))
	mux.Handle("POST /retract", s.change("sharing", s.confirmRetraction, s.retract))
	mux.Handle("GET /audit", s.show("sharing", s.audit))
	mux.Handle("GET /record", s.show("sharing", s.record))
	mux.Handle("GET /", s.show("jobs", func(context.Context, request) (*page, error) {
		return problem{Title: "Not found", Text: "There is no page at this address."}.page(http.StatusNotFound), nil
	}))
	return mux
}

// request is what a page is rendered from.
type request struct {
	query
	status *karasuv1.StatusResponse
	// background is set when an open page updates itself. Slow sections load only then.
	background bool
	// posted is the form of an action. It is empty unless the request has sent one.
	posted *form
}

// loader returns a page's content.
type loader func(context.Context, request) (*page, error)

// show serves a page that belongs to a section of the navigation.
func (s *site) show(section string, load loader) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		req := request{query: query{r.URL.Query()}, background: r.Header.Get("Karasu-Refresh") != "", posted: &form{}}
		if text, _ := url.QueryUnescape(r.URL.RawQuery); !utf8.ValidString(text) {
			s.respond(w, r, section, nil, explain(invalid("the address is not valid UTF-8"), ""))
			return
		}
		p := s.load(r.Context(), &req, load)
		s.respond(w, r, section, req.status, p)
	}
}

// load adds the daemon's status to a request, and returns its page or that of an error.
func (s *site) load(ctx context.Context, r *request, load loader) (p *page) {
	var err error
	if r.status, err = call(ctx, s.main.Status, &karasuv1.StatusRequest{}); err == nil {
		p, err = load(ctx, *r)
	}
	if err != nil {
		return explain(err, "")
	}
	return p
}

// respond sends a page in the site's frame. The status may be nil.
func (s *site) respond(w http.ResponseWriter, r *http.Request, section string, status *karasuv1.StatusResponse, p *page) {
	p.Section, p.Organisation, p.Organisations, p.Notice = section, status.GetOrganisation(), s.organisations, s.Notice
	p.Held = status.GetSharingHeld() && section == "sharing"
	p.RetractionsPending = status.GetUnconfirmedRetractions() > 0 && section == "sharing"
	p.ReadOnly = len(status.GetScopes()) > 0 && !slices.Contains(status.GetScopes(), "admin")
	p.send(w, r)
}

// storedOnlyKey marks a context whose API requests must not make the daemon ask its peers.
type storedOnlyKey struct{}

// call makes one API request.
func call[In, Out any](ctx context.Context, method func(context.Context, *connect.Request[In]) (*connect.Response[Out], error), in *In) (*Out, error) {
	req := connect.NewRequest(in)
	if ctx.Value(storedOnlyKey{}) != nil {
		req.Header().Set(api.StoredOnlyHeader, "1")
	}
	res, err := method(ctx, req)
	if err != nil {
		return nil, err
	}
	return res.Msg, nil
}

func invalid(format string, args ...any) error {
	return connect.NewError(connect.CodeInvalidArgument, fmt.Errorf(format, args...))
}

// message returns an error's text without its API code.
func message(err error) string {
	if e, ok := errors.AsType[*connect.Error](err); ok {
		return sentence(e.Message())
	}
	return sentence(err.Error())
}

// problem is a page that reports an error.
type problem struct{ Title, Text, Command, Back string }

func (p problem) page(status int) *page {
	return &page{Title: p.Title, template: "problem", view: p, status: status, Frozen: status < http.StatusInternalServerError}
}

func explain(err error, back string) *page {
	p, status := problem{Title: "The request failed", Text: message(err), Back: back}, http.StatusBadGateway
	if e, ok := errors.AsType[*client.UnreachableError](err); ok {
		p.Title, p.Text, p.Command = "The daemon is not running", fmt.Sprintf("Cannot connect to %s (%v). Start it with:", e.Address, e.Err), e.Start
		return p.page(http.StatusServiceUnavailable)
	}
	switch connect.CodeOf(err) {
	case connect.CodeNotFound:
		p.Title, status = "Not found", http.StatusNotFound
	case connect.CodeInvalidArgument, connect.CodeFailedPrecondition:
		p.Title, status = "Invalid value", http.StatusBadRequest
	case connect.CodePermissionDenied, connect.CodeUnauthenticated:
		p.Title, status = "The API token does not allow this", http.StatusForbidden
	}
	return p.page(status)
}
