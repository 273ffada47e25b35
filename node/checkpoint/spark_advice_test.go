package checkpoint

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	texttemplate "text/template"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/spark/sparktest"
	"github.com/karasu-project/karasu/store/private"
)

// TestAdviceOnSpark follows the advice as a user would, for a loop, for MLlib and for a job with an
// early write: it lets each job fail on a real Spark, pastes the code for that log unchanged, retries
// with the printed flags, and asks for advice again.
func TestAdviceOnSpark(t *testing.T) {
	needSpark(t)
	dir := t.TempDir()
	advice := map[string]*karasuv1.AdviseCheckpointResponse{}
	run := func(mode string) {
		t.Helper()
		pasteAdvice(t, dir, advice)
		if out, err := runSpark(t, dir, mode, "spark-submit", "advised.py"); err != nil || !strings.Contains(out, "ALL PASSED") {
			t.Fatalf("%s: %v\n%s", mode, err, out)
		}
	}
	run("observe")
	for job, want := range map[string]string{"loop": "only in iteration 3,", "mllib": "passes to a library", "etl": "Skip the completed write"} {
		advice[job] = adviseLog(t, dir, job+"-plain")
		if steps := advice[job].GetCode().GetSteps(); len(steps) == 0 || !strings.Contains(fmt.Sprint(steps), want) {
			t.Errorf("%s: steps %v, want %q", job, steps, want)
		}
	}
	run("advised")
	for job := range advice {
		checkAttempts(t, dir, job)
		again := adviseLog(t, dir, job+"-advised")
		if again.GetWorthwhile() || !strings.HasPrefix(again.GetVerdict(), "the job already has checkpoint code") {
			t.Errorf("%s: %s", job, again.GetVerdict())
		}
	}
	// The cache that a retry fills from a checkpoint needs no checkpoint of its own.
	retry := adviseLog(t, dir, "loop-retry")
	if len(retry.GetCuts()) > 0 || !strings.HasPrefix(retry.GetVerdict(), "the job already has checkpoint code") {
		t.Errorf("after a retry: %s, with the cuts %v", retry.GetVerdict(), retry.GetCuts())
	}
}

// checkAttempts compares the logs of a job's attempts with that of the job as it was.
func checkAttempts(t *testing.T, dir, job string) {
	t.Helper()
	const maxAddedTasks = 20 // one shuffle that Spark does not coalesce has 200
	plain := readLog(t, dir, job+"-plain")
	for attempt, want := range map[string]model.Timing{"advised": model.TimingMeasured, "retry": model.TimingRestarted} {
		e := readLog(t, dir, job+"-"+attempt)
		if e.Tasks.Count > plain.Tasks.Count+maxAddedTasks {
			t.Errorf("%s, %s: %d tasks instead of %d", job, attempt, e.Tasks.Count, plain.Tasks.Count)
		}
		run, err := naming.Automatic().Run(*e, naming.Hints{}, nil)
		if err != nil || run.Timing != want {
			t.Errorf("%s, %s: the runtime is %s, want %s (%v)", job, attempt, run.Timing, want, err)
		}
	}
}

// readLog reads the only log in a folder of events.
func readLog(t *testing.T, dir, name string) *model.Execution {
	t.Helper()
	logs, _ := filepath.Glob(filepath.Join(dir, "events", name, "local-*"))
	if len(logs) != 1 {
		t.Fatalf("%s has the logs %v, want one", name, logs)
	}
	log, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	e, err := sparktest.Read(t, name, log)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// adviseLog returns the advice for the only log in a folder of events.
func adviseLog(t *testing.T, dir, name string) *karasuv1.AdviseCheckpointResponse {
	t.Helper()
	e := readLog(t, dir, name)
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	}()
	if _, err := db.PutExecution(t.Context(), *e, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return nil }); err != nil {
		t.Fatal(err)
	}
	advisor := New(Options{Executions: db})
	defer advisor.Close()
	advice, err := advisor.Advise(t.Context(), &karasuv1.AdviseCheckpointRequest{
		Target: &karasuv1.CheckpointTarget{App: e.ApplicationID},
		Goal:   &karasuv1.CheckpointGoal{Objective: Restart, Directory: filepath.Join(dir, "store")},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %s\n%v", name, advice.GetVerdict(), advice.GetCode().GetSteps())
	return advice
}

// pasteAdvice writes advised.py to dir, with the code and flags of the advice for each job.
func pasteAdvice(t *testing.T, dir string, advice map[string]*karasuv1.AdviseCheckpointResponse) {
	t.Helper()
	indent := func(code string, spaces int) string {
		return strings.ReplaceAll(code, "\n", "\n"+strings.Repeat(" ", spaces))
	}
	functions := texttemplate.FuncMap{
		"setup": func(job string) string { return indent(advice[job].GetCode().GetSetup(), 4) },
		"steps": func(job, action string, spaces int) string {
			var code []string
			for _, step := range advice[job].GetCode().GetSteps() {
				if step.GetAction() == action {
					code = append(code, step.GetSnippet())
				}
			}
			return indent(strings.Join(code, "\n"), spaces)
		},
		"flags": func(job string) string {
			first, _, _ := strings.Cut(advice[job].GetCode().GetSetup(), "\n")
			var pairs []string
			for _, m := range regexp.MustCompile(`--conf (\S+)=(\S+)`).FindAllStringSubmatch(first, -1) {
				pairs = append(pairs, fmt.Sprintf("%q: %q", m[1], m[2]))
			}
			return "{" + strings.Join(pairs, ", ") + "}"
		},
	}
	var text strings.Builder
	job := texttemplate.Must(texttemplate.New("advised.py.tmpl").Funcs(functions).ParseFiles("testdata/advised.py.tmpl"))
	if err := job.Execute(&text, nil); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "advised.py"), []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}
