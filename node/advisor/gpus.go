package advisor

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// describeSupport says how far the jobs behind a first answer agree, in sentences with a leading space. It names the
// candidates' GPUs on which none of them has run, and claims no agreement if the chosen size has such GPUs.
func (ev *evaluation) describeSupport(chosen model.Configuration) string {
	const maxNames = 4
	sources := ev.result.Sources
	agreement := describeAgreement(sources.Jobs)
	var unmeasured []string
	for _, c := range ev.problem.Candidates {
		if !c.Resources.Accelerated || sources.HasMeasured(c.Configuration.MachineType, c.Resources) {
			continue
		}
		spec, _ := c.Resources.GPU()
		name := cmp.Or(spec.Title, c.Configuration.MachineType)
		if c.Configuration == chosen {
			agreement, unmeasured = "", slices.Insert(slices.DeleteFunc(unmeasured, func(other string) bool { return other == name }), 0, name)
		} else if !slices.Contains(unmeasured, name) {
			unmeasured = append(unmeasured, name)
		}
	}
	if len(unmeasured) == 0 {
		return agreement
	}
	if more := len(unmeasured) - maxNames; more > 1 {
		unmeasured = append(unmeasured[:maxNames], english.Plural(more, "other", ""))
	}
	return agreement + " No such job is known to have run on " + english.WordSeries(unmeasured, "or") + "."
}

// addGPUs compares the built-in GPU models on which a pool's jobs have completed, if there are at least two.
func (a *Advisor) addGPUs(out *karasuv1.PooledProgram, pool *search.Pool, inputBytes float64) error {
	measured := pool.Sources().GPUs
	var gpus []*karasuv1.PooledGpu
	var clusters []ensemble.Cluster
	for _, kind := range slices.Sorted(maps.Keys(measured)) {
		if spec, isRated := measured[kind].Resources.GPU(); isRated {
			gpus = append(gpus, &karasuv1.PooledGpu{Model: spec.Name, Title: spec.Title, MemoryGib: spec.MemoryGiB, ComparingOrganisations: uint32(measured[kind].Comparing)})
			clusters = append(clusters, oneGPUOf(spec.Name))
		}
	}
	if len(gpus) < 2 {
		return nil
	}
	forecast, err := pool.Forecast(inputBytes, clusters)
	if err != nil {
		return err
	}
	slowest := slices.Max(forecast.TypicalLogRuntime)
	for i, g := range gpus {
		g.RelativeSpeed = math.Exp(slowest - forecast.TypicalLogRuntime[i])
	}
	slices.SortStableFunc(gpus, func(a, b *karasuv1.PooledGpu) int { return cmp.Compare(b.GetRelativeSpeed(), a.GetRelativeSpeed()) })
	out.Gpus, out.GpuPricesOf = gpus, addCosts(gpus, a.Catalog.MachineTypes(""))
	return nil
}

// oneGPUOf returns a single GPU of a model. Its host is a typical one and the same for all models, so that only they differ.
func oneGPUOf(gpuModel string) ensemble.Cluster {
	return ensemble.Cluster{
		Configuration: model.Configuration{MachineType: gpuModel, ScaleOut: 1},
		Resources:     model.Resources{VCPUs: 12, MemoryGiB: 64, Accelerated: true, Accelerators: 1, GPUModel: gpuModel},
	}
}

// priceList has, for each GPU model of one infrastructure, the machine type with the lowest price for each GPU.
type priceList struct {
	infrastructure string
	isOwn          bool
	cheapest       map[string]catalog.MachineType
}

func usdPerGPUHour(m catalog.MachineType) float64 { return m.USDPerHour / float64(m.GPUs) }

// addCosts prices some GPU models on one infrastructure, and returns that. Prices of different infrastructures are never
// mixed. It takes one of the user's own if that has two of the models, and otherwise the cloud that has the most.
func addCosts(gpus []*karasuv1.PooledGpu, machines []catalog.MachineType) (infrastructure string) {
	var best priceList
	for _, list := range priceListsOf(gpus, machines) {
		isBetter := list.isOwn && !best.isOwn || list.isOwn == best.isOwn && len(list.cheapest) > len(best.cheapest)
		if len(list.cheapest) >= 2 && isBetter {
			best = *list
		}
	}
	lowest := math.Inf(1)
	for _, g := range gpus {
		if m, isPriced := best.cheapest[g.GetModel()]; isPriced {
			g.MachineType, g.UsdPerGpuHour = m.Name, usdPerGPUHour(m)
			lowest = min(lowest, g.GetUsdPerGpuHour()/g.GetRelativeSpeed())
		}
	}
	for _, g := range gpus {
		g.RelativeCost = g.GetUsdPerGpuHour() / g.GetRelativeSpeed() / lowest
	}
	return best.infrastructure
}

// priceListsOf returns the infrastructures that have a price for some of the models, in the catalog's order.
func priceListsOf(gpus []*karasuv1.PooledGpu, machines []catalog.MachineType) (lists []*priceList) {
	for _, m := range machines {
		isListed := slices.ContainsFunc(gpus, func(g *karasuv1.PooledGpu) bool { return g.GetModel() == m.GPUModel })
		if !isListed || m.GPUs == 0 || m.USDPerHour == 0 {
			continue
		}
		at := slices.IndexFunc(lists, func(list *priceList) bool { return list.infrastructure == m.Cloud })
		if at < 0 {
			at, lists = len(lists), append(lists, &priceList{infrastructure: m.Cloud, cheapest: map[string]catalog.MachineType{}})
		}
		list := lists[at]
		list.isOwn = list.isOwn || m.Source != catalog.SourceBuiltin
		if other, isPriced := list.cheapest[m.GPUModel]; !isPriced || usdPerGPUHour(m) < usdPerGPUHour(other) {
			list.cheapest[m.GPUModel] = m
		}
	}
	return lists
}
