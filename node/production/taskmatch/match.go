package taskmatch

import (
	"path"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// imported is what a job's latest log shows. Without a log, only job and revision are set.
type imported struct {
	job      string
	revision uint64
	// application is the name without dates and IDs.
	application, script string
	// executors is 0 under dynamic allocation.
	executors int
}

func (j *imported) read(e *model.Execution) {
	j.application, j.script = naming.JobName(*e), script(e.Program)
	if !e.Cluster.DynamicAllocation {
		j.executors = e.Cluster.MaxExecutors
	}
}

// script returns a program if it is a script, and otherwise "". A jar or a main class often serves many jobs.
func script(program string) string {
	if slices.Contains([]string{".py", ".r"}, strings.ToLower(path.Ext(program))) {
		return program
	}
	return ""
}

// sameScript compares paths without their versions and generated folders. A log may have only the file's name.
func sameScript(a, b string) bool {
	if !strings.Contains(a, "/") || !strings.Contains(b, "/") {
		a, b = path.Base(a), path.Base(b)
	}
	general := func(program string) string {
		program = strings.TrimPrefix(strings.TrimPrefix(program, "file:"), "local:")
		return job.TraceOf(&model.Execution{Program: path.Clean(program)}).Key()
	}
	return general(a) == general(b)
}

// onlyMatch returns the job that a task runs, unless several could be meant. The application's
// name decides. A program may override that name, so the script together with the size also does.
func onlyMatch(candidates []imported, task *karasuv1.AdoptJobRequest) (string, bool) {
	application := naming.JobName(model.Execution{Name: task.GetApplication(), Program: task.GetProgram()})
	_, inExecutors := model.ParseExecutorShape(task.GetSize().GetMachineType())
	var byName, byScript []string
	for _, c := range candidates {
		scriptsKnown := c.script != "" && script(task.GetProgram()) != ""
		if scriptsKnown && !sameScript(c.script, task.GetProgram()) {
			continue
		}
		if task.GetApplication() != "" && c.application == application {
			byName = append(byName, c.job)
		}
		sizesDiffer := inExecutors && c.executors > 0 && c.executors != int(task.GetSize().GetScaleOut())
		if scriptsKnown && !sizesDiffer {
			byScript = append(byScript, c.job)
		}
	}
	matches := byName
	if len(matches) == 0 {
		matches = byScript
	}
	if len(matches) != 1 {
		return "", false
	}
	return matches[0], true
}
