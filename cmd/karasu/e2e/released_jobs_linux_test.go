package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Release 0.11.0 added versions, former names, probation and decisions.json.
func TestReleasedJobsKeepTheirState(t *testing.T) { sinceRelease(t, "0.11.0", testJobsKeepTheirState) }

func testJobsKeepTheirState(t *testing.T, _ release, released *organisation) {
	hub, member := startHome(t, "hub", "--hub"), startHomeOf(t, released.program, "member")
	member.joins(hub)
	folder := t.TempDir()
	script := writeFile(t, folder, "md.sh", "echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE")
	command := " --no-detached -- sh " + script + " {nodes}"
	study := cloudStudy + "--baseline 32xc5.xlarge" + command
	member.types(study, "", 0, ": 16x")
	member.line("jobs set md --new-version")
	writeFile(t, folder, "md.sh", "echo $((400 + 3200 / $1)) >$KARASU_RUNTIME_FILE")
	member.types(study, "", 0, ": 4x")
	writeFile(t, folder, "md.sh", "exit 1")
	member.types("run --job md"+command, "", 1, "md on 4x", "returns to 32x")
	member.line("jobs set md --name ocean")
	member.line("share publish")

	want := map[string]any{}
	for _, query := range []string{"runs list", "jobs show ocean", "records list --topic aws-ec2/*/*"} {
		want[query] = member.answer(query)
	}
	decisions, err := os.ReadFile(filepath.Join(member.home, "decisions.json"))
	if err != nil || !strings.Contains(string(decisions), "follow_hubs") {
		t.Fatalf("the release's decisions are %q: %v", decisions, err)
	}
	backup := filepath.Join(folder, "backup.tgz")
	member.must("backup", backup)
	member.stop()
	member.program = binary
	restored := person{organisation: newHome(t, "restored")}
	restored.must("restore", backup)

	for name, home := range map[string]person{"upgraded": member.person, "restored": restored} {
		home.start()
		for query, answer := range want {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		home.types("run --job ocean --dry-run"+command, "", 0, "md.sh 32", "was lost")
		if kept, _ := os.ReadFile(filepath.Join(home.home, "decisions.json")); string(kept) != string(decisions) {
			t.Errorf("%s: the decisions are %q, and were %q", name, kept, decisions)
		}
		home.stop()
	}
}
