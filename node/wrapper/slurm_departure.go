package wrapper

import (
	"context"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// followOwnOptions replaces the sizing of the job's search, if the command no longer asks for what that has measured.
func (c *slurmCommand) followOwnOptions() {
	searched := c.site.sizing
	c.followOwnMachines()
	if c.departsFromSearch() || c.inSearch || c.hasNodes() {
		return
	}
	if now := c.sizingOfOtherRanks(searched); now != nil {
		c.site.sizing = now
	}
}

// sizingOfOtherRanks returns the command's own sizing, or nil if the command has the ranks of a search.
func (c *slurmCommand) sizingOfOtherRanks(searched *sizing) *sizing {
	if !c.hasOtherRanksThan(searched) {
		return nil
	}
	now, err := c.newSizing(Counting{Unit: string(searched.Layout.Unit)})
	if err != nil {
		return nil
	}
	now.departed, now.hasOtherRanks, now.Inferred = true, true, searched.Inferred
	return now
}

// ranksIn returns the command's ranks in each unit of a sizing. They are zero if the machine types choose them.
func (c *slurmCommand) ranksIn(s *sizing) slurm.Ranks {
	if len(s.Parts) > 0 || c.has(ranksPlaceholder) {
		return slurm.Ranks{}
	}
	return c.own.RanksOf(s.Layout.Unit)
}

// hasOtherRanksThan reports whether the command divides its nodes or GPUs in another way than a search, which may be nil.
// A job can scale quite differently then, although its machine type is the same.
func (c *slurmCommand) hasOtherRanksThan(searched *sizing) bool {
	var unknown slurm.Ranks
	if searched == nil || searched.Ranks == unknown {
		return false
	}
	now := c.ranksIn(searched)
	return now != unknown && now != searched.Ranks
}

// HasOtherRanksThan reports whether a Slurm job has other ranks or threads on each node or GPU than its search has measured.
func (l *Launcher) HasOtherRanksThan(searched Searched) bool {
	c, onSlurm := l.command.(*slurmCommand)
	return onSlurm && !c.hasNodes() && c.sizingOfOtherRanks(searched.sizing) != nil
}

// HasOtherUnitThan reports whether a Slurm job asks its search's partition for other resources in each unit, such as more
// threads for each GPU. Its sizes then have another machine type.
func (l *Launcher) HasOtherUnitThan(searched Searched) bool {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || c.hasNodes() {
		return false
	}
	now := c.sizingOfOtherMachines(searched.sizing)
	return now != nil && now.Partition == searched.sizing.Partition
}

// KeepUnit makes a new sizing count what the job's search has counted, unless the user has chosen otherwise.
func (s Searched) KeepUnit(want Counting) Counting {
	if s.IsKnown() && want.Unit == "" && !want.ListsTypes {
		want.Unit, want.wasInferred = string(s.sizing.Layout.Unit), s.sizing.Inferred
	}
	return want
}

// sizingOfOtherMachines returns the command's own sizing, or nil unless that is known to have another machine type than a search.
func (c *slurmCommand) sizingOfOtherMachines(searched *sizing) *sizing {
	if isComparable := searched != nil && searched.Asked != ""; !isComparable {
		return nil
	}
	now, err := c.newSizing(Counting{Unit: string(searched.Layout.Unit)})
	isKnown := err == nil && now.Asked != "" && now.Node.VCPUs > 0
	if !isKnown || now.Asked == searched.Asked || searched.asksForSearchedGPUs(now) {
		return nil
	}
	return now
}

// followOwnMachines replaces the sizing if the command now asks for another partition, or for other resources in each
// unit. A partition with the same nodes and no tighter limits keeps the machine type.
func (c *slurmCommand) followOwnMachines() {
	if c.inSearch || c.hasNodes() {
		return
	}
	searched := c.site.sizing
	now := c.sizingOfOtherMachines(searched)
	if now == nil {
		return
	}
	hasOtherPartition := now.Partition != searched.Partition && searched.Partition != ""
	if hasOtherPartition && len(c.own.Partitions()) != 1 && !c.listsOnlyOtherPartitions() { // the search's partition completes the command
		return
	}
	hasSameUnit := strings.TrimPrefix(now.Asked, now.Partition) == strings.TrimPrefix(searched.Asked, searched.Partition)
	hasSameSizes := now.Node.MinNodes <= searched.Node.MinNodes && now.Node.MaxNodes >= searched.Node.MaxNodes
	hasSameGPUs := now.Node.GPUType == searched.Node.GPUType || now.Node.GPUType == "" || searched.Node.GPUType == ""
	if hasSameUnit && hasSameSizes && hasSameGPUs && slices.Contains(c.site.partitionsLike(now.Node), searched.Partition) {
		c.keepsPartition = true
		return
	}
	now.departed, now.Inferred = true, searched.Inferred
	c.site.sizing = now
}

// followOwnOptionsOn is [slurmCommand.followOwnOptions] for a command whose site is not known yet. It does nothing if Slurm does not answer.
func (c *slurmCommand) followOwnOptionsOn(ctx context.Context, machines *catalog.Catalog, infrastructure string) {
	ctx, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	cluster, _, err := c.client().Describe(ctx)
	if err != nil {
		return
	}
	c.site.Cluster, c.site.Catalog, c.site.Infrastructure, c.site.Extensible = &cluster, machines, infrastructure, true
	c.followOwnOptions()
}

// departsFromSearch reports whether [slurmCommand.followOwnOptions] has replaced the sizing.
func (c *slurmCommand) departsFromSearch() bool {
	return c.site.sizing != nil && c.site.sizing.departed
}
