package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

// demoCommunities is one for each simulated Spark program.
const demoCommunities = 6

// growCommunities measures first answers and searches as simulated communities grow. limit bounds their
// number, unless it is 0.
func growCommunities(ctx context.Context, limit int) (firstAnswers []consortium.PeersRow, searches []consortium.SizeRow, _ error) {
	const jobsPerProgram = 60
	table, err := consortium.SimulatedTable(jobsPerProgram, demoSeed)
	if err != nil {
		return nil, nil, err
	}
	communities := consortium.NetworkEffect{
		Table: table, Population: consortium.OtherJobs, PeerJobs: []int{0, 1, 10, 100}, JobsPerMember: 1,
		Rounds: 1, Communities: min(cmp.Or(limit, demoCommunities), demoCommunities), Seed: demoSeed,
	}
	if firstAnswers, err = communities.Run(ctx); err != nil {
		return nil, nil, err
	}
	communities.PeerJobs = []int{0, 3, 100}
	bills, err := consortium.Bills{NetworkEffect: communities, DefaultOnly: true}.Run(ctx)
	return firstAnswers, consortium.BySize(bills.Draws, nil), err
}

func printGrowth(w *bytes.Buffer, rows []consortium.PeersRow) {
	fmt.Fprint(w, "\nGrow: synthetic members join, each with a few runs of one job. Almost half have made a mistake (karasu bench peers).\n")
	fmt.Fprint(w, "These new jobs have no deadline.\n\n")
	columns, cells := []string{"MEMBERS"}, []string{"first answer"}
	for _, r := range rows {
		columns, cells = append(columns, fmt.Sprint(">", r.PeerJobs)), append(cells, fmt.Sprintf("%.2f", 1+r.FirstAnswer.Mean))
	}
	t := report.NewTable(columns...)
	t.Add(cells...)
	t.Print(w, "")
}

func printDemoBills(w *bytes.Buffer, rows []consortium.SizeRow) {
	fmt.Fprint(w, "\nPay: in each of those communities, the newcomer searches for a job's size, and then runs the job 100 times (karasu bench bill).\n")
	fmt.Fprint(w, "The extra cost is what all that costs beyond 100 runs on the best size, so lower is better. The members ran other inputs.\n\n")
	t := report.NewTable("DEADLINE", ">MEMBERS", ">TRIALS", ">EXTRA COST", "JOINING")
	for _, r := range rows {
		t.Add(targetCell(r.Target), fmt.Sprint(r.PeerJobs), fmt.Sprintf("%.1f", r.Trials.Mean), report.Percent(r.Bill100.Mean), describeJoining(r.FromAlone))
	}
	t.Print(w, "")
	fmt.Fprintln(w, "\nA change within its standard error counts as no clear gain.")
}

func describeJoining(change *consortium.BillChange) string {
	switch {
	case change == nil:
		return report.Unknown
	case change.Bill100.Mean < -change.Bill100.SE:
		return "lowers the cost"
	case change.Bill100.Mean > change.Bill100.SE:
		return "raises the cost"
	}
	return "no clear gain"
}
