package importer

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// logKind is what a log, as it was read, states of its input.
type logKind int

const (
	onlyReadBytes logKind = iota // Spark 2, or an earlier release
	bothSizes
	onlyFileSize     // vectored reads
	unmarkedFileSize // vectored reads, as 0.5.0 stored them
	onlyFooters      // vectored reads, as 0.4.0 stored them
)

// scan returns a day's execution of a job that reads a share of its files.
func scan(day int, kind logKind, fileBytes, share float64) model.Execution {
	e := modeltest.Executions(1, "orders", uint64(day))[0]
	e.Start, e.End = e.Start.AddDate(0, 0, day), e.End.AddDate(0, 0, day)
	e.Version, e.InputBytes, e.Cluster.ExecutorMemoryBytes = "3.5.1", fileBytes, 16<<30
	e.Graph.Stages[0].InputRecords = fileBytes / 200
	switch kind {
	case onlyReadBytes:
		e.InputBytes = share * fileBytes
	case bothSizes:
		e.InputMeasure, e.ReadBytes = model.InputFiles, share*fileBytes
	case onlyFileSize:
		e.InputMeasure, e.Version = model.InputFiles, "4.1.0"
	case unmarkedFileSize:
		e.Version = "4.1.0"
	case onlyFooters:
		e.Version, e.InputBytes = "4.1.0", 50e3
	}
	return e
}

type scanningJob struct {
	t  *testing.T
	db *private.DB
	im *Importer
}

func newScanningJob(t *testing.T) *scanningJob {
	t.Helper()
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	j := &scanningJob{t: t, db: db}
	t.Cleanup(func() { j.must(db.Close()) })
	j.restart()
	return j
}

func (j *scanningJob) must(err error) {
	j.t.Helper()
	if err != nil {
		j.t.Fatal(err)
	}
}

func (j *scanningJob) restart() {
	cfg := config.Config{Workloads: []naming.Rule{{Name: "orders", Job: "orders", Algorithm: "sql"}}}
	var err error
	j.im, err = New(config.Home{}, cfg, catalog.Builtin(), j.db, slog.New(slog.DiscardHandler))
	j.must(err)
	_, err = j.im.rename(j.t.Context(), true)
	j.must(err)
}

func (j *scanningJob) imports(e model.Execution) {
	j.t.Helper()
	done, err := j.im.ImportExecutions(j.t.Context(), []model.Execution{e}, naming.Hints{Infrastructure: "aws-emr", MachineType: "m5.xlarge"})
	j.must(err)
	if done[0].GetRunId() == "" || done[0].GetCorrection() != nil {
		j.t.Fatalf("unexpected result: %v", done[0])
	}
}

func (j *scanningJob) wantInputs(when string, want []float64) {
	j.t.Helper()
	runs, err := j.db.Runs(j.t.Context(), private.Filter{Job: "orders"})
	j.must(err)
	if len(runs) != len(want) {
		j.t.Fatalf("%s: %d runs, want %d", when, len(runs), len(want))
	}
	for i, r := range runs {
		if math.Abs(r.Workload.InputBytes/want[i]-1) > 1e-9 {
			j.t.Fatalf("%s: the run of %s has an input of %g, want %g", when, r.Start.Format(time.DateOnly), r.Workload.InputBytes, want[i])
		}
	}
}

func TestAnUpgradeIsNotGrowth(t *testing.T) {
	for seed := range uint64(12) {
		random, j := rand.New(rand.NewPCG(seed, 58)), newScanningJob(t)
		share := 0.01 + 0.8*random.Float64()
		var logs []model.Execution
		var sizes []float64
		for _, kind := range []logKind{onlyReadBytes, onlyFooters, unmarkedFileSize, bothSizes + logKind(seed%2)} {
			for range 1 + random.IntN(4) {
				size := 1e9 * math.Exp(3*random.Float64())
				logs, sizes = append(logs, scan(len(logs), kind, size, share)), append(sizes, size)
			}
		}
		for _, i := range random.Perm(len(logs)) {
			if random.IntN(4) == 0 {
				j.restart()
			}
			j.imports(logs[i])
		}
		j.wantInputs(fmt.Sprint("seed ", seed), sizes)
		j.restart()
		j.imports(logs[0])
		j.wantInputs(fmt.Sprint("seed ", seed, ", after a second import"), sizes)
		held, err := j.db.Unapproved(t.Context())
		if err != nil || len(held) > 0 {
			t.Fatalf("seed %d: %v await approval; %v", seed, held, err)
		}
	}
}

func TestSizesAreConvertedOnce(t *testing.T) {
	j := newScanningJob(t)
	j.imports(scan(0, onlyReadBytes, 1e9, 1))
	j.wantInputs("before any run states its files", []float64{1e9})
	j.imports(scan(1, bothSizes, 2e9, 0.97))
	j.wantInputs("for a job that reads whole files", []float64{1e9, 2e9})
	j.restart()
	j.imports(scan(2, bothSizes, 3e9, 0.1))
	j.imports(scan(3, bothSizes, 4e9, 0.1))
	j.wantInputs("after the job began to skip columns", []float64{1e9, 2e9, 3e9, 4e9})
}
