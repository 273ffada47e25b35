package users

import (
	"context"
	"net/http"
)

// OnBehalfHeader makes the socket check a request's bearer token, which it otherwise ignores.
const OnBehalfHeader = "Karasu-On-Behalf"

type tokenKey struct{}

// OnBehalfOf returns a context whose API requests are made for the holder of a token.
func OnBehalfOf(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

// OnBehalfTransport sends the token of a request's context, if [OnBehalfOf] has set one.
type OnBehalfTransport struct{ Next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t OnBehalfTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if token, ok := r.Context().Value(tokenKey{}).(string); ok {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set(OnBehalfHeader, "1")
	}
	return t.Next.RoundTrip(r)
}
