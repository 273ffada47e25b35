package importer

import (
	"context"
	"maps"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// maxGlueRun is the longest time for which Glue runs a job.
const maxGlueRun = 7 * 24 * time.Hour

// launch is a reported run that has started a job of Glue.
type launch struct {
	job        string
	start, end time.Time
}

// labelGlueLogs gives the log of a Glue run the job of the scheduler's task that started it, which would otherwise count
// that run a second time. Glue offers no way to put that name into the log.
func (im *Importer) labelGlueLogs(ctx context.Context, executions []model.Execution) (err error) {
	var launches map[string][]launch
	for i := range executions {
		e := &executions[i]
		if e.Cluster.Platform != "glue" || e.Properties[naming.PropertyJob] != "" {
			continue
		}
		if launches == nil {
			if launches, err = im.glueLaunches(ctx); err != nil {
				return err
			}
		}
		if job := jobThatLaunched(e, launches[e.Tags[model.TagJob]]); job != "" {
			labelled := map[string]string{}
			maps.Copy(labelled, e.Properties)
			labelled[naming.PropertyJob], e.Properties = job, labelled
		}
	}
	return nil
}

// glueLaunches returns them by the name of Glue's job.
func (im *Importer) glueLaunches(ctx context.Context) (map[string][]launch, error) {
	launches := map[string][]launch{}
	err := im.private.EachTuning(ctx, func(t *karasuv1.StoredTuning) {
		name := t.GetSettings().GetGlueJob()
		// A site's user must not get the operator's logs by naming their job.
		if name == "" || users.Of(t.GetStatus().GetJob()) != "" {
			return
		}
		for _, run := range t.GetStatus().GetHistory() {
			took := time.Duration((run.GetRuntimeSeconds() + run.GetOverheadSeconds()) * float64(time.Second))
			if isRunning := run.GetResult() == karasuv1.RunResult_RUN_RESULT_UNSPECIFIED; isRunning { // a log may come before the report
				took = maxGlueRun
			}
			launches[name] = append(launches[name], launch{t.GetStatus().GetJob(), jobs.Start(run), jobs.Start(run).Add(took)})
		}
	})
	return launches, err
}

// jobThatLaunched returns the job that was running in the middle of a log, or "". Several tasks may run one job of Glue at once,
// with other arguments. Their logs get none, because a wrong one would mix their work.
func jobThatLaunched(e *model.Execution, launches []launch) (job string) {
	middle := e.Start.Add(e.End.Sub(e.Start) / 2)
	for _, l := range launches {
		if middle.Before(l.start) || middle.After(l.end) {
			continue
		}
		if job != "" && job != l.job {
			return ""
		}
		job = l.job
	}
	return job
}
