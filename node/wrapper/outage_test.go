package wrapper

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The Python client runs the same cases. A run is the daemon's state, the job's outcome and the
// expected size. Every run must be reported in the end.
func TestSharedOutageCases(t *testing.T) {
	text, err := os.ReadFile("testdata/outages.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []struct {
		Name  string
		Input float64
		Runs  []string
	}
	if err := json.Unmarshal(text, &cases); err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		d, spool := new(flakyDaemon), NewSpool(t.TempDir(), "")
		for i, run := range c.Runs {
			words := strings.Fields(run)
			d.failBegin, d.failFinish = map[string]int{"down": 99}[words[0]], map[string]int{"down": 99, "stops": 99}[words[0]]
			if got := nodesFor(t, d, spool, "test ok = "+words[1], c.Input); got != words[2] {
				t.Errorf("%s: run %d had %s nodes", c.Name, i+1, got)
			}
		}
		if d.stored != len(c.Runs) {
			t.Errorf("%s: %d reports", c.Name, d.stored)
		}
	}
}

func TestARunThatCannotBeRecordedHasTheUsersSettings(t *testing.T) {
	d, spool := new(flakyDaemon), NewSpool(t.TempDir(), "")
	nodesOf(t, d, spool, "true")
	// A file in place of the folder fails every write, as a full disk does, even for root.
	pending := filepath.Join(spool.dir, pendingDir)
	if err := errors.Join(os.RemoveAll(pending), os.WriteFile(pending, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if got := nodesOf(t, d, spool, "true"); got != "2" {
		t.Errorf("with a daemon to record it, the run had %s nodes", got)
	}
	d.failBegin = 99
	if got := nodesOf(t, d, spool, "exit 1"); got != "16" {
		t.Errorf("without one, the run had %s nodes", got)
	}
}
