// Package onbehalf lets a client of the API act with the scopes of somebody else's token.
package onbehalf

import (
	"context"
	"net/http"
)

// Header makes the socket check a request's bearer token, which it otherwise ignores.
const Header = "Karasu-On-Behalf"

type tokenKey struct{}

// Of returns a context whose API requests are made for the holder of a token.
func Of(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

// Transport sends the token of a request's context, if [Of] has set one.
type Transport struct{ Next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if token, ok := r.Context().Value(tokenKey{}).(string); ok {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set(Header, "1")
	}
	return t.Next.RoundTrip(r)
}
