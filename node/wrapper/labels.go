package wrapper

import (
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
)

// AdoptLabels gives an unlabelled run the labels and the machine type of its job's search, by the rule
// that the daemon applies to a tuned job. The run stays private until its user approves it.
func AdoptLabels(run model.Run, given model.Topic, machineType string) (_ model.Run, isChanged bool) {
	return jobs.AdoptLabels(run, given, machineType)
}
