package bench

import (
	"bytes"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
)

// tour follows one job, and gives each other method a line.
func tour(a *cmdutil.App, options demo.Options) error {
	story, err := demo.Tour(a.Ctx, options)
	if err != nil {
		return err
	}
	return a.Print(func(w *bytes.Buffer) {
		if options.Simulated {
			fmt.Fprintf(w, "%s\n\n", simulator.Notice)
		}
		printStory(w, story)
		printGain(w, story)
		printOtherMethods(w, story)
		fmt.Fprintln(w, "\n--details shows every job, and --ui the nodes in a browser.")
		fmt.Fprintln(w, "Your turn: karasu search run --job x --efficiency 70% -- ./job {ranks}")
	})
}

func printStory(w *bytes.Buffer, s *demo.Story) {
	program := s.Workload.Algorithm
	if s.Peer == "" {
		fmt.Fprintf(w, "1. Other organisations have run jobs, but none of %s.\n", program)
	} else {
		fmt.Fprintf(w, "1. The organisation %s has run %s %s, on its own data.\n", s.Peer, program, report.Counted(s.PeerRuns, "time"))
	}
	fmt.Fprintln(w, "   The runs stay private. A summary of how the sizes compare reaches you by gossip.")

	fmt.Fprintf(w, "2. You have a new %s job, which must finish within %s.\n", program, report.Seconds(s.TargetSeconds))
	printTrial(w, "Alone, you start on", s.Alone)
	printTrial(w, "With peers, on", s.WithPeers)

	fmt.Fprintf(w, "3. Your search makes %s among %s.\n", report.Counted(s.Trials, "trial"), report.Counted(s.Candidates, "size"))
	if s.Best == nil {
		fmt.Fprintln(w, "     It finds none that is in time.")
	} else {
		printTrial(w, "It recommends", *s.Best)
	}
	fmt.Fprintf(w, "   The cheapest of all sizes that are in time costs %s per run.\n", report.Dollars(s.OptimumUSD))
}

func printGain(w *bytes.Buffer, s *demo.Story) {
	fmt.Fprintf(w, "\nCounting a penalty for late runs, a first size costs %s too much alone, and %s with peers.\n", report.Percent(s.ExcessAlone), report.Percent(s.ExcessWithPeers))
	fmt.Fprintf(w, "Peers do not always help: of %s, %d started better and %d worse.\n\n", report.Counted(s.Jobs, "new job"), s.Better, s.Worse)
}

func printTrial(w *bytes.Buffer, label string, t demo.Trial) {
	fmt.Fprintf(w, "     %-20s %-15s %8s %7s", label, report.Clean(t.Run.Configuration.String()), report.Seconds(t.Run.RuntimeSeconds), report.Dollars(t.USD))
	switch {
	case t.Run.Outcome != model.OK:
		fmt.Fprint(w, "  does not complete")
	case !t.InTime:
		fmt.Fprint(w, "  late")
	}
	fmt.Fprintln(w)
}

func printOtherMethods(w *bytes.Buffer, s *demo.Story) {
	if f := s.Forecast; f != nil {
		fmt.Fprintf(w, "karasu predict     expects %s on the untried %s; the job takes %s.\n",
			report.Seconds(f.PredictedSeconds), report.Clean(f.Configuration), report.Seconds(f.ActualSeconds))
	}
	if c := s.Checkpoint; c != nil && c.Worthwhile {
		fmt.Fprintf(w, "karasu checkpoint  cuts what a failure costs a Spark job from %s to %s.\n", report.Seconds(c.LostWithoutSeconds), report.Seconds(c.LostSeconds))
	}
	if s.Training == nil {
		return
	}
	var durations, hours []string
	for _, mode := range modes {
		for _, played := range s.Training.Played {
			if played.Mode == mode.key {
				durations, hours = append(durations, report.Seconds(played.Seconds)), append(hours, fmt.Sprintf("%.0f worker hours", played.WorkerHours))
			}
		}
	}
	if len(durations) < len(modes) {
		return
	}
	figures := durations
	if takesAsLong := durations[0] == durations[1]; takesAsLong {
		figures = hours
	}
	fmt.Fprintf(w, "karasu elastic     trains a model in %s %s, and in %s %s.\n", figures[0], modes[0].name, figures[1], modes[1].name)
}
