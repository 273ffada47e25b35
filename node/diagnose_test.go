package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/karasu-project/karasu/node/api/health"
)

func TestTheDoctorNamesAStuckTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &App{}
		defer a.watchdog.Begin("Recommend", "payroll")()
		time.Sleep(health.TaskPatience + time.Minute)
		checks, err := a.Diagnose(t.Context())
		if err != nil || checks[0].GetFinding() != `still running: Recommend (job "payroll") for 6m0s` {
			t.Errorf("the doctor reports %v, %v", checks, err)
		}
	})
}
