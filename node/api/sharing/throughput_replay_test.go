package sharing

import (
	"context"
	"crypto/rand"
	"fmt"
	"math"
	mathrand "math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/model/throughput/replay"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/commons"
)

// measuredJobs lists jobs to share.
type measuredJobs []share.TrainedJob

func (m measuredJobs) Trained(context.Context) ([]share.TrainedJob, error) { return m, nil }

// jobOn is a training job on a measured curve.
func jobOn(c replay.Curve) elastic.Job {
	cores := float64(c.Cores)
	return elastic.Job{
		ID: "a", Topic: model.Topic{Infrastructure: "aws", Framework: "tensorflow", Algorithm: c.Network}, MachineType: c.MachineType, Mode: c.Mode, Batch: c.Batch,
		Bounds:  elastic.Bounds{MaxServers: 1, MaxWorkers: 14 * elastic.UnitCores / c.Cores, WorkerMultiple: elastic.UnitCores / c.Cores},
		Current: elastic.Plan{Workers: elastic.Group{Pod: elastic.Resources{CPU: cores}}, Servers: elastic.Group{Replicas: 1, Pod: elastic.Resources{CPU: cores}}},
	}
}

// leftBehind is what such a job would have left behind.
func leftBehind(c replay.Curve) elastic.Summary {
	var points []throughput.Point
	for _, p := range c.Points {
		points = append(points, throughput.Measured(float64(p.Workers*c.Cores)/elastic.UnitCores, math.Log(p.Pushes()), 30))
	}
	b := throughput.Posterior(throughput.Law{}, throughput.Uniform(), points)
	knee, kneeSD, _ := b.LogKnee()
	limit, limitSD, _ := b.LogCap()
	return elastic.Summary{
		Topic: jobOn(c).Topic, MachineType: c.MachineType, Mode: c.Mode, Batch: c.Batch, WorkerCores: float64(c.Cores),
		Knee: math.Exp(knee), KneeSD: kneeSD, Cap: math.Exp(limit), CapSD: limitSD, WorkerMemory: 2 << 30, Workers: 4, Servers: 1, Reports: 120,
	}
}

// recordsOf are the records of an organisation that ran three jobs like each, none quite as
// the others.
func recordsOf(t *testing.T, db *commons.DB, jobs []elastic.Summary, seed uint64) []commons.SharedThroughput {
	t.Helper()
	noise := mathrand.New(mathrand.NewPCG(seed, 1))
	var trained measuredJobs
	for _, s := range jobs {
		for range 3 {
			trained = append(trained, share.TrainedJob{Topic: s.Topic, TrainingSummary: commons.TrainingSummary{
				Mode: s.Mode, MachineType: s.MachineType, Batch: s.Batch, WorkerCores: s.WorkerCores, Knee: s.Knee * math.Exp(.1*noise.NormFloat64()), KneeSD: s.KneeSD,
				Cap: s.Cap * math.Exp(.05*noise.NormFloat64()), CapSD: s.CapSD, WorkerMemory: s.WorkerMemory, Workers: s.Workers, Servers: s.Servers, Reports: s.Reports,
			}})
		}
	}
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := commons.NewSigner(key, nil)
	if err != nil {
		t.Fatal(err)
	}
	p := &share.Publisher{
		Signer: signer, Organisation: fmt.Sprint("org-", seed), Policy: share.DefaultPolicy(), Pseudonyms: share.NewPseudonymizer(make([]byte, 32)),
		Lookup: MachineLookup(catalog.Builtin()), Training: trained, Commons: db, Now: time.Now,
	}
	preview, err := sharetest.Preview(t.Context(), p, nil, share.Trial{Throughput: true})
	if err != nil {
		t.Fatal(err)
	}
	var out []commons.SharedThroughput
	for _, r := range preview.Records {
		told, err := commons.DecodeThroughput(r.Record)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, commons.SharedThroughput{ID: r.Record.ID, Topic: r.Record.Topic, Author: r.Record.Author, Throughput: told})
	}
	return out
}

// started is a job with its first plan.
func started(t *testing.T, j elastic.Job, k elastic.Knowledge) elastic.JobState {
	t.Helper()
	c, err := elastic.New(elastic.DefaultPolicy())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Start(time.Now(), j, k, elastic.Cluster{}); err != nil {
		t.Fatal(err)
	}
	s, err := c.Job(j.ID)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestWhatRecordsKeepOfKnowledge plays the start of every measured training job from what
// three organisations know of the others, none of the same network on the same machine
// type: once as it is, once as it arrives in records. These are the jobs of the
// simulation's arm karasu-peers (docs/benchmarks/training.md), whose gains rest on the beliefs that are
// compared here.
func TestWhatRecordsKeepOfKnowledge(t *testing.T) {
	curves, err := replay.ReadCurves(filepath.Dir(modeltest.Data(t, "tensorflow")))
	if err != nil {
		t.Fatal(err)
	}
	db, err := commons.OpenDB(t.TempDir(), commons.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	same, sizes, apart, machines := 0, 0, 0., catalog.Builtin().Lookup
	for _, c := range curves {
		var raw elastic.Knowledge
		for _, o := range curves {
			if o.Network != c.Network || o.MachineType != c.MachineType {
				raw.Jobs = append(raw.Jobs, leftBehind(o))
			}
		}
		var records []commons.SharedThroughput
		for seed := range uint64(3) {
			records = append(records, recordsOf(t, db, raw.Jobs, seed)...)
		}
		// The nearest topic first, as the commons lists them.
		slices.SortStableFunc(records, func(a, b commons.SharedThroughput) int {
			return near(c.Network, a) - near(c.Network, b)
		})
		j := jobOn(c)
		want, got := started(t, j, raw), started(t, j, peersKnowledge(j, records, machines))
		if want.History != got.History || (want.Cap == nil) != (got.Cap == nil) {
			t.Fatalf("%s on %s: %s with cap %+v, raw %s with cap %+v", c.Job(), c.MachineType, got.History, got.Cap, want.History, want.Cap)
		}
		if want.Cap != nil && (math.Abs(got.Cap.Log-want.Cap.Log) > .2 || math.Abs(got.Cap.SD-want.Cap.SD) > .1) {
			t.Errorf("%s on %s: cap of e^%.2f±%.2f, raw e^%.2f±%.2f", c.Job(), c.MachineType, got.Cap.Log, got.Cap.SD, want.Cap.Log, want.Cap.SD)
		}
		var distance float64
		for i := range want.Prior {
			distance += math.Abs(want.Prior[i]-got.Prior[i]) / 2
		}
		apart += distance / float64(len(curves))
		if distance > .25 {
			t.Errorf("%s on %s: the prior moved by %.2f", c.Job(), c.MachineType, distance)
		}
		if sizes++; want.Plan.Workers.Replicas == got.Plan.Workers.Replicas {
			same++
		}
	}
	t.Logf("%d of %d jobs start with the same size; priors differ by %.3f on average", same, sizes, apart)
	if same < sizes*9/10 || apart > .1 {
		t.Errorf("%d of %d jobs start with the same size; priors differ by %.2f on average", same, sizes, apart)
	}
}

// near is 0 for records of the network.
func near(network string, r commons.SharedThroughput) int {
	if r.Topic.Algorithm == network {
		return 0
	}
	return 1
}

// BenchmarkKnowledge plans a job from as much as peers may say of it.
func BenchmarkKnowledge(b *testing.B) {
	one := commons.TrainingSummary{Mode: throughput.Async, WorkerCores: 8, Knee: 2, KneeSD: .2, Cap: 20, CapSD: .1, WorkerMemory: 1 << 30, Workers: 4, Servers: 1, Jobs: 4, Reports: 256}
	var records []commons.SharedThroughput
	for author := range commons.MaxThroughputAuthors {
		for topic := range commons.MaxThroughputEach {
			t := &commons.Throughput{Family: commons.ThroughputFamily}
			for i := range commons.MaxTrainingSummaries {
				one.MachineType, one.Batch = fmt.Sprintf("m%d.large", i%30), 1+i
				t.Jobs = append(t.Jobs, one)
			}
			for i := range commons.MaxMachineFactors {
				t.Factors = append(t.Factors, throughput.Factor{Mode: throughput.Async, MachineType: fmt.Sprintf("m%d.large", i), Log: math.Sin(float64(i)), SD: .1})
			}
			records = append(records, commons.SharedThroughput{
				Topic: model.Topic{Infrastructure: "aws", Framework: "tensorflow", Algorithm: fmt.Sprint("cnn", topic)}, Author: peer.ID(fmt.Sprint(author)), Throughput: t,
			})
		}
	}
	c, err := elastic.New(elastic.DefaultPolicy())
	if err != nil {
		b.Fatal(err)
	}
	machines := catalog.Builtin().Lookup
	j := elastic.Job{ID: "a", Topic: records[0].Topic, MachineType: "m3.large", Mode: throughput.Async, Batch: 16}
	for b.Loop() {
		if _, err := c.Start(time.Now(), j, peersKnowledge(j, records, machines), elastic.Cluster{}); err != nil {
			b.Fatal(err)
		}
		if _, err := c.Finish(j.ID); err != nil {
			b.Fatal(err)
		}
	}
}
