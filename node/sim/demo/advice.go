package demo

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	rpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// adviceDays is how long the newcomer's jobs have run when it asks for advice.
const adviceDays = 5

// Advice is what karasu analyze proposes for a job that has always run on one configuration.
type Advice struct {
	Workload string `json:"workload"`
	Current  string `json:"current"`
	// Peers says what peers' records changed; it is empty if nothing.
	Peers string `json:"peers"`
}

// recurringJob is a workload that the newcomer has always run on its configuration of median runtime.
type recurringJob struct {
	usual model.Run
	// completed are the workload's rows of the table.
	completed []model.Run
}

func recurringJobs(workloads []share.Group) (jobs []recurringJob) {
	for _, g := range workloads {
		completed := slices.DeleteFunc(slices.Clone(g.Runs), func(r model.Run) bool { return r.Outcome != model.OK })
		if len(completed) == 0 {
			continue
		}
		slices.SortStableFunc(completed, func(a, b model.Run) int { return cmp.Compare(a.RuntimeSeconds, b.RuntimeSeconds) })
		usual := completed[len(completed)/2]
		usual.Origin, usual.Workload.Job = "", usual.Workload.Framework+"-"+usual.Workload.Algorithm
		jobs = append(jobs, recurringJob{usual, completed})
	}
	return jobs
}

// askAboutOwnJobs lets a fresh newcomer run each workload daily, and adds its advice and predictions
// to a report. With simulated runs, it also asks about a checkpoint.
func askAboutOwnJobs(ctx context.Context, o Options, workloads []share.Group, members []*member, report *Report) (err error) {
	jobs := recurringJobs(workloads)
	var runs []model.Run
	for _, j := range jobs {
		for day := range adviceDays {
			r := j.usual
			r.Start = time.Now().AddDate(0, 0, day-adviceDays)
			runs = append(runs, r)
		}
	}
	m, err := openNode(ctx, o.Dir, nodeOptions{name: Newcomer + "-0", mode: share.Off, api: true}, runs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.stop(ctx)) }()
	if err := m.join(ctx, members); err != nil {
		return err
	}
	if report.Advice, err = m.advise(ctx); err != nil {
		return err
	}
	if report.Predictions, err = m.predict(ctx, jobs); err != nil || !o.Simulated {
		return err
	}
	report.Checkpoint, err = m.adviseCheckpoint(ctx)
	return err
}

// advise analyzes all jobs of a member that serves its API.
func (m *member) advise(ctx context.Context) (out []Advice, _ error) {
	analyzer := client.Service(client.Unix(m.socket, client.Options{}), karasuv1connect.NewAnalyzeServiceClient)
	fleet, err := analyzer.AnalyzeFleet(ctx, rpc.NewRequest(&karasuv1.AnalyzeFleetRequest{}))
	if err != nil {
		return nil, err
	}
	for _, j := range fleet.Msg.GetJobs() {
		current := model.Configuration{MachineType: j.GetMachineType(), ScaleOut: int(j.GetScaleOut())}
		out = append(out, Advice{j.GetJob(), current.String(), j.GetAdvice().GetPeers().GetText()})
	}
	return out, nil
}
