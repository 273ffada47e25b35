// Package platform expresses a configuration in the terms of the systems that run jobs:
// Spark properties, cluster definitions and environment variables. It contacts none of them.
package platform

import (
	"strconv"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Spark properties that size an application.
const (
	KeyInstances        = "spark.executor.instances"
	KeyCores            = "spark.executor.cores"
	KeyMemory           = "spark.executor.memory"
	KeyOverhead         = "spark.executor.memoryOverhead"
	KeyTotalCores       = "spark.cores.max"
	KeyMinExecutors     = "spark.dynamicAllocation.minExecutors"
	KeyMaxExecutors     = "spark.dynamicAllocation.maxExecutors"
	KeyInitialExecutors = "spark.dynamicAllocation.initialExecutors"
)

// MaxDefinitionBytes is the size of the largest cluster or job definition that is resized.
const MaxDefinitionBytes = 1 << 20

// Allocation is how a Spark application currently asks for executors.
type Allocation struct {
	Cluster model.Cluster
	// Min, Initial and Instances are the values of those properties; 0 is not set.
	Min, Initial, Instances int
}

// Resize returns the properties that give the application a number of executors. Under
// dynamic allocation that is the maximum.
func (a Allocation) Resize(executors int) (out []*karasuv1.SizingSetting) {
	set := func(key string, n int) { out = append(out, &karasuv1.SizingSetting{Key: key, Value: strconv.Itoa(n)}) }
	switch c := a.Cluster; {
	case c.DynamicAllocation:
		floor := a.Min
		if floor >= executors { // a minimum at the maximum would end autoscaling
			floor = min(executors, max(executors/2, 2)) // some platforms need two
		}
		set(KeyMinExecutors, floor)
		set(KeyMaxExecutors, executors)
		// Spark refuses to start with more initial executors than the maximum.
		if a.Initial > executors {
			set(KeyInitialExecutors, executors)
		}
		if a.Instances > executors {
			set(KeyInstances, executors)
		}
	case (c.Manager == "standalone" || c.Manager == "mesos") && c.ExecutorCores > 0:
		// These ignore spark.executor.instances, and without a fixed executor size they
		// spread the cores over all workers.
		set(KeyTotalCores, executors*c.ExecutorCores)
		set(KeyCores, c.ExecutorCores)
	default:
		set(KeyInstances, executors)
	}
	return out
}

// Environment returns the variables that describe a size, as NAME=value.
func Environment(size *karasuv1.Configuration) []string {
	return EnvironmentOn(size, int(size.GetScaleOut()))
}

// EnvironmentOn is [Environment] for a size that counts other units than the nodes which hold them.
func EnvironmentOn(nodes *karasuv1.Configuration, units int) []string {
	return []string{
		"KARASU_NODES=" + strconv.Itoa(int(nodes.GetScaleOut())), "KARASU_MACHINE_TYPE=" + nodes.GetMachineType(), "KARASU_UNITS=" + strconv.Itoa(units),
	}
}
