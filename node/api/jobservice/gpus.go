package jobservice

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gpu"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// labelsWithoutGPUs returns a job's labels with the stand-in, such as core, that its runs have if their GPUs are not counted.
// It returns nil if they have none, or if a search or tuning has sizes of its own, which could not be converted.
func labelsWithoutGPUs(j stored, from *karasuv1.JobLabels) *karasuv1.JobLabels {
	at := slices.IndexFunc(j.Runs, model.Run.HasSizeWithoutGPUs)
	hasOtherSizes := j.search != nil || j.tuned != nil
	if at < 0 || from.GetInfrastructure() != model.Unlabelled || hasOtherSizes {
		return nil
	}
	labels := proto.CloneOf(from)
	labels.MachineType = j.Runs[at].SizeWithoutGPUs.MachineType
	return labels
}

// contradictionIn returns the doubt that a move gives to the runs whose sizes it changes, if any.
func (s Service) contradictionIn(j stored, m *karasuv1.StoredMove) (doubt model.Doubt) {
	gpusOn := map[model.Configuration]int{}
	for _, r := range j.Runs {
		moved := private.Moved(r, m)
		if moved.Configuration == r.Configuration {
			continue
		}
		machine, _ := s.Advisor.Catalog.Lookup(moved.Workload.Infrastructure, moved.Configuration.MachineType) // it has been checked
		if gpu.Contradicts(moved.GPUModel, machine.GPUModel) {
			return model.Doubt{Reason: model.DoubtMovedToOtherGPU}
		}
		if !m.GetIgnoresGpus() {
			continue
		}
		gpus := 0
		if r.HasSizeWithoutGPUs() {
			gpus = r.Configuration.ScaleOut
		}
		if earlier, isSeen := gpusOn[moved.Configuration]; isSeen && earlier != gpus {
			doubt.Reason = model.DoubtMergedGPUs
		}
		gpusOn[moved.Configuration] = gpus
	}
	return doubt
}
