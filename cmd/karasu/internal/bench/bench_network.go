package bench

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/netsim"
)

type benchNetworkCmd struct {
	Nodes     int           `help:"Number of nodes." default:"50"`
	Records   int           `help:"Number of records published per node." default:"200"`
	Held      int           `help:"Number of records common to both nodes in the scenarios reconcile-100 and reconcile-100000." default:"100000"`
	Scenarios []string      `help:"Any of late-joiner, partition, churn, reconcile-100 and reconcile-100000; none for the network alone. Default: all." placeholder:"NAME"`
	Interval  time.Duration `help:"Mean interval between a node's reconciliations." default:"30s" placeholder:"DURATION"`
	Patience  time.Duration `help:"Abort a measurement if no node receives a record for this long." default:"1m" placeholder:"DURATION"`
	Timeout   time.Duration `help:"Time limit for all measurements." default:"20m" placeholder:"DURATION"`
	Seed      uint64        `help:"Seed for links, restarts and keys." default:"1"`
	Dir       string        `help:"Directory for the temporary databases. Default: the directory for temporary files." placeholder:"DIR" type:"existingdir"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchNetworkCmd) Help() string {
	return `Runs several nodes in this process, with loopback sockets and a database on disk for each.
All publish at once. Reports the time until each node has every record, and the bytes sent
and received per node compared with the minimum.

Scenarios (the first three reuse that network, and are skipped if it did not converge):

  late-joiner       one more node joins
  partition         two halves each publish 10% more; timed from when they reconnect
  churn             30% of the nodes restart while all publish; timed from the last publication
  reconcile-100     two nodes have --held records and differ in 100
  reconcile-100000  the same two nodes differ in 100,000

One machine does the work of all nodes, so times depend on its CPU. The exit code is 1 if
a scenario did not converge.

Examples:

  karasu bench network --nodes 10 --records 50
  karasu bench network --nodes 50 --records 200 --json
  karasu bench network --nodes 2 --records 1 --scenarios reconcile-100,reconcile-100000 --held 1000000`
}

// errDiverged is the outcome of a network that did not converge.
var errDiverged = errors.New("not all nodes received all records; increase --patience and --timeout")

// Run measures and prints the table.
func (c benchNetworkCmd) Run(a *cmdutil.App) error {
	scenarios := c.Scenarios
	switch {
	case len(scenarios) == 0:
		scenarios = netsim.Scenarios()
	case len(scenarios) == 1 && scenarios[0] == "none":
		scenarios = nil
	}
	report, err := netsim.Run(a.Ctx, netsim.Options{
		Nodes: c.Nodes, Records: c.Records, Held: c.Held, Scenarios: scenarios, Seed: c.Seed,
		SyncInterval: c.Interval, Patience: c.Patience, Timeout: c.Timeout, Dir: c.Dir, Progress: cmdutil.Progress(a, "measurements"),
	})
	if errors.Is(err, netsim.ErrOptions) {
		return &cmdutil.UsageError{Err: err}
	}
	if err != nil {
		return err
	}
	if c.JSON {
		err = cmdutil.WriteJSON(a.Stdout, report)
	} else {
		err = a.Print(func(w *bytes.Buffer) { networkTable(report).Print(w, "nothing was measured") })
	}
	if err == nil && !report.AllConverged() {
		err = errDiverged
	}
	return err
}

func networkTable(r *netsim.Report) *report.Table {
	t := report.NewTable("scenario", "nodes", "records", "converged", ">p50 (s)", ">p99 (s)", ">bytes per node", ">minimum", ">memory (MiB)")
	add := func(name string, s netsim.Result) {
		t.Add(name, fmt.Sprint(s.Nodes), fmt.Sprint(s.Records), map[bool]string{true: "yes", false: "no"}[s.Converged], fmt.Sprintf("%.2f", s.SecondsP50),
			fmt.Sprintf("%.2f", s.SecondsP99), fmt.Sprint(s.BytesPerNode), fmt.Sprint(s.BytesMinimum), fmt.Sprint(s.ResidentMB))
	}
	add("network", r.Result)
	for _, name := range netsim.Scenarios() {
		if s, ok := r.Scenarios[name]; ok {
			add(name, s)
		}
	}
	return t
}
