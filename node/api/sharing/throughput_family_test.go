package sharing

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/commons"
)

// TestFactorsAreOfTheJobsFleet: an organisation tells of its jobs with GPUs and of the others
// apart, and a job gets the machine factors of its own kind, whichever record comes first.
func TestFactorsAreOfTheJobsFleet(t *testing.T) {
	record := func(family, machineType string) commons.SharedThroughput {
		return commons.SharedThroughput{Author: "a", Throughput: &commons.Throughput{
			Family: family, Factors: []throughput.Factor{{Mode: elastic.Async, MachineType: machineType}},
		}}
	}
	with, without := record(commons.GPUThroughputFamily, "p3.2xlarge"), record(commons.ThroughputFamily, "t2.2xlarge")
	for gpus, want := range []string{"t2.2xlarge", "p3.2xlarge"} {
		for _, records := range [][]commons.SharedThroughput{{with, without}, {without, with}} {
			j := elastic.Job{Mode: elastic.Async}
			j.Current.Workers.Pod.GPU = gpus
			if k := peersKnowledge(j, records, catalog.Builtin().Lookup); len(k.Factors) != 1 || k.Factors[0][0].MachineType != want {
				t.Errorf("%d GPUs a worker, %s first: factors %+v, want those of %s", gpus, records[0].Throughput.Family, k.Factors, want)
			}
		}
	}
}

// TestPeersOfEarlierVersionsTellOfGPUs: they do not say that workers on a GPU machine had its GPUs,
// and jobs with GPUs learn from them, jobs without do not.
func TestPeersOfEarlierVersionsTellOfGPUs(t *testing.T) {
	records := []commons.SharedThroughput{{
		Topic: model.Topic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: "cnn"}, Author: "a",
		Throughput: &commons.Throughput{Family: commons.ThroughputFamily, Jobs: []commons.TrainingSummary{
			{Mode: elastic.Async, MachineType: "p3.8xlarge", WorkerCores: 8, Knee: 2}, // units of 8 cores, so two workers
		}},
	}}
	for gpus, want := range []int{0, 1} {
		j := elastic.Job{Mode: elastic.Async}
		j.Current.Workers.Pod.GPU = gpus
		k := peersKnowledge(j, records, catalog.Builtin().Lookup)
		if len(k.Jobs) != want || want > 0 && (k.Jobs[0].WorkerGPUs != 4 || k.Jobs[0].Knee != 8) {
			t.Errorf("%d GPUs a worker: %+v, want %d jobs", gpus, k.Jobs, want)
		}
	}
}
