package web_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

func TestBrowserAdvisesTheRequestOfADump(t *testing.T) {
	b, d := startBrowser(t), newClusterDaemon(t)
	rows := func(job string, isSweep bool) (runs []model.Run) {
		for i := range 12 {
			r := model.Run{
				Workload:      model.Workload{Infrastructure: "campus", Framework: "mpi", Algorithm: "bwa", Job: job},
				Configuration: model.Configuration{MachineType: "standard", ScaleOut: 1},
				Outcome:       model.OK, RuntimeSeconds: 3600, TimeLimitSeconds: 86400, Start: time.Date(2025, 3, 1+i, 2, 0, 0, 0, time.UTC),
				Use:        model.Use{CPUSeconds: 3560, PeakBytes: 2100 << 20},
				Allocation: model.Allocation{FromDump: true, JobID: fmt.Sprint(100 + i), Nodes: 1, CPUs: 8, ListsGPUs: true, MemoryMiB: 16384, Tasks: 1},
			}
			if isSweep {
				r.Allocation.TaskName, r.Use.CPUSeconds = fmt.Sprint(job, i), 8*3500
			}
			runs = append(runs, r)
		}
		return runs
	}
	d.store(t, rows("serial", false))
	d.store(t, rows("sweep", true))

	d.visit(b, "job?name=serial")
	b.see(".advice", "Ask for 2 CPUs", "--cpus-per-task=2", "--time=150")
	b.lacks("main", "Keep", "also names", "Another size")
	b.inspect("idle-cores")

	d.visit(b, "job?name=sweep")
	b.see(".advice", "tasks with different parameters", "In 12 tasks", "--mem=2881M")
	b.lacks("main", "new version")
	b.inspect("sweep")
}
