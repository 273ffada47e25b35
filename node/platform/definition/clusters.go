package definition

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/sizing"
)

// replication returns the number of HDFS nodes that an explicit replication factor needs.
func (l *layout) replication(root value) (n int) {
	for _, v := range slices.Concat(root.find("dfs.replication"), root.find("hdfs:dfs.replication")) {
		n = max(n, l.number(v))
	}
	return n
}

var deployMode = lazyregexp.New(`(?i)--deploy-mode|spark\.submit\.deployMode|--master|spark\.master`)

// inClusterMode reports whether a driver runs on one of the workers.
func inClusterMode(root value) bool {
	return slices.ContainsFunc(root.mentions(deployMode), func(v value) bool { return v.text == "cluster" || v.text == "yarn-cluster" })
}

// emr reads a RunJobFlow request.
func (l *layout) emr(root value) {
	l.infrastructure, l.release = "aws-emr", root.get("ReleaseLabel").text
	if inClusterMode(root) {
		l.minimum = 2 // the driver may leave no capacity for an executor on its node
	}
	instances, minimum := root.get("Instances"), map[string]int{"CORE": l.replication(root)}
	if count := instances.get("InstanceCount"); count.exists() { // includes the primary node
		l.add(group{minimum: minimum["CORE"], extra: 1}, count)
		l.machine(instances.get("SlaveInstanceType"))
	}
	for _, role := range []string{"TASK", "CORE"} {
		for _, g := range instances.get("InstanceGroups").children {
			if count := g.get("InstanceCount"); g.get("InstanceRole").text == role && count.text != "0" {
				l.add(group{minimum: minimum[role], spot: isSpotGroup(g)}, count)
				l.machine(g.get("InstanceType"))
			}
		}
		for _, fleet := range instances.get("InstanceFleets").children {
			if fleet.get("InstanceFleetType").text == role {
				l.emrFleet(fleet, minimum[role])
			}
		}
	}
	if len(instances.find("AutoScalingPolicy")) > 0 {
		l.unreadable("an instance group has its own scaling rules")
	}
	l.emrPricing(root)
	if limits := root.get("ManagedScalingPolicy", "ComputeLimits"); limits.exists() && len(l.groups) > 0 {
		g := group{minimum: l.workers(), weight: l.groups[0].weight}
		if limits.get("UnitType").text == "VCPU" || slices.ContainsFunc(l.groups, func(o group) bool { return o.weight != g.weight }) {
			l.unreadable("the managed scaling limits are in vCPUs or in units of different weights")
		}
		for _, key := range []string{"MinimumCapacityUnits", "MaximumCoreCapacityUnits", "MaximumOnDemandCapacityUnits"} {
			g.minimum = max(g.minimum, (l.number(limits.get(key))+g.weight-1)/g.weight)
		}
		l.groups, l.ceiling = nil, true
		l.add(g, limits.get("MaximumCapacityUnits"))
	}
}

func (l *layout) emrFleet(fleet value, minimum int) {
	g := group{minimum: minimum}
	for i, c := range fleet.get("InstanceTypeConfigs").children {
		weight := max(l.number(c.get("WeightedCapacity")), 1)
		if i > 0 && weight != g.weight {
			l.unreadable("a fleet's instance types have different weights")
		}
		g.weight = weight
		l.machine(c.get("InstanceType"))
	}
	l.keepType("a fleet chooses it")
	spot := g
	spot.spot = true
	l.add(spot, fleet.get("TargetSpotCapacity"))
	l.add(g, fleet.get("TargetOnDemandCapacity"))
}

// databricks reads a cluster, or a job or run with one new_cluster.
func (l *layout) databricks(root value) {
	clusters := root.find("new_cluster")
	if len(clusters) > 1 || len(root.find("existing_cluster_id"))+len(root.find("for_each_task")) > 0 {
		l.unreadable("the job uses an existing cluster, or several clusters")
	}
	c := first(append(clusters, root)...)
	if scale := c.get("autoscale"); scale.exists() {
		l.ceiling = true
		l.add(group{minimum: l.number(scale.get("min_workers")) + 1}, scale.get("max_workers")) // it remains a range
	} else {
		l.add(group{}, c.get("num_workers"))
	}
	if c.get("policy_id").exists() {
		l.keep("a cluster policy may reject another size")
	}
	if c.get("instance_pool_id").exists() {
		l.keepType("a pool sets it")
		return
	}
	for _, name := range []string{"aws-databricks", "azure-databricks", "gcp-databricks"} {
		if _, known := l.catalog.ResourcesOf(name, c.get("node_type_id").text); known {
			l.infrastructure = name
		}
	}
	l.machine(c.get("node_type_id"))
	l.databricksPricing(c)
	if !c.get("driver_node_type_id").exists() {
		l.keepType("the driver would change too, unless driver_node_type_id is set")
	}
}

// dataproc reads a Cluster, ClusterConfig, WorkflowTemplate or Batch.
func (l *layout) dataproc(root value) {
	root = first(root.get("batch"), root)
	isBatch := func(v value) bool { return strings.HasSuffix(canonical(v.key), "batch") } // such as pysparkBatch
	if root.get("runtimeConfig").exists() || slices.ContainsFunc(root.children, isBatch) {
		l.dataprocBatch(root)
		return
	}
	l.infrastructure = "gcp-dataproc"
	c := first(root.get("placement", "managedCluster", "config"), root.get("config"), root)
	if c.get("autoscalingConfig", "policyUri").exists() || len(c.find("instanceFlexibilityPolicy")) > 0 {
		l.unreadable("an autoscaling or instance flexibility policy chooses the workers")
	}
	l.dataprocParameters(root)
	primary, secondary := c.get("workerConfig"), c.get("secondaryWorkerConfig")
	minimum := max(sizing.MinWorkers(l.infrastructure, model.Configuration{}), l.replication(c), l.number(primary.get("minNumInstances")))
	if !primary.get("numInstances").exists() {
		l.unreadable("workerConfig.numInstances is not stated")
	}
	l.add(group{spot: isPreemptible(secondary)}, secondary.get("numInstances"))
	l.add(group{minimum: minimum}, primary.get("numInstances"))
	l.machine(primary.get("machineTypeUri"))
	if v := secondary.get("machineTypeUri"); v.exists() {
		l.machine(v)
	}
	l.dataprocPricing(c)
}

// parameterName matches the names of template parameters. Any other text is not quoted, since it may be a secret.
var parameterName = lazyregexp.New(`^[A-Z_][A-Z0-9_]{0,39}$`)

// dataprocParameters finds a workflow template's parameter that replaces a number of workers.
func (l *layout) dataprocParameters(template value) {
	countsWorkers := func(field value) bool { return strings.HasSuffix(canonical(field.text), "workerconfig.numinstances") }
	for _, p := range template.get("parameters").children {
		if !slices.ContainsFunc(p.get("fields").children, countsWorkers) {
			continue
		}
		subject := "a parameter"
		if name := p.get("name").text; parameterName.MatchString(name) {
			subject = "the parameter " + name
		}
		l.unreadable(subject + " replaces the number of workers when the template is instantiated, so pass the size there")
	}
}
