package report_test

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAClaimWhoseCommandHasGoneIsNotInProgress(t *testing.T) {
	four, eight := &karasuv1.Configuration{MachineType: "rank", ScaleOut: 4}, &karasuv1.Configuration{MachineType: "rank", ScaleOut: 8}
	abandoned := []*karasuv1.LoggedTrial{{Configuration: four}}
	for want, claims := range map[string][]*karasuv1.Configuration{"its trial on 4xrank has gone": {four}, "waiting for 1 trial": {four, eight}} {
		if got := report.DescribeUnfinished(&karasuv1.SearchState{Claims: claims}, abandoned, true); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestASearchWithoutARunIsUnfinishedOnlyAfterATrial(t *testing.T) {
	for hadTrial, want := range map[bool]string{false: "", true: "the search is unfinished, and no trial has added a run"} {
		if got := report.DescribeUnfinished(&karasuv1.SearchState{}, nil, hadTrial); got != want {
			t.Errorf("with a trial %t: got %q, want %q", hadTrial, got, want)
		}
	}
}

func TestAStoppedJobIsDescribed(t *testing.T) {
	j := &karasuv1.JobAnalysis{Job: "orders", Advice: &karasuv1.SizingAdvice{}}
	live := report.DescribeStopped(j)
	j.Advice.Warnings = append(j.Advice.Warnings, report.Finding(report.FindingInactive, 12))
	if stopped := report.DescribeStopped(j); live != "" || !strings.HasPrefix(stopped, "orders no longer runs: its latest run was 12 days") {
		t.Errorf("live: %q; stopped: %q", live, stopped)
	}
}
