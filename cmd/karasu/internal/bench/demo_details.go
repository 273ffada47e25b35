package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/guptarohit/asciigraph"

	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/sim/demo"
)

const chartHeight = 10

// printDetails shows each job's advice and search, and a published record.
func printDetails(w *bytes.Buffer, r *demo.Report) {
	fmt.Fprint(w, "\nFor the jobs that the newcomer has run daily on one size, karasu analyze says:\n\n")
	for _, a := range r.Advice {
		fmt.Fprintf(w, "  %s: %s\n", report.Clean(a.Workload), report.Clean(cmp.Or(a.Peers, "Peers do not change the advice for "+a.Current+".")))
	}
	for i := 0; i+1 < len(r.Searches); i += 2 {
		printPair(w, r.Searches[i], r.Searches[i+1])
	}
	for _, o := range r.Organisations {
		if o.Sample != "" {
			fmt.Fprintf(w, "\nA record that %s published:\n  %s\n", o.Name, abbreviate(o.Sample))
			break
		}
	}
}

// printPair shows one workload's search with the network beside the one alone.
func printPair(w *bytes.Buffer, network, solo demo.Search) {
	fmt.Fprintf(w, "\nWithout any runs, the newcomer searches for the cheapest size for %s within %s:\n\n", report.Clean(network.Workload), report.Seconds(network.TargetSeconds))
	t := report.NewTable(">RUN", "WITH THE NETWORK", ">BEST/OPTIMUM", "ALONE", ">BEST/OPTIMUM")
	for i := range max(len(network.Configurations), len(solo.Configurations)) {
		t.Add(fmt.Sprint(i+1), at(network.Configurations, i), ratio(network.BestOverOptimum, i), at(solo.Configurations, i), ratio(solo.BestOverOptimum, i))
	}
	t.Print(w, "")
	if chart := ratioChart(network, solo); chart != "" {
		fmt.Fprintf(w, "\n%s\n", chart)
	}
	var parts []string
	for _, x := range network.Weights {
		if x.Share >= report.SmallShare {
			parts = append(parts, fmt.Sprintf("%s %s", report.Clean(x.Organisation), report.Percent(x.Share)))
		}
	}
	fmt.Fprintf(w, "\nWeights of the ensemble that chooses the trials: %s\n", strings.Join(parts, ", "))
}

// ratioChart draws both traces; runs before the first valid one count as [notYet].
func ratioChart(network, solo demo.Search) string {
	series := func(s demo.Search) []float64 {
		var out []float64
		for _, v := range s.BestOverOptimum {
			if v == nil {
				out = append(out, notYet)
			} else {
				out = append(out, math.Min(*v, notYet))
			}
		}
		return out
	}
	a, b := series(network), series(solo)
	if len(a) < 2 || len(b) < 2 {
		return ""
	}
	// Six columns a run make steps readable.
	return asciigraph.PlotMany([][]float64{a, b}, asciigraph.Height(chartHeight), asciigraph.Width(6*max(len(a), len(b))),
		asciigraph.LowerBound(1), asciigraph.Precision(2), asciigraph.SeriesChars(asciigraph.DefaultCharSet, dotted()),
		asciigraph.Caption("best cost so far / optimum by run: solid with the network, dotted alone"))
}

// dotted tells the second series from the first without colour.
func dotted() asciigraph.CharSet {
	return asciigraph.CreateCharSet("·")
}

func at(list []string, i int) string {
	if i < len(list) {
		return list[i]
	}
	return ""
}

func ratio(list []*float64, i int) string {
	if i >= len(list) {
		return ""
	}
	if list[i] == nil {
		return "none valid"
	}
	return fmt.Sprintf("%.3f", *list[i])
}

// abbreviate keeps a record readable on a screen.
func abbreviate(s string) string {
	const limit = 420
	if r := []rune(s); len(r) > limit {
		return string(r[:limit]) + " ..."
	}
	return s
}
