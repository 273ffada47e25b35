package elastic_test

import (
	"strings"
	"testing"

	service "github.com/karasu-project/karasu/node/training/elastic"
)

// TestStrict: what a line may be, and what is said of what it may not.
func TestStrict(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{`{"step":5e6,"steps_per_second":1,"workers":2.0}`, ""},
		{`{"kind":"oom","role":"worker","memory":"8GiB"}`, ""},
		{`{"STEP":1}`, `unknown field "STEP"`},
		{`{"ſtep":1}`, `unknown field "ſtep"`},
		{`{"job":"a","job":"b"}`, `duplicate field "job"`},
		{`{"pods":[{"name":"W-0","role":"worker","memory":"8 of them"}]}`, `pods.0.memory must be bytes, or a size such as "8GiB": "8 of them"`},
		{`{"step":1e30}`, `step must be a 64-bit integer: 1e30`},
		{`{"step":1.5}`, `step must be a 64-bit integer: 1.5`},
		{`{"steps_per_second":1e400}`, `steps_per_second value out of range`},
		{`{"job":1}`, `job cannot be a JSON number`},
		{`{"time":"2026-12-01 04:42:30"}`, `time must be such as "2026-03-01T12:00:00Z": "2026-12-01 04:42:30"`},
		{`{"time":1}`, `time must be such as "2026-03-01T12:00:00Z"`},
		{"\ufeff{}", "it begins with a byte order mark; save it without"},
		{`{"pods":` + strings.Repeat("[", 100) + strings.Repeat("]", 100) + `}`, "pods.0 cannot be a JSON array"},
		{`{"step":1} {}`, "invalid character '{' after top-level value"},
		{`{"step":`, "the JSON object is truncated"},
		{`job,step,workers`, `expected one JSON object per line, such as {"job":"cnn-7","step":1200,"steps_per_second":19.5,"workers":4}, not job,step,workers`},
	} {
		news, err := service.ReadNews(strings.NewReader(c.line), "file", "a", begin)
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", c.line, err)
		case c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), "file:1: "+c.want)):
			t.Errorf("%s: %v, want %s", c.line, err, c.want)
		}
		for _, e := range news.Events {
			if e.Memory != 8*gib {
				t.Errorf("%s: %+v", c.line, e)
			}
		}
		for _, r := range news.Reports {
			if r.Step != 5_000_000 || r.Workers != 2 {
				t.Errorf("%s: %+v", c.line, r)
			}
		}
	}
}
