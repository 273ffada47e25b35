package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"gonum.org/v1/gonum/stat"

	"github.com/karasu-project/karasu/node/sim/years"
	"github.com/karasu-project/karasu/node/sim/years/lives"
)

// judged is a life's result beside those of the fixed strategies.
type judged struct {
	lives.Result
	Never lives.Result `json:"never"`
	Rule  lives.Result `json:"rule"`
}

// judgeLives runs one life of each kind for each seed.
func judgeLives(ctx context.Context, o options) error {
	data, err := lives.Read(o.data, lives.Half(o.half))
	if err != nil {
		return err
	}
	earlier, err := readResults(o.against)
	if err != nil {
		return err
	}
	kinds := lives.Kinds()
	if o.kind != "" {
		kinds = []lives.Kind{lives.Kind(o.kind)}
	}
	results := make([]judged, o.lives*len(kinds))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range results {
		group.Go(func() error {
			life, err := data.Generate(kinds[i%len(kinds)], o.first+uint64(i/len(kinds)))
			if err != nil {
				return err
			}
			life.AddFailures(o.failures)
			life.AddColdStart(o.cold)
			results[i], err = o.judge(ctx, life)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	_, err = fmt.Fprint(os.Stderr, livesSummary(results, earlier))
	return err
}

func (o options) judge(ctx context.Context, life *lives.Life) (judged, error) {
	record, err := tune(ctx, life)
	if err != nil {
		return judged{}, err
	}
	byRule, err := record.With(ctx, new(years.SimpleRule))
	if err != nil {
		return judged{}, err
	}
	r := judged{lives.Score(record), lives.Score(record.Untuned()), lives.Score(byRule)}
	switch {
	case o.json:
		err = json.NewEncoder(os.Stdout).Encode(r)
	case o.trace:
		_, err = fmt.Printf("%s%+v\n", traceLife(record), r.Result)
	}
	return r, err
}

// readResults returns what -json has written, by name. An empty path gives none.
func readResults(path string) (map[string]lives.Result, error) {
	if path == "" {
		return nil, nil
	}
	results, err := readLines[lives.Result](path)
	out := map[string]lives.Result{}
	for _, r := range results {
		out[r.Name] = r
	}
	return out, err
}

// readLines decodes a file with one JSON object on each line.
func readLines[T any](path string) (out []T, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		var value T
		if err := json.Unmarshal([]byte(line), &value); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", path, len(out)+1, err)
		}
		out = append(out, value)
	}
	return out, nil
}

func traceLife(r *lives.Record) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s, %s to %s, baseline %s\n", r.Name, r.About, r.Sizes[0], r.Sizes[len(r.Sizes)-1], r.Sizes[r.Baseline])
	for day, choice := range r.Choices {
		d, mark := &r.Days[day], ""
		if r.Bad(day, choice.Size) {
			mark = "BAD"
		}
		fmt.Fprintf(&b, "%3d %s (best %d) %5.0f s (untuned %5.0f s, target %.0f s) %-3s %s %s: %s\n", day+1, r.Sizes[choice.Size], r.Sizes[r.Best(day)].ScaleOut,
			d.Luck*d.Typical[choice.Size].Seconds, d.Luck*d.Typical[r.Baseline].Seconds, d.TargetSeconds, mark, choice.Verdict, choice.State, choice.Reason)
	}
	return b.String()
}

// livesSummary has a column for each strategy, and one for earlier results if they cover all lives.
func livesSummary(all []judged, earlier map[string]lives.Result) string {
	names, columns := []string{"tuning", "never tune", "simple rule", "earlier"}, make([][]lives.Result, 4)
	for _, r := range all {
		columns[0], columns[1], columns[2] = append(columns[0], r.Result), append(columns[1], r.Never), append(columns[2], r.Rule)
		if e, found := earlier[r.Name]; found {
			columns[3] = append(columns[3], e)
		}
	}
	if len(columns[3]) < len(all) {
		columns = columns[:3]
	}
	var b strings.Builder
	row := func(name string, cell func(column int) string) {
		fmt.Fprintf(&b, "%-44s", name)
		for i := range columns {
			fmt.Fprintf(&b, " %13s", cell(i))
		}
		b.WriteString("\n")
	}
	row(fmt.Sprint(len(all), " lives"), func(i int) string { return names[i] })
	for _, m := range lifeMeasures() {
		row(m.name, func(i int) string { return m.of(columns[i]) })
	}
	row("Tuning's bill against it, paired, %", func(i int) string { return paired(columns[0], columns[i], "") })
	var goals []lives.Goal
	for _, r := range all {
		goals = append(goals, r.Goal)
	}
	slices.Sort(goals)
	for _, goal := range slices.Compact(goals) {
		row("  target: "+string(goal), func(i int) string { return paired(columns[0], columns[i], goal) })
	}
	row("Lives that tuning harms more : less often", func(i int) string { return pairedHarm(columns[0], columns[i]) })
	return b.String()
}

// paired returns the mean log ratio of the bills with a goal, or of all, and its standard error.
func paired(results, others []lives.Result, goal lives.Goal) string {
	var ratios []float64
	for i, r := range results {
		if goal == "" || r.Goal == goal {
			ratios = append(ratios, 100*math.Log(r.Bill/others[i].Bill))
		}
	}
	mean, sd := stat.MeanStdDev(ratios, nil)
	return fmt.Sprintf("%+.1f ± %.1f", mean, sd/math.Sqrt(float64(len(ratios))))
}

// pairedHarm counts the lives with more and with fewer harmed runs than among the other results.
func pairedHarm(results, others []lives.Result) string {
	var more, fewer int
	for i, r := range results {
		switch {
		case r.Harmed > others[i].Harmed:
			more++
		case r.Harmed < others[i].Harmed:
			fewer++
		}
	}
	return fmt.Sprintf("%d : %d", more, fewer)
}

type lifeMeasure struct {
	name string
	of   func([]lives.Result) string
}

func lifeMeasures() []lifeMeasure {
	type value = func(lives.Result) int
	percentage := func(part, whole value) func([]lives.Result) string {
		return func(results []lives.Result) string {
			var parts, wholes int
			for _, r := range results {
				parts, wholes = parts+part(r), wholes+whole(r)
			}
			if wholes == 0 {
				return ""
			}
			return fmt.Sprintf("%.1f", 100*float64(parts)/float64(wholes))
		}
	}
	number := func(applies func(lives.Result) bool) func([]lives.Result) string {
		return func(results []lives.Result) string {
			return fmt.Sprint(len(results) - len(slices.DeleteFunc(slices.Clone(results), applies)))
		}
	}
	runs := func(r lives.Result) int { return r.Runs }
	return []lifeMeasure{
		{"Regret, geometric mean, %", regret},
		{"Runs late or lost needlessly, %", percentage(func(r lives.Result) int { return r.Needless }, runs)},
		{"Lives with 15 such runs in 20", number(func(r lives.Result) bool { return r.Stuck })},
		{"Runs late or lost unlike the baseline's, %", percentage(func(r lives.Result) int { return r.Harmed }, runs)},
		{"Lives over the bound on harm", number(func(r lives.Result) bool { return r.OverBound })},
		{"Lives with a suspension", number(func(r lives.Result) bool { return r.Suspended })},
		{"Reversals in 100 runs", percentage(func(r lives.Result) int { return r.Reversals }, runs)},
		{"Savings within their range, %", percentage(func(r lives.Result) int { return r.TrueSavings }, func(r lives.Result) int { return r.Savings })},
	}
}

func regret(results []lives.Result) string {
	bills := make([]float64, len(results))
	for i, r := range results {
		bills[i] = r.Bill
	}
	return fmt.Sprintf("%.1f", 100*(stat.GeometricMean(bills, nil)-1))
}
