package catalog

import (
	_ "embed"
	"math"
	"regexp"
	"strings"

	"github.com/karasu-project/karasu/model/delimited"
)

// The factors that make per-processor figures comparable with the watts in machines.csv, which include
// memory and the rest of the server: watts = factor x vCPUs x watts per thread + watts per GiB x memory.
// They minimise the squared relative error on the types of machines.csv that match processors.csv.
// On those 310 types, at half load, the formula differs from Teads' figure by 7% in the median and by 15% at the
// 90th percentile (TestEstimatesAgreeWithTheTable). That is agreement between two estimates, and no measurement.
const (
	idleCPUFactor, idleWattsPerGiB = 1.93, 0.186
	fullCPUFactor, fullWattsPerGiB = 1.73, 0.584
)

//go:embed processors.csv
var processorTable string

// watts is the power of one hardware thread or one GPU.
type watts struct{ idle, full float64 }

// processor is the power of one hardware thread, and the machine types that have it.
type processor struct {
	watts
	types *regexp.Regexp
}

// powerModel estimates the watts of machine types from their processors.
type powerModel struct {
	cpus []processor
	// gpus is indexed by model.
	gpus map[string]watts
}

func newPowerModel() *powerModel {
	p := &powerModel{gpus: map[string]watts{}}
	err := delimited.Each(strings.NewReader(processorTable), []string{"kind", "processor", "idle_watts", "full_watts", "types"}, func(row *delimited.Row) error {
		power := watts{idle: row.Number("idle_watts"), full: row.Number("full_watts")}
		if row.Text("kind") == "gpu" {
			p.gpus[row.Text("processor")] = power
			return nil
		}
		types, err := regexp.Compile("^(?:" + row.Text("types") + ")")
		p.cpus = append(p.cpus, processor{power, types})
		return err
	})
	if err != nil {
		panic(err) // the table is part of the program and has a test
	}
	return p
}

// estimate returns a node's watts at rest and at full load. It is false if the CPU or an accelerator is unknown.
func (p *powerModel) estimate(m MachineType) (idle, full float64, known bool) {
	cpu, known := processorOf(p.cpus, m)
	if !known {
		return 0, 0, false
	}
	idle = idleCPUFactor*m.VCPUs*cpu.idle + idleWattsPerGiB*m.MemoryGiB
	full = fullCPUFactor*m.VCPUs*cpu.full + fullWattsPerGiB*m.MemoryGiB
	if m.Accelerated {
		gpu, known := p.gpus[m.GPUModel]
		if !known || m.GPUs == 0 {
			return 0, 0, false
		}
		idle += float64(m.GPUs) * gpu.idle
		full += float64(m.GPUs) * gpu.full
	}
	return math.Round(10*idle) / 10, math.Round(10*full) / 10, true
}

func processorOf(processors []processor, m MachineType) (processor, bool) {
	name := strings.ToLower(m.Cloud + "/" + m.Name)
	for _, p := range processors {
		if p.types.MatchString(name) {
			return p, true
		}
	}
	return processor{}, false
}

// estimateMissingWatts completes a table that is still being built.
func (c *Catalog) estimateMissingWatts() {
	power := newPowerModel()
	for k, m := range c.rows {
		if m.FullWatts == 0 {
			m.IdleWatts, m.FullWatts, m.WattsEstimated = power.estimate(m)
			c.rows[k] = m
		}
	}
}
