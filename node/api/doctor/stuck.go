package doctor

import (
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/watchdog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Stuck reports tasks that do not end, the oldest first. It replaces the daemon's other checks,
// which might wait for a lock that one of the tasks holds.
func Stuck(tasks []watchdog.Task, now time.Time) []*karasuv1.Check {
	names := make([]string, len(tasks))
	for i, task := range tasks {
		name := task.Kind
		if task.Job != "" {
			name += fmt.Sprintf(" (job %q)", model.Clip(task.Job))
		}
		names[i] = fmt.Sprintf("%s for %s", name, now.Sub(task.Start).Round(time.Second))
	}
	var c checks
	c.fail("stuck tasks", "if they do not end, send the daemon SIGQUIT, which logs its stack traces and ends it; start it again and report the traces",
		"still running: %s", some(names))
	c.skip("other checks", "not run while a task is stuck")
	return c
}
