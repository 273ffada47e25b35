package bench

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
	"github.com/karasu-project/karasu/optimizer/search/simulator"
)

// notYet counts a search without a valid run, as the Karasu evaluation's protocol does.
const notYet = demo.MaxCostRatio

// printDemo tells what the organisations publish, and then what the newcomer gains with each method.
func printDemo(w *bytes.Buffer, r demoReport) {
	if r.Simulated {
		fmt.Fprintf(w, "%s\n\n", simulator.Notice)
	}
	printOrganisations(w, r.Organisations)
	printSearches(w, r.Searches)
	printInfluence(w, r.Searches)
	if r.Growth != nil {
		printGrowth(w, r.Growth)
		printDemoBills(w, r.Bills)
	}
	if r.Predictions != nil {
		printPredictions(w, r.Predictions)
	}
	if r.NewJobs != nil {
		printNewJobs(w, r.NewJobs)
	}
	if r.Checkpoint != nil {
		printCheckpoint(w, r.Checkpoint)
	}
	if r.Training != nil {
		printTraining(w, r.Training)
	}
	printDetails(w, r.Report)
	fmt.Fprintf(w, "\nTook %s.\n", report.Seconds(r.WallSeconds))
}

func printOrganisations(w *bytes.Buffer, organisations []demo.Organisation) {
	fmt.Fprint(w, "Share: each organisation keeps its runs, and publishes summaries and model weights (karasu share preview).\n\n")
	t := report.NewTable("ORGANISATION", ">PRIVATE RUNS", ">RECORDS PUBLISHED", ">THEIR SIZE", ">RECORDS RECEIVED")
	for _, o := range organisations {
		t.Add(o.Name, fmt.Sprint(o.PrivateRuns), fmt.Sprint(o.RecordsShared), report.Size(float64(o.BytesShared)), fmt.Sprint(o.RecordsReceived))
	}
	t.Print(w, "")
}

// modes names the two ways in which the newcomer works.
var modes = []struct{ key, name string }{{"network", "with peers"}, {"solo", "alone"}}

// printSearches shows means over all jobs. Each job's search with the network precedes its search alone.
func printSearches(w *bytes.Buffer, searches []demo.Search) {
	fmt.Fprintf(w, "\nSearch: the newcomer sizes %s without runs of its own (karasu recommend, karasu search).\n", report.Counted(len(searches)/2, "new job"))
	fmt.Fprintf(w, "Each job has a deadline. Figures are the mean cost of the best run so far, where 1.00 is the optimum.\nA job with no run in time yet counts as %.0f.\n\n", notYet)
	shown := []int{1, 2, 3, 5, demo.DefaultSteps}
	columns := []string{"", ">FIRST ANSWER"}
	for _, runs := range shown[1:] {
		columns = append(columns, fmt.Sprintf(">%d RUNS", runs))
	}
	t := report.NewTable(columns...)
	for _, mode := range modes {
		cells := []string{mode.name}
		for _, runs := range shown {
			cells = append(cells, fmt.Sprintf("%.2f", meanRatio(searches, mode.key, runs)))
		}
		t.Add(cells...)
	}
	t.Print(w, "")
	better, worse := 0, 0
	for i := 0; i+1 < len(searches); i += 2 {
		switch network, solo := ratioAfter(searches[i], 1), ratioAfter(searches[i+1], 1); {
		case network < solo:
			better++
		case network > solo:
			worse++
		}
	}
	fmt.Fprintf(w, "\nPeers made the first answer better for %s, and worse for %d.", report.Counted(better, "job"), worse)
	if worse > 0 {
		fmt.Fprint(w, " They ran the program on other data, which can scale differently.")
	}
	fmt.Fprintln(w)
}

// ratioAfter returns a search's best cost over the optimum after some runs, up to [notYet].
func ratioAfter(s demo.Search, runs int) float64 {
	done := s.BestOverOptimum[:min(runs, len(s.BestOverOptimum))]
	if len(done) == 0 || done[len(done)-1] == nil {
		return notYet
	}
	return min(*done[len(done)-1], notYet)
}

func meanRatio(searches []demo.Search, mode string, runs int) float64 {
	sum, n := 0.0, 0
	for _, s := range searches {
		if s.Mode == mode {
			sum += ratioAfter(s, runs)
			n++
		}
	}
	return sum / float64(max(n, 1))
}

func printPredictions(w *bytes.Buffer, p *demo.Predictions) {
	fmt.Fprintf(w, "\nPredict: after running %s on one size each, it predicts %s (karasu predict).\n", report.Counted(p.Jobs, "job"), report.Counted(p.Sizes, "other size"))
	fmt.Fprintf(w, "The mean error of the runtime is %s with peers, and %s alone.\n", report.Percent(p.NetworkError), report.Percent(p.SoloError))
}

func printNewJobs(w *bytes.Buffer, p *demo.NewJobs) {
	fmt.Fprintf(w, "\nA further peer, %s, opts in to publishing a runtime model of its %s. From those weights alone, the newcomer\n", p.Peer, report.Counted(p.PeerJobs, p.Algorithm+" job"))
	fmt.Fprintf(w, "predicts %s for a job of %s that it has never run, on %s. The run takes %s.\n",
		report.Seconds(p.First.PredictedSeconds), report.Size(p.First.InputBytes), p.First.Configuration, report.Seconds(p.First.ActualSeconds))
	fmt.Fprintf(w, "Over %s of %s, the mean error is %s. Alone, it cannot predict them.\n", report.Counted(p.Sizes, "run"), report.Counted(p.Jobs, "such job"), report.Percent(p.Error))
}

func printCheckpoint(w *bytes.Buffer, c *demo.Checkpoint) {
	fmt.Fprintf(w, "\nCheckpoint: its Spark job %s failed after %s. This needs no peers (karasu checkpoint advise).\n", c.Job, report.Seconds(c.JobSeconds))
	if !c.Worthwhile {
		fmt.Fprintln(w, "No checkpoint is worth its cost.")
		return
	}
	fmt.Fprintf(w, "A checkpoint of %s adds %s to each run, and lowers the mean loss from a failure from %s to %s.\n",
		report.Size(c.WrittenBytes), report.Seconds(c.WriteSeconds), report.Seconds(c.LostWithoutSeconds), report.Seconds(c.LostSeconds))
}

// printTraining shows how a training job's workers went, with peers beside alone.
func printTraining(w *bytes.Buffer, r *demo.Training) {
	fmt.Fprintf(w, "\nElastic: it trains %s, as %s did, who opted in to publishing how it scales (karasu elastic plan).\n\n", r.Network, report.Counted(len(r.Peers), "peer"))
	t := report.NewTable("", "WORKERS", ">DURATION", ">WORKER HOURS")
	for _, mode := range modes {
		for _, p := range r.Played {
			if p.Mode == mode.key {
				t.Add(mode.name, describeSizes(p.Sizes), report.Seconds(p.Seconds), fmt.Sprintf("%.1f", p.WorkerHours))
			}
		}
	}
	t.Print(w, "")
}

func describeSizes(sizes []demo.Size) string {
	var parts []string
	for i, s := range sizes {
		text := fmt.Sprintf("%d at first", s.Workers)
		if i > 0 {
			text = fmt.Sprintf("%d from minute %d", s.Workers, s.Minute)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}
