package analyze

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// On two executors, the application skips most of its work, and still succeeds.
func TestADoubtAboutLogsThatAreNotStoredKeepsTheirSize(t *testing.T) {
	whole := eventLog{conf: "executor.instances=8", executors: 8, stages: []loggedStage{{tasks: 320, seconds: 60, input: 40}}}
	onTwo := eventLog{conf: "executor.instances=2", executors: 2, stages: []loggedStage{{tasks: 8, seconds: 60, input: 40}}}
	dir := t.TempDir()
	for day, l := range []eventLog{whole, onTwo, onTwo, whole, whole} {
		must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint("application_", day)), l.written(t, day).text, 0o600))
	}
	s, _, err := ReadLogs(t.Context(), []string{dir}, LogOptions{Doubts: func(_ context.Context, counted []*history.Run) []*karasuv1.Doubt {
		return []*karasuv1.Doubt{{Job: "orders", Kind: "rising", Finding: fmt.Sprint(len(counted), " runs rise"), Withholding: &karasuv1.Withholding{}}}
	}})
	must(t, err)
	j, err := s.Job(t.Context(), &karasuv1.AnalyzeJobRequest{Job: "orders"})
	must(t, err)
	text := strings.Join(strings.Fields(printed(j)), " ")
	if j.GetAdvice().GetSavingUsd() != 0 || !strings.Contains(text, "Keep 8x") || !strings.Contains(text, "because 5 runs rise") {
		t.Error(printed(j))
	}
}
