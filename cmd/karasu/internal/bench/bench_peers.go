package bench

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/chart"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

const (
	// maxPeerJobs bounds the benchmark's memory and time.
	maxPeerJobs = 10_000
	// simulatedJobs is the number of jobs of each program if there is no run table.
	simulatedJobs = 200
)

// communityFlags describe synthetic communities over a run table.
type communityFlags struct {
	Runs []string `help:"Run table (CSV); repeat it for a table in several files. Without one, jobs are simulated." placeholder:"FILE" type:"path" sep:"none"`
	cmdutil.TableFlags
	Catalog       []string `help:"Catalog file that extends the built-in one; repeatable." placeholder:"FILE" type:"path" sep:"none"`
	PeersRun      string   `help:"What the peers have run: other-jobs of the program, the same-job, other-programs under its label, or all one unlike-job under its label." enum:"other-jobs,same-job,other-programs,unlike-job" default:"other-jobs"`
	JobsPerMember int      `help:"Jobs that each organisation publishes." default:"1"`
	Clean         bool     `help:"Omit the mislabelled, noisy, stale and wrongly sized records."`
	Label         string   `help:"Give every job this algorithm label, such as sql." placeholder:"NAME"`
	Communities   int      `help:"Maximum number of communities, each for one program or job; 0 for all." placeholder:"N"`
	Rounds        int      `help:"How often each community is drawn." default:"2"`
	Seed          uint64   `help:"Seed of the draws." default:"1"`
}

type benchPeersCmd struct {
	communityFlags
	PeerJobs     []int  `help:"Numbers of peers' jobs, in ascending order." default:"0,1,3,10,100,1000"`
	SearchRounds int    `help:"In how many of the rounds one job per community is also searched." default:"1"`
	SVG          string `name:"svg" help:"Also draw the first answer's excess against the number of peers' jobs." placeholder:"FILE" type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchPeersCmd) Help() string {
	return `A new node on loopback receives the records of more and more synthetic members, and after each step is asked
about jobs that it has never run. Each member has measured its job on 2 to 9 neighbouring sizes. Of
their jobs, 20% are mislabelled, and 25% are noisy, stale or wrongly sized. The baselines are the price
list and a robust regression over the same records. With 100 members, that regression has a better first size
than Karasu on lumos and c3o. With --label sql --peers-run other-programs, unlike jobs share one class.

Examples:

  karasu bench peers
  karasu bench peers --runs scout.csv --peers-run same-job --svg peers.svg
  karasu bench peers --label sql --peer-jobs 0,12 --clean --search-rounds 0`
}

const peersLegend = `
FIRST ANSWER  cost over that of the cheapest size, in percent, at most 200; a failure counts as 200
GAIN          the first row's excess minus this row's; ± is one standard error over the communities
PERTURBED     the same excess without a random quarter of the candidates
REGRESSION    the excess of one robust regression over the same records; PRICE LIST needs no records
`

const searchesLegend = `
Searches have a target that half of the sizes meet, and perturbed candidates.
SPENT   cost until the search stops, including failed runs, in runs on the best size
AUC     mean excess of the truly best size so far over the first ten runs, as a fraction
For what the search and production cost together, see karasu bench bill.
`

// Run measures and prints the tables.
func (c benchPeersCmd) Run(a *cmdutil.App) (err error) {
	if c.SearchRounds < 0 || c.Communities < 0 {
		return cmdutil.Usagef("--search-rounds and --communities must be 0 or more")
	}
	b, err := c.draw(a, c.PeerJobs)
	if err != nil {
		return err
	}
	b.SearchRounds = c.SearchRounds
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	rows, err := b.Run(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		err = cmdutil.WriteJSON(a.Stdout, map[string]any{"seed": c.Seed, "simulated": len(c.Runs) == 0, "rows": rows, "doubts": doubts})
	} else {
		err = a.Print(func(w *bytes.Buffer) {
			printPeers(w, rows)
			printDoubts(w, doubts)
		})
	}
	if err != nil || c.SVG == "" {
		return err
	}
	return chart.WritePeersSVG(c.SVG, peersCurves(rows))
}

// draw returns the benchmark of communities with some numbers of peers' jobs.
func (c communityFlags) draw(a *cmdutil.App, peerJobs []int) (b consortium.NetworkEffect, err error) {
	if err := c.validate(peerJobs); err != nil {
		return b, err
	}
	b = consortium.NetworkEffect{
		Population: consortium.Population(c.PeersRun), PeerJobs: peerJobs, JobsPerMember: c.JobsPerMember, Clean: c.Clean, Algorithm: c.Label,
		Communities: c.Communities, Rounds: c.Rounds, Seed: c.Seed, Progress: cmdutil.Progress(a, "communities"),
	}
	if len(c.Runs) == 0 {
		b.Table, err = consortium.SimulatedTable(simulatedJobs, c.Seed)
	} else {
		b.Table, err = newJobsTable(a, c.TableFlags, c.Catalog, "--runs", c.Runs)
	}
	return b, err
}

func (c communityFlags) validate(peerJobs []int) error {
	ascending := slices.IsSorted(peerJobs) && len(slices.Compact(slices.Clone(peerJobs))) == len(peerJobs)
	inRange := len(peerJobs) > 0 && slices.Min(peerJobs) >= 0 && slices.Max(peerJobs) <= maxPeerJobs
	switch {
	case !ascending || !inRange:
		return cmdutil.Usagef("--peer-jobs must ascend from 0 or more to at most %d: %v", maxPeerJobs, peerJobs)
	case c.Rounds < 1:
		return cmdutil.Usagef("--rounds must be 1 or more: %d", c.Rounds)
	case c.JobsPerMember < 1:
		return cmdutil.Usagef("--jobs-per-member must be 1 or more: %d", c.JobsPerMember)
	case c.Communities < 0:
		return cmdutil.Usagef("--communities must be 0 or more: %d", c.Communities)
	case len(c.Runs) == 0 && len(c.Given())+len(c.Catalog) > 0:
		return cmdutil.Usagef("table options and --catalog require --runs FILE")
	}
	return nil
}

func percent(g consortium.Gain) string { return fmt.Sprintf("%.0f ± %.0f", 100*g.Mean, 100*g.SE) }

func printPeers(w *bytes.Buffer, rows []consortium.PeersRow) {
	first := report.NewTable(">PEERS' JOBS", ">FIRST ANSWER", ">GAIN", ">PERTURBED", ">REGRESSION", ">PRICE LIST")
	searches := report.NewTable(">PEERS' JOBS", ">RUNS", ">SPENT", ">AUC")
	for _, r := range rows {
		first.Add(fmt.Sprint(r.PeerJobs), percent(r.FirstAnswer), percent(r.Gain), percent(r.Perturbed), percent(r.Regression), percent(r.PriceList))
		if s := r.Search; s != nil {
			searches.Add(fmt.Sprint(r.PeerJobs), fmt.Sprintf("%.1f", s.Runs.Mean),
				fmt.Sprintf("%.1f ± %.1f", s.Spent.Mean, s.Spent.SE), fmt.Sprintf("%.2f ± %.2f", s.AUC.Mean, s.AUC.SE))
		}
	}
	first.Print(w, "")
	w.WriteString(peersLegend)
	if rows[0].Search != nil {
		w.WriteString("\n")
		searches.Print(w, "")
		w.WriteString(searchesLegend)
	}
}

func peersCurves(rows []consortium.PeersRow) []chart.PeersCurve {
	curves := []chart.PeersCurve{{Name: "Karasu"}, {Name: "pooled regression"}, {Name: "price list"}}
	for _, r := range rows {
		for i, g := range []consortium.Gain{r.FirstAnswer, r.Regression, r.PriceList} {
			curves[i].Points = append(curves[i].Points, chart.PeersPoint{PeerJobs: r.PeerJobs, Excess: g.Mean, SE: g.SE})
		}
	}
	return curves
}
