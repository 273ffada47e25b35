package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"
)

// weeklyJob reports only its runtimes, and has four times its usual load on Sundays.
type weeklyJob struct {
	t          *testing.T
	api, token string
	random     *rand.Rand
	day        time.Time
	// sendsSchedule is false for release 0.2.0, which rejects the field.
	sendsSchedule bool
	// sizes has the number of nodes of each run, for messages.
	sizes []float64
}

const (
	weeklyBaselineNodes = 40
	weeklyTargetSeconds = 3900
)

// run makes the next day's run. It returns its node seconds, and those that the baseline would have used.
func (j *weeklyJob) run() (used, untuned float64) {
	j.t.Helper()
	j.day = j.day.AddDate(0, 0, 1)
	request := object{
		"job": "orders", "runId": j.day.Format(time.DateOnly), "infrastructure": "aws-ec2", "targetSeconds": weeklyTargetSeconds,
		"baseline": object{"machineType": "m5.xlarge", "scaleOut": weeklyBaselineNodes},
	}
	if j.sendsSchedule {
		request["scheduledUnixMillis"] = j.day.UnixMilli()
	}
	var begun struct{ Configuration struct{ ScaleOut float64 } }
	if code := call(j.t, j.api, j.token, "TuneService/BeginRun", request, &begun); code != http.StatusOK {
		j.t.Fatalf("BeginRun: %d", code)
	}
	load, luck := 1.0, 1+0.04*j.random.NormFloat64()
	if j.day.Weekday() == time.Sunday {
		load = 4
	}
	seconds := func(nodes float64) float64 { return luck * (500 + load*(150+7500/nodes)) }
	nodes := begun.Configuration.ScaleOut
	result := object{"run": request, "result": "RUN_RESULT_SUCCEEDED", "runtimeSeconds": seconds(nodes), "startUnixMillis": j.day.UnixMilli()}
	if code := call(j.t, j.api, j.token, "TuneService/FinishRun", result, nil); code != http.StatusOK {
		j.t.Fatalf("FinishRun: %d", code)
	}
	j.sizes = append(j.sizes, nodes)
	return nodes * seconds(nodes), weeklyBaselineNodes * seconds(weeklyBaselineNodes)
}

// weeks runs the job for some weeks, and returns the share of the baseline's cost that they saved.
func (j *weeklyJob) weeks(n int) (saving float64) {
	j.t.Helper()
	var used, untuned float64
	for range 7 * n {
		tuned, baseline := j.run()
		used += tuned
		untuned += baseline
	}
	return 1 - used/untuned
}

func TestReleasedTuningKeepsAWeeklyPeak(t *testing.T) {
	sinceRelease(t, "0.2.0", testWeeklyPeak, "0.2.0", "0.15.0")
}

func testWeeklyPeak(t *testing.T, r release, o *organisation) {
	source := rand.NewPCG(1, 49)
	job := &weeklyJob{t: t, api: freeAddress(t), sendsSchedule: r.version != "0.2.0", random: rand.New(source), day: time.Date(2026, 1, 7, 2, 0, 0, 0, time.UTC)}
	serve := func() {
		o.configure("released", fmt.Sprintf("[api]\ntcp = %q\n", job.api))
		o.start()
	}
	type progress struct {
		Token  string
		Saving float64
		Day    time.Time
		Source []byte
	}
	was := used(r, func() progress {
		serve()
		job.token = o.must("token", "create", "jobs", "--scope", "report")
		job.weeks(5)
		saving := job.weeks(3)
		state, _ := source.MarshalBinary() // it cannot fail
		return progress{job.token, saving, job.day, state}
	}, o)
	before := was.Saving
	if before < 0.1 {
		t.Fatalf("the release saved only %.0f%%, on %v nodes", 100*before, job.sizes)
	}
	if err := source.UnmarshalBinary(was.Source); err != nil {
		t.Fatal(err)
	}

	job.token, job.day, job.sendsSchedule = was.Token, was.Day, true
	serve()
	var status struct {
		Tuning struct {
			Peaks   string
			Savings struct {
				DeadlineMisses int `json:"deadline_misses"`
			}
		}
	}
	o.query(&status, "tune", "status", "--job", "orders")
	if status.Tuning.Peaks != "on Sundays" {
		t.Errorf("after the upgrade, the job's peaks are %q", status.Tuning.Peaks)
	}
	missedBefore := status.Tuning.Savings.DeadlineMisses
	after := job.weeks(6)
	t.Logf("saved %.0f%% before the upgrade and %.0f%% after it, on %v nodes", 100*before, 100*after, job.sizes)
	// The tolerance covers a control run on the baseline, which may fall into only one of the periods.
	if after < before-0.05 {
		t.Error("the upgrade reduced the saving")
	}
	o.query(&status, "tune", "status", "--job", "orders")
	// Trials continue and may be late, but a peak on the size of the weekdays would be late every week.
	if missed := status.Tuning.Savings.DeadlineMisses - missedBefore; missed > 2 {
		t.Errorf("%d runs missed the deadline after the upgrade", missed)
	}
}
