package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// freeAddress returns a loopback address that a daemon can keep across restarts.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

// call posts JSON to a method of the API over TCP and returns the HTTP status.
func call(t *testing.T, address, token, method string, request, response any) int {
	t.Helper()
	body, _ := json.Marshal(request)
	req, _ := http.NewRequest(http.MethodPost, "http://"+address+"/karasu.v1."+method, bytes.NewReader(body))
	req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + strings.TrimSpace(token)}}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	if err := json.NewDecoder(res.Body).Decode(&response); err != nil {
		t.Fatal(err)
	}
	return res.StatusCode
}

type object = map[string]any

// tuningFacts returns what was set and measured for a job, without what tuning concludes from it.
func (o *organisation) tuningFacts(job string) object {
	o.t.Helper()
	pick := func(from any, keys string) object {
		out := object{}
		for key := range strings.FieldsSeq(keys) {
			out[key] = from.(object)[key]
		}
		return out
	}
	tuning := o.answer("tune status --job " + job).(object)["tuning"].(object)
	var runs []any
	for _, run := range tuning["history"].([]any) {
		runs = append(runs, pick(run, "run_id stored_run_id start_unix_millis configuration state result runtime_seconds input_bytes target_seconds"))
		if expected := run.(object)["expected"]; expected != nil { // stored since 0.4.0
			runs[len(runs)-1].(object)["expected"] = expected
		}
	}
	facts := pick(tuning, "job baseline target_seconds budget_runs paused pin bounds")
	facts["history"] = runs
	return facts
}

func TestReleasedTuningState(t *testing.T) { sinceRelease(t, "0.2.0", testTuningState) }

func testTuningState(t *testing.T, r release, o *organisation) {
	api := freeAddress(t)
	o.configure("released", fmt.Sprintf("[api]\ntcp = %q\n", api))
	o.start()
	token := o.must("token", "create", "jobs", "--scope", "report")
	const runs = 8
	controls := map[string]string{"free": "resume", "pinned": "pin --nodes 12", "paused": "pause", "bounded": "bounds --min-nodes 6 --max-nodes 20"}
	facts, keys := object{}, object{}
	for job, control := range controls {
		for i := range runs {
			run := object{
				"job": job, "runId": fmt.Sprint(job, i), "baseline": object{"machineType": "m5.xlarge", "scaleOut": 16}, "targetSeconds": 3600,
				"budgetRuns": 4, "inputBytes": 1e11, "infrastructure": "aws-ec2", "framework": "spark", "algorithm": "sort",
				"noTrial": i < 3, // with fewer baseline runs, the optional baseline cost is withheld
			}
			var begun struct{ Configuration struct{ ScaleOut float64 } }
			call(t, api, token, "TuneService/BeginRun", run, &begun)
			result := object{
				"run": run, "result": "RUN_RESULT_SUCCEEDED", "runtimeSeconds": 900 + 800/begun.Configuration.ScaleOut,
				"startUnixMillis": time.Now().AddDate(0, 0, i-runs).UnixMilli(),
			}
			if i == runs-2 {
				result["result"] = "RUN_RESULT_FAILED"
			}
			if code := call(t, api, token, "TuneService/FinishRun", result, nil); code != http.StatusOK {
				t.Fatalf("FinishRun: %d", code)
			}
		}
		o.must(strings.Fields("tune " + control + " --job " + job)...)
		facts[job], keys["tune status --job "+job] = o.tuningFacts(job), o.answer("tune status --job "+job)
	}
	keys["tune status"] = o.answer("tune status")
	if storesForecasts := !r.isBefore("0.4.0"); storesForecasts && !strings.Contains(fmt.Sprint(facts["free"]), "baseline_seconds") {
		t.Errorf("the release stored no forecast with its runs: %v", facts["free"])
	}
	file := filepath.Join(t.TempDir(), "backup.tgz")
	o.must("backup", file)
	o.stop()

	o.program = binary
	restored := newHome(t, "restored")
	restored.must("restore", file)
	for name, home := range map[string]*organisation{"upgraded": o, "restored": restored} {
		home.start()
		for job, want := range facts {
			covers(t, name+": "+job, want, home.tuningFacts(job), true)
		}
		for query, want := range keys {
			covers(t, name+": "+query, want, home.answer(query), false)
		}
		if out := home.must(strings.Fields("run --job pinned --daemon-timeout 1m -- echo {nodes}")...); out != "12\n" {
			t.Errorf("%s: the job pinned to 12 nodes ran on %q", name, out)
		}
		home.stop()
		home.must("fsck")
	}
}

func TestReleasedSpooledReports(t *testing.T) { sinceRelease(t, "0.2.0", testSpooledReports) }

// testSpooledReports has runs that a release has made without a daemon.
func testSpooledReports(t *testing.T, _ release, o *organisation) {
	const run = "run --job etl --baseline 8xm5.xlarge --infrastructure aws-ec2 --framework spark --algorithm sort --no-detached --daemon-timeout 1m -- "
	o.must(strings.Fields(run + "true {nodes}")...)
	o.run(strings.Fields(run + "false {nodes}")...)
	pending := func() int {
		files, _ := filepath.Glob(filepath.Join(o.home, "spool/*/*/*/report"))
		return len(files)
	}
	if pending() != 2 {
		t.Fatalf("%d reports are spooled, want 2", pending())
	}
	o.program = binary
	o.start()
	o.eventually("the spool is delivered", func() bool { return pending() == 0 })
	o.must("tune", "pin", "--job", "etl", "--nodes", "5")
	if out := o.must(strings.Fields(run + "echo {nodes}")...); out != "5\n" {
		t.Errorf("the job pinned to 5 nodes ran on %q", out)
	}
	var want []any
	for _, result := range []string{"SUCCEEDED", "FAILED", "SUCCEEDED"} {
		want = append(want, object{"result": "RUN_RESULT_" + result})
	}
	covers(t, "history", want, o.tuningFacts("etl")["history"], true)
}

func TestReleasedTokensAndInvitations(t *testing.T) { sinceRelease(t, "0.2.0", testCredentials) }

func testCredentials(t *testing.T, r release, o *organisation) {
	api, released := freeAddress(t), o.program
	_, port, _ := net.SplitHostPort(freeAddress(t))
	config := fmt.Sprintf("organisation = 'released'\n[network]\nlisten = ['/ip4/127.0.0.1/tcp/%s']\nmdns = false\ndht = false\n[api]\ntcp = %q\n", port, api)
	if err := os.WriteFile(filepath.Join(o.home, "config.toml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	o.start()
	tokens := map[string]int{
		o.must("token", "create", "reader", "--scope", "read", "--valid", "90d"): http.StatusOK,
		o.must("token", "create", "jobs", "--scope", "report"):                   http.StatusForbidden,
		o.must("token", "create", "revoked", "--scope", "admin"):                 http.StatusUnauthorized,
	}
	o.must("token", "revoke", "revoked")
	invite := func(args ...string) string {
		return regexp.MustCompile(`karasu1_\S+`).FindString(o.must(append([]string{"invite"}, args...)...))
	}
	join := func(program, invitation, want string) *organisation {
		t.Helper()
		guest := newHome(t, "guest")
		guest.program = program
		guest.must("init", "--org", "guest", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
		if out, errs, _ := guest.run("join", "--yes", invitation); !strings.Contains(out+errs, want) {
			t.Errorf("join with %s: want %q, got %s%s", program, want, out, errs)
		}
		return guest
	}
	used, open, revoked := invite("used", "--circle", "research"), invite("open"), invite("revoked")
	o.must("invite", "revoke", "revoked")
	join(released, used, "Joined circle")
	lists := object{"token list": o.answer("token list"), "invite list": o.answer("invite list")}
	o.stop()

	o.program = binary
	o.start()
	for query, want := range lists {
		covers(t, query, want, o.answer(query), true)
	}
	for token, want := range tokens {
		if got := call(t, api, token, "TuneService/ListTunings", object{}, nil); got != want {
			t.Errorf("a token got status %d, want %d", got, want)
		}
	}
	join(binary, used, "already been used")
	join(binary, revoked, "was revoked")
	join(binary, open, "Joined circle")
	if !r.isLatest() {
		return
	}
	member := join(released, invite("later"), "Joined circle")
	member.start()
	o.must("members", "remove", "open")
	member.eventually("the release reads the current membership list", func() bool { return strings.Contains(member.must("members", "list"), "removed") })
}
