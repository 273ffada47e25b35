package wire

import (
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// FromLabels returns the labels and the dataset of a workload, with a machine type that may be "".
func FromLabels(w model.Workload, machineType string) *karasuv1.JobLabels {
	return &karasuv1.JobLabels{Infrastructure: w.Infrastructure, Framework: w.Framework, Algorithm: w.Algorithm, Dataset: w.Dataset, MachineType: machineType}
}

// Labelled is a message that has the labels of a workload.
type Labelled interface {
	GetInfrastructure() string
	GetFramework() string
	GetAlgorithm() string
	GetDataset() string
}

// ToLabels returns the normalised workload of a job with the labels and the dataset of a message. Any of them may be empty.
func ToLabels(job string, m Labelled) model.Workload {
	return model.Workload{Job: job, Infrastructure: m.GetInfrastructure(), Framework: m.GetFramework(), Algorithm: m.GetAlgorithm(), Dataset: m.GetDataset()}.Normalize()
}
