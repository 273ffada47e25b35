package catalog

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
)

type catalogCostCmd struct {
	Configuration  cmdutil.ConfigFlag `arg:"" help:"Workers, such as 8xm5.xlarge or 20xexec-4c-16g."`
	Infrastructure string             `help:"Platform, such as aws-emr, azure-databricks or kubernetes." placeholder:"NAME" required:""`
	Runtime        *cmdutil.Duration  `help:"Length of the run. Default: 1h." placeholder:"TIME"`
	Catalog        string             `help:"Catalog file to use instead of the one in config.toml." placeholder:"FILE" type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (catalogCostCmd) Help() string {
	return `Compare the result with your bill, and adjust it under [cost.NAME] in config.toml.

Example:

  karasu catalog cost 8xm5.xlarge --infrastructure aws-emr --runtime 25m`
}

// Run prints the cost of one run.
func (c catalogCostCmd) Run(a *cmdutil.App) error {
	all, err := a.Catalog(c.Catalog)
	if err != nil {
		return err
	}
	m, err := all.Lookup(c.Infrastructure, c.Configuration.MachineType)
	if err != nil {
		return err
	}
	rate, workers, seconds := all.Rate(c.Infrastructure, m), c.Configuration.ScaleOut, cmp.Or(c.Runtime.Seconds(), 3600)
	if !rate.Known() {
		return fmt.Errorf("%s has no price; add one to the catalog file", m.Name)
	}
	usd, basis := rate.Cost(float64(workers), seconds), all.CostBasis(c.Infrastructure, m)
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{
			"cost_usd": usd, "cost_basis": basis, "runtime_seconds": seconds, "minimum_seconds": rate.MinimumSeconds,
			"worker_usd_per_hour": rate.WorkerUSDPerHour, "driver_usd_per_hour": rate.DriverUSDPerHour,
		})
	}
	return a.Print(func(w *bytes.Buffer) {
		fmt.Fprintf(w, "%s for %s: %d x %s per worker-hour + %s per cluster-hour.\n%s\n", report.Dollars(usd), report.Seconds(seconds),
			workers, report.Dollars(rate.WorkerUSDPerHour), report.Dollars(rate.DriverUSDPerHour), basis)
	})
}
