package elastic

import (
	"bytes"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type elasticPlanCmd struct {
	Job            string    `help:"Job name (never published). Alone, prints a tracked job's plan; with bounds or a length, updates them." placeholder:"NAME" names:"elastic names"`
	Start          bool      `help:"Track the job and accept its reports; needs --job. Without it the plan is only shown."`
	Infrastructure string    `help:"Infrastructure, such as aws-ec2. Public, part of the topic." placeholder:"SLUG"`
	Framework      string    `help:"Framework, such as tensorflow. Public, part of the topic." placeholder:"SLUG"`
	Algorithm      string    `help:"The training model, such as cnn. Public, part of the topic." placeholder:"SLUG"`
	Mode           string    `help:"Training mode: sync or async (with parameter servers), or allreduce." words:"sync,async,allreduce" placeholder:"NAME"`
	MachineType    string    `help:"Worker machine type, such as t2.2xlarge." placeholder:"NAME"`
	Batch          replicas  `help:"Batch size per worker." placeholder:"N"`
	GlobalBatch    count     `help:"Total batch size, fixed for any number of workers." placeholder:"N"`
	MaxDeviceBatch count     `help:"Largest batch per device; the job accumulates gradients beyond it. Default: as in the model's latest run." placeholder:"N"`
	Steps          count     `help:"Length of the job in global steps." placeholder:"N"`
	Samples        count     `help:"Length of the job in samples: 5e6." placeholder:"N"`
	Workers        replicas  `help:"Workers already running. Default: the daemon chooses." placeholder:"N"`
	WorkerCPU      cores     `name:"worker-cpu" help:"Cores per worker." placeholder:"CORES"`
	WorkerGPU      *gpus     `name:"worker-gpu" help:"GPUs per worker, 0 for none; the job is then sized in GPUs. Default: from the machine type." placeholder:"N"`
	WorkerMemory   podMemory `help:"Memory per worker, such as 8GiB." placeholder:"SIZE"`
	Servers        replicas  `help:"Number of parameter servers already running." placeholder:"N"`
	ServerCPU      cores     `name:"server-cpu" help:"Cores per parameter server." placeholder:"CORES"`
	ServerMemory   podMemory `help:"Memory per parameter server." placeholder:"SIZE"`
	MinWorkers     replicas  `help:"Minimum workers." placeholder:"N"`
	MaxWorkers     replicas  `help:"Maximum workers. Default: 512 cores or 64 GPUs in total, or the current count." placeholder:"N"`
	WorkerMultiple replicas  `help:"Keep the worker count a multiple of this." placeholder:"N"`
	MaxGPUs        count     `name:"max-gpus" help:"Maximum GPUs of all workers together." placeholder:"N"`
	MinServers     replicas  `help:"Minimum parameter servers." placeholder:"N"`
	MaxServers     replicas  `help:"Maximum parameter servers. Default: 16." placeholder:"N"`
	MaxPodCPU      cores     `name:"max-pod-cpu" help:"Maximum cores of one pod." placeholder:"CORES"`
	MaxPodMemory   podMemory `help:"Maximum memory of one pod." placeholder:"SIZE"`

	Target     cmdutil.Duration `help:"Choose the cheapest size that finishes this long after the job's start, such as 12h." placeholder:"TIME"`
	Budget     cmdutil.USD      `help:"Choose the fastest size that keeps the whole job within this cost." placeholder:"USD"`
	FixedSize  bool             `help:"Plan the next run of a job that cannot resize while running."`
	Format     string           `help:"Print the next run's size for a launcher: torchrun, sbatch or env. Implies --fixed-size." words:"torchrun,sbatch,env" placeholder:"NAME"`
	SingleNode bool             `help:"With --format and --max-workers, place all workers on one node."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (elasticPlanCmd) Help() string {
	return `Plan from your jobs and stored runs of the same model, else from peers', else from defaults. A new
job needs --infrastructure, --framework, --algorithm and --mode. With --start, the daemon tracks
the job and updates the plan as it reports; --job alone then prints the current plan.

To change a tracked job, pass --job with only bounds (--min-..., --max-..., --worker-multiple,
--target, --budget) or a length (--steps, --samples). The change takes effect immediately.

With --fixed-size or --format, --job alone plans the next run from the description of the latest
one that was no smoke test; other flags override that description.

Examples:

  karasu elastic plan --infrastructure aws-ec2 --framework tensorflow --algorithm cnn --mode async
  karasu elastic plan --job bert-3 --start --infrastructure on-prem --framework pytorch --algorithm bert \
      --mode allreduce --global-batch 512 --steps 20000 --worker-cpu 8 --max-workers 32
  karasu elastic plan --job bert-3
  karasu elastic plan --job bert-3 --max-workers 64 --steps 40000
  karasu elastic plan --job bert-3 --target 12h --format torchrun
  karasu elastic plan --infrastructure aws-ec2 --framework pytorch --algorithm resnet --mode allreduce \
      --machine-type p3.16xlarge --worker-gpu 8 --max-workers 8
  karasu elastic plan --infrastructure aws-ec2 --framework tensorflow --algorithm cnn --mode sync --json`
}

func (c elasticPlanCmd) message() *karasuv1.ElasticJob {
	return &karasuv1.ElasticJob{
		Id: c.Job, Topic: &karasuv1.ElasticTopic{Infrastructure: c.Infrastructure, Framework: c.Framework, Algorithm: c.Algorithm}, MachineType: c.MachineType, Mode: c.Mode,
		Batch: uint32(c.Batch), GlobalBatch: uint32(c.GlobalBatch), TotalSteps: float64(c.Steps), TotalSamples: float64(c.Samples), FixedSize: c.FixedSize,
		MaxDeviceBatch: uint32(min(c.MaxDeviceBatch, 1<<31)),
		Bounds: &karasuv1.ElasticBounds{
			MinWorkers: uint32(c.MinWorkers), MaxWorkers: uint32(c.MaxWorkers), WorkerMultiple: uint32(c.WorkerMultiple),
			MinServers: uint32(c.MinServers), MaxServers: uint32(c.MaxServers), MaxGpus: uint32(min(c.MaxGPUs, 1<<31)), MaxPodCpu: float64(c.MaxPodCPU), MaxPodMemory: float64(c.MaxPodMemory),
			DeadlineSeconds: float64(c.Target), BudgetUsd: float64(c.Budget),
		},
		Current: &karasuv1.ElasticPlan{
			Workers: &karasuv1.ElasticGroup{Replicas: uint32(c.Workers), Pod: &karasuv1.ElasticResources{Cpu: float64(c.WorkerCPU), Memory: float64(c.WorkerMemory), Gpu: (*uint32)(c.WorkerGPU)}},
			Servers: &karasuv1.ElasticGroup{Replicas: uint32(c.Servers), Pod: &karasuv1.ElasticResources{Cpu: float64(c.ServerCPU), Memory: float64(c.ServerMemory)}},
		},
	}
}

// missing flags of a new job.
func (c elasticPlanCmd) missing() []string {
	var out []string
	for _, f := range []struct{ flag, value string }{
		{"--infrastructure", c.Infrastructure}, {"--framework", c.Framework}, {"--algorithm", c.Algorithm}, {"--mode", c.Mode},
	} {
		if f.value == "" {
			out = append(out, f.flag)
		}
	}
	return out
}

// Run asks for a plan.
func (c elasticPlanCmd) Run(a *cmdutil.App) error {
	if c.Start && c.Job == "" {
		return cmdutil.Usagef("--start needs a name for the job: --job NAME")
	}
	missing := c.missing()
	kept := c.Job != "" && !c.Start && len(missing) > 0 // it was described when it started
	if len(missing) > 0 && !kept {
		return cmdutil.Usagef("missing flags: %s", strings.Join(missing, ", "))
	}
	if c.Mode == "allreduce" && (c.Servers > 0 || c.MinServers > 0 || c.MaxServers > 0 || c.ServerCPU > 0 || c.ServerMemory > 0) {
		return cmdutil.Usagef("--mode allreduce has no parameter servers: omit --servers and the other server flags")
	}
	if c.GlobalBatch > 1<<31-1 {
		return cmdutil.Usagef("--global-batch must be below 2^31: %.0f", float64(c.GlobalBatch))
	}
	if c.FixedSize || c.Format != "" || c.SingleNode {
		return c.nextRun(a, kept)
	}
	if kept && !proto.Equal(c.message(), elasticPlanCmd{Job: c.Job}.message()) {
		res, err := cmdutil.Call(a, cmdutil.Daemon.AmendElasticJob, &karasuv1.AmendElasticJobRequest{Job: c.message()})
		if err != nil {
			return err
		}
		return c.Show(a, res, func(w *bytes.Buffer) { printDecision(w, res.GetDecision()) })
	}
	res, err := c.plan(a, c.message())
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		printDecision(w, res.GetDecision(), res.GetNotes()...)
		if c.Start {
			fmt.Fprintf(w, "\nTracking the job; next: karasu elastic report --job %s --step N --speed STEPS_PER_SECOND --workers N\n", terminal.ShellWord(c.Job))
		}
	})
}

type elasticFinishCmd struct {
	Job    string `arg:"" help:"Name of the job." names:"elastic names"`
	Forget bool   `help:"Exclude the job from the history. Also works on the latest finished job of that name."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (elasticFinishCmd) Help() string {
	return `Examples:

  karasu elastic finish cnn-7
  karasu elastic finish cnn-8 --forget`
}

// Run ends a job.
func (c elasticFinishCmd) Run(a *cmdutil.App) error {
	res, err := cmdutil.Call(a, cmdutil.Daemon.FinishElasticJob, &karasuv1.FinishElasticJobRequest{Job: c.Job, Forget: c.Forget})
	if err != nil {
		return err
	}
	return c.Show(a, res, func(w *bytes.Buffer) {
		if c.Forget {
			fmt.Fprintf(w, "deleted %s from the history\n", report.Clean(c.Job))
			return
		}
		learned := "it reported no progress"
		if n := res.GetReports(); n > 0 {
			learned = "later jobs learn from " + report.Plural(n, "report", "reports")
		}
		fmt.Fprintf(w, "finished %s; %s\n", report.Clean(c.Job), learned)
	})
}
