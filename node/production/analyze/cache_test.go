package analyze

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// started returns the service of a daemon that has just started, so that it has kept no analysis, history or model.
func started(t *testing.T, db *private.DB, shared *commons.DB) *Service {
	t.Helper()
	machines := catalog.Builtin()
	a, err := advisor.New(advisor.Options{
		Organisation: "acme", Runs: db, Commons: shared, RuntimeModels: commons.NewRuntimeModels(shared), Catalog: machines,
		Self: func() commons.Writer { return commons.Writer{} }, Pseudonyms: share.NewPseudonymizer(make([]byte, 32)),
		Join: func(context.Context, model.Topic) {}, Now: time.Now,
		Lookup: func(infrastructure, name string) (model.Resources, bool, bool) {
			m, err := machines.Lookup(infrastructure, name)
			return m.Resources, true, err == nil
		},
	})
	must(t, err)
	t.Cleanup(a.Close)
	return New(db, machines, a)
}

// The first program has more jobs than count as related, so some of them reach the others only through its runtime model.
func TestAfterAnyChangeAListIsThatOfAFreshDaemon(t *testing.T) {
	const jobs, inFirstProgram, changes = 24, 21, 8
	for seed := range uint64(2) {
		random, db, day := rand.New(rand.NewPCG(seed, 1)), openStore(t), 0
		shared, err := commons.OpenDB(t.TempDir(), commons.Options{})
		must(t, err)
		t.Cleanup(func() { must(t, shared.Close()) })
		runOf := func(job, nodes int) model.Run {
			day++
			gigabytes := float64(20 + 3*job)
			return model.Run{
				Workload: model.Workload{
					Infrastructure: "aws-ec2", Framework: "spark", Algorithm: []string{"kmeans", "pagerank"}[job/inFirstProgram],
					Job: fmt.Sprintf("job-%02d", job), InputBytes: gigabytes * 1e9,
				},
				Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}, Outcome: model.OK,
				Start: firstDay.Add(time.Duration(day) * time.Hour), RuntimeSeconds: (200 + 100*gigabytes/float64(nodes)) * math.Exp(random.NormFloat64()/10),
			}
		}
		for job := range jobs {
			store(t, db, []model.Run{runOf(job, 4), runOf(job, 8), runOf(job, 16)})
		}
		used, request := started(t, db, shared), &karasuv1.AnalyzeFleetRequest{Sort: "job"}
		fleet(t, used, request)
		for change := range changes {
			job := random.IntN(jobs)
			if random.IntN(3) > 0 {
				store(t, db, []model.Run{runOf(job, 4<<random.IntN(3))})
			} else if runs, _ := db.Runs(t.Context(), private.Filter{Job: fmt.Sprintf("job-%02d", job)}); len(runs) > 0 {
				_, _, err := db.DeleteRuns(t.Context(), []string{runs[random.IntN(len(runs))].ID()})
				must(t, err)
			}
			if diff := cmp.Diff(fleet(t, started(t, db, shared), request), fleet(t, used, request), protocmp.Transform()); diff != "" {
				t.Fatalf("seed %d, change %d of job %d (-fresh +used):\n%.2000s", seed, change, job, diff)
			}
		}
	}
}
