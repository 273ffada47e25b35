package share

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// epsilon is that of a share policy's noise.
type epsilon float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (e *epsilon) UnmarshalText(text []byte) error {
	v, err := strconv.ParseFloat(string(text), 64)
	if err != nil || !(v >= 0.1 && v <= 100) {
		return fmt.Errorf("must be between 0.1 (strong noise) and 100 (weak noise): %q", text)
	}
	*e = epsilon(v)
	return nil
}

// printNoise says what noise the runtimes in records carry, and what that promises.
func printNoise(w *bytes.Buffer, records []*karasuv1.PreviewedRecord, p *karasuv1.SharePolicy, budget *karasuv1.NoiseBudget) {
	runtimes := func(r *karasuv1.PreviewedRecord) bool {
		return r.GetSummary() != nil || r.GetModel() != nil || r.GetRuntime() != nil
	}
	if !slices.ContainsFunc(records, runtimes) {
		return
	}
	if p.GetEpsilon() == 0 {
		fmt.Fprintln(w, "Median runtimes are rounded to steps of 2% and carry no noise (epsilon = 0).")
		return
	}
	// Half of Laplace's draws are within scale ln 2.
	typical := math.Exp(p.GetNoiseScale() * math.Ln2)
	fmt.Fprintf(w, "Noise: epsilon = %g, Laplace of scale %.3g on every log runtime. Half of the runtimes are off by more than a factor of %.3g.\n",
		p.GetEpsilon(), p.GetNoiseScale(), typical)
	fmt.Fprintf(w, "Doubling or halving one runtime changes the probability of one draw by a factor of at most %.3g.\n", math.Exp(p.GetEpsilon()))
	fmt.Fprintln(w, "Sizes, run counts, outcomes and input sizes carry no noise.")
	fmt.Fprintf(w, "Privacy budget: a median spends epsilon again when it changes clearly, up to %g in total. The most spent so far, including at earlier values of epsilon, is %.4g.\n",
		budget.GetLimit(), budget.GetSpent())
	if n := budget.GetExhausted(); n > 0 {
		fmt.Fprintf(w, "%s used up the budget and will not be updated. Changing epsilon starts a new budget.\n", report.Plural(int(n), "median has", "medians have"))
	}
	fmt.Fprintln(w, "The budget covers only the draws. It does not cover the fact that a median changed clearly, or revisions that were published without noise.")
	printExact(w, budget.GetPublishedExactly())
}

// printExact names the workloads whose exact runtimes peers may have kept.
func printExact(w *bytes.Buffer, workloads []*karasuv1.ExactWorkload) {
	if len(workloads) == 0 {
		return
	}
	fmt.Fprintln(w, "\nPublished without noise before, so peers may have kept the exact values (these names are shown to you only):")
	t := report.NewTable("JOB", "DATA SET", "TOPIC").KeepAll()
	for _, x := range workloads {
		t.Add(cmp.Or(x.GetJob(), "(a model of all jobs)"), report.Dash(x.GetDataset()), report.TopicTitle(x.GetTopic()))
	}
	t.Print(w, "")
}
