package catalog

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// Rate is what a cluster of one machine type is billed, with fees and discounts applied.
// The zero value is an unknown price.
type Rate struct {
	// WorkerUSDPerHour is the price of each worker node or executor.
	WorkerUSDPerHour float64
	// DriverUSDPerHour is paid once per cluster: the driver node and any fixed price.
	DriverUSDPerHour float64
	// MinimumSeconds is the shortest time that a run is billed for.
	MinimumSeconds float64
	// Surcharge is nil unless some workers cost more than WorkerUSDPerHour.
	Surcharge Surcharge
}

// Surcharge is a price that is not proportional to a cluster's size, such as that of on-demand
// workers beside spot workers. Implementations must be comparable.
type Surcharge interface {
	// USDPerHour returns the surcharge for a whole cluster with a mean number of workers.
	USDPerHour(workers float64) float64
}

// Known reports whether the workers have a price.
func (r Rate) Known() bool { return r.WorkerUSDPerHour > 0 }

// USDPerHour returns the hourly price of a cluster.
func (r Rate) USDPerHour(workers int) float64 { return r.hourly(float64(workers)) }

func (r Rate) hourly(workers float64) float64 {
	usd := r.WorkerUSDPerHour*workers + r.DriverUSDPerHour
	if r.Surcharge != nil {
		usd += r.Surcharge.USDPerHour(workers)
	}
	return usd
}

// Cost returns the cost of a run in USD. With dynamic allocation, workers is the mean number
// held: executor-seconds divided by seconds.
func (r Rate) Cost(workers, seconds float64) float64 {
	return r.hourly(workers) * max(seconds, r.MinimumSeconds) / 3600
}

// bill is a platform's defaults with a log's facts and the user's settings applied.
type bill struct {
	platform
	set    CostSettings
	logged model.Billing
	// spot and driverSpot are the discounts on workers and on the driver, and flex is that on both, in percent.
	spot, driverSpot, flex float64
	// ownFee is true if the user set the fee.
	ownFee bool
}

func (c *Catalog) bill(infrastructure string, logged model.Billing) bill {
	s := c.settings(infrastructure)
	b := bill{platform: platformOf(infrastructure), set: s, logged: logged, ownFee: s.setsFee()}
	if logged.GlueVersion >= cheaperGlue {
		b.vcpuHour = cheaperGlueUSDPerVCPUHour
	}
	b.vcpuHour = valueOr(s.USDPerVCPUHour, b.vcpuHour)
	b.gibHour = valueOr(s.USDPerGiBHour, b.gibHour)
	b.minimumSeconds = valueOr(s.MinimumSeconds, b.minimumSeconds)
	b.driver = cmp.Or(s.Driver, b.driver)
	if logged.AllPurpose && b.fee.perDBU > 0 {
		b.fee.perDBU = allPurposeUSDPerDBU
	}
	if b.ownFee {
		b.fee = fee{percent: valueOr(s.FeePercent, 0), perVCPU: valueOr(s.FeeUSDPerVCPUHour, 0), perDBU: valueOr(s.USDPerDBU, 0)}
	}
	if logged.AllPurpose && s.USDPerAllPurposeDBU != nil {
		b.fee.perDBU, b.ownFee = *s.USDPerAllPurposeDBU, true
	}
	if logged.Photon && b.fee.perDBU > 0 {
		b.fee.extraDBUs = valueOr(s.PhotonFactor, photonFactor(infrastructure, logged.AllPurpose)) - 1
	}
	if logged.Spot {
		b.spot = spotPercent
	}
	b.spot = valueOr(s.SpotDiscountPercent, b.spot) * (1 - logged.OnDemandShare)
	if logged.SpotDriver {
		b.driverSpot = valueOr(s.SpotDiscountPercent, spotPercent)
	}
	if logged.Flex {
		b.flex = flexPercent
	}
	return b
}

// feeOf returns the fee that is added to a node's price. A price that a catalog file gives
// under a platform's name ("aws-emr") already includes the default fee.
func (c *Catalog) feeOf(b bill, m MachineType) fee {
	if c.origins[keyOf(m)].platformPrice && !b.ownFee {
		return fee{}
	}
	return b.fee
}

// driverOf returns the driver of a cluster of workers and its description, which is empty if none
// is billed. The user's setting takes precedence over the log, and the log over the platform's default.
func (c *Catalog) driverOf(infrastructure string, b bill, worker MachineType) (m MachineType, basis string) {
	name, logged, open := b.driver, b.logged, b.set.Driver == ""
	if open && logged.DriverType != "" {
		if m, err := c.Lookup(infrastructure, logged.DriverType); err == nil && m.USDPerHour > 0 {
			return m, "the logged " + m.Name + " driver"
		}
		basis = " in place of the unpriced " + logged.DriverType
	}
	if name == "" && worker.Executor() {
		name = defaultDriverShape
	}
	switch name {
	case "", DriverNone:
		return MachineType{}, ""
	case DriverWorker:
		m, basis = worker, "a driver of the same size"+basis
	default:
		var err error
		if m, err = c.Lookup(infrastructure, name); err != nil {
			return MachineType{}, ""
		}
		basis = "one " + m.Name + " driver" + basis
	}
	if open && logged.DriverCores+logged.DriverGiB > 0 && worker.Executor() {
		request := b.container(model.Resources{VCPUs: cmp.Or(logged.DriverCores, m.VCPUs), MemoryGiB: cmp.Or(logged.DriverGiB, m.MemoryGiB)})
		// A platform's driver node is billed whole, unless the request does not fit on it.
		if b.driver == "" || b.serverless || !m.Executor() && (request.VCPUs > m.VCPUs || request.MemoryGiB > m.MemoryGiB) {
			return request, fmt.Sprintf("the logged driver (%gc/%gg)", request.VCPUs, request.MemoryGiB)
		}
	}
	return m, basis + assumed(open)
}

// Rate returns what a cluster of m, as returned by [Catalog.Lookup], is billed on an
// infrastructure. [Catalog.CostBasis] describes it.
func (c *Catalog) Rate(infrastructure string, m MachineType) Rate {
	return c.LoggedRate(infrastructure, m, model.Billing{})
}

// LoggedRate is [Catalog.Rate] with what a run's log states.
func (c *Catalog) LoggedRate(infrastructure string, m MachineType, logged model.Billing) Rate {
	if m.USDPerHour == 0 {
		return Rate{}
	}
	c = c.current()
	b := c.bill(infrastructure, logged)
	if c.byResources(m) { // the log may state other rates than the lookup assumed
		m.USDPerHour = b.container(m.Resources).USDPerHour
	}
	worker := m
	if c.byRequest(b, m) {
		worker = b.container(model.Resources{VCPUs: logged.CoreRequest, MemoryGiB: m.MemoryGiB})
	}
	paid := (1 - valueOr(b.set.DiscountPercent, 0)/100) * (1 - b.flex/100)
	r := Rate{
		WorkerUSDPerHour: (worker.USDPerHour*paid*(1-b.spot/100) + c.feeOf(b, m).usdPerHour(worker)) * cmp.Or(logged.MeanSize, 1),
		DriverUSDPerHour: valueOr(b.set.ClusterUSDPerHour, 0),
		MinimumSeconds:   b.minimumSeconds,
	}
	if driver, basis := c.driverOf(infrastructure, b, m); basis != "" {
		each := driver.USDPerHour*paid*(1-b.driverSpot/100) + c.feeOf(b, driver).usdPerHour(driver)
		r.DriverUSDPerHour += each * float64(max(logged.Drivers, 1))
	}
	return r
}

// byRequest reports whether workers are pods that are priced by their request of cores.
func (c *Catalog) byRequest(b bill, m MachineType) bool {
	return b.logged.CoreRequest > 0 && c.byResources(m)
}

// byResources reports whether workers are executors that are priced by their cores and memory.
func (c *Catalog) byResources(m MachineType) bool {
	return m.Executor() && !c.origins[keyOf(m)].ownPrice
}

// CostBasis returns one sentence on what [Catalog.Rate] includes and which parts are assumed
// rather than configured. It is empty if the price is unknown.
func (c *Catalog) CostBasis(infrastructure string, m MachineType) string {
	return c.LoggedCostBasis(infrastructure, m, model.Billing{})
}

// LoggedCostBasis is [Catalog.CostBasis] for [Catalog.LoggedRate].
func (c *Catalog) LoggedCostBasis(infrastructure string, m MachineType, logged model.Billing) string {
	return c.FrameworkCostBasis(infrastructure, "", m, logged)
}

// FrameworkCostBasis is [Catalog.LoggedCostBasis] in the terms of a job's framework, which may be "".
// It mentions a driver only if one is billed, or if the job may need one.
func (c *Catalog) FrameworkCostBasis(infrastructure, framework string, m MachineType, logged model.Billing) string {
	if m.USDPerHour == 0 {
		return ""
	}
	c = c.current()
	b := c.bill(infrastructure, logged)
	isDriverless := model.FrameworkOf(framework).IsDriverless() || IsPart(m.Name)
	billed := "workers"
	if isDriverless {
		billed = "machines"
	}
	parts, excluded := []string{c.priceBasis(b, m, billed)}, "start-up time, storage or network"
	if c.byRequest(b, m) {
		parts[0] += fmt.Sprintf(" for a request of %g vCPUs each", logged.CoreRequest)
	}
	if logged.MeanSize > 0 {
		parts[0] += fmt.Sprintf(" at %.0f%% of the largest one's size on average", 100*logged.MeanSize)
	}
	switch _, driver := c.driverOf(infrastructure, b, m); {
	case driver != "" && logged.Drivers > 1:
		parts = append(parts, fmt.Sprintf("%d times %s", logged.Drivers, driver))
	case driver != "":
		parts = append(parts, driver)
	case !isDriverless:
		excluded = "a driver node, " + excluded
	}
	if f := c.feeOf(b, m); f != (fee{}) {
		if logged.AllPurpose {
			b.name += " all-purpose"
		}
		if parts = append(parts, fmt.Sprintf("the %s fee of %s%s", b.name, f.describe(m), assumed(!b.ownFee))); f.extraDBUs != 0 {
			parts = append(parts, fmt.Sprintf("%.3g times the DBUs for Photon%s", 1+f.extraDBUs, assumed(b.set.PhotonFactor == nil)))
		}
	}
	for _, p := range []struct {
		value  *float64
		format string
	}{
		{b.set.ClusterUSDPerHour, "$%g per cluster-hour"},
		{b.set.DiscountPercent, "a discount of %g%%"},
		{&b.spot, "a spot discount of %.3g%% on " + billed + assumed(b.set.SpotDiscountPercent == nil)},
		{&b.driverSpot, "a spot discount of %.3g%% on the driver" + assumed(b.set.SpotDiscountPercent == nil)},
		{&b.flex, "a discount of %.3g%% for Flex"},
		{&b.minimumSeconds, "a billing minimum of %g s"},
	} {
		if v := valueOr(p.value, 0); v > 0 {
			parts = append(parts, fmt.Sprintf(p.format, v))
		}
	}
	return "Costs include " + strings.Join(parts, ", ") + "; not " + excluded + "."
}

func (c *Catalog) priceBasis(b bill, m MachineType, billed string) string {
	node := m
	node.Name = NodeOf(m.Name) // a part has a share of its node's price
	switch {
	case c.origins[keyOf(node)].ownPrice:
		return billed + " at the prices in " + m.Source
	case m.Executor():
		return fmt.Sprintf("executors at $%g per vCPU-hour + $%g per GiB-hour%s", b.vcpuHour, b.gibHour,
			assumed(b.set.USDPerVCPUHour == nil || b.set.USDPerGiBHour == nil))
	case DefaultRegion(m.Cloud) == "":
		return billed + " at the catalog's prices"
	}
	return billed + " at " + DefaultRegion(m.Cloud) + " on-demand prices"
}

func assumed(is bool) string {
	if is {
		return " (assumed)"
	}
	return ""
}
