package bench

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/search"
)

type benchBillCmd struct {
	communityFlags
	PeerJobs      []int    `help:"Numbers of peers' jobs, in ascending order. The policies' results are means over them." default:"0,3,10,100"`
	Methods       []string `help:"The papers' search methods to compare with; none for no such method." default:"cherrypick,karasu" placeholder:"NAMES"`
	DefaultOnly   bool     `help:"Measure only the default search, which is several times faster."`
	MembersSearch bool     `help:"Let the members publish the trials of searches instead of random walks."`
	Parts         bool     `help:"Also split the default search's total cost into its causes."`
	Against       string   `help:"Compare each search with the same one in an earlier result of --json, made with the same table and seed." placeholder:"FILE" type:"path"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchBillCmd) Help() string {
	return `A new node on loopback receives the records of synthetic members, as in bench peers. It then sizes a job that it
has never run, with and without a target. The job runs in production on the size that the node names.
Two further policies stop losing trials as search run does, and then tune the job as karasu run does.
The baselines are no search, the best of three trials, CherryPick and the method of Karasu's paper.

Examples:
  karasu bench bill
  karasu bench bill --runs scout.csv --peers-run same-job --methods none
  karasu bench bill --runs scout.csv --default-only --parts --against before.json`
}

const billLegend = `
SPENT   cost of the trials, in runs on the best size
LATE    share of the production runs that fail or miss the target, in percent
TOTAL N cost of the trials and N production runs, in percent above N runs on the best size; a late run is
        charged one more run, and ± is one standard error over the communities
ALONE   TOTAL 100 without peers' jobs, and JOINED with them; WORST is that of the most expensive job
`

// Run measures and prints the table.
func (c benchBillCmd) Run(a *cmdutil.App) error {
	methods := slices.DeleteFunc(slices.Clone(c.Methods), func(name string) bool { return name == "none" })
	for _, name := range methods {
		if !slices.Contains(search.Names(), name) {
			return cmdutil.Usagef("--methods: %q, want none or some of %s", name, strings.Join(search.Names(), ", "))
		}
	}
	communities, err := c.draw(a, c.PeerJobs)
	if err != nil {
		return err
	}
	earlier, err := c.earlierDraws()
	if err != nil {
		return err
	}
	bills := consortium.Bills{
		NetworkEffect: communities, Methods: methods, DefaultOnly: c.DefaultOnly,
		MembersSearch: c.MembersSearch, MembersProgress: cmdutil.Progress(a, "members' jobs"),
	}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	result, err := bills.Run(ctx)
	if err != nil {
		return err
	}
	sizes := consortium.BySize(result.Draws, earlier)
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, billReport{Rows: result.Rows, Seed: c.Seed, Simulated: len(c.Runs) == 0, Sizes: sizes, Draws: result.Draws, Doubts: doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		printBills(w, result.Rows)
		printSizes(w, sizes)
		if c.Against != "" {
			printChanges(w, sizes)
		}
		if c.Parts {
			printParts(w, sizes)
		}
		printDoubts(w, doubts)
	})
}

// billReport is the output of --json, and the input of --against.
type billReport struct {
	Rows      []consortium.BillRow   `json:"rows"`
	Seed      uint64                 `json:"seed"`
	Simulated bool                   `json:"simulated"`
	Sizes     []consortium.SizeRow   `json:"sizes"`
	Draws     []consortium.BillDraw  `json:"draws"`
	Doubts    *consortium.DoubtCount `json:"doubts"`
}

// earlierDraws returns the searches of --against, or nil without that flag.
func (c benchBillCmd) earlierDraws() ([]consortium.BillDraw, error) {
	if c.Against == "" {
		return nil, nil
	}
	content, err := os.ReadFile(c.Against)
	if err != nil {
		return nil, fmt.Errorf("--against: %w", err)
	}
	var earlier billReport
	if err := json.Unmarshal(content, &earlier); err != nil {
		return nil, cmdutil.Usagef("--against: %s is not the output of karasu bench bill --json: %v", c.Against, err)
	}
	if len(earlier.Draws) == 0 {
		return nil, cmdutil.Usagef("--against: %s lists no searches; make it with karasu bench bill --json", c.Against)
	}
	if earlier.Seed != c.Seed {
		return nil, cmdutil.Usagef("--against: %s has other draws; pass --seed %d", c.Against, earlier.Seed)
	}
	return earlier.Draws, nil
}

func printBills(w *bytes.Buffer, rows []consortium.BillRow) {
	t := report.NewTable("TARGET", "POLICY", ">TRIALS", ">SPENT", ">LATE", ">TOTAL 10", ">TOTAL 100", ">TOTAL 1000", ">ALONE", ">WORST", ">JOINED", ">WORST")
	for _, r := range rows {
		alone, worstAlone := billShare(r.Alone)
		joined, worstJoined := billShare(r.Joined)
		t.Add(targetCell(r.Target), r.Policy, fmt.Sprintf("%.1f", r.Trials.Mean), fmt.Sprintf("%.1f", r.Spent.Mean), percent(r.Late), percent(r.Bill10), percent(r.Bill100), percent(r.Bill1000),
			alone, worstAlone, joined, worstJoined)
	}
	t.Print(w, "")
	w.WriteString(billLegend)
}

func billShare(s *consortium.BillShare) (mean, worst string) {
	if s == nil {
		return report.Unknown, report.Unknown
	}
	return percent(s.Bill100), fmt.Sprintf("%.0f", 100*s.Worst)
}
