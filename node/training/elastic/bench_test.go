package elastic_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// fleetSize is how many jobs benchmarks decide for.
const fleetSize = 1000

// fleet is a service with many jobs in a store on disk, which have run at five sizes and for
// which 20 decisions each are kept.
type fleet struct {
	*service.Service
	c      *clock
	minute int
}

func newFleet(b *testing.B, n int) *fleet {
	b.Helper()
	db, err := private.Open(b.TempDir(), private.Options{})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = db.Close() })
	c := &clock{begin}
	s, err := service.New(b.Context(), service.Options{Store: db, Now: c.Now, Cluster: cluster(4 * n)})
	if err != nil {
		b.Fatal(err)
	}
	f := &fleet{Service: s, c: c}
	for i := range n {
		j := worker(fleetID(i))
		j.Bounds.MaxPodMemory = 1 << 49
		if _, err := s.Start(b.Context(), j); err != nil {
			b.Fatal(err)
		}
	}
	for range 20 {
		f.minute++
		f.c.minutes(float64(f.minute))
		f.take(b, n, f.minute%4 == 0)
		if _, err := s.Allocate(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	return f
}

// take sends a report of every job, and that a pod of each ran out of memory.
func (f *fleet) take(b *testing.B, n int, oom bool) {
	b.Helper()
	var news service.News
	for i := range n {
		news.Reports = append(news.Reports, f.report(i))
		if oom {
			state, err := f.Job(fleetID(i))
			if err != nil {
				b.Fatal(err)
			}
			news.Events = append(news.Events, elastic.Event{
				Job: fleetID(i), Time: f.c.now, Kind: elastic.OutOfMemory, Role: elastic.Worker, Pod: "w-0", Memory: state.Plan.Workers.Pod.Memory,
			})
		}
	}
	if _, err := f.Take(b.Context(), news); err != nil {
		b.Fatal(err)
	}
}

func fleetID(i int) string { return fmt.Sprintf("job-%05d", i) }

func (f *fleet) report(i int) elastic.Report {
	workers := []int{1, 2, 4, 8, 6}[f.minute/4%5]
	knee := .5 + float64(i%40)/4
	r := elastic.Report{
		Job: fleetID(i), Time: f.c.now, Step: int64(100 * f.minute), Samples: 1e5 * float64(f.minute), Workers: workers, Servers: 1,
		StepsPerSecond: float64(workers) / math.Hypot(1, float64(workers)/knee),
	}
	for w := range workers {
		r.Pods = append(r.Pods, elastic.PodUsage{Name: fmt.Sprint("w-", w), Role: elastic.Worker, Memory: 4 * gib, MemoryLimit: 8 * gib, StepSeconds: 1})
	}
	return r
}

// BenchmarkReport takes one report and stores it, synced.
func BenchmarkReport(b *testing.B) {
	f := newFleet(b, fleetSize)
	i := 0
	var took []time.Duration
	for b.Loop() {
		if i%fleetSize == 0 {
			f.minute++
			f.c.minutes(float64(f.minute))
		}
		began := time.Now()
		if _, err := f.Report(b.Context(), f.report(i%fleetSize)); err != nil {
			b.Fatal(err)
		}
		took = append(took, time.Since(began))
		i++
	}
	slices.Sort(took)
	b.ReportMetric(1000*took[len(took)/2].Seconds(), "p50-ms")
}

// BenchmarkDecide decides for one job of a thousand, and stores what changed.
func BenchmarkDecide(b *testing.B) {
	f := newFleet(b, fleetSize)
	i := 0
	for b.Loop() {
		f.c.now = f.c.now.Add(time.Second)
		if _, err := f.Decide(b.Context(), fleetID(i%fleetSize)); err != nil {
			b.Fatal(err)
		}
		i++
	}
}

// BenchmarkAllocate decides for a thousand jobs that have reported, and stores what changed:
// at most rounds nothing.
func BenchmarkAllocate(b *testing.B) { benchmarkAllocate(b, false) }

// BenchmarkAllocateAllChange is the worst case: every job needs a repair.
func BenchmarkAllocateAllChange(b *testing.B) { benchmarkAllocate(b, true) }

func benchmarkAllocate(b *testing.B, change bool) {
	f := newFleet(b, fleetSize)
	changes := 0
	for b.Loop() {
		b.StopTimer()
		f.minute++
		f.c.minutes(float64(f.minute))
		f.take(b, fleetSize, change)
		b.StartTimer()
		decisions, err := f.Allocate(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		for _, d := range decisions {
			if d.Changes() {
				changes++
			}
		}
	}
	if change && changes < fleetSize*b.N {
		b.Fatalf("%d changes of %d jobs in %d rounds", changes, fleetSize, b.N)
	}
	b.ReportMetric(float64(changes)/float64(b.N), "changes/op")
}
