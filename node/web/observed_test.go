package web_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAnObservedJobOfUnknownSizeHasPages(t *testing.T) {
	d := newDaemon(t, "acme")
	for id, seconds := range map[string]float64{"punctual": 500, "late": 900} { // they end now, so their starts differ
		run := &karasuv1.BeginRunRequest{Job: "etl.load", RunId: id, TargetSeconds: 600, ObserveOnly: true}
		call(t, d.tune.FinishRun, &karasuv1.FinishRunRequest{Run: run, Result: karasuv1.RunResult_RUN_RESULT_SUCCEEDED, RuntimeSeconds: seconds})
	}
	user := login(t, d.Server)
	for page, want := range map[string]string{"jobs": "unknown size", "job?name=etl.load": "only observed"} {
		status, body := user.fetch(t, page, "")
		if status != http.StatusOK || !strings.Contains(body, want) || strings.Contains(body, "NaN") || regexp.MustCompile(`\b0(x| ×)`).MatchString(body) {
			t.Errorf("%s: status %d\n%s", page, status, body)
		}
	}
	if _, body := user.fetch(t, "job?name=etl.load", ""); strings.Count(body, ">missed deadline</span>") != 1 {
		t.Errorf("one run missed its deadline:\n%s", body)
	}
}

func TestAJobsPageSaysWhyARunDoesNotCount(t *testing.T) {
	d, runs := newDaemon(t, "acme"), daily("etl", 0, 5, 600)
	runs[2].Timing = model.TimingClockGap
	d.store(t, runs)
	if _, body := login(t, d.Server).fetch(t, "job?name=etl", ""); strings.Count(body, "Ignored: the clock jumped") != 1 {
		t.Errorf("one run is no measurement:\n%s", body)
	}
}
