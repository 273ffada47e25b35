package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
)

// tour follows one job from a peer's private runs to the end of its search.
func tour(a *cmdutil.App, options demo.Options) error {
	s, err := demo.Tour(a.Ctx, options)
	if err != nil {
		return err
	}
	return a.Print(func(w *bytes.Buffer) {
		if options.Simulated {
			fmt.Fprintf(w, "%s\n\n", simulator.Notice)
		}
		fmt.Fprintf(w, "1. Real daemons for %s have started on this machine.\n", report.Listed(s.Daemons))
		fmt.Fprintln(w, "   Yours dials one of them, and gets the records of all by gossip.")
		printSource(w, s)
		printFirstAnswer(w, s)
		printBothSearches(w, s)
		fmt.Fprintf(w, "\nThat was the first of %s. With a penalty for late runs, a first size\ncosts %s too much on average alone, and %s with peers.\n",
			report.Counted(s.Jobs, "new job"), report.Percent(s.ExcessAlone), report.Percent(s.ExcessWithPeers))
		fmt.Fprintf(w, "Peers do not always help: %d started better, and %d worse.\n", s.Better, s.Worse)
		fmt.Fprintln(w, "\n--ui shows the daemons in a browser, and --details every job and method.")
	})
}

// printSource sets a peer's slowest, middle and fastest private runs beside what was gossiped of them.
func printSource(w *bytes.Buffer, s *demo.Story) {
	topic := report.TopicTitle(s.Workload.Topic().String())
	if s.Source == nil {
		fmt.Fprintf(w, "\n2. None of them has published on the topic %s. Their runs stay private.\n", topic)
		return
	}
	runs := s.Source.Runs
	fmt.Fprintf(w, "\n2. %s has run its job %s %s.\n", s.Source.Organisation, report.Clean(runs[0].Workload.Job), report.Counted(len(runs), "time"))
	fmt.Fprintf(w, "   The name and the runs stay private. It gossips only a summary and model weights,\n   on the topic %s:\n\n", topic)
	t := report.NewTable("SIZE", ">PRIVATE RUNTIME", ">GOSSIPED, RELATIVE TO THE MEAN").KeepAll()
	rows := slices.DeleteFunc(slices.Clone(s.Source.Summary.Points), func(p model.Point) bool { return p.Outcome() != model.OK })
	slices.SortStableFunc(rows, func(a, b model.Point) int { return cmp.Compare(b.LogRuntime, a.LogRuntime) })
	if last := len(rows) - 1; last > 2 {
		rows = []model.Point{rows[0], rows[last/2], rows[last]}
	}
	for _, p := range rows {
		private := report.Unknown
		if k := slices.IndexFunc(runs, func(r model.Run) bool { return r.Configuration == p.Configuration }); k >= 0 {
			private = report.Seconds(runs[k].RuntimeSeconds)
		}
		t.Add(p.Configuration.String(), private, fmt.Sprintf("%.2f", math.Exp(p.LogRuntime)))
	}
	t.Print(w, "None of its runs has completed.")
}

func printFirstAnswer(w *bytes.Buffer, s *demo.Story) {
	fmt.Fprintf(w, "\n3. Your new %s job has other data, and must finish within %s.\n", report.Clean(s.Workload.Algorithm), report.Seconds(s.TargetSeconds))
	fmt.Fprintln(w, "   Your daemon trusts summaries of the same program most, and a generic prior otherwise.")
	report.EnsembleOfAnswer(s.FirstAnswer).Print(w)
}

func printBothSearches(w *bytes.Buffer, s *demo.Story) {
	fmt.Fprintf(w, "\n4. It then searches %s. The cheapest that is in time costs %s per run.\n\n", report.Counted(s.Candidates, "size"), report.Dollars(s.OptimumUSD))
	t := report.NewTable("SEARCH", "FIRST SIZE", ">TRIALS", ">TIME", ">COST", "RESULT", ">PER RUN").KeepAll()
	t.Add(searchCells("alone", s.Alone)...)
	t.Add(searchCells("with peers", s.WithPeers)...)
	t.Print(w, "")
}

func searchCells(name string, s demo.Searched) []string {
	first, result, perRun := report.Unknown, "none in time", report.Unknown
	seconds, usd := 0.0, 0.0
	for i, trial := range s.Trials {
		if i == 0 {
			first = trial.Run.Configuration.String()
		}
		seconds, usd = seconds+trial.Run.RuntimeSeconds, usd+trial.USD
	}
	if s.Best != nil {
		result, perRun = s.Best.Run.Configuration.String(), report.Dollars(s.Best.USD)
	}
	return []string{name, first, fmt.Sprint(len(s.Trials)), report.Seconds(seconds), report.Dollars(usd), result, perRun}
}
