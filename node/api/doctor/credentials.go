package doctor

import (
	"crypto/tls"
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/listener"
)

// Credentials lists the tokens and certificates that expire. Certificates are those being served,
// so a renewal that failed to load does not hide an expiry.
func Credentials(tokens *api.TokenStore, apiTLS, networkTLS *tls.Config) (out []Credential) {
	for i, served := range []*tls.Config{apiTLS, networkTLS} {
		if leaf := listener.Leaf(served); leaf != nil {
			out = append(out, Credential{Kind: "certificate", Name: []string{"api", "network"}[i], Expires: leaf.NotAfter, Essential: true})
		}
	}
	if tokens == nil {
		return out
	}
	for _, t := range tokens.List() {
		if t.GetExpires() != 0 {
			reports := slices.Contains(t.GetScopes(), string(api.ScopeReport))
			out = append(out, Credential{Kind: "token", Name: t.GetName(), Expires: time.Unix(t.GetExpires(), 0), Essential: reports, OfUser: api.IsUserToken(t)})
		}
	}
	return out
}
