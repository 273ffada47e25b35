package doctor

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestSuspendedJobsAreNamed(t *testing.T) {
	jobs := []*karasuv1.TuningStatus{{Job: "users", State: "settled"}, {Job: "orders", State: string(policy.Suspended)}}
	if c := Tuning(jobs[:1]); len(c) != 1 || c[0].GetState() != karasuv1.CheckState_CHECK_STATE_OK {
		t.Errorf("without a suspended job: %v", c)
	}
	if c := Tuning(jobs); len(c) != 1 || c[0].GetState() != karasuv1.CheckState_CHECK_STATE_WARNING || !strings.HasSuffix(c[0].GetFinding(), ": orders") {
		t.Errorf("with a suspended job: %v", c)
	}
}
