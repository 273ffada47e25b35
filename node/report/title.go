package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// Labelled is a message that has a job's labels.
type Labelled interface {
	GetInfrastructure() string
	GetFramework() string
	GetAlgorithm() string
}

// Title names a job's labels on every screen and page: "aws-ec2/spark/sort", or "unlabelled" if it has none.
func Title(l Labelled) string {
	return TopicTitle(l.GetInfrastructure() + "/" + l.GetFramework() + "/" + l.GetAlgorithm())
}

// TopicTitle is [Title] for the name of a topic, or for a part of it.
func TopicTitle(topic string) string {
	return Clean(withoutReservedLabel(strings.TrimPrefix(topic, model.TopicPrefix)))
}

// SizeUnits names what the sizes of a machine type count, in the plural. The infrastructure is "" if it is unknown.
func SizeUnits(infrastructure, machineType string) string {
	_, isExecutor := model.ParseExecutorShape(machineType)
	part, isPart := catalog.ParsePart(machineType)
	mayBePartition := machineType == "core" || machineType == "gpu"
	switch {
	case isExecutor:
		return "executors"
	case infrastructure == "" && mayBePartition:
		return "units"
	case catalog.IsStandInForGPU(infrastructure, machineType):
		return "GPUs"
	case cmp.Or(infrastructure, model.Unlabelled) == model.Unlabelled && catalog.IsUnit(machineType):
		return strings.Replace(machineType, "gpu", "GPU", 1) + "s"
	case !isPart:
		return "nodes"
	case part.GPUs == 1:
		return "GPUs"
	case part.GPUs > 1:
		return fmt.Sprintf("tasks of %d GPUs", part.GPUs)
	case part.CPUs == 1:
		return "cores"
	}
	return fmt.Sprintf("tasks of %d cores", part.CPUs)
}
