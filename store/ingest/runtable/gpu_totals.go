package runtable

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// GPUCounts says what a count of GPUs means for a run on several nodes. Any other value leaves that to the row.
type GPUCounts string

// The meanings.
const (
	OnEachNode GPUCounts = "each"
	OnAllNodes GPUCounts = "total"
)

// gpuCount is a row's count of GPUs. Any number is 0 if it is unknown.
type gpuCount struct{ count, nodes, nodeGPUs int }

func (c gpuCount) fitsEachNode() bool { return c.count <= c.nodeGPUs }

func (c gpuCount) fitsAllNodes() bool { return c.count%c.nodes == 0 && c.count <= c.nodes*c.nodeGPUs }

// gpuTotals reads the counts of one column. The other rows decide only whether a row is refused, and never what it means.
type gpuTotals struct {
	column string
	stated GPUCounts
	// describesNodes is true if every count is that of its row's machine type, while the nodes vary.
	describesNodes bool
	// fitsNothing is true if no meaning fits all rows.
	fitsNothing bool
}

func newGPUTotals(column string, stated GPUCounts, rows []gpuCount) gpuTotals {
	nodesVary := slices.ContainsFunc(rows, func(row gpuCount) bool { return row.nodes != rows[0].nodes })
	g, fitEachNode, fitAllNodes := gpuTotals{column: column, stated: stated, describesNodes: nodesVary}, true, true
	for _, row := range rows {
		if row.count > 0 && row.nodes > 0 && row.nodeGPUs > 0 {
			g.describesNodes = g.describesNodes && row.count == row.nodeGPUs
			fitEachNode, fitAllNodes = fitEachNode && row.fitsEachNode(), fitAllNodes && row.fitsAllNodes()
		}
	}
	g.fitsNothing = !fitEachNode && !fitAllNodes
	return g
}

// of returns the GPUs on all of a row's nodes. A count that exceeds a node is a total. One that the nodes cannot share
// evenly, or that describes their machine type, is that of each.
func (g gpuTotals) of(c gpuCount) (int, error) {
	switch {
	case g.stated == OnEachNode:
		return c.count * c.nodes, nil
	case g.stated == OnAllNodes, c.nodes <= 1, c.count == 0:
		return c.count, nil
	case g.fitsNothing:
	case !c.fitsEachNode():
		return c.count, nil
	case !c.fitsAllNodes(), g.describesNodes && c.count == c.nodeGPUs:
		return c.count * c.nodes, nil
	}
	return 0, fmt.Errorf("%w: %q has %d GPUs for a run on %d nodes; add --gpu-counts %s if it counts those of each node, or --gpu-counts %s if it counts those of all",
		ErrAmbiguous, model.Clip(g.column), c.count, c.nodes, OnEachNode, OnAllNodes)
}
