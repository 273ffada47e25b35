package elastic

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// nextRun plans a fixed-size job. If byName, the flags override the description of its latest run.
func (c elasticPlanCmd) nextRun(a *cmdutil.App, byName bool) error {
	if c.SingleNode && (c.Format == "" || c.MaxWorkers == 0) {
		return cmdutil.Usagef("--single-node needs --format, and the node's capacity as --max-workers")
	}
	if c.Format != "" && !slices.Contains([]string{"torchrun", "sbatch", "env"}, c.Format) {
		return cmdutil.Usagef("--format must be torchrun, sbatch or env: %q", c.Format)
	}
	if c.Format != "" && c.JSON {
		return cmdutil.Usagef("--format and --json cannot be combined; for JSON, use --fixed-size --json")
	}
	c.FixedSize = true
	job := c.message()
	var assumed []string
	if byName {
		like, err := c.template(a)
		if err != nil {
			return err
		}
		job = c.appliedTo(like)
		assumed = like.assumptions(job)
	}
	if c.Format != "" && (job.GetMode() != "allreduce" || job.GetGlobalBatch() == 0) {
		return cmdutil.Usagef("--format needs --mode allreduce and --global-batch, so that the size does not change what is trained")
	}
	res, err := c.plan(a, job)
	if err != nil {
		return err
	}
	res.Notes = slices.Concat(assumed, res.GetNotes())
	explain := func(w *bytes.Buffer) { printDecision(w, res.GetDecision(), res.GetNotes()...) }
	if c.Format == "" {
		return c.Show(a, res, explain)
	}
	workers := res.GetDecision().GetPlan().GetWorkers()
	out, err := c.launch(workers, job.GetGlobalBatch())
	if err != nil {
		return err
	}
	if err := c.checkSingleNode(a, job, workers); err != nil {
		return err
	}
	_ = cmdutil.ScreenOf(a.Stderr).Print(explain) // the launcher needs only standard output
	return c.Show(a, res, func(w *bytes.Buffer) { report.PrintData(w, out) })
}

// checkSingleNode rejects a plan that would put more GPUs on one node than the job's machine type has.
func (c elasticPlanCmd) checkSingleNode(a *cmdutil.App, job *karasuv1.ElasticJob, workers *karasuv1.ElasticGroup) error {
	if !c.SingleNode {
		return nil
	}
	machines, err := a.Catalog("")
	if err != nil {
		return err
	}
	m, err := machines.Lookup(job.GetTopic().GetInfrastructure(), job.GetMachineType())
	statesGPUs := err == nil && m.GPUs > 0
	if gpus := int(workers.GetReplicas() * workers.GetPod().GetGpu()); statesGPUs && gpus > m.GPUs {
		return cmdutil.Usagef("--single-node would put %d GPUs on one %s, which has %d: lower --max-workers", gpus, m.Name, m.GPUs)
	}
	return nil
}

// pointToStudy returns where to find the result of the job's search, or "" if it has none with a trial.
func (c elasticPlanCmd) pointToStudy(a *cmdutil.App) string {
	search, err := cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: c.Job})
	if err != nil || len(search.GetState().GetSteps()) == 0 {
		return ""
	}
	return "for the size that its trials have found, run: karasu recommend --job " + terminal.ShellWord(c.Job)
}

// plan asks the daemon for one.
func (c elasticPlanCmd) plan(a *cmdutil.App, job *karasuv1.ElasticJob) (*karasuv1.PlanElasticJobResponse, error) {
	return cmdutil.Call(a, cmdutil.Daemon.PlanElasticJob, &karasuv1.PlanElasticJobRequest{Job: job, Start: c.Start})
}

// template chooses among the runs named JOB or, as by the callbacks, JOB@SUFFIX.
func (c elasticPlanCmd) template(a *cmdutil.App) (template, error) {
	list, err := cmdutil.Call(a, cmdutil.Daemon.ListElasticJobs, &karasuv1.ListElasticJobsRequest{Finished: true})
	if err != nil {
		return template{}, err
	}
	runs := slices.DeleteFunc(list.GetJobs(), func(s *karasuv1.ElasticStatus) bool {
		return !strings.HasPrefix(s.GetJob().GetId()+"@", model.NormalizeName(c.Job)+"@")
	})
	if len(runs) == 0 {
		if study := c.pointToStudy(a); study != "" {
			return template{}, fmt.Errorf("job %q has sent no training reports: describe it with %s; or, %s", model.Clip(c.Job), strings.Join(c.missing(), ", "), study)
		}
		return template{}, fmt.Errorf("job %q has no runs: run it once at its usual size, or describe it with %s", model.Clip(c.Job), strings.Join(c.missing(), ", "))
	}
	return templateAmong(runs), nil
}

// appliedTo returns a template's description with the flags applied.
func (c elasticPlanCmd) appliedTo(like template) *karasuv1.ElasticJob {
	job := proto.CloneOf(like.run.GetJob())
	job.Current.Workers.Replicas, job.MaxDeviceBatch = 0, like.maxDeviceBatch
	if c.Steps > 0 || c.Samples > 0 {
		job.TotalSteps, job.TotalSamples = 0, 0
	}
	if c.Batch > 0 {
		job.GlobalBatch = 0 // it would take precedence
	}
	if c.MachineType != "" && c.MachineType != job.GetMachineType() { // these were the old type's
		job.Current.Workers.Pod, job.Bounds.MaxPodCpu, job.Bounds.MaxPodMemory = nil, 0, 0
	}
	proto.Merge(job, c.message())
	if !c.Start {
		job.Id = "" // a killed run of that name may still be tracked
	}
	return job
}

// launch formats the workers for a launcher, with one process per GPU or per CPU worker.
func (c elasticPlanCmd) launch(workers *karasuv1.ElasticGroup, globalBatch uint32) (string, error) {
	gpus := workers.GetPod().GetGpu()
	nodes, perNode := workers.GetReplicas(), max(gpus, 1)
	if c.SingleNode {
		if nodes > 1 && gpus > 1 && c.WorkerGPU == nil {
			return "", cmdutil.Usagef("--single-node would put %d GPUs on one node, because a worker of this job has %d GPUs: "+
				"pass --worker-gpu 1, and single_node=True to the callback", nodes*gpus, gpus)
		}
		nodes, perNode = 1, nodes*perNode
	}
	switch processes := nodes * perNode; {
	case globalBatch%processes != 0:
		return "", fmt.Errorf("%d processes cannot share a global batch of %d equally: change --global-batch or --worker-gpu", processes, globalBatch)
	case c.Format == "env":
		return fmt.Sprintf("KARASU_NNODES=%d\nKARASU_NPROC_PER_NODE=%d\nKARASU_GLOBAL_BATCH=%d\nKARASU_PROCESS_BATCH=%d\n", nodes, perNode, globalBatch, globalBatch/processes), nil
	case c.Format == "torchrun":
		return fmt.Sprintf("--nnodes=%d --nproc-per-node=%d\n", nodes, perNode), nil
	case gpus > 0:
		return fmt.Sprintf("--nodes=%d --gpus-per-node=%d\n", nodes, perNode), nil
	}
	return fmt.Sprintf("--nodes=%d --ntasks-per-node=%d\n", nodes, perNode), nil
}
