package catalog

import (
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

type catalogAddCmd struct {
	Name           string           `arg:"" help:"Name of the machine type, which stays private."`
	Infrastructure string           `required:"" help:"Label of its cluster or cloud, which is published with its jobs." placeholder:"SLUG"`
	VCPUs          int              `name:"vcpus" required:"" help:"Cores or vCPUs of one machine." placeholder:"N"`
	Memory         cmdutil.ByteSize `required:"" help:"Memory of one machine, such as 64GiB." placeholder:"SIZE"`
	GPUs           int              `name:"gpus" help:"GPUs of one machine." placeholder:"N"`
	GPUModel       string           `name:"gpu-model" help:"Their model, such as a100." placeholder:"MODEL"`
	Price          cmdutil.USD      `help:"USD per hour of one machine. Default: unknown, so costs are in core hours." placeholder:"USD"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (catalogAddCmd) Help() string {
	return `A running daemon uses the machine type at once. To correct it, repeat the command. Slurm's
partitions need karasu catalog slurm instead, and a program that runs its threads on this machine
needs neither.

Examples:

  karasu catalog add rack --infrastructure lab --vcpus 32 --memory 128GiB
  karasu catalog add box --infrastructure lab --vcpus 16 --memory 64GiB --gpus 2 --gpu-model l40s --price 1.80`
}

// Run adds the machine type to the home's catalog, and shows it.
func (c catalogAddCmd) Run(a *cmdutil.App) error {
	if a.API != "" || a.IsSiteUser() {
		return cmdutil.Usagef("a remote daemon has its own catalog; its operator must run this command on its host")
	}
	const mib, gib = 1 << 20, 1 << 30
	if c.Memory < mib {
		return cmdutil.Usagef("--memory needs a unit, as in 64GiB")
	}
	added := catalog.Added{
		Infrastructure: model.Workload{Infrastructure: c.Infrastructure}.Normalize().Infrastructure, Name: c.Name,
		VCPUs: c.VCPUs, MemoryGiB: float64(c.Memory) / gib, GPUs: c.GPUs, GPUModel: c.GPUModel, USDPerHour: float64(c.Price),
	}
	machines, err := a.Catalog("")
	if err != nil {
		return err
	}
	if known, err := machines.Lookup(added.Cloud(), c.Name); err == nil && (known.Source != catalog.SourceAdded || known.PerNode > 0) {
		return cmdutil.Usagef("%s already has the machine type %s (%s); choose another name, or correct it in a catalog file", added.Cloud(), known.Name, known.Source)
	}
	if machines, err = machines.WithAdded([]catalog.Added{added}); err != nil {
		return &cmdutil.UsageError{Err: err}
	}
	machine, err := machines.Lookup(added.Cloud(), c.Name)
	if err != nil {
		return err
	}
	home, err := a.LocateHome()
	if err != nil {
		return err
	}
	if err := a.MakeConfigDir(); err != nil {
		return err
	}
	if err := home.AddMachine(added); err != nil {
		return err
	}
	return printMachines(a, []catalog.MachineType{machine}, nil, c.JSON)
}
