package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// partitionFormat has the partition, and then for a group of equal nodes their number, CPUs, memory in
// MiB and generic resources, and the partition's range of job sizes. The last two are optional: the threads
// of a core, and whether jobs share nodes.
const partitionFormat = "%P|%D|%c|%m|%G|%s|%Z|%h"

// Describe returns the cluster without a label, and for how long its controller remembers a job that
// has ended. That is 0 if it never forgets one. A site may hide its nodes, so if sinfo refuses, the cluster has no partitions.
// A question that [IsUnanswered] is an error, since the caller would store a wrong cluster.
func (c Client) Describe(ctx context.Context) (_ catalog.Cluster, retention time.Duration, err error) {
	settings, err := c.ask(ctx, "scontrol", "show", "config")
	if err != nil {
		return catalog.Cluster{}, 0, err
	}
	retention = time.Duration(positive(setting(settings, "MinJobAge"))) * time.Second
	cluster := catalog.Cluster{Name: setting(settings, "ClusterName")}
	switch groups, hidden := c.nodeGroups(ctx, "--all"); {
	case IsUnanswered(hidden):
		return catalog.Cluster{}, 0, hidden
	case hidden == nil && len(groups) > 0:
		cluster.Partitions, err = parsePartitions(groups)
	}
	exclusive, hidden := c.exclusivePartitions(ctx)
	if IsUnanswered(hidden) {
		return catalog.Cluster{}, 0, hidden
	}
	for i := range cluster.Partitions {
		p := &cluster.Partitions[i]
		p.Exclusive = p.Exclusive || exclusive[p.Name] || setting(settings, "SelectType") == "select/linear"
	}
	return cluster, retention, cmp.Or(ctx.Err(), err)
}

// exclusivePartitions names those that grant whole nodes. From Slurm 26.05, sinfo no longer shows that.
func (c Client) exclusivePartitions(ctx context.Context) (map[string]bool, error) {
	lines, err := c.ask(ctx, "scontrol", "--all", "--oneliner", "show", "partition")
	names := map[string]bool{}
	for _, line := range lines {
		details := []string{line}
		grantsNodes := slices.Contains([]string{"NODE", "TOPO"}, attribute(details, "Exclusive"))
		names[attribute(details, "PartitionName")] = grantsNodes || attribute(details, "ExclusiveTopo") == "YES"
	}
	return names, err
}

func (c Client) nodeGroups(ctx context.Context, filters ...string) ([]string, error) {
	return c.ask(ctx, "sinfo", append([]string{"--noheader", "--exact", "--noconvert", "--format=" + partitionFormat}, filters...)...)
}

// setting returns the first word of a value in lines such as "MinJobAge = 300 sec", or "".
func setting(lines []string, name string) string {
	for _, line := range lines {
		if words := strings.Fields(line); len(words) >= 3 && words[0] == name && words[1] == "=" {
			return words[2]
		}
	}
	return ""
}

// nodeGroup is the nodes of a partition that have the same numbers of CPUs and GPUs.
type nodeGroup struct {
	catalog.Partition
	nodes int
	// gpus are those of one node, by their type.
	gpus map[string]int
}

// parsePartitions describes each partition by its most common kind of node. It omits those that have no
// nodes, or whose name cannot be that of a machine type. They are followed by the [gpuNodes].
func parsePartitions(lines []string) ([]catalog.Partition, error) {
	var groups []nodeGroup
	for _, line := range lines {
		g, ok := parseNodeGroup(line)
		if !ok {
			return nil, unexpected("sinfo", line)
		}
		if g.nodes > 0 && g.VCPUs > 0 && model.ValidateMachineType(g.Name) == nil {
			groups = append(groups, g)
		}
	}
	if len(groups) == 0 {
		return nil, errors.New("sinfo lists no partition with nodes")
	}
	partitions := mostCommon(groups)
	return append(partitions, gpuNodes(groups, partitions)...), nil
}

// mostCommon returns one kind of node for each name.
func mostCommon(listed []nodeGroup) (partitions []catalog.Partition) {
	var groups []nodeGroup
	totalNodes := map[string]int{}
	for _, g := range listed {
		totalNodes[g.Name] += g.nodes
		at := slices.IndexFunc(groups, func(other nodeGroup) bool { return other.Name == g.Name && other.Alike(g.Partition) })
		if at < 0 {
			groups = append(groups, g)
			continue
		}
		groups[at].nodes += g.nodes
		groups[at].MemoryGiB = min(groups[at].MemoryGiB, g.MemoryGiB)
	}
	slices.SortFunc(groups, func(a, b nodeGroup) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), cmp.Compare(b.nodes, a.nodes), cmp.Compare(a.VCPUs, b.VCPUs), cmp.Compare(a.GPUs, b.GPUs))
	})
	for _, g := range slices.CompactFunc(groups, func(a, b nodeGroup) bool { return strings.EqualFold(a.Name, b.Name) }) {
		g.Mixed = g.nodes < totalNodes[g.Name]
		g.MaxNodes = min(g.MaxNodes, totalNodes[g.Name], model.MaxScaleOut)
		types := gpuTypesIn(listed, g.Name)
		if g.SeveralGPUTypes = len(types) > 1; len(types) == 1 && g.GPUs > 0 {
			g.GPUType = types[0]
		}
		partitions = append(partitions, g.Partition)
	}
	return partitions
}

func parseNodeGroup(line string) (g nodeGroup, ok bool) {
	fields := strings.Split(strings.TrimSpace(line), "|")
	const required = 6
	switch len(fields) {
	case required:
	case strings.Count(partitionFormat, "%"):
		g.Threads, g.Exclusive = positive(fields[6]), fields[7] == "EXCLUSIVE"
	default:
		return g, false
	}
	var numbers [3]int
	for i := range numbers {
		n, err := strconv.ParseUint(strings.TrimSuffix(fields[1+i], "+"), 10, 31)
		if err != nil {
			return g, false
		}
		numbers[i] = int(n)
	}
	g.Name, g.Default = strings.CutSuffix(fields[0], "*")
	g.nodes, g.VCPUs, g.MemoryGiB = numbers[0], numbers[1], float64(max(numbers[2], 1))/1024
	g.GPUs, g.gpus = countGPUs(fields[4]), gpusByType(fields[4])
	lowest, highest, isRange := strings.Cut(fields[5], "-")
	if !isRange {
		highest = lowest
	}
	g.MinNodes, g.MaxNodes = max(positive(lowest), 1), cmp.Or(positive(highest), math.MaxInt32) // or "infinite"
	return g, true
}

// parenthesized matches the sockets in generic resources such as "gpu:a100:4(S:0,1),tmpfs:100G".
var parenthesized = lazyregexp.New(`\([^)]*\)`)

func countGPUs(resources string) (gpus int) {
	for _, count := range gpusByType(resources) {
		gpus += count
	}
	return gpus
}

// KindName names the nodes of a partition that are not its most common ones, such as all.64c4g.
func KindName(partition string, cpus, gpus int) string {
	if gpus == 0 {
		return fmt.Sprintf("%s.%dc", partition, cpus)
	}
	return fmt.Sprintf("%s.%dc%dg", partition, cpus, gpus)
}

var kindSuffix = lazyregexp.New(`\.\d+c(\d+g)?$`)

// PartitionOfKind reverses [KindName], and returns any other name unchanged.
func PartitionOfKind(name string) string { return kindSuffix.ReplaceAllString(name, "") }
