package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/floats"

	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/sim/years"
)

// maxOverstatement is the share of the untuned cost by which a stated saving may exceed the truth.
const maxOverstatement = 0.05

// violations lists the guarantees that a year breaks.
func violations(r years.Result) (out []string) {
	if !r.WithinBound() {
		out = append(out, "BOUND")
	}
	if r.LatePeaks > 0 {
		out = append(out, "LATE-PEAK")
	}
	if r.Overstatement() > maxOverstatement {
		out = append(out, "OVERSTATED")
	}
	return out
}

func line(r years.Result) string {
	deadline := "default"
	if r.Target {
		deadline = "target"
	}
	return fmt.Sprintf("%4d %-7s %-7s realised %4.0f%% of %2.0f%%  saved $%4.0f reported $%4.0f ± %3.0f  harmed %d bad %d suspended %3d  %s\n",
		r.Seed, r.Mode, deadline, 100*r.Share(), 100*r.Possible/r.Untuned, r.Saved, r.Reported, r.Margin, r.Harmed, r.Bad, r.SuspendedRuns,
		strings.Join(slices.Concat(violations(r), r.Events), " "))
}

func trace(l *years.Life) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%+v, target %.0f s\n", l.Program, l.TargetSeconds)
	for i := range l.Outcomes {
		o, mark := &l.Outcomes[i], ""
		if l.Harmed(o) {
			mark = "HARMED"
		}
		fmt.Fprintf(&b, "%4d %s load %4.2f %2d x %4.1fg %5.0f s (untuned %5.0f s) %-6s %-10s %s: %s\n",
			i+1, o.Start.UTC().Format("Mon 02 Jan 15:04"), o.Load, o.Nodes, o.HeapGiB, o.Seconds, l.UntunedSeconds(o), mark, o.Verdict, o.State, o.Reason)
	}
	return b.String()
}

// summary has a column each for all years, those with measured noise, and the simple rule on both.
func summary(all []comparison) string {
	var columns [4][]years.Result
	for _, c := range all {
		columns[0], columns[1] = append(columns[0], c.Result), append(columns[1], c.Rule)
		if c.MeasuredNoise {
			columns[2], columns[3] = append(columns[2], c.Result), append(columns[3], c.Rule)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n%-52s %8s %8s %15s %8s\n", "", "tuning", "rule", "measured noise", "rule")
	for _, m := range measures() {
		var cells [len(columns)]float64
		for i, results := range columns {
			if len(results) > 0 {
				cells[i] = m.of(results)
			}
		}
		fmt.Fprintf(&b, "%-52s %8.4g %8.4g %15.4g %8.4g\n", m.name, cells[0], cells[1], cells[2], cells[3])
	}
	return b.String()
}

// measure is a row of the summary.
type measure struct {
	name string
	of   func([]years.Result) float64
}

func measures() []measure {
	quantile := func(p float64) func([]float64) float64 {
		return func(values []float64) float64 { return stats.Quantile(values, p) }
	}
	mean := func(values []float64) float64 { return floats.Sum(values) / float64(len(values)) }
	return []measure{
		{"Years", count(func(years.Result) bool { return true })},
		{"Years within the bound on harm", count(years.Result.WithinBound)},
		{"Years with a suspension", count(func(r years.Result) bool { return r.SuspendedRuns > 0 })},
		{"Suspended runs", total(func(r years.Result) int { return r.SuspendedRuns })},
		{"Runs that were lost or late because of their size", total(func(r years.Result) int { return r.HarmedRuns })},
		{"Of those, known peaks", total(func(r years.Result) int { return r.HarmedPeaks })},
		{"Of those, on the light size", total(func(r years.Result) int { return r.LatePeaks })},
		{"Years with such a peak on the light size", count(func(r years.Result) bool { return r.LatePeaks > 0 })},
		{"Mean saving, %", percent(mean, func(r years.Result) float64 { return r.Saved / r.Untuned })},
		{"Share of the possible saving, median, %", percent(quantile(0.5), years.Result.Share)},
		{"The same, 10th percentile, %", percent(quantile(0.1), years.Result.Share)},
		{"Years whose reported saving is accurate", count(years.Result.Accurate)},
		{"Largest overstatement, % of the untuned cost", percent(quantile(1), years.Result.Overstatement)},
	}
}

func count(applies func(years.Result) bool) func([]years.Result) float64 {
	return total(func(r years.Result) int {
		if applies(r) {
			return 1
		}
		return 0
	})
}

func total(value func(years.Result) int) func([]years.Result) float64 {
	return func(results []years.Result) (sum float64) {
		for _, r := range results {
			sum += float64(value(r))
		}
		return sum
	}
}

// percent reduces a share of each year to one percentage, with one decimal.
func percent(reduce func([]float64) float64, share func(years.Result) float64) func([]years.Result) float64 {
	return func(results []years.Result) float64 {
		shares := make([]float64, len(results))
		for i, r := range results {
			shares[i] = share(r)
		}
		return math.Round(1000*reduce(shares)) / 10
	}
}
