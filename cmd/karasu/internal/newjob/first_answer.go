package newjob

import (
	"context"
	"errors"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// recentRuns is the number of runs among which a job that is not new has a completed one.
	recentRuns = 100
	// maxFailures is the number of failures after which a job's first size stops growing, since it may have a bug.
	maxFailures = 3
)

// FirstAnswer returns the function that sizes the first run of karasu run.
func FirstAnswer(app *cmdutil.App) wrapper.FirstAnswer {
	return func(ctx context.Context, r *karasuv1.BeginRunRequest, launcher *wrapper.Launcher) (*karasuv1.Configuration, error) {
		a := *app
		a.Ctx = ctx
		return firstAnswer(&a, r, launcher)
	}
}

func firstAnswer(a *cmdutil.App, r *karasuv1.BeginRunRequest, launcher *wrapper.Launcher) (*karasuv1.Configuration, error) {
	runs, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: r.GetJob(), Limit: recentRuns})
	completed := func(run *karasuv1.Run) bool { return run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK }
	if err != nil || slices.ContainsFunc(runs.GetRuns(), completed) {
		return nil, err
	}
	if failures := runs.GetRuns(); len(failures) >= maxFailures {
		a.Note("the job has failed %d times, so its size grows no further; if it needs more, set the size yourself", len(failures))
		latest, err := LatestRun(a, r.GetJob())
		return latest.GetConfiguration(), err
	}
	w := &karasuv1.Workload{
		Job: r.GetJob(), Infrastructure: r.GetInfrastructure(), Framework: r.GetFramework(), Algorithm: r.GetAlgorithm(), InputBytes: r.GetInputBytes(),
	}
	settings := &karasuv1.SearchSettings{Workload: w, TargetSeconds: r.GetTargetSeconds()}
	if launcher.NamesScript() { // no trial shows where it works before its size is needed
		launcher = launcher.Elsewhere()
	}
	if err := Complete(a, settings, launcher); err != nil {
		return nil, err
	}
	// The command can apply no other machine type, whatever a search of the job has listed.
	settings.MachineTypesAssumed = false
	if err := fitCommand(settings, launcher); err != nil {
		return nil, err
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.Recommend, &karasuv1.RecommendRequest{Settings: settings})
	if err != nil {
		return nil, err
	}
	if len(res.GetPredictions()) == 0 {
		return nil, errors.New("no size can be recommended; see karasu recommend")
	}
	for _, text := range []string{res.GetPeers().GetText(), res.GetNext().GetFrameworkNote()} {
		if text != "" {
			a.Note("%s", report.Clean(text))
		}
	}
	if res.GetProgramArriving() {
		a.Note("warning: your peers' records of this program have not all arrived, so the first size does not use them all")
	}
	r.Infrastructure, r.Framework = w.GetInfrastructure(), w.GetFramework()
	return res.GetPredictions()[0].GetConfiguration(), nil
}

// fitCommand limits the candidates to those that a command can apply.
func fitCommand(s *karasuv1.SearchSettings, launcher *wrapper.Launcher) error {
	hasType := len(s.GetMachineTypes()) > 0
	switch {
	case !launcher.SetsNodes:
		return errors.New("the command has no {nodes}")
	case !launcher.SetsMachineType && !hasType:
		return errors.New("the command has no {machine_type}, and its infrastructure has several")
	case launcher.Spark && !hasType:
		shapes, err := catalog.Builtin().DefaultMachineTypes(model.NormalizeName(s.GetWorkload().GetInfrastructure()), catalog.Need{Executors: true})
		for _, m := range shapes {
			s.MachineTypes = append(s.MachineTypes, m.Name)
		}
		return err
	}
	return nil
}
