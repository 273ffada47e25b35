package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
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
	return callWith(t, http.DefaultClient, address, token, method, request, response)
}

func callWith(t *testing.T, client *http.Client, address, token, method string, request, response any) int {
	t.Helper()
	body, _ := json.Marshal(request)
	req, _ := http.NewRequest(http.MethodPost, "http://"+address+"/karasu.v1."+method, bytes.NewReader(body))
	req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + strings.TrimSpace(token)}}
	req.Close = true
	res, err := client.Do(req)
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

func TestReleasedTuningState(t *testing.T) {
	sinceRelease(t, "0.2.0", testTuningState, "0.2.0", "0.3.0", "0.13.0", "0.15.0")
}

// tunedJobs is what a release reports of its tuning. Facts must keep their values, and Answers their keys.
type tunedJobs struct{ Facts, Answers object }

// tunesJobs starts a release's daemon, and gives it a job under each control of tuning.
func (o *organisation) tunesJobs(r release) tunedJobs {
	t := o.t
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
	o.configure("released", "") // the port may be taken later
	o.backUp()
	return tunedJobs{facts, keys}
}

func testTuningState(t *testing.T, r release, o *organisation) {
	was := used(r, func() tunedJobs { return o.tunesJobs(r) }, o)
	restored := o.restored()
	for name, home := range map[string]*organisation{"upgraded": o, "restored": restored} {
		home.start()
		for job, want := range was.Facts {
			covers(t, name+": "+job, want, home.tuningFacts(job), true)
		}
		for query, want := range was.Answers {
			covers(t, name+": "+query, want, home.answer(query), false)
		}
		if out := home.must(strings.Fields("run --job pinned --daemon-timeout 1m -- echo {nodes}")...); out != "12\n" {
			t.Errorf("%s: the job pinned to 12 nodes ran on %q", name, out)
		}
		home.stop()
		home.must("fsck")
	}
}

func TestReleasedSpooledReports(t *testing.T) {
	sinceRelease(t, "0.2.0", testSpooledReports, "0.2.0", "0.15.0")
}

// testSpooledReports has runs that a release has made without a daemon.
func testSpooledReports(t *testing.T, r release, o *organisation) {
	const run = "run --job etl --baseline 8xm5.xlarge --infrastructure aws-ec2 --framework spark --algorithm sort --no-detached --daemon-timeout 1m -- "
	usedBy(r, func() {
		o.must(strings.Fields(run + "true {nodes}")...)
		o.run(strings.Fields(run + "false {nodes}")...)
	}, o)
	pending := func() int {
		files, _ := filepath.Glob(filepath.Join(o.home, "spool/*/*/*/report"))
		return len(files)
	}
	if pending() != 2 {
		t.Fatalf("%d reports are spooled, want 2", pending())
	}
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
