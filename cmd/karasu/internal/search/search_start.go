package search

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type searchStartCmd struct {
	jobFlag
	cmdutil.WorkloadFlags
	cmdutil.SettingsFlags
	productionRunsFlag
	explainFlag
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (searchStartCmd) Help() string {
	return `The search uses the job's stored runs and all that are imported later. A job without runs
needs --infrastructure for prices, and stays private without all three labels.

Examples:

  karasu search start --job nightly-orders --target 30m
  karasu search start --job nightly-pagerank --infrastructure aws-ec2 \
      --framework spark --algorithm pagerank --input 20GB --target 15m
  karasu search start --job etl --infrastructure aws-emr --framework spark \
      --algorithm join --machine-types m5.xlarge,r5.xlarge --nodes 4,8,16
  karasu search start --job etl --infrastructure lab --framework flink \
      --algorithm wordcount --configs candidates.txt --objective runtime
  karasu search start --job etl --infrastructure aws-emr --framework spark \
      --algorithm join --target 15m --confidence 95% --budget 2.50
  karasu search start --job etl --infrastructure aws-emr --framework spark \
      --algorithm join --objective cost,carbon --region eu-west-1`
}

// Run starts a search and prints its first suggestion.
func (c searchStartCmd) Run(a *cmdutil.App) error {
	settings, err := c.SettingsFlags.Message(a, c.WorkloadFlags.Message(c.Job))
	if err != nil {
		return err
	}
	settings.ProductionRuns = c.ProductionRuns
	res, err := cmdutil.Call(a, cmdutil.Daemon.StartSearch, &karasuv1.StartSearchRequest{Settings: settings})
	if err != nil {
		return err
	}
	s := report.InCostUnit(res.GetState())
	a.NotePrices(s.GetSettings(), s.GetNext().GetPrediction())
	return c.Show(a, res, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "Search %s: %s over %s%s.\n", report.Clean(c.Job), report.DescribeAim(s.GetSettings()),
			report.Counted(s.GetCandidates(), "size"), describeMethod(s.GetSettings()))
		if n := len(s.GetSteps()); n > 0 {
			fmt.Fprintf(w, "Based on %s of this job.\n", report.Counted(n, "run"))
		}
		if peers := s.GetPeers(); peers != "" {
			fmt.Fprintln(w, report.Clean(peers))
		}
		printWorthOfPeers(w, s)
		fmt.Fprintln(w)
		report.PrintReservations(w, s)
		report.PrintSuggestion(w, c.Job, s.GetNext(), report.StandingOf(s).Explained(c.Explain))
	})
}

func describeMethod(s *karasuv1.SearchSettings) string {
	text := ", method " + s.GetMethod()
	if s.GetSolo() {
		text += ", without peers"
	}
	return text
}
