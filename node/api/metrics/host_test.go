package metrics

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestCheckHost(t *testing.T) {
	for _, c := range []struct {
		listen, host, url string
		status            int
	}{
		{"127.0.0.1:9464", "", "other.example/metrics", 403},
		{"localhost:9464", "", "localhost.other.example:9464/metrics", 403},
		{"127.0.0.1:9464", "", "other.example/healthz", 200},
		{"127.0.0.1:9464", "", "LOCALHOST.:9464/metrics", 200},
		{"[::1]:9464", "", "[::1]:9464/metrics", 200},
		{":9464", "", "karasu.svc:9464/metrics", 200},
		{":9464", "karasu.svc", "karasu.svc:9464/metrics", 200},
		{":9464", "karasu.svc", "other.example/metrics", 403},
	} {
		w := httptest.NewRecorder()
		CheckHost(c.listen, c.host, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://"+c.url, nil))
		if w.Code != c.status {
			t.Errorf("%+v: status %d", c, w.Code)
		}
	}
}
