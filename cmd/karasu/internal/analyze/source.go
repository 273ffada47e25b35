package analyze

import (
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/api/sharing"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

// logFlags describe the logs and their prices. The daemon takes both from its configuration.
type logFlags struct {
	Infrastructure string   `help:"Where the logged applications ran, such as aws-emr. Default: inferred." placeholder:"SLUG"`
	MachineType    string   `help:"Machine type of their workers, to size and price nodes instead of executors." placeholder:"NAME"`
	VCPUPrice      *float64 `name:"usd-per-vcpu-hour" help:"Price of executor cores." placeholder:"USD"`
	GiBPrice       *float64 `name:"usd-per-gib-hour" help:"Price of executor memory." placeholder:"USD"`
	Discount       *float64 `name:"discount-percent" help:"Spot or negotiated discount on compute prices." placeholder:"PERCENT"`
}

// source answers from logs or from the daemon.
type source struct {
	karasuv1connect.AnalyzeServiceClient
	skipped []*karasuv1.SkippedApplication
}

func (s source) hasApplications() bool {
	return slices.ContainsFunc(s.skipped, func(app *karasuv1.SkippedApplication) bool { return app.GetApplication() != "" })
}

func (c Cmd) readLogs(a *cmdutil.App) (source, error) {
	if err := cmdutil.CheckLogPaths(c.Paths); err != nil {
		return source{}, err
	}
	machines, err := a.Catalog("")
	if err != nil {
		return source{}, err
	}
	machines, err = machines.WithCosts(map[string]catalog.CostSettings{
		catalog.AllInfrastructures: {USDPerVCPUHour: c.VCPUPrice, USDPerGiBHour: c.GiBPrice, DiscountPercent: c.Discount},
	})
	if err != nil {
		return source{}, cmdutil.Usagef("price flags: %w", err)
	}
	if c.MachineType != "" {
		if c.Infrastructure == "" {
			return source{}, cmdutil.Usagef("--machine-type needs --infrastructure, such as aws-emr or gcp-dataproc")
		}
		if _, err := machines.Lookup(c.Infrastructure, c.MachineType); err != nil {
			return source{}, cmdutil.Usagef("--machine-type: %w", err)
		}
	}
	rules, err := a.NamingRules()
	if err != nil {
		return source{}, err
	}
	service, skipped, err := analyze.ReadLogs(a.Ctx, c.Paths, analyze.LogOptions{
		Rules: rules, Hints: naming.Hints{Infrastructure: c.Infrastructure, MachineType: c.MachineType},
		Catalog: machines, Doubts: sharing.DoubtsOfLogs(machines), Progress: cmdutil.Progress(a, "reading logs"),
		Note: func(text string, n int) {
			if c.Job == "" { // the notes cover all logs
				a.Note("%s: %s", report.Counted(n, "application"), report.Clean(text))
			}
		},
	})
	return source{service, skipped}, err
}

func (c Cmd) connect(a *cmdutil.App) (source, error) {
	if c.logFlags != (logFlags{}) {
		return source{}, cmdutil.Usagef("--infrastructure, --machine-type and the price flags need a path; for stored runs, set [cost.default] in config.toml")
	}
	daemon, err := a.Client()
	if err != nil {
		return source{}, err
	}
	res, err := daemon.ListWorkloads(a.Ctx, connect.NewRequest(&karasuv1.ListWorkloadsRequest{Unmatched: true}))
	if err != nil {
		a.Note("to analyze event logs without a daemon, run: karasu analyze PATH")
		return source{}, err
	}
	var s source
	for _, g := range res.Msg.GetUnmatched() {
		name := g.GetExample()
		if n := g.GetExecutions(); n > 1 {
			name += fmt.Sprintf(" and %d more", n-1)
		}
		s.skipped = append(s.skipped, &karasuv1.SkippedApplication{Application: name, Reason: g.GetDetail()})
	}
	s.AnalyzeServiceClient, err = cmdutil.Service(a, karasuv1connect.NewAnalyzeServiceClient)
	return s, err
}
