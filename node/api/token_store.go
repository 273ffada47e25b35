package api

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/statefile"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	maxTokens       = 1000
	maxValidSeconds = 10 * 366 * 24 * 3600
)

var validName = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

type token struct {
	Name    string  `json:"name"`
	SHA256  []byte  `json:"sha256"`
	Scopes  []Scope `json:"scopes"`
	Created int64   `json:"created"`
	Expires int64   `json:"expires,omitempty"`
}

func (t token) message() *karasuv1.ApiToken {
	m := &karasuv1.ApiToken{Name: t.Name, Created: t.Created, Expires: t.Expires}
	for _, s := range t.Scopes {
		m.Scopes = append(m.Scopes, string(s))
	}
	return m
}

// TokenStore holds the hashes of the TCP API's scoped tokens, and implements TokenService. It is safe for concurrent use.
type TokenStore struct {
	path string

	mu     sync.RWMutex
	tokens []token
}

// OpenTokens reads a store's file, which need not exist.
func OpenTokens(path string) (*TokenStore, error) {
	s := &TokenStore{path: path}
	return s, statefile.ReadJSON(path, &s.tokens)
}

// Lookup returns a token's name and scopes. An unknown or expired token has no scopes.
func (s *TokenStore) Lookup(secret string) (string, []Scope) {
	hash := sha256.Sum256([]byte(secret))
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, t := range s.tokens {
		switch {
		case subtle.ConstantTimeCompare(t.SHA256, hash[:]) != 1:
		case t.Expires != 0 && time.Now().Unix() >= t.Expires:
			return t.Name, nil
		default:
			return t.Name, t.Scopes
		}
	}
	return "", nil
}

// CreateToken implements TokenService.
func (s *TokenStore) CreateToken(_ context.Context, req *connect.Request[karasuv1.CreateTokenRequest]) (*connect.Response[karasuv1.CreateTokenResponse], error) {
	isUser := slices.Contains(req.Msg.GetScopes(), string(ScopeUser))
	kind := "karasu_api_"
	if isUser {
		kind = UserTokenPrefix
	}
	secret := kind + rand.Text() + rand.Text()
	hash := sha256.Sum256([]byte(secret))
	t := token{Name: req.Msg.GetName(), SHA256: hash[:], Created: time.Now().Unix()}
	for _, scope := range slices.Compact(slices.Sorted(slices.Values(req.Msg.GetScopes()))) {
		if !Scope(scope).Valid() {
			return nil, Invalid("unknown scope %.40q; use report, read, admin or user", scope)
		}
		t.Scopes = append(t.Scopes, Scope(scope))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch valid := req.Msg.GetValidSeconds(); {
	case !validName.MatchString(t.Name):
		return nil, Invalid("a token name has 1 to 64 letters, digits, '.', '_' or '-', and starts with a letter or digit")
	case len(t.Scopes) == 0:
		return nil, Invalid("a token needs a scope: report, read, admin or user")
	case isUser && len(t.Scopes) > 1:
		return nil, Invalid("the user scope cannot be combined with another, which would apply to all users' jobs")
	case valid < 0 || valid > maxValidSeconds:
		return nil, Invalid("the validity must be between 1 second and 10 years")
	case s.index(t.Name) >= 0:
		return nil, connect.NewError(connect.CodeAlreadyExists, fmt.Errorf("token %q already exists; revoke it or choose another name", t.Name))
	case len(s.tokens) >= maxTokens:
		return nil, connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("the limit of %d tokens is reached; revoke one first", maxTokens))
	case valid > 0:
		t.Expires = t.Created + valid
	}
	if err := s.save(append(slices.Clone(s.tokens), t)); err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.CreateTokenResponse{Token: t.message(), Secret: secret}), nil
}

// ListTokens implements TokenService.
func (s *TokenStore) ListTokens(context.Context, *connect.Request[karasuv1.ListTokensRequest]) (*connect.Response[karasuv1.ListTokensResponse], error) {
	return connect.NewResponse(&karasuv1.ListTokensResponse{Tokens: s.List()}), nil
}

// List describes all tokens, including expired ones.
func (s *TokenStore) List() (out []*karasuv1.ApiToken) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, t := range s.tokens {
		out = append(out, t.message())
	}
	return out
}

// RevokeToken implements TokenService.
func (s *TokenStore) RevokeToken(_ context.Context, req *connect.Request[karasuv1.RevokeTokenRequest]) (*connect.Response[karasuv1.RevokeTokenResponse], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := s.index(req.Msg.GetName())
	if i < 0 {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("no token named %.64q; see: karasu token list", req.Msg.GetName()))
	}
	if err := s.save(slices.Delete(slices.Clone(s.tokens), i, i+1)); err != nil {
		return nil, err
	}
	return connect.NewResponse(&karasuv1.RevokeTokenResponse{}), nil
}

func (s *TokenStore) index(name string) int {
	return slices.IndexFunc(s.tokens, func(t token) bool { return t.Name == name })
}

func (s *TokenStore) save(tokens []token) error {
	if err := statefile.WriteJSON(s.path, tokens); err != nil {
		return fmt.Errorf("save tokens: %w", err)
	}
	s.tokens = tokens
	return nil
}

// IsUserToken reports whether a token is that of a site's user.
func IsUserToken(t *karasuv1.ApiToken) bool {
	return slices.Contains(t.GetScopes(), string(ScopeUser))
}
