package wrapper

import (
	"context"
	"slices"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// The partitions of a job, and those of its cluster, may have changed since its search.

// hasNewPartitionList reports whether a production run lists several partitions, and its search did not have that list.
// Its user then prefers an early start to the partition of the result.
func (c *slurmCommand) hasNewPartitionList() bool {
	s, listed := c.site.sizing, c.own.Partitions()
	switch {
	case s == nil, c.inSearch, len(listed) < 2:
		return false
	case s.departed:
		return true
	case s.OwnPartitions == nil:
		return s.Partition != ""
	}
	return !slices.Equal(slices.Sorted(slices.Values(listed)), slices.Sorted(slices.Values(s.OwnPartitions)))
}

// listsOnlyOtherPartitions reports whether such a list has none of the partitions that the search has measured.
func (c *slurmCommand) listsOnlyOtherPartitions() bool {
	s := c.site.sizing
	wasSearched := func(name string) bool { return name == s.Partition || slices.Contains(s.comparedPartitions(), name) }
	return c.hasNewPartitionList() && !slices.ContainsFunc(c.own.Partitions(), wasSearched)
}

func (s *sizing) comparedPartitions() (names []string) {
	for _, choice := range s.Compared {
		names = append(names, choice.Partition)
	}
	return names
}

// wasRemoved reports whether the catalog has kept a partition or a type of GPU that sinfo no longer shows.
func (s Site) wasRemoved(name string) bool {
	if s.Catalog == nil || s.Cluster == nil || len(s.Cluster.Partitions) == 0 {
		return false
	}
	m, err := s.Catalog.Lookup(s.Infrastructure, name)
	_, found := s.Cluster.Partition(name)
	return err == nil && m.MaxNodes > 0 && !found
}

// goneTypes returns the machine types among which the job's search chose, and which the cluster no longer has.
// It is empty if the site hides its nodes.
func (s Site) goneTypes() (names []string) {
	if s.sizing == nil || s.Cluster == nil || len(s.Cluster.Partitions) == 0 {
		return nil
	}
	for _, partition := range s.sizing.Listed {
		if _, found := s.Cluster.Partition(partition); !found {
			names = append(names, partition)
		}
	}
	for _, choice := range s.sizing.Compared {
		node := catalog.NodeOf(choice.MachineType)
		_, found := s.Cluster.Partition(node)
		// A type has no name of its own once it is the only one in its partition.
		partition, _ := s.Cluster.Partition(choice.Partition)
		isOnlyType := catalog.GPUNodeName(partition.Name, partition.GPUType) == node
		if !found && !isOnlyType {
			names = append(names, choice.MachineType)
		}
	}
	if isOtherCluster := len(names) == len(s.sizing.Listed)+len(s.sizing.Compared); isOtherCluster {
		return nil
	}
	return names
}

// unreachableTypes returns the machine types of a job's search that are gone, or that its present list of partitions omits.
func unreachableTypes(kind command) []string {
	c, onSlurm := kind.(*slurmCommand)
	if !onSlurm {
		return nil
	}
	names := c.site.goneTypes()
	if !c.hasNewPartitionList() {
		return names
	}
	for _, choice := range c.site.sizing.Compared {
		if !slices.Contains(c.own.Partitions(), choice.Partition) {
			names = append(names, choice.MachineType)
		}
	}
	return names
}

// UnreachableTypes returns the machine types of a job's search that its cluster no longer has, or that its script's present list
// of partitions omits. It is empty if Slurm does not answer.
func (s Spool) UnreachableTypes(ctx context.Context, searched Searched, job string, getenv func(string) string) []string {
	if searched.sizing == nil || len(searched.sizing.Compared)+len(searched.sizing.Listed) < 2 {
		return nil
	}
	c, _ := s.presentCommand(searched, job, getenv)
	if c == nil {
		c = &slurmCommand{own: slurm.Parse([]string{"sbatch", "--wrap=true"}, getenv), site: searched.On(Site{})}
	}
	ctx, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	if cluster, _, err := c.client().Describe(ctx); err == nil {
		c.site.Cluster = &cluster
	}
	return unreachableTypes(c)
}

// GoneTypes returns the machine types of a search on Slurm that the cluster no longer has.
func (l *Launcher) GoneTypes() []string { return l.job.Site.goneTypes() }
