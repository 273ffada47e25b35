package metrics

import (
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
)

// CheckHost protects /metrics, which contains topic names, from DNS rebinding. The Host header
// must be an IP address, localhost, this machine's name, the host of listen, or host. Without
// a host, only loopback listeners check: remote scrapers use names that the daemon cannot know.
func CheckHost(listen, host string, next http.Handler) http.Handler {
	listening := hostName(listen)
	if host == "" && listening != "localhost" && !net.ParseIP(listening).IsLoopback() {
		return next
	}
	names := []string{"localhost", listening, hostName(host)}
	if machine, err := os.Hostname(); err == nil {
		names = append(names, hostName(machine))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name := hostName(r.Host); r.URL.Path == "/metrics" && net.ParseIP(name) == nil && !slices.Contains(names, name) {
			http.Error(w, "unexpected Host header; use the IP address, or set metrics.host in config.toml", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func hostName(hostPort string) string {
	return strings.ToLower(strings.TrimSuffix((&url.URL{Host: hostPort}).Hostname(), "."))
}
