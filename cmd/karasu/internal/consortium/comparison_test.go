package consortium

import (
	"context"
	"fmt"
	"math"
	"os"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// statedComparison returns what topics show says about a program.
func (d *daemon) statedComparison(ctx context.Context, program string) *karasuv1.ForecastComparison {
	request := &karasuv1.DescribeTopicRequest{Topic: program, CompareForecasts: true}
	described := must(client.Service(d.conn, karasuv1connect.NewCommonsServiceClient).DescribeTopic(ctx, connect.NewRequest(request)))
	for _, p := range described.Msg.GetPrograms() {
		return p.GetForecastComparison()
	}
	return nil
}

func TestTheStatedErrorsAreThoseOfTheBenchmark(t *testing.T) {
	file := must(os.Open(modeltest.Data(t, "third/owners.csv")))
	defer file.Close() //nolint:errcheck // it is only read
	ctx, b, compared := t.Context(), Owners{Table: must(ReadOwners(file, true))}, 0
	must(0, b.eachOwner(ctx, func(d *daemon, owner string) error {
		for _, s := range b.Table.studiesOf(owner) {
			c, isScored := b.newEfficiencyCase(s, joiningEfficiency)
			sizes := b.Table.sizes(s)
			if !isScored || len(sizes) < minStudySizes {
				continue
			}
			alone, joined := must(b.askAboutCurve(ctx, d, c, true))[ForecastAfterRepeats], must(b.askAboutCurve(ctx, d, c, false))[ForecastAfterRepeats]
			runs := b.Table.runs(s, sizes[0], 0.99, 1, 1.01)
			for _, nodes := range sizes[1:] {
				runs = append(runs, b.Table.runs(s, nodes, 1)...)
			}
			must(0, d.importRuns(ctx, runs))
			stated := d.statedComparison(ctx, s.program())
			if math.Abs(stated.GetLogErrorWithPeers()-joined.Loss) > 1e-6 || math.Abs(stated.GetLogErrorWithoutPeers()-alone.Loss) > 1e-6 {
				t.Errorf("%v: the node states %v, and the benchmark has %g with peers and %g without", s, stated, joined.Loss, alone.Loss)
			}
			must(d.api().DeleteRuns(ctx, connect.NewRequest(&karasuv1.DeleteRunsRequest{Job: b.Table.workload(s).Job})))
			compared++
		}
		return nil
	}))
	if compared < 20 {
		t.Errorf("only %d curves were compared", compared)
	}
}

func curveOf(job string, seconds func(nodes float64) float64) (runs []model.Run) {
	for _, nodes := range []int{2, 4, 8, 16, 32} {
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "gromacs", Job: job},
			Configuration: model.Configuration{MachineType: "c5.xlarge", ScaleOut: nodes}, Outcome: model.OK, RuntimeSeconds: seconds(float64(nodes)),
		})
	}
	return runs
}

func TestPeersOfAnotherProgramAreShownToDoWorse(t *testing.T) {
	ctx, table := t.Context(), must(SimulatedTable(1, 1))
	must(0, table.withNode(ctx, "newcomer", func(d *daemon) error {
		must(0, d.importRuns(ctx, curveOf("md", func(n float64) float64 { return 100 + 20000/n })))
		if c := d.statedComparison(ctx, "gromacs"); c != nil {
			t.Errorf("without a peer, the node states %v", c)
		}
		var peers []*member
		for i := range 4 {
			m := must(newMember(i))
			peers = append(peers, m)
			must(0, d.importRecords(ctx, must(m.publish(table, curveOf(fmt.Sprint("other", i), func(n float64) float64 { return 1000 + 3000/n })))))
		}
		if c := d.statedComparison(ctx, "gromacs"); c.GetWorseJobs() != 1 || c.GetLogErrorWithPeers() < c.GetLogErrorWithoutPeers()+0.1 {
			t.Errorf("with peers of another program, the node states %v", c)
		}
		for _, m := range peers {
			must(client.Service(d.conn, karasuv1connect.NewEvidenceServiceClient).Ignore(ctx, connect.NewRequest(&karasuv1.IgnoreRequest{Organisation: m.name})))
		}
		topics := must(d.api().ListTopics(ctx, connect.NewRequest(&karasuv1.ListTopicsRequest{CompareForecasts: true}))).Msg
		if c := d.statedComparison(ctx, "gromacs"); c != nil || fmt.Sprint(topics.GetProgramsWithoutPeers()) != "[mpi/gromacs]" {
			t.Errorf("with every peer ignored, the node states %v and %v", c, topics)
		}
		return nil
	}))
}
