package node_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// After any sequence of imports, reports, overwrites, deletions and retractions, the
// restored home equals the original.
func TestRestoredHomeEqualsOriginal(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			original, restored := oneFolder(t.TempDir()), oneFolder(filepath.Join(t.TempDir(), "home"))
			if err := original.Init("acme", config.InitOptions{}); err != nil {
				t.Fatal(err)
			}
			app := startAt(t, original)
			useAtRandom(t, app, rand.New(rand.NewPCG(seed, 1)))
			file, _ := takeBackup(t, app)
			mustStop(t, app)
			if _, _, err := config.TryRestore(t.Context(), bytes.NewBuffer(file)); err != nil {
				t.Fatal(err)
			}
			if _, err := restored.Restore(t.Context(), bytes.NewReader(file)); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(homeContents(t, original), homeContents(t, restored), protocmp.Transform()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func useAtRandom(t *testing.T, app *node.App, rng *rand.Rand) {
	t.Helper()
	ctx := t.Context()
	_, err := app.Advisor().StartSearch(ctx, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{Workload: wire.FromRun(pagerankRuns()[0]).GetWorkload(), Method: "random"}})
	retracted := false
	for step := 0; step < 25 && err == nil; step++ {
		runs := pagerankRuns()
		job := fmt.Sprint("job", rng.IntN(2))
		for i := range runs {
			runs[i].Workload.Job = job
			runs[i].RuntimeSeconds *= 1 + rng.Float64()
		}
		switch rng.IntN(5) {
		case 0:
			_, _, err = app.Runs().Delete(ctx, nil, job)
		case 1:
			_, err = app.Advisor().Report(ctx, &karasuv1.ReportRunRequest{
				Job: "weekly", Configuration: &karasuv1.Configuration{MachineType: "m4.xlarge", ScaleOut: 4},
				RuntimeSeconds: runs[0].RuntimeSeconds, Outcome: karasuv1.Outcome_OUTCOME_OK, Repeat: true,
			})
		case 2:
			_, err = app.Publication().Retract(ctx, &karasuv1.RetractShareRequest{Topic: "aws-ec2/spark/*", Undo: retracted})
			retracted = !retracted
		default:
			if _, _, err = app.Importer().ImportRuns(ctx, runs); err == nil { // then overwrite one
				runs[0].Metrics.CPU = &model.Percentiles{P50: rng.Float64(), P90: 1}
				_, _, err = app.Importer().ImportRuns(ctx, runs[:1])
			}
		}
	}
	if err == nil { // a retraction refreshes the commons, so nothing changes after the backup
		_, err = app.Publication().Retract(ctx, &karasuv1.RetractShareRequest{Topic: "gcp/*/*"})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func homeContents(t *testing.T, home config.Home) (contents []any) {
	t.Helper()
	add := func(v any, err error) {
		if err != nil {
			t.Fatal(err)
		}
		contents = append(contents, v)
	}
	p, err := private.Open(home.PrivateDir(), private.Options{})
	add("private", err)
	add(p.Runs(t.Context(), private.Filter{}))
	add(p.CountRuns(t.Context()))
	add(p.ListSearches(t.Context()))
	add(p.Retracted(t.Context()))
	add(p.Secret(t.Context()))
	add("closed", p.Close())
	c, err := commons.OpenDB(home.CommonsDir(), commons.Options{})
	add("commons", err)
	add(c.Held(shared), c.Close())
	return contents
}
