package wrapper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ErrUnanswered means that Slurm is busy or restarting.
var ErrUnanswered = errors.New("which does not answer")

// Site is what is known of the machines on which a command runs. The zero value is nothing.
type Site struct {
	// Cluster is the Slurm cluster to which the command submits its job, or nil.
	Cluster *catalog.Cluster
	// Catalog may be nil. Infrastructure is the job's label in it, or "" if that is unknown.
	Catalog        *catalog.Catalog
	Infrastructure string
	// Extensible is true if the caller can add further nodes of the cluster to the catalog.
	Extensible bool

	// sizing is that of the job's search, or nil.
	sizing *sizing
	// retention is how long Slurm's controller remembers a job that has ended; 0 is unknown or for ever.
	retention time.Duration
	// answers has what Slurm has said about each machine type. The copies of a site share it.
	answers *answers
}

// NeedsSite reports whether a command is sized with the help of a [Site].
func NeedsSite(words []string, getenv func(string) string) bool {
	_, onSlurm := (&Job{Command: words, Getenv: getenv}).parse().(*slurmCommand)
	return onSlurm || template(words).has(ranksPlaceholder)
}

// ReadSite asks Slurm about the cluster of a command of sbatch, srun or salloc. For any other command,
// it returns the zero value. The caller adds the catalog. If Slurm fails for the moment, the error matches [ErrUnanswered].
func ReadSite(ctx context.Context, words []string, getenv func(string) string) (Site, error) {
	c, onSlurm := (&Job{Command: words, Getenv: getenv}).parse().(*slurmCommand)
	if !onSlurm {
		return Site{}, nil
	}
	cluster, retention, err := c.client().Describe(ctx)
	site := Site{answers: &answers{}}
	switch {
	case slurm.IsUnanswered(err):
		return site, fmt.Errorf("cannot read the Slurm cluster, %w: %w", ErrUnanswered, err)
	case err != nil:
		return site, fmt.Errorf("cannot read the Slurm cluster: %w", err)
	}
	site.Cluster, site.retention = &cluster, retention
	return site, nil
}

// partition returns a partition if it is also a machine type. The name "" is the default partition.
func (s Site) partition(name string) (_ catalog.Partition, isMachineType bool) {
	if s.Cluster == nil || s.Catalog == nil {
		return catalog.Partition{}, false
	}
	p, found := s.Cluster.Partition(name)
	if !found {
		return p, false
	}
	_, err := s.Catalog.Lookup(s.Infrastructure, p.Name)
	return p, err == nil
}

// nodeOf returns the node that a machine type is, or is a part of. Either result is zero if there is none.
func (s Site) nodeOf(machineType string) (node catalog.Partition, part catalog.Part) {
	if s.Catalog == nil {
		return node, part
	}
	m, err := s.Catalog.Lookup(s.Infrastructure, machineType)
	if err != nil {
		return node, part
	}
	if m.PerNode > 0 {
		part, _ = catalog.ParsePart(m.Name)
		node, _ = s.nodeOf(part.Node)
		return node, part
	}
	if p, isMachineType := s.partition(m.Name); isMachineType {
		return p, part
	}
	return catalog.Partition{Name: m.Name, VCPUs: int(m.VCPUs), GPUs: m.GPUs, GPUType: m.GPUType, Parent: m.Parent}, part
}

// partitionsLike returns the names of the partitions that have the nodes of one.
func (s Site) partitionsLike(p catalog.Partition) (names []string) {
	for _, other := range s.Cluster.Partitions {
		if other.Alike(p) && other.Parent == "" {
			names = append(names, other.Name)
		}
	}
	return names
}

// ranks returns the number of vCPUs of a configuration, or 0 if that is unknown. Without an
// infrastructure, all that have the machine type must agree on it.
func (s Site) ranks(c *karasuv1.Configuration) int {
	if s.Catalog == nil {
		return 0
	}
	infrastructures := []string{s.Infrastructure}
	if s.Infrastructure == "" {
		infrastructures = s.Catalog.Clouds()
	}
	infrastructures = append(infrastructures, catalog.Hosts) // a job may have got that label after its site was read
	var vcpus []int
	for _, name := range infrastructures {
		if m, err := s.Catalog.Lookup(name, c.GetMachineType()); err == nil {
			vcpus = append(vcpus, int(m.VCPUs))
		}
	}
	if len(vcpus) == 0 && catalog.IsUnit(c.GetMachineType()) {
		return int(c.GetScaleOut())
	}
	if len(slices.Compact(vcpus)) != 1 {
		return 0
	}
	return vcpus[0] * int(c.GetScaleOut())
}

// checkRanks returns an error if a command has a placeholder for ranks that cannot be filled.
func (s Site) checkRanks(words []string, c *karasuv1.Configuration) error {
	if template(words).has(ranksPlaceholder) && s.ranks(c) == 0 {
		return fmt.Errorf("%s needs the vCPUs of %s, which this home's catalog does not have; use %s, or add it: %s",
			ranksPlaceholder, c.GetMachineType(), nodesPlaceholder, cmp.Or(s.Catalog, catalog.Builtin()).AddCommand(s.Infrastructure, c.GetMachineType()))
	}
	return nil
}

// noteRanksOnGPUs warns of a placeholder for ranks in a job that is sized in GPUs, whose user may expect one rank for each.
func (j *Job) noteRanksOnGPUs(kind command, c *karasuv1.Configuration) {
	part, _ := catalog.ParsePart(c.GetMachineType())
	_, onSlurm := kind.(*slurmCommand) // its tasks say how many CPUs a rank has
	isSizedInGPUs := part.GPUs == 1 && part.CPUs > 1
	getsRankPerCPU := !onSlurm && template(j.Command).has(ranksPlaceholder)
	if isSizedInGPUs && getsRankPerCPU {
		j.Note("warning: %s counts vCPUs, so it is %d; for the job's %s, use %s",
			ranksPlaceholder, j.Site.ranks(c), report.Counted(c.GetScaleOut(), "GPU"), nodesPlaceholder)
	}
}

// noteRanksAsNodes warns of a command that asks for both nodes and ranks, in a job whose size counts ranks.
func (j *Job) noteRanksAsNodes(kind command, c *karasuv1.Configuration) {
	_, onSlurm := kind.(*slurmCommand)
	part, _ := catalog.ParsePart(c.GetMachineType())
	isStandIn := c.GetMachineType() == "rank" || c.GetMachineType() == "core"
	isOneCPU := part.CPUs == 1 && part.GPUs == 0
	countsRanks := isStandIn || isOneCPU && !onSlurm
	if words := template(j.Command); countsRanks && words.has(nodesPlaceholder) && words.has(ranksPlaceholder) {
		j.Note("warning: the job's size counts ranks, so %s is %d too; if that asks for whole nodes, use only %s", nodesPlaceholder, c.GetScaleOut(), ranksPlaceholder)
	}
}
