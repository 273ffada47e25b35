package wrapper

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// exactSizes is the size up to which a bill lists each one. Slurm rounds its rates, which matters only on small sizes.
	exactSizes = 64
	// askAgainAfter is the time after which a question about a partition is repeated if it got no answer.
	askAgainAfter = time.Minute
)

// Bill is what Slurm bills for a job's sizes, with the request that production would get.
type Bill struct {
	// Rates is nil unless Slurm has shown its weights for all of the job's machine types.
	Rates *karasuv1.BillingRates
	// Unanswered is the error of a question that has failed for the moment, or nil.
	Unanswered error
	// EquatesGPUs is true if the job's search compares models of GPU that all have the same weights.
	EquatesGPUs bool
}

// Bill returns that of a search's machine types, which covers some listed sizes. It is empty unless the job is one of Slurm.
func (l *Launcher) Bill(ctx context.Context, listed []model.Configuration) Bill {
	c, onSlurm := l.command.(*slurmCommand)
	if !onSlurm || c.site.sizing == nil {
		return Bill{}
	}
	return c.bill(ctx, listed)
}

// BillingRates returns the rates of [Launcher.Bill] for some sizes, by the size's name. It is nil unless the
// search compares models of GPU, and the site shows its weights for all of them.
func (l *Launcher) BillingRates(ctx context.Context, sizes []*karasuv1.Configuration) map[string]float64 {
	var listed []model.Configuration
	for _, size := range sizes {
		listed = append(listed, jobs.Configuration(size))
	}
	if !l.job.Site.sizing.comparesGPUs() {
		return nil
	}
	rates := l.Bill(ctx, listed).Rates.GetRates()
	maps.DeleteFunc(rates, func(name string, _ float64) bool {
		return !slices.ContainsFunc(listed, func(c model.Configuration) bool { return c.String() == name })
	})
	return rates
}

// billOfRun returns the rates of a production run's own machine type, and of those that its search has compared.
func (c *slurmCommand) billOfRun(ctx context.Context, r *karasuv1.BeginRunRequest) *karasuv1.BillingRates {
	sizes := []model.Configuration{c.ownSize()}
	if stated := r.GetBaseline(); stated != nil {
		sizes[0] = jobs.Configuration(stated)
	}
	if s := c.site.sizing; s != nil {
		for _, name := range s.Listed {
			sizes = append(sizes, model.Configuration{MachineType: name})
		}
		for _, choice := range s.Compared {
			sizes = append(sizes, model.Configuration{MachineType: choice.MachineType})
		}
	}
	return c.bill(ctx, sizes).Rates
}

// bill returns that of the machine types of some sizes, apart from those with a price. A scale-out may be 0.
func (c *slurmCommand) bill(ctx context.Context, listed []model.Configuration) (out Bill) {
	if c.site.Catalog == nil || c.site.Cluster == nil {
		return out
	}
	rates, perCore := map[string]float64{}, []float64{}
	var weights []slurm.Billing
	for name, sizes := range c.billedSizes(listed) {
		memory, isSized := c.productionMemory(name)
		if !isSized {
			continue
		}
		var err error
		if memory.Allowance, err = c.allowanceOn(ctx, name); slurm.IsUnanswered(err) {
			return Bill{Unanswered: err}
		}
		if !memory.Allowance.Billing.IsKnown {
			return Bill{}
		}
		weights = append(weights, memory.Allowance.Billing)
		machine, _ := c.site.Catalog.ResourcesOf(c.site.Infrastructure, name)
		for _, n := range sizes {
			rate := memory.RateOn(n)
			rates[model.Configuration{MachineType: name, ScaleOut: n}.String()] = rate
			perCore = append(perCore, rate/(machine.VCPUs*float64(n)))
		}
	}
	if len(rates) == 0 || len(rates) > search.MaxCandidates {
		return out
	}
	// Without weights, a script that fills half of each node is billed half of its core hours on every size.
	isProportional := slices.Max(perCore)-slices.Min(perCore) < 1e-9
	needsNoUnit := perCore[0] == 0 || math.Abs(perCore[0]-1) < 1e-9 || !slices.ContainsFunc(weights, slurm.Billing.HasWeights)
	comparesGPUs := c.site.sizing.comparesGPUs()
	out.Rates = &karasuv1.BillingRates{Rates: rates, FollowCores: isProportional && needsNoUnit && !comparesGPUs}
	differs := func(b slurm.Billing) bool { return !b.SameAs(weights[0]) }
	out.EquatesGPUs = comparesGPUs && len(weights) > 1 && !slices.ContainsFunc(weights, differs)
	return out
}

// billedSizes returns the scale-outs that a bill lists for each machine type without a price.
func (c *slurmCommand) billedSizes(listed []model.Configuration) map[string][]int {
	sizes := map[string][]int{}
	for _, size := range listed {
		m, err := c.site.Catalog.Lookup(c.site.Infrastructure, size.MachineType)
		if isOfCluster := err == nil && m.MaxNodes > 0; !isOfCluster || m.USDPerHour > 0 {
			continue
		}
		// A search goes on without a type that is gone. A production run keeps the stored rates instead.
		if c.inSearch && slices.Contains(c.site.goneTypes(), m.Name) {
			continue
		}
		if sizes[m.Name] == nil {
			sizes[m.Name] = slices.Clone(c.site.Catalog.ScaleOutsOf(c.site.Infrastructure, []string{m.Name}))
			for n := 1; n <= min(m.MaxNodes, exactSizes); n++ {
				sizes[m.Name] = append(sizes[m.Name], n)
			}
		}
		sizes[m.Name] = append(sizes[m.Name], max(size.ScaleOut, 1))
	}
	return sizes
}

// productionMemory returns the request that production would get on a machine type, unless the job cannot be sized in that.
func (c *slurmCommand) productionMemory(machineType string) (_ handover.Memory, isSized bool) {
	s := c.site.sizing
	if s.timingOn(machineType) != nil {
		return c.resourcesOn(machineType).Memory, true
	}
	memory := c.memoryOn(machineType)
	isOwnType := s != nil && strings.EqualFold(s.MachineType, machineType)
	if _, part := c.site.nodeOf(machineType); part.CPUs == 0 && !isOwnType && s.choiceOf(machineType) == nil {
		var err error
		if memory.Layout, err = c.layoutOn(slurm.Node, memory.Node); err != nil {
			return memory, false
		}
	}
	if getsTiming := isOwnType && c.inSearch && !s.comparesGPUs(); !getsTiming {
		memory.Layout.Own = 0 // only a timing raises the request on a smaller size
	}
	return memory, true
}

// answer is what Slurm has said about the partition of a machine type.
type answer struct {
	allowance slurm.Allowance
	err       error
	at        time.Time
}

// answers has those of each machine type.
type answers map[string]answer

// isCurrent is false if the question has not been asked, or may get an answer by now.
func (a answer) isCurrent() bool {
	return !a.at.IsZero() && (!slurm.IsUnanswered(a.err) || time.Since(a.at) < askAgainAfter)
}

// allowanceOn returns that of the job on a machine type. A process asks Slurm only once for each.
func (c *slurmCommand) allowanceOn(ctx context.Context, machineType string) (slurm.Allowance, error) {
	s := c.site.sizing
	choice := s.choiceOf(machineType)
	isOwnType := s != nil && strings.EqualFold(s.MachineType, machineType) && choice == nil
	if isOwnType && !c.keepsPartition {
		return c.allowance(ctx)
	}
	answered := *cmp.Or(c.site.answers, &answers{})
	if known := answered[machineType]; known.isCurrent() {
		return known.allowance, known.err
	}
	node, _ := c.site.nodeOf(machineType)
	command, partition := c.own, slurm.PartitionOf(node)
	switch {
	case choice != nil:
		command = c.own.ScaledTo(c.layoutFor(machineType), 1) // it names the type of GPU
	case isOwnType:
		partition = cmp.Or(firstPartition(c.own), partition)
	}
	got := c.askAllowance(ctx, command, partition)
	answered[machineType] = got
	return got.allowance, got.err
}

func (c *slurmCommand) askAllowance(ctx context.Context, command *slurm.Command, partition string) answer {
	ctx, cancel := context.WithTimeout(ctx, busyTimeout)
	defer cancel()
	allowance, err := c.client().Allowance(ctx, command, partition)
	return answer{allowance, err, time.Now()}
}
