package definition

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The functions of this file read what a definition states about its price. A value that they do
// not understand makes the price unknown, but does not keep the definition from being resized.

func (l *layout) unpriced(reason string) {
	l.pricing.UnknownReason = cmp.Or(l.pricing.GetUnknownReason(), reason)
}

// withoutPricing returns a copy with only what affects the size.
func (l *layout) withoutPricing() layout {
	out := *l
	out.pricing, out.groups = nil, slices.Clone(l.groups)
	for i := range out.groups {
		out.groups[i].spot = false
	}
	return out
}

// checkedPricing completes the pricing once the whole definition has been read.
func (l *layout) checkedPricing() *karasuv1.Pricing {
	if l.pricing == nil {
		return nil
	}
	if !l.workersCostTheSame() {
		l.unpriced("the workers have machine types of different prices")
	}
	if name := l.pricing.GetDriverType(); name != "" {
		// A name that the catalog lacks could be any text, such as a secret, so it is not passed on.
		m, err := l.catalog.Lookup(l.infrastructure, name)
		l.pricing.DriverType = m.Name
		if err != nil {
			l.unpriced("the driver's machine type is not in the catalog")
		} else if m.USDPerHour == 0 {
			l.unpriced("the catalog has no price for the driver's machine type")
		}
	}
	if platform.ValidatePricing(l.pricing) != nil {
		return &karasuv1.Pricing{UnknownReason: "the cluster has too many groups or primary nodes"}
	}
	return l.pricing
}

func (l *layout) workersCostTheSame() bool {
	prices := map[float64]bool{}
	for _, v := range l.types {
		if m, err := l.catalog.Lookup(l.infrastructure, v.text); err == nil {
			prices[m.USDPerHour] = true
		}
	}
	return len(prices) <= 1
}

// pricedCount reads a count that affects only the price; an absent one is 0.
func (l *layout) pricedCount(v value) uint32 {
	n, err := strconv.ParseUint(v.text, 10, 24)
	if v.exists() && err != nil {
		l.unpriced(v.key + " is not a plain whole number")
		return 0
	}
	return uint32(n)
}

// requireKnown makes the price unknown if a setting is stated and has none of the known values.
func (l *layout) requireKnown(v value, known ...string) {
	if v.exists() && !slices.Contains(known, v.text) {
		l.unpriced(v.key + " has a value whose price is unknown")
	}
}

// isSpotGroup reports whether an EMR instance group is bought on the spot market.
func isSpotGroup(g value) bool { return g.get("Market").text == "SPOT" }

// emrPricing must be called before managed scaling replaces the groups.
func (l *layout) emrPricing(root value) {
	instances := root.get("Instances")
	l.pricing = &karasuv1.Pricing{Groups: l.workerGroups(), DriverType: instances.get("MasterInstanceType").text}
	for _, g := range instances.get("InstanceGroups").children {
		l.requireKnown(g.get("Market"), "ON_DEMAND", "SPOT")
		if g.get("InstanceRole").text == "MASTER" {
			l.pricing.DriverType = g.get("InstanceType").text
			l.pricing.Drivers = l.pricedCount(g.get("InstanceCount"))
			l.pricing.SpotDriver = isSpotGroup(g)
		}
	}
	for _, fleet := range instances.get("InstanceFleets").children {
		if fleet.get("InstanceFleetType").text == "MASTER" {
			l.emrPrimaryFleet(fleet)
		}
	}
	if scaling := root.get("ManagedScalingPolicy", "ComputeLimits"); scaling.exists() {
		// Managed scaling also fills groups that start empty.
		spotGroup := slices.ContainsFunc(instances.get("InstanceGroups").children, isSpotGroup)
		spotFleet := slices.ContainsFunc(l.groups, func(g group) bool { return g.spot })
		if spotGroup || spotFleet || scaling.get("MaximumOnDemandCapacityUnits").exists() {
			l.unpriced("managed scaling decides how many workers are spot")
		}
	}
}

func (l *layout) emrPrimaryFleet(fleet value) {
	spot := l.pricedCount(fleet.get("TargetSpotCapacity"))
	l.pricing.Drivers = spot + l.pricedCount(fleet.get("TargetOnDemandCapacity"))
	l.pricing.SpotDriver = spot > 0
	types := fleet.get("InstanceTypeConfigs").children
	l.pricing.DriverType = first(types...).get("InstanceType").text
	if len(types) > 1 {
		l.unpriced("a fleet chooses the primary node's machine type")
	}
}

func (l *layout) databricksPricing(c value) {
	engine := c.get("runtime_engine")
	l.pricing = &karasuv1.Pricing{
		DriverType: c.get("driver_node_type_id").text,
		Photon:     engine.text == "PHOTON" || !engine.exists() && strings.Contains(c.get("spark_version").text, "photon"),
	}
	l.requireKnown(engine, "NULL", "STANDARD", "PHOTON")
	if c.get("driver_instance_pool_id").exists() {
		l.unpriced("a pool sets the driver's machine type")
	}
	cloud := first(c.get("aws_attributes"), c.get("azure_attributes"), c.get("gcp_attributes"))
	availability := cloud.get("availability")
	statedSpot := strings.HasPrefix(availability.text, "SPOT") || strings.HasPrefix(availability.text, "PREEMPTIBLE")
	executorsPreemptible, _ := cloud.get("use_preemptible_executors").boolean()
	// On AWS the defaults are SPOT_WITH_FALLBACK and no on-demand node (Databricks' Terraform provider, "aws_attributes").
	onAWS := l.infrastructure == "aws-databricks"
	switch {
	case statedSpot || executorsPreemptible || onAWS && !availability.exists():
		stated := cloud.get("first_on_demand")
		onDemandNodes := l.pricedCount(stated)
		if !stated.exists() && !onAWS {
			onDemandNodes = 1
		}
		l.databricksSpot(onDemandNodes)
	case strings.HasPrefix(availability.text, "ON_DEMAND"):
		l.pricing.Groups = l.workerGroups()
	default:
		l.requireKnown(availability)
	}
}

// databricksSpot makes all but a number of nodes spot. The first on-demand node is the driver.
func (l *layout) databricksSpot(onDemandNodes uint32) {
	l.pricing.SpotDriver = onDemandNodes == 0
	workers := uint32(l.workers())
	onDemand := max(onDemandNodes, 1) - 1
	// The on-demand group may exceed the cluster, which then grows into it.
	l.pricing.Groups = []*karasuv1.WorkerGroup{{Workers: workers - min(onDemand, workers), Spot: true}, {Workers: onDemand}}
}

// Dataproc's values of preemptibility. Its clients also accept their numbers.
var (
	nonPreemptible = []string{"NON_PREEMPTIBLE", "1"}
	preemptible    = []string{"PREEMPTIBILITY_UNSPECIFIED", "0", "PREEMPTIBLE", "2", "SPOT", "3"}
)

// isPreemptible reports whether Dataproc's secondary workers are preemptible, as they are by default.
func isPreemptible(secondary value) bool {
	return !slices.Contains(nonPreemptible, secondary.get("preemptibility").text)
}

func (l *layout) dataprocPricing(c value) {
	master := c.get("masterConfig")
	uri := master.get("machineTypeUri").text
	l.pricing = &karasuv1.Pricing{Groups: l.workerGroups(), DriverType: uri[strings.LastIndex(uri, "/")+1:]}
	l.pricing.Drivers = l.pricedCount(master.get("numInstances"))
	l.requireKnown(c.get("secondaryWorkerConfig", "preemptibility"), slices.Concat(nonPreemptible, preemptible)...)
	if len(c.find("accelerators")) > 0 {
		l.unpriced("the catalog has no price for accelerators")
	}
	if c.get("auxiliaryNodeGroups").exists() {
		l.unpriced("the cluster has a group of driver nodes")
	}
}

func (l *layout) gluePricing(job value) {
	run := catalog.GlueRun{WorkerType: job.get("WorkerType").text, ExecutionClass: job.get("ExecutionClass").text, GlueVersion: job.get("GlueVersion").text}
	billing := run.Billing()
	l.pricing = &karasuv1.Pricing{Flex: billing.Flex, GlueVersion: uint32(billing.GlueVersion), UnbilledQueue: true, UnknownReason: run.WhyUnpriced()}
	for _, v := range []value{job.get("ExecutionClass"), job.get("GlueVersion")} {
		if v.text == "" { // a template may refer to a parameter instead
			l.requireKnown(v)
		}
	}
}
