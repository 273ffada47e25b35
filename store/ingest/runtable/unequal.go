package runtable

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/ingest/internal/equalwork"
	"github.com/karasu-project/karasu/store/ingest/internal/heading"
)

// maxDescribed bounds the columns that an error or the notes describe in full.
const maxDescribed = 3

// checkEqualWork names the columns which contradict equal work, in an error or else in notes. It also
// adds notes about those that may.
func (t *Table) checkEqualWork() error {
	var described, others, doubts []string
	for _, c := range t.unused.columns {
		findings := equalwork.Check(c.kind, c.timing, c.series)
		// A table that lists machines such as "2x RTX 3090" has their properties beside them, and those grow with the cards.
		if mayDescribeMachines := t.account.SizeInGPUModel && heading.KindOf(c.name) == heading.Unknown; mayDescribeMachines {
			findings = slices.DeleteFunc(findings, func(f equalwork.Finding) bool { return f.Reason == equalwork.WorkGrows })
		}
		if len(findings) == 0 {
			continue
		}
		t.reportContradictions(c, findings)
		switch finding := findings[0]; {
		case slices.Contains(t.mixedBy, c.name):
		case finding.Evidence == equalwork.Weak, finding.InHistory && !t.opts.CheckEqualWork:
			doubts = append(doubts, c.describe(finding))
		case len(described) < maxDescribed:
			described = append(described, c.describe(finding))
		default:
			others = append(others, model.Clip(c.name))
		}
	}
	if len(others) > 0 {
		described = append(described, "these columns contradict it: "+headerText(others))
	}
	if len(described) > 0 && t.opts.CheckEqualWork {
		return fmt.Errorf("%w: %s", ErrUnequalWork, strings.Join(described, ". Also, "))
	}
	for _, text := range described {
		t.note("%v: %s", ErrUnequalWork, text)
	}
	for _, doubt := range doubts[:min(len(doubts), maxDescribed)] {
		t.note("the rows may not do equal work: %s", doubt)
	}
	if more := len(doubts) - maxDescribed; more > 0 {
		t.note("the same may be true of %d more of the ignored columns", more)
	}
	return nil
}

// reportContradictions passes on the jobs whose curve a column contradicts. The work of a recurring job varies anyway.
func (t *Table) reportContradictions(c *unusedColumn, findings []equalwork.Finding) {
	for _, f := range findings {
		if t.opts.OnContradiction != nil && f.Evidence != equalwork.Weak && !f.InHistory {
			t.opts.OnContradiction(c.jobs[f.Series], model.DoubtOf(model.DoubtUnequalWork, c.name))
		}
	}
}

// describe states a finding, its evidence, and how to use or ignore the column.
func (c *unusedColumn) describe(f equalwork.Finding) string {
	var claim, use string
	switch f.Reason {
	case equalwork.RateChanges:
		claim, use = "is a rate that changes with the nodes while the runtime does not fall, as under a time limit or in weak scaling",
			"if the problem is the same in all rows, then "+rateAdvice(c.name)
	case equalwork.WorkGrows:
		claim, use = "shows work that grows with the nodes while the runtime does not fall, as in weak scaling", c.separation()
		if c.timing == equalwork.FromRate {
			claim = "shows work that grows with the nodes, as in weak scaling, so the rates are those of different problems"
		}
	case equalwork.DeclaredWeak:
		claim, use = "says that the problem grows with the nodes", "import only the rows of strong scaling, or give each problem its own name in a column job"
	case equalwork.SecondFactor:
		claim, use = "explains different runtimes on one size", c.separation()
		isSetting := c.kind != heading.Work && c.kind != heading.WorkPerNode && c.kind != heading.Program
		isDatedWork := !f.A.Start.IsZero() && c.kind == heading.Work
		if f.InHistory && (isSetting || isDatedWork) {
			use = c.asArgument()
		}
	}
	if f.Reason == equalwork.WorkGrows && c.kind == heading.WorkPerNode {
		use = "to keep the problems apart, give each its own name in a column job"
	}
	name := model.Clip(c.name)
	return fmt.Sprintf("in job %q, the column %q %s (%s; %s); %s; if it does not matter, add --ignore %s",
		model.Clip(c.jobs[f.Series]), name, claim, evidence(f.A), evidence(f.B), use, shellQuoted(c.name))
}

// separation says how to keep the values of a column apart. They cannot be arguments, since runs are converted
// between those, nor datasets, since advice pools the datasets of a job that occur only once.
func (c *unusedColumn) separation() string {
	advice := fmt.Sprintf("to make each value a job, add %s --replace", seriesFlag([]string{c.name}))
	if c.kind == heading.Program {
		advice += ", and give different programs their own algorithm"
	}
	return advice
}

func (c *unusedColumn) asArgument() string {
	return fmt.Sprintf("to store it as an argument of the job, add --map %s --replace", shellQuoted(c.name+"="+argumentPrefix+argumentName(c.name)))
}

// notInArgumentName matches what the name of an argument cannot contain.
var notInArgumentName = lazyregexp.New(`[^a-z0-9._-]+`)

// argumentName derives a valid name of an argument from that of a column.
func argumentName(column string) string {
	name := strings.Trim(notInArgumentName.ReplaceAllString(lower(column), "_"), "_")
	if _, err := model.ParseArgument(name, "0"); err != nil {
		return "setting"
	}
	return name
}

func evidence(r equalwork.Row) string {
	took := time.Duration(r.Seconds * float64(time.Second))
	nodes := fmt.Sprint(r.Nodes, " nodes")
	if r.Nodes == 1 {
		nodes = "1 node"
	}
	return fmt.Sprintf("%s on %s took %s", model.Clip(r.Text), nodes, took.Round(time.Millisecond))
}
