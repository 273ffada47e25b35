package report

import (
	"fmt"
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// GPUComparisonNote explains the figures of a program's GPU models.
func GPUComparisonNote(p *karasuv1.PooledProgram) string {
	text := "The speed is that of one GPU, relative to the slowest. It is estimated from the specifications, and from the organisations that have compared the model with another."
	if p.GetGpuPricesOf() == "" {
		return text + " The catalog has prices for too few of these models to compare costs."
	}
	text += fmt.Sprintf(" The cost of a run is relative to the cheapest, at the catalog's prices for %s.", Clean(p.GetGpuPricesOf()))
	if slices.ContainsFunc(p.GetGpus(), func(g *karasuv1.PooledGpu) bool { return g.GetMachineType() == "" }) {
		text += " It has none for the other models."
	}
	return text
}

// GPUCost returns the relative cost of a run on a GPU model, or [Unknown].
func GPUCost(g *karasuv1.PooledGpu) string {
	if g.GetRelativeCost() == 0 {
		return Unknown
	}
	return Times(g.GetRelativeCost())
}
