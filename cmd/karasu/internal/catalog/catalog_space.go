package catalog

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/gpu"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

type catalogSpaceCmd struct {
	Infrastructure string `arg:"" help:"Infrastructure, such as aws-emr, gcp or one from your catalog file."`
	Energy         bool   `help:"List the candidates for the energy objective."`
	GPUs           bool   `name:"gpus" help:"List the candidates for GPU jobs."`
	Catalog        string `help:"Catalog file to use instead of the one in config.toml." placeholder:"FILE" type:"path"`
	JSON           bool   `name:"json" help:"Print JSON instead of a table."`
}

// Run lists the default candidates of an infrastructure.
func (c catalogSpaceCmd) Run(a *cmdutil.App) error {
	all, err := a.Catalog(c.Catalog)
	if err != nil {
		return err
	}
	executors := !c.Energy && !c.GPUs && all.SizedInExecutors(c.Infrastructure, "spark")
	space, err := all.DefaultSpace(c.Infrastructure, catalog.Need{Watts: c.Energy, Accelerators: c.GPUs, Executors: executors})
	if err != nil {
		return err
	}
	if c.JSON {
		names := []string{}
		for _, s := range space {
			names = append(names, s.Configuration.String())
		}
		return cmdutil.WriteJSON(a.Stdout, names)
	}
	columns := []string{"MACHINE TYPE", ">VCPUS", ">GIB", ">USD/HOUR", "NODES"}
	if c.GPUs {
		columns = append(columns, "GPUS")
	}
	t := report.NewTable(columns...)
	for i := 0; i < len(space); {
		m, nodes := space[i].Machine, ""
		for ; i < len(space) && sameMachine(space[i].Machine, m); i++ {
			nodes += fmt.Sprintf(",%d", space[i].Configuration.ScaleOut)
		}
		row := []string{m.Name, fmt.Sprintf("%g", m.VCPUs), fmt.Sprintf("%g", m.MemoryGiB), report.Figure(m.USDPerHour, "%.4f"), nodes[1:], describeGPUs(m)}
		t.Add(row[:len(columns)]...)
	}
	return a.Print(func(w *bytes.Buffer) {
		t.Print(w, "The catalog has no machine types for this infrastructure.")
		fmt.Fprintf(w, "%s.\n", report.Counted(len(space), "size"))
	})
}

func sameMachine(a, b catalog.MachineType) bool { return a.Cloud == b.Cloud && a.Name == b.Name }

// describeGPUs returns a text such as "4 x A100 40 GB", or only the number if the model is unknown.
func describeGPUs(m catalog.MachineType) string {
	if m.GPUModel == "" {
		return fmt.Sprint(m.GPUs)
	}
	return fmt.Sprintf("%d x %s", m.GPUs, describeModel(m.GPUModel))
}

// describeModel returns the title of a model of GPU in any spelling, and marks one that has no specification.
func describeModel(spelling string) string {
	if spec, isKnown := gpu.Lookup(gpu.Parse(spelling)); isKnown {
		return spec.Title
	}
	return report.Clean(spelling) + " (unknown)"
}
