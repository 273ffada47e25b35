package slurm

import (
	"slices"
	"testing"
)

func TestOnlyJobsFromATrialsNodesAndTimeAreItsOwn(t *testing.T) {
	const trial = "7|2026-03-01T09:00:00|2026-03-01T10:00:00|2026-03-01T11:00:00|login1|/work/case|"
	for name, c := range map[string]struct {
		line  string
		hosts []string
		want  []string
	}{
		"from its node":         {"9|2026-03-01T10:59:59|N/A|N/A|n1.cluster|/work/next|", []string{"n1", "n2"}, []string{"9"}},
		"in its last second":    {"9|2026-03-01T11:00:00|N/A|N/A|n2|/work/case|", []string{"n1", "n2"}, []string{"9"}},
		"from the login node":   {"9|2026-03-01T10:30:00|N/A|N/A|login1|/work/case|", []string{"n1"}, nil},
		"before it ran":         {"9|2026-03-01T09:30:00|N/A|N/A|n1|/work/case|", []string{"n1"}, nil},
		"after it ran":          {"9|2026-03-01T11:00:01|N/A|N/A|n1|/work/case|", []string{"n1"}, nil},
		"one host, same folder": {"9|2026-03-01T10:30:00|N/A|N/A|login1|/work/case|", []string{"login1"}, []string{"9"}},
		"one host, other work":  {"9|2026-03-01T10:30:00|N/A|N/A|login1|/work/else|", []string{"login1"}, nil},
		"an earlier job":        {"6|2026-03-01T10:00:00|N/A|N/A|login1|/work/case|", []string{"login1"}, nil},
	} {
		own, during := submittedDuring(parseListed([]string{trial, c.line, c.line, "unreadable"}), "7")
		if got := submittedFrom(during, own, c.hosts); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
