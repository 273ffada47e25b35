package api

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/time/rate"

	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

var (
	errToken     = errors.New("the bearer token is missing, unknown, expired or revoked; create one with: karasu token create")
	errOnlyLocal = errors.New("a backup contains keys and raw runs, so it is served on the unix socket only: run karasu backup on the daemon's machine, without --api")
)

// guardSocket limits the socket's requests that are made for a token's holder, as those of the
// shared web page are. All others are the owner's.
func (s *Server) guardSocket(next http.Handler) http.Handler {
	guarded := s.guard(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(users.OnBehalfHeader) != "" {
			guarded.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// guard authorises requests by their token. Every rejection is counted; logging is rate-limited.
func (s *Server) guard(next http.Handler) http.Handler {
	writer := connect.NewErrorWriter(handlerOptions(nil)...)
	logged := &rate.Sometimes{First: 20, Interval: 10 * time.Second}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		name, granted := s.authenticate(r)
		rejection := authorise(r, name, granted)
		if rejection == nil {
			ctx := context.WithValue(r.Context(), callerKey{}, caller{name, granted})
			if slices.Contains(granted, ScopeUser) {
				ctx = users.With(ctx, users.User(name))
			}
			next.ServeHTTP(w, r.WithContext(ctx))
			return
		}
		procedure, code := "unknown", rejection.Code().String() // clients must not choose metric labels
		if _, ok := procedureScopes[r.URL.Path]; ok {
			procedure = path.Base(r.URL.Path)
		}
		if s.opts.Observer != nil {
			s.opts.Observer(procedure, code, time.Since(start))
		}
		logged.Do(func() {
			s.opts.Logger.Warn("API request rejected", "procedure", procedure, "code", code, "token", name, "client", r.RemoteAddr)
		})
		w.Header().Set("WWW-Authenticate", "Bearer")
		_ = writer.Write(w, r, detailed(rejection)) // the client may be gone
	})
}

// authorise returns the rejection of a request with the named token, or nil.
func authorise(r *http.Request, name string, granted []Scope) *connect.Error {
	switch {
	case len(granted) == 0, name == "" && slices.Contains(granted, ScopeUser):
		return connect.NewError(connect.CodeUnauthenticated, errToken)
	case r.URL.Path == karasuv1connect.KarasuServiceBackupProcedure:
		return connect.NewError(connect.CodePermissionDenied, errOnlyLocal)
	case allows(granted, r.URL.EscapedPath()): // the form that is routed
		return nil
	case slices.Contains(granted, ScopeUser):
		return connect.NewError(connect.CodePermissionDenied, errNotForUsers)
	}
	needed := ScopeAdmin
	if scopes := procedureScopes[r.URL.Path]; len(scopes) > 0 {
		needed = scopes[0]
	}
	return connect.NewError(connect.CodePermissionDenied,
		fmt.Errorf("token %q lacks the %s scope; create another with: karasu token create NAME --scope %[2]s", name, needed))
}

func (s *Server) authenticate(r *http.Request) (string, []Scope) {
	secret, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	want, got := sha256.Sum256([]byte(s.adminToken())), sha256.Sum256([]byte(secret))
	switch {
	case !ok || secret == "":
	case subtle.ConstantTimeCompare(want[:], got[:]) == 1:
		return "api.token", []Scope{ScopeAdmin}
	case s.opts.LookupToken != nil:
		return s.opts.LookupToken(secret)
	}
	return "", nil
}
