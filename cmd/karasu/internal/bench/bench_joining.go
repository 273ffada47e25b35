package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

// joiningSimulatedJobs is the number of jobs of each program if there is no table.
const joiningSimulatedJobs = 3

type benchJoiningCmd struct {
	Runs []string `help:"Run table (CSV) with the jobs to ask about; repeat it for a table in several files. Without any table, jobs are simulated." placeholder:"FILE" type:"path" sep:"none"`
	cmdutil.TableFlags
	Catalog     []string `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Supports    []string `help:"Run table of another laboratory, which also shares its runtime models; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	Owners      string   `help:"Table of several organisations' scaling studies, as for bench owners." placeholder:"FILE" type:"path"`
	Communities []string `help:"Measure only these communities. Default: all that the tables have data for." placeholder:"NAMES"`
	HiddenNames bool     `help:"Let members hide the names of machine types that are not built in. By default, they declare them public."`
	Jobs        int      `help:"Maximum number of the run table's jobs in each round; 0 for all." default:"18"`
	Rounds      int      `help:"How often each job's candidates, deadline and peers are drawn." default:"1"`
	Seed        uint64   `help:"Seed of the draws." default:"1"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchJoiningCmd) Help() string {
	return `A new node on loopback is asked for a first size, searches, forecasts and studies, alone and in these communities:

  searched-3, searched-8               3 or 8 nodes have searched other inputs of the program and published in turn
  weights-3                            as searched-3, but they publish only model weights
  few-similar, many-similar            3 or 100 synthetic members have run the same job
  few-other-inputs, many-other-inputs  they have run other jobs of its program
  agreeing-wrongly                     100 have run one job of another program under its label
  misnamed                             100 have run other jobs of it, on other machines of the same names and shapes
  growing                              as searched-8, but a node may have searched the job itself
  other-laboratory                     one node has the runs of --supports
  other-owners                         each owner of --owners has the others' records

Examples:
  karasu bench joining --jobs 4
  karasu bench joining --runs scout.csv --supports kmeans.tsv --owners owners.csv`
}

const joiningLegend = `
ALONE and JOINED are mean losses, so lower is better. A pair such as 80/75 is alone/joined.
  first size           cost in percent over the cheapest size, at most 200
  search               cost of the trials and 100 production runs, in percent over 100 runs on the best size
  forecast             absolute error of the log runtime on untried sizes, times 100
  study, first answer  percentage of answers that are under half efficient
  study                core hours, in percent of one run on the smallest size
CHANGE    the paired difference ± one standard error over the programs or owners; ! marks a loss of over two
P95       the 95th percentile of the loss
OVER 100  percentage of searches whose loss exceeds 100
COVERAGE  percentage of runs within their 80% interval; WIDTH is the ratio of that interval's ends
90% TRUE  percentage of runs in time on the sizes that were called at least 90% likely to be
LATE      percentage of production runs that fail or are late, and in brackets that on the best size
HOURS     the time that a search's trials take, one after the other
`

// Run measures and prints the table.
func (c benchJoiningCmd) Run(a *cmdutil.App) (err error) {
	if c.Rounds < 1 || c.Jobs < 0 {
		return cmdutil.Usagef("--rounds must be 1 or more, and --jobs 0 or more")
	}
	b := consortium.Joining{Jobs: c.Jobs, Rounds: c.Rounds, Seed: c.Seed, Progress: cmdutil.Progress(a, "jobs"), OwnersProgress: cmdutil.Progress(a, "owners' nodes")}
	if b.Communities, err = c.communities(); err != nil {
		return err
	}
	if err := c.readTables(a, &b); err != nil {
		return err
	}
	for _, table := range []*consortium.Table{b.Table, b.Foreign} {
		if table != nil {
			table.HidesNames = c.HiddenNames
		}
	}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	pairs, err := b.Run(ctx)
	if err != nil {
		return err
	}
	if len(pairs) == 0 {
		return cmdutil.Usagef("the tables have no data for these communities; karasu bench joining --help says what each needs")
	}
	cells := consortium.JoiningCells(pairs)
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "simulated": c.isSimulated(), "cells": cells, "pairs": pairs, "doubts": doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		printJoining(w, cells)
		printDoubts(w, doubts)
	})
}

func (c benchJoiningCmd) isSimulated() bool { return len(c.Runs) == 0 && c.Owners == "" }

func (c benchJoiningCmd) communities() (chosen []consortium.CommunityKind, _ error) {
	all := consortium.CommunityKinds()
	if len(c.Communities) == 0 {
		return all, nil
	}
	for _, name := range c.Communities {
		kind := consortium.CommunityKind(name)
		if !slices.Contains(all, kind) {
			return nil, cmdutil.Usagef("--communities: %q, want some of %s", name, all)
		}
		chosen = append(chosen, kind)
	}
	return chosen, nil
}

func (c benchJoiningCmd) readTables(a *cmdutil.App, b *consortium.Joining) (err error) {
	if len(c.Supports) > 0 && len(c.Runs) == 0 {
		return cmdutil.Usagef("--supports needs --runs, whose jobs are asked about")
	}
	if c.isSimulated() {
		b.Table, err = consortium.SimulatedTable(joiningSimulatedJobs, c.Seed)
		return err
	}
	if len(c.Runs) > 0 {
		if b.Table, err = newJobsTable(a, c.TableFlags, c.Catalog, "--runs", c.Runs); err != nil {
			return err
		}
	}
	if len(c.Supports) > 0 {
		if b.Foreign, err = newJobsTable(a, c.TableFlags, c.Catalog, "--supports", c.Supports); err != nil {
			return err
		}
	}
	if c.Owners != "" {
		b.Studies, err = readOwners("--owners", c.Owners, true)
	}
	return err
}

func printJoining(w *bytes.Buffer, cells []consortium.JoiningCell) {
	t := report.NewTable("QUESTION", "COMMUNITY", ">N", ">ALONE", ">JOINED", ">CHANGE", ">P95", ">COVERAGE", ">WIDTH", ">90% TRUE", ">TRIALS", ">LATE", ">HOURS", ">OVER 100")
	for _, cell := range cells {
		alone, joined := figuresOf(cell.Alone), figuresOf(cell.Joined)
		late := report.Unknown
		if cell.Question == consortium.SearchBillInTime {
			late = fmt.Sprintf("%s (%.0f)", sideBySide(alone.late, joined.late), 100*cell.Joined.BestLate)
		}
		over100 := report.Unknown
		if cell.Question == consortium.SearchBill || cell.Question == consortium.SearchBillInTime {
			over100 = sideBySide(alone.over100, joined.over100)
		}
		t.Add(string(cell.Question), string(cell.Community), fmt.Sprint(cell.Answers), cmp.Or(alone.loss, report.Unknown), joined.loss, changeCell(cell),
			sideBySide(alone.loss95, joined.loss95), sideBySide(alone.coverage, joined.coverage), sideBySide(alone.width, joined.width),
			sideBySide(alone.cameTrue, joined.cameTrue), sideBySide(alone.trials, joined.trials), late, sideBySide(alone.hours, joined.hours), over100)
	}
	t.Print(w, "")
	w.WriteString(joiningLegend)
}

// figures is a formatted [consortium.AnswerSummary]. A figure that it lacks is empty.
type figures struct{ loss, loss95, coverage, width, cameTrue, trials, hours, late, over100 string }

func figuresOf(s *consortium.AnswerSummary) figures {
	if s == nil {
		return figures{}
	}
	inPercent := func(share float64) string { return fmt.Sprintf("%.0f", 100*share) }
	out := figures{loss: inPercent(s.Loss), loss95: inPercent(s.Loss95), late: inPercent(s.Late), over100: fmt.Sprintf("%.1f", 100*s.Over100)}
	if s.Coverage != nil {
		out.coverage, out.width = inPercent(*s.Coverage), fmt.Sprintf("%.1f", *s.Width)
	}
	if s.CameTrue != nil {
		out.cameTrue = inPercent(*s.CameTrue)
	}
	if s.Hours > 0 {
		out.hours = fmt.Sprintf("%.2f", s.Hours)
	}
	if s.Trials > 0 {
		out.trials = fmt.Sprintf("%.1f", s.Trials)
	}
	return out
}

func sideBySide(alone, joined string) string {
	if alone == "" && joined == "" {
		return report.Unknown
	}
	return cmp.Or(alone, report.Unknown) + "/" + cmp.Or(joined, report.Unknown)
}

func changeCell(cell consortium.JoiningCell) string {
	if cell.Change == nil {
		return report.Unknown
	}
	text := fmt.Sprintf("%+.1f", 100*cell.Change.Mean)
	if cell.Change.SE > 0 {
		text += fmt.Sprintf(" ± %.1f", 100*cell.Change.SE)
	}
	if cell.Worse {
		return "! " + text
	}
	return text
}
