package platform

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

const (
	threadsAdvice = "the job must take its number of threads from $SLURM_CPUS_PER_TASK, and not fix it"
	tasksAdvice   = "the job must state its tasks per node, because a fixed --ntasks does not grow with --nodes"
)

// sbatch returns options for sbatch, srun or salloc.
func (p *Plan) sbatch() (string, error) {
	if !p.onNodes {
		return "", errors.New("the size is in Spark executors, which sbatch cannot set; choose another format")
	}
	c := p.configuration
	if p.TrialOptions != nil {
		if options, err := p.TrialOptions(model.Configuration{MachineType: c.GetMachineType(), ScaleOut: int(c.GetScaleOut())}); options != nil || err != nil {
			return strings.Join(options, " "), err
		}
	}
	options := fmt.Sprintf("--nodes=%d", c.GetScaleOut())
	advice := tasksAdvice
	m, err := p.machines.Lookup(p.Infrastructure, c.GetMachineType())
	node := cmp.Or(m.Name, c.GetMachineType())
	isStandIn := p.Infrastructure == "" && catalog.IsStandIn(model.Unlabelled, node)
	isThreaded := model.FrameworkOf(p.Framework).Threaded
	if isStandIn && isThreaded && node == "core" || catalog.IsOnHost(node) {
		p.Notes = append(p.Notes, threadsAdvice)
		return oneTask(int(c.GetScaleOut())), nil
	}
	if countsNodes := node == "node" || node == "worker"; isStandIn && !countsNodes {
		p.Notes = append(p.Notes, fmt.Sprintf("warning: no options are printed, so the job keeps its own size; the job's sizes count %ss, and only its script "+
			"shows how to request those; give the script to karasu search run, or import the table with its --machine-type", node))
		return "", nil
	}
	if isThreaded && c.GetScaleOut() > 1 {
		advice = "warning: threads cannot span nodes, so the job uses only one of these unless it starts a process on each"
	}
	if part, isPart := catalog.ParsePart(node); isPart && m.PerNode > 0 {
		layout := slurm.LayoutOfPart(part, m.PerNode)
		if m.Parent != "" {
			layout, _ = new(slurm.Command).WithGPUType(layout, m.GPUType) // it has no options to conflict
		}
		node, options = part.Node, strings.Join(layout.Options(int(c.GetScaleOut())), " ")
		advice = "each " + m.Name + " is one task; give a program with threads all these CPUs in a single task instead"
		switch {
		case !isThreaded || part.GPUs > 0:
		case int(c.GetScaleOut()) > m.PerNode: // the job may be hybrid despite its label, so its script must still get options
			advice = fmt.Sprintf("warning: %s needs several nodes, which threads cannot span, so each is one task; if the job is a single process, choose sizes of at most %d with --nodes",
				report.Configuration(c), m.PerNode)
		default:
			options, advice = oneTask(int(c.GetScaleOut())*part.CPUs), threadsAdvice
		}
	}
	if isPartition := err == nil && m.MaxNodes > 0; isPartition {
		options += " --partition=" + cmp.Or(m.Parent, slurm.PartitionOfKind(node))
		if m.Parent != "" && m.PerNode == 0 {
			p.Notes = append(p.Notes, fmt.Sprintf("the partition has several types of GPU, so the job must ask for %s, as in --gres=gpu:%[1]s:%d", m.GPUType, m.GPUs))
		}
	} else if !isStandIn {
		p.Notes = append(p.Notes, "choose a partition whose nodes are "+node)
	}
	p.Notes = append(p.Notes, advice)
	return options, nil
}

// oneTask returns the options for a single process with some CPUs.
func oneTask(cpus int) string { return fmt.Sprintf("--nodes=1 --ntasks=1 --cpus-per-task=%d", cpus) }
