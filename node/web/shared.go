package web

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"log/slog"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	loginCookie = "karasu-login"
	// maxLoginForm bounds the body that is read before authentication.
	maxLoginForm         = 16 << 10
	maxSharedConnections = 512
)

// tokenText is what fits into a header and a cookie.
var tokenText = lazyregexp.New(`^[!-~]{1,1000}$`)

// shared serves one daemon's pages to a team. Every API request carries the visitor's token, so
// the daemon enforces its scopes, expiry and revocation.
type shared struct {
	site   *site
	pages  http.Handler
	public *url.URL
	// cookies encrypts tokens, so that a cookie is no credential for the API.
	cookies cipher.AEAD
	logins  logins
}

// visitor is who has logged in to a shared page.
type visitor struct {
	Token    string
	ReadOnly bool
}

type visitorKey struct{}

// loginView is the login form. Next is the page to open afterwards, relative to Root.
type loginView struct{ Root, Next, Problem string }

// NewShared returns the listener of a home's shared page. Logins survive restarts for as long as
// the home keeps its identity.
func NewShared(home config.Home, c config.WebConfig, d Daemon, logger *slog.Logger) (_ *listener.HTTP, err error) {
	s := &shared{site: newSite([]Daemon{d}, 0)}
	s.pages = s.site.routes()
	if s.public, err = c.PublicURL(); err != nil {
		return nil, err
	}
	if s.cookies, err = cookieCipher(home); err != nil {
		return nil, err
	}
	s.logins.file = filepath.Join(home.DataDir, "logins.json")
	if err := statefile.ReadJSON(s.logins.file, &s.logins.open); err != nil {
		logger.Warn("the logins cannot be read, so everyone must log in again", "error", err)
	}
	return &listener.HTTP{
		Setting: "web.listen", Address: c.Listen, Serving: "serving the web page", Logger: logger,
		Server: newHTTPServer(s.guard), MaxConnections: maxSharedConnections,
	}, nil
}

func cookieCipher(home config.Home) (cipher.AEAD, error) {
	identity, err := home.Identity()
	if err != nil {
		return nil, err
	}
	key, err := identity.Raw()
	if err != nil {
		return nil, err
	}
	if key, err = hkdf.Key(sha256.New, key, nil, "karasu login cookie", 32); err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// guard checks origin and login. It reads neither Host nor forwarding headers, and accepts paths
// with or without the public prefix, so the proxy needs no special settings.
func (s *shared) guard(w http.ResponseWriter, r *http.Request) {
	setSecurityHeaders(w)
	name := strings.Trim(strings.TrimPrefix(r.URL.Path+"/", s.public.Path), "/")
	switch post := r.Method == http.MethodPost; {
	case foreign(r, s.public.Scheme+"://"+s.public.Host):
		reject(w, r, http.StatusForbidden, "Request rejected", "The request did not come from a page at "+s.public.String())
	case post && name == "login":
		r.Body = http.MaxBytesReader(w, r.Body, maxLoginForm)
		token, next := strings.TrimSpace(r.PostFormValue("token")), r.PostFormValue("next")
		if v := s.authenticate(w, r, token, next); v != nil {
			s.logIn(w, r, token, v, next)
		}
	case post && name == "logout":
		s.logOut(w, r)
	case name == "login", name == "" && !strings.HasSuffix(r.URL.Path, "/"): // relative links need the slash
		s.redirect(w, "")
	default:
		token, next := s.token(r), (&url.URL{Path: name, RawQuery: r.URL.RawQuery}).String()
		if post {
			next = ""
		}
		if v := s.authenticate(w, r, token, next); v != nil {
			r = r.Clone(context.WithValue(users.OnBehalfOf(r.Context(), token), visitorKey{}, v))
			r.URL.Path, r.Body = "/"+name, http.MaxBytesReader(w, r.Body, maxForm)
			s.pages.ServeHTTP(w, r)
		}
	}
}

// authenticate returns a token's holder. If it returns nil, it has answered the request.
func (s *shared) authenticate(w http.ResponseWriter, r *http.Request, token, next string) *visitor {
	form := loginView{Root: s.public.Path, Next: next}
	if token != "" {
		form.Problem = "The token is unknown, expired or revoked."
	}
	if tokenText.MatchString(token) {
		status, err := call(users.OnBehalfOf(r.Context(), token), s.site.main.Status, &karasuv1.StatusRequest{})
		switch admin := slices.Contains(status.GetScopes(), "admin"); {
		case admin || slices.Contains(status.GetScopes(), "read"):
			return &visitor{Token: status.GetToken(), ReadOnly: !admin}
		case err == nil:
			form.Problem = "The token lacks the read scope."
		case connect.CodeOf(err) != connect.CodeUnauthenticated:
			reject(w, r, http.StatusServiceUnavailable, "The daemon is not ready", "It may be starting or stopping.")
			return nil
		}
	}
	(&page{Title: "Login required", template: "login", view: form, status: http.StatusUnauthorized, Frozen: true}).send(w, r)
	return nil
}

// redirect cannot leave the origin, because the public URL ends in a slash.
func (s *shared) redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", s.public.String()+to)
	w.WriteHeader(http.StatusSeeOther)
}

// logIn gives a browser its token as an encrypted cookie.
func (s *shared) logIn(w http.ResponseWriter, r *http.Request, token string, v *visitor, next string) {
	cookie := base64.RawURLEncoding.EncodeToString(s.cookies.Seal(nil, nil, []byte(token), nil)) //nolint:gosec // the cipher draws its own nonce
	if err := s.logins.begin(cookie, v.Token); err != nil {
		reject(w, r, http.StatusInsufficientStorage, "The login failed", message(err))
		return
	}
	s.setCookie(w, cookie, loginLife)
	s.redirect(w, next)
}

func (s *shared) logOut(w http.ResponseWriter, r *http.Request) {
	s.setCookie(w, "", -time.Second)
	for _, c := range r.CookiesNamed(loginCookie) {
		if err := s.logins.end(c.Value); err != nil {
			reject(w, r, http.StatusInsufficientStorage, "The login has ended only until the daemon restarts", message(err))
			return
		}
	}
	s.redirect(w, "")
}

func (s *shared) setCookie(w http.ResponseWriter, value string, life time.Duration) {
	//nolint:gosec // only a loopback URL may lack HTTPS
	http.SetCookie(w, &http.Cookie{
		Name: loginCookie, Value: value, MaxAge: int(life.Seconds()),
		Path: s.public.Path, HttpOnly: true, Secure: s.public.Scheme == "https", SameSite: http.SameSiteLaxMode,
	})
}

// token returns the token of a valid cookie, or "".
func (s *shared) token(r *http.Request) string {
	for _, c := range r.CookiesNamed(loginCookie) {
		sealed, _ := base64.RawURLEncoding.DecodeString(c.Value) // a partial result does not decrypt
		if plain, err := s.cookies.Open(nil, nil, sealed, nil); err == nil && s.logins.has(c.Value) {
			return string(plain)
		}
	}
	return ""
}
