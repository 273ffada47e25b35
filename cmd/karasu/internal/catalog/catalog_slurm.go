package catalog

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

type catalogSlurmCmd struct {
	Infrastructure string   `help:"Label of the cluster's jobs, which is published with them. Default: the one that it has, or slurm." placeholder:"SLUG"`
	Cluster        string   `help:"Cluster to ask, as in sinfo --clusters. Default: the local one." placeholder:"NAME"`
	Public         []string `help:"Publish the names of these partitions, for peers on the same cluster. It needs a label of its own." placeholder:"PARTITION"`
	Hidden         []string `help:"Hide the names of these partitions again." placeholder:"PARTITION"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (catalogSlurmCmd) Help() string {
	return `Each partition becomes a machine type, with its CPUs, memory, GPUs and size limits. So does
each type of GPU in a partition that has several, under a name such as gpu.a100.
karasu search run and karasu run do this themselves for sbatch, srun and salloc.

Examples:

  karasu catalog slurm
  karasu catalog slurm --infrastructure uni-hpc
  karasu catalog slurm --infrastructure uni-hpc --public batch,gpu`
}

// Run adds the cluster to the home's catalog and lists its partitions.
func (c catalogSlurmCmd) Run(a *cmdutil.App) error {
	if a.API != "" {
		return cmdutil.Usagef("a remote daemon has its own catalog; run this command on its host, or describe the partitions in its catalog file")
	}
	if err := a.MakeConfigDir(); err != nil {
		return err
	}
	probe := []string{"salloc", "--clusters=" + c.Cluster} // it only selects the cluster, and is not run
	site, err := newjob.Siting{Command: probe, Infrastructure: c.Infrastructure}.Locate(a)
	if err != nil {
		return err
	}
	if len(site.Cluster.Partitions) == 0 {
		return errors.New("sinfo shows no partition; if the site hides its nodes, karasu search run takes them from the job's allocation")
	}
	if err := c.declare(a, &site); err != nil {
		return err
	}
	for i, p := range site.Cluster.Partitions {
		site.Cluster.Partitions[i].Public = site.Catalog.DeclaresPublic(site.Infrastructure, p.Name)
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, site.Cluster)
	}
	return a.Print(func(w *bytes.Buffer) { printCluster(w, site) })
}

// declare stores --public and --hidden, and reads the site's catalog again.
func (c catalogSlurmCmd) declare(a *cmdutil.App, site *wrapper.Site) error {
	if len(c.Public)+len(c.Hidden) == 0 {
		return nil
	}
	if a.IsSiteUser() {
		return cmdutil.Usagef("only the operator of the site's daemon can choose which names are public")
	}
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	if err := home.DeclarePartitions(site.Infrastructure, c.Public, c.Hidden); err != nil {
		return err
	}
	a.Note("published records change with the next batch, or at once with: karasu share publish")
	site.Catalog, err = a.Catalog("")
	return err
}

func printCluster(w *bytes.Buffer, site wrapper.Site) {
	t := report.NewTable("PARTITION", ">VCPUS", ">GIB", ">GPUS", ">NODES PER JOB", "NOTE")
	var public []string
	for _, p := range site.Cluster.Partitions {
		if p.Public {
			public = append(public, p.Name)
		}
		note := ""
		switch _, err := site.Catalog.Lookup(site.Infrastructure, p.Name); {
		case err != nil:
			note = "not added: the catalog has other machine types for " + site.Infrastructure
		case p.Parent != "":
			note = fmt.Sprintf("the %s GPUs of %s", describeModel(p.GPUType), p.Parent)
		case p.SeveralGPUTypes:
			note = "several types of GPU"
		case p.Mixed:
			note = "some nodes differ"
		case p.Default:
			note = "default"
		case p.GPUType != "":
			note = describeModel(p.GPUType) + " GPUs"
		}
		if p.Default && p.SeveralGPUTypes {
			note = "default; " + note
		}
		t.Add(p.Name, fmt.Sprint(p.VCPUs), fmt.Sprintf("%.0f", p.MemoryGiB), fmt.Sprint(p.GPUs), fmt.Sprintf("%d-%d", p.MinNodes, p.MaxNodes), note)
	}
	t.Print(w, "The cluster has no partitions.")
	fmt.Fprintf(w, "The cluster %s is the infrastructure %s.\n", report.Clean(site.Cluster.Name), site.Infrastructure)
	if len(public) > 0 {
		fmt.Fprintf(w, "Public names: %s.\n", report.Clean(report.Listed(public)))
	}
}
