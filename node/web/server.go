package web

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	sessionCookie = "karasu-session"
	// maxForm bounds a request body: the approval of 10,000 jobs with long names.
	maxForm = 8 << 20
)

// Server serves the pages of one or more daemons on a loopback port.
type Server struct {
	listener net.Listener
	pages    *http.ServeMux
	// root is the random path of all pages and of the cookie. Browsers send cookies to every
	// port of a host; the path keeps this one from other local servers.
	root                    string
	token, oneTime, session string
	oneTimeUsed             atomic.Bool
}

// Listen binds a port of 127.0.0.1; 0 picks a free one. Call [Server.Serve] next.
func Listen(ctx context.Context, port uint16, daemons ...Daemon) (*Server, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return nil, fmt.Errorf("start the web interface: %w", err)
	}
	s := &Server{
		listener: listener, pages: http.NewServeMux(), root: "/" + strings.ToLower(rand.Text()[:12]) + "/",
		token: rand.Text(), oneTime: rand.Text(), session: rand.Text(),
	}
	for i := range daemons {
		prefix := fmt.Sprint(s.root, i)
		s.pages.Handle(prefix+"/", http.StripPrefix(prefix, newSite(daemons, i).routes()))
	}
	return s, nil
}

// LoginURL returns a link that logs in any browser until the server stops.
func (s *Server) LoginURL() string { return s.link(s.token) }

// OneTimeURL returns a login link that works once. Use it on a browser's command line, which
// other users can read.
func (s *Server) OneTimeURL() string { return s.link(s.oneTime) }

func (s *Server) link(token string) string {
	return fmt.Sprintf("http://%s/login?token=%s", s.listener.Addr(), token)
}

// Serve answers requests until ctx ends, and then closes the port and returns nil.
func (s *Server) Serve(ctx context.Context) error {
	server := newHTTPServer(s.guard)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve the web interface: %w", err)
	}
	return nil
}

func newHTTPServer(guard http.HandlerFunc) *http.Server {
	return &http.Server{Handler: guard, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 64 << 10}
}

// foreign reports whether a request may come from a page of another origin.
func foreign(r *http.Request, own string) bool {
	origin, reads := r.Header.Get("Origin"), r.Method == http.MethodGet || r.Method == http.MethodHead
	return origin != own && (origin != "" || !reads)
}

func setSecurityHeaders(w http.ResponseWriter) {
	for name, value := range map[string]string{
		"Content-Security-Policy":      inlinePolicy() + "; connect-src 'self'; form-action 'self'; frame-ancestors 'none'",
		"Cache-Control":                "no-store",
		"Cross-Origin-Opener-Policy":   "same-origin",
		"Cross-Origin-Resource-Policy": "same-origin",
		"Referrer-Policy":              "same-origin",
		"X-Content-Type-Options":       "nosniff",
	} {
		w.Header().Set(name, value)
	}
}

// guard checks host, origin and session before any page is reached.
func (s *Server) guard(w http.ResponseWriter, r *http.Request) {
	setSecurityHeaders(w)
	// Any port is accepted, because an SSH tunnel may change it.
	local := slices.Contains([]string{"127.0.0.1", "localhost", "::1"}, (&url.URL{Host: r.Host}).Hostname())
	switch {
	case !local:
		reject(w, r, http.StatusForbidden, "Unknown host", "Open this page as 127.0.0.1 or localhost. From another machine, use an SSH tunnel.")
	case foreign(r, "http://"+r.Host):
		reject(w, r, http.StatusForbidden, "Request rejected", "The request did not come from a Karasu page.")
	case r.URL.Path == "/login" && s.redeem(r.URL.Query().Get("token")):
		//nolint:gosec // Secure needs HTTPS, and this is loopback
		http.SetCookie(w, &http.Cookie{Name: sessionCookie, Value: s.session, Path: s.root, HttpOnly: true, SameSite: http.SameSiteLaxMode})
		http.Redirect(w, r, s.root+"0/", http.StatusSeeOther)
	case !slices.ContainsFunc(r.CookiesNamed(sessionCookie), func(c *http.Cookie) bool { return equal(c.Value, s.session) }):
		reject(w, r, http.StatusUnauthorized, "Login required", "Open the link that karasu ui printed. Each start has a new link.")
	default:
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		s.pages.ServeHTTP(w, r)
	}
}

func (s *Server) redeem(token string) bool {
	return equal(token, s.token) || equal(token, s.oneTime) && !s.oneTimeUsed.Swap(true)
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func reject(w http.ResponseWriter, r *http.Request, status int, title, text string) {
	problem{Title: title, Text: text}.page(status).send(w, r)
}
