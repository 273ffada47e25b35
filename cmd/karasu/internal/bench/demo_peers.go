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

// growCommunities measures first answers as simulated communities grow. limit bounds their number, unless it is 0.
func growCommunities(ctx context.Context, limit int) ([]consortium.PeersRow, error) {
	const jobsPerProgram = 60
	table, err := consortium.SimulatedTable(jobsPerProgram, demoSeed)
	if err != nil {
		return nil, err
	}
	return consortium.NetworkEffect{
		Table: table, Population: consortium.OtherJobs, PeerJobs: []int{0, 1, 10, 100}, JobsPerMember: 1,
		Rounds: 1, Communities: min(cmp.Or(limit, demoCommunities), demoCommunities), Seed: demoSeed,
	}.Run(ctx)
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
