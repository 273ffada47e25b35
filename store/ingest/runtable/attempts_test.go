package runtable_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

func validRuns(t *testing.T, text string) []model.Run {
	t.Helper()
	report, err := ingest.Collect(t.Context(), study(text, runtable.Options{}))
	if err != nil || report.Err() != nil {
		t.Fatal(text, err, report.Err())
	}
	return report.Runs
}

func TestMessagesAdviseTheGuidesSacctCommand(t *testing.T) {
	guide, err := os.ReadFile("../../../docs/guides/import.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"JobID         State\n------------ ------\n71           FAILED\n", strings.Replace(fixedWidth, "73    ", "73", 1)} {
		_, messages := outline(t, study(text, runtable.Options{}))
		_, flags, _ := strings.Cut(messages[0], "with sacct ")
		if !strings.Contains(flags, "--duplicates") || !strings.Contains(string(guide), "sacct "+flags+" ") {
			t.Errorf("the guide has another command than %q", messages[0])
		}
	}
}

func TestRowsWithOneJobIDAreAttemptsOnlyIfOneContinuesTheOther(t *testing.T) {
	// With a column of its own, the table is no dump, whose attempts the daemon would join.
	const sacct = "Site|Cluster|JobID|JobName|State|Start|Elapsed|NNodes\n"
	const timeout = "x|a|5|md|TIMEOUT|2026-03-01T16:00:00|00:10:00|6\n"
	const completed = "x|a|5|md|COMPLETED|2026-03-01T16:20:00|00:15:00|6\n"
	for _, c := range []struct{ name, text, want string }{
		{"a timeout", sacct + timeout + completed, "restarted restarted"},
		{"a resize", sacct + "x|a|5|md|RESIZING|2026-03-01T16:20:00|00:04:00|8\n" + completed, "restarted"},
		{"overlapping exports", sacct + timeout + timeout, "measured measured"},
		{"another cluster", sacct + timeout + "x|b" + completed[3:], "measured measured"},
		{"another name", sacct + timeout + strings.Replace(completed, "md", "cfd", 1), "measured measured"},
		{"at the same time", sacct + timeout + strings.Replace(completed, "16:20", "16:05", 1), "measured measured"},
		{"a wrap-around", sacct + "x|a|5|md|REQUEUED|2025-03-01T16:00:00|00:10:00|6\n" + completed, "measured"},
		{"after a success", sacct + timeout + completed + strings.Replace(completed, "03-01", "03-02", 1), "restarted restarted measured"},
		{"another scheduler", strings.Replace(sacct, "NNodes", "workers", 1) + timeout + completed, "measured measured"},
	} {
		var timings []string
		for _, r := range validRuns(t, c.text) {
			timings = append(timings, r.Timing.String())
		}
		if got := strings.Join(timings, " "); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestOnlyAJobWithOneAttemptIsMeasuredInAnyOrderOfRows(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	earlier := []string{"REQUEUED", "NODE_FAIL", "PREEMPTED", "RESIZING", "TIMEOUT", "FAILED"}
	for range 100 {
		var rows []string
		for attempts := 1; attempts <= 4; attempts++ { // also the job's ID and its nodes
			for i := range attempts {
				state := earlier[random.IntN(len(earlier))]
				if i == attempts-1 {
					state = []string{"COMPLETED", "TIMEOUT"}[random.IntN(2)]
				}
				for range 1 + random.IntN(2) {
					rows = append(rows, fmt.Sprintf("%d|%s|2026-03-01T0%d:00:00|00:10:00|%[1]d|x\n", attempts, state, i))
				}
			}
		}
		random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		text := "JobID|State|Start|Elapsed|NNodes|Site\n" + strings.Join(rows, "")
		for _, r := range validRuns(t, text) {
			if r.Timing.Partial() != (r.Configuration.ScaleOut > 1) {
				t.Fatalf("%s: job %d is %s", text, r.Configuration.ScaleOut, r.Timing)
			}
		}
	}
}
