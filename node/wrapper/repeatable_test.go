package wrapper

import (
	"fmt"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestOnlyWholeTrialsOfTheSameCommandShowThatAJobMayBeRepeated(t *testing.T) {
	job := func(command string) *Job {
		return &Job{
			Request: &karasuv1.BeginRunRequest{Job: "md"}, Command: strings.Fields(command),
			Spool: NewSpool(t.TempDir(), ""), Getenv: func(string) string { return "" },
		}
	}
	for name, c := range map[string]struct {
		searched, command, shortPlan string
		want                         bool
	}{
		"whole trials":      {"solve {nodes}", "solve {nodes}", "", true},
		"short trials":      {"solve {nodes}", "solve {nodes}", "{}", false},
		"another command":   {"solve {nodes}", "solve {nodes} --append", "", false},
		"their own folders": {"solve {nodes} {trial}", "solve {nodes} {trial}", "", false},
	} {
		searched, j := job(c.searched), job(c.command)
		fingerprint := (&Launcher{Words: searched.Command, command: searched.parse()}).Fingerprint()
		j.Director = daemonWithSetup{setup: &karasuv1.TrialSetup{
			MeasuredCommand: fmt.Appendf(nil, `{"Fingerprint": %q}`, fingerprint), ShortPlan: []byte(c.shortPlan),
		}}
		if got := j.hadWholeTrials(t.Context()); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
