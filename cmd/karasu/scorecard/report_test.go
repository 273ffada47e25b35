package scorecard

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// outlet is a place where Karasu names a size.
type outlet string

const (
	// advice is the answer of karasu recommend. It is scored only for dumps, where --format may print another size.
	advice outlet = "advice"
	format outlet = "format"
	run    outlet = "run"
)

type answer struct {
	outlet outlet
	size   size
	// mayKeepOwn is true if the law lets the job keep its own size here, although that is measured.
	mayKeepOwn bool
}

func (a answer) isMissing() bool { return a.size.count == 0 }

// scored is a case: one goal of one job, with Karasu's answers.
type scored struct {
	name string
	goal goal
	// truth has the sizes on which the job completes, and broken those on which it cannot.
	truth  runtimes
	broken []size
	evidence
	// trialCost is 0 without a search.
	trialCost float64
	answers   []answer
}

// badLoss is the loss above which a case is listed.
const badLoss = 2

func (c scored) loss(a answer) float64 {
	switch {
	case a.isMissing():
		return missingLoss
	case slices.Contains(c.broken, a.size):
		return worstLoss
	}
	return c.goal.loss(c.truth, a.size)
}

// describe returns a line with all of a case's answers.
func (c scored) describe() string {
	text := fmt.Sprintf("%s, %s: best %s", c.name, c.goal.aim, c.goal.best(c.truth))
	if c.own.count > 0 {
		text += fmt.Sprint(", own ", c.own)
	}
	for _, a := range c.answers {
		if a.isMissing() {
			text += fmt.Sprintf("; %s none", a.outlet)
			continue
		}
		text += fmt.Sprintf("; %s %s loses %.2f", a.outlet, a.size, c.loss(a))
		if c.isBreach(c.goal, a) {
			text += " (breach)"
		}
	}
	return text
}

// isListed reports whether a case loses over twofold, breaches the law, or lacks an answer.
func (c scored) isListed() bool {
	return slices.ContainsFunc(c.answers, func(a answer) bool {
		return c.loss(a) > badLoss || c.isBreach(c.goal, a) || a.isMissing()
	})
}

// tally sums up the answers of one outlet.
type tally struct {
	cases, bad, broken, breaches, missing, farOut, pastPeak, searches int
	// logTrialCost is the sum over the searches, each in runs on its best size.
	loss, logTrialCost float64
}

func (t *tally) add(c scored, a answer) {
	count := func(total *int, holds bool) {
		if holds {
			*total++
		}
	}
	t.cases++
	t.loss += c.loss(a)
	count(&t.bad, c.loss(a) > badLoss)
	count(&t.broken, slices.Contains(c.broken, a.size))
	count(&t.breaches, c.isBreach(c.goal, a))
	count(&t.missing, a.isMissing())
	count(&t.farOut, c.isFarOut(a.size))
	count(&t.pastPeak, c.isPastPeak(a.size))
	if c.trialCost > 0 {
		best := c.goal.best(c.truth)
		t.searches++
		t.logTrialCost += math.Log(c.trialCost / best.cost(c.truth[best]))
	}
}

const rowLayout = "%-14s  %-19s  %-6s  %5v  %9v  %7v  %6v  %8v  %7v  %7v  %9v  %6v\n"

var heading = fmt.Sprintf(rowLayout, "KIND", "CASES WITH", "OUTLET", "CASES", "MEAN LOSS", "OVER 2X", "BROKEN", "BREACHES", "MISSING", "FAR OUT", "PAST PEAK", "TRIALS")

// rows returns a line for each outlet of each row of a kind.
func (k kind) rows(cases []scored) string {
	type key struct {
		row    string
		outlet outlet
	}
	tallies := map[key]*tally{}
	for _, c := range cases {
		for _, a := range c.answers {
			at := key{k.rowOf(c), a.outlet}
			tallies[at] = cmp.Or(tallies[at], &tally{})
			tallies[at].add(c, a)
		}
	}
	var lines []string
	for at, t := range tallies {
		trials := "-"
		if t.searches > 0 {
			trials = fmt.Sprintf("%.2f", math.Exp(t.logTrialCost/float64(t.searches)))
		}
		meanLoss := fmt.Sprintf("%.3f", t.loss/float64(t.cases))
		lines = append(lines, fmt.Sprintf(rowLayout, k.name, at.row, at.outlet, t.cases, meanLoss, t.bad, t.broken, t.breaches, t.missing, t.farOut, t.pastPeak, trials))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// results has the cases of each kind that has run, by its name.
type results map[string][]scored

func (r results) table() string {
	text := heading
	for _, k := range kinds {
		text += k.rows(r[k.name])
	}
	return text
}

// file returns the text of the committed scorecard.
func (r results) file() string {
	var text strings.Builder
	text.WriteString("make scorecard writes this file, and scorecard.md explains it.\n\n" + r.table())
	text.WriteString("\nThese cases lose over twofold, breach the law, or lack an answer:\n\n")
	for _, k := range kinds {
		for _, c := range only(r[k.name], scored.isListed) {
			fmt.Fprintln(&text, k.name, c.describe())
		}
	}
	return text.String()
}

// withoutOtherKinds removes from a scorecard the lines of the kinds that have not run.
func (r results) withoutOtherKinds(file string) string {
	return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(file)), func(line string) bool {
		name, _, _ := strings.Cut(line, " ")
		_, hasRun := r[name]
		return !hasRun && slices.ContainsFunc(kinds, func(k kind) bool { return k.name == name })
	}), "")
}

func TestARowSumsUpItsCases(t *testing.T) {
	truth := onCounts(seconds{2: 100, 4: 150})
	var cases []scored
	for _, named := range []int{2, 4, 1, 0, 16} {
		cases = append(cases, scored{
			name: "job", goal: goal{aim: cheapest}, truth: truth, broken: []size{{count: 1}}, evidence: evidence{completed: truth.once()},
			trialCost: 800, answers: []answer{{outlet: run, size: size{count: named}}},
		})
	}
	// The losses are 1, 3, 10 for the broken size, 2 for the missing one, and the cap of 10.
	got := strings.Join(strings.Fields(kind{name: "kind", rowOf: byGoal}.rows(cases)), " ")
	if want := "kind cost run 5 5.200 3 1 2 1 1 1 4.00"; got != want {
		t.Errorf("the row is %q, want %q", got, want)
	}
	if listed := len(only(cases, scored.isListed)); listed != 4 {
		t.Errorf("%d cases are listed, want all but the best", listed)
	}
}
