package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Release 0.11.0 added versions, former names, probation and decisions.json.
func TestReleasedJobsKeepTheirState(t *testing.T) {
	sinceRelease(t, "0.11.0", testJobsKeepTheirState, andLater("0.11.0", "0.15.0")...)
}

func testJobsKeepTheirState(t *testing.T, r release, released *organisation) {
	const command, fails = " --no-detached -- sh md.sh {nodes}", "exit 1"
	member, folder := startHomeOf(t, released.program, "member"), t.TempDir()
	member.inside = []string{"env", "-C", folder}
	type reported struct {
		Answers   object
		Decisions string
	}
	was := used(r, func() reported {
		member.joins(startHome(t, "hub", "--hub"))
		study := cloudStudy + "--baseline 32xc5.xlarge" + command
		writeFile(t, folder, "md.sh", "echo $((60 + 2400 / $1)) >$KARASU_RUNTIME_FILE")
		member.types(study, "", 0, ": 16x")
		member.line("jobs set md --new-version")
		writeFile(t, folder, "md.sh", "echo $((400 + 3200 / $1)) >$KARASU_RUNTIME_FILE")
		member.types(study, "", 0, ": 4x")
		writeFile(t, folder, "md.sh", fails)
		member.types("run --job md"+command, "", 1, "md on 4x", "returns to 32x")
		member.line("jobs set md --name ocean")
		member.line("share publish")

		answers := object{}
		for _, query := range []string{"runs list", "jobs show ocean", "records list --topic aws-ec2/*/*"} {
			answers[query] = member.answer(query)
		}
		decisions, err := os.ReadFile(filepath.Join(member.home, "decisions.json"))
		decided := "gpu_models"
		if r.isBefore("0.16.0") { // since then, members follow their hubs without a decision
			decided = "follow_hubs"
		}
		if err != nil || !strings.Contains(string(decisions), decided) {
			t.Fatalf("the release's decisions are %q: %v", decisions, err)
		}
		member.backUp()
		return reported{answers, string(decisions)}
	}, member.organisation)
	writeFile(t, folder, "md.sh", fails)
	member.isolateIfKept(r)

	for name, home := range map[string]person{"upgraded": member.person, "restored": {organisation: member.restored()}} {
		home.start()
		for query, answer := range was.Answers {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		home.types("run --job ocean --dry-run"+command, "", 0, "md.sh 32", "was lost")
		if kept, _ := os.ReadFile(filepath.Join(home.home, "decisions.json")); string(kept) != was.Decisions {
			t.Errorf("%s: the decisions are %q, and were %q", name, kept, was.Decisions)
		}
		home.stop()
	}
}
