package catalog

import (
	"regexp"
	"strconv"

	"github.com/karasu-project/karasu/model"
)

// glueWorker matches a worker type, with its family and its number of DPUs.
var glueWorker = regexp.MustCompile(`^([GR])\.(1|2|4|8|12|16)X(?:\.GRAVITON)?$`)

// GlueWorker returns the executor that a worker type of AWS Glue runs, such as exec-4c-16g for G.1X.
func GlueWorker(workerType string) (_ model.ExecutorShape, known bool) {
	const coresPerDPU = 4
	m := glueWorker.FindStringSubmatch(workerType)
	if m == nil {
		return model.ExecutorShape{}, false
	}
	dpus, _ := strconv.Atoi(m[2]) // only digits
	gibPerDPU := map[string]float64{"G": 16, "R": 32}[m[1]]
	return model.ExecutorShape{Cores: coresPerDPU * dpus, MemoryGiB: float64(dpus) * gibPerDPU}, true
}
