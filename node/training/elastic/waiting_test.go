package elastic_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/optimizer/elastic"

	service "github.com/karasu-project/karasu/node/training/elastic"
)

// cluster of so many workers of 8 cores.
func cluster(workers int) elastic.Cluster { return elastic.Cluster{CPU: float64(8 * workers)} }

// worker is a job whose workers alone take cores, and which lasts for weeks.
func worker(id string) elastic.Job {
	j := training(id)
	j.TotalSamples, j.Current.Servers.Pod = 1e10, elastic.Resources{}
	return j
}

// shared is a service whose jobs share a cluster, with an organisation that knows jobs as
// large as the cluster.
type shared struct {
	*service.Service
	t       *testing.T
	c       *clock
	minute  int
	resizes int
}

func newShared(t *testing.T, workers int) *shared {
	t.Helper()
	c := &clock{begin}
	j := worker("")
	known := elastic.Summary{Topic: j.Topic, MachineType: j.MachineType, Mode: j.Mode, Batch: j.Batch, WorkerCores: 8, Knee: 8, KneeSD: .1, Workers: 4, Servers: 1, Reports: 60}
	return &shared{t: t, c: c, Service: newService(t, service.Options{
		Store: nowhere{}, Now: c.Now, Cluster: cluster(workers), Peers: peers{k: elastic.Knowledge{Jobs: []elastic.Summary{known}}},
	})}
}

func (s *shared) waits() []string {
	s.t.Helper()
	ids, err := s.Waiting()
	if err != nil {
		s.t.Fatal(err)
	}
	return ids
}

func (s *shared) workers(id string) int {
	s.t.Helper()
	state, err := s.Job(id)
	if err != nil {
		s.t.Fatal(err)
	}
	return state.Plan.Workers.Replicas
}

// play lets jobs run on what the cluster has room for, the first ones first, and decides
// jointly every two minutes.
func (s *shared) play(minutes, room int, ids ...string) {
	s.t.Helper()
	for range minutes {
		s.minute++
		s.c.minutes(float64(s.minute))
		left := room
		for _, id := range ids {
			n := s.workers(id)
			if n > left {
				continue // a gang: all of it or nothing
			}
			left -= n
			_, err := s.Report(s.t.Context(), elastic.Report{
				Job: id, Time: s.c.now, Step: int64(1000 * s.minute), StepsPerSecond: 10 * float64(n) / math.Hypot(1, float64(n)/8), Workers: n, Servers: 1,
			})
			if err != nil {
				s.t.Fatal(err)
			}
		}
		if s.minute%2 == 0 {
			decisions, err := s.Allocate(s.t.Context())
			if err != nil {
				s.t.Fatal(err)
			}
			for _, d := range decisions {
				if d.Plan.Workers.Replicas != d.Before.Workers.Replicas {
					s.resizes++
				}
			}
		}
	}
}

// TestAFullClusterMakesRoom: a job that starts on a full cluster is planned the least, waits,
// runs once another has shrunk, and gets its share.
func TestAFullClusterMakesRoom(t *testing.T) {
	const room = 10
	s := newShared(t, room)
	start(t, s.Service, worker("a"))
	s.play(120, room, "a")
	wide := s.workers("a")
	if wide != room {
		t.Fatalf("%d workers alone on a cluster of %d", wide, room)
	}
	if d := start(t, s.Service, worker("b")); d.Plan.Workers.Replicas != 1 {
		t.Fatalf("%+v on a full cluster", d)
	}
	if got := s.waits(); !slices.Equal(got, []string{"b"}) {
		t.Fatalf("%v wait", got)
	}
	s.play(60, room, "a", "b")
	a, b := s.workers("a"), s.workers("b")
	if a+b > room || b < 3 || a < 3 {
		t.Errorf("%d and %d workers of %d, an hour later", a, b, room)
	}
	if got := s.waits(); len(got) > 0 {
		t.Errorf("%v wait, with %d and %d workers", got, a, b)
	}
	if _, err := s.Finish(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	s.play(600, room, "a")
	if again := s.workers("a"); again < wide-1 {
		t.Errorf("%d workers alone again, %d before", again, wide)
	}
}

// TestNobodyMakesRoomWithoutNeed: an unlimited cluster is never full, and a plan is then
// never less for others.
func TestNobodyMakesRoomWithoutNeed(t *testing.T) {
	s := newShared(t, 0)
	start(t, s.Service, worker("a"))
	s.play(60, 100, "a")
	wide := s.workers("a")
	for i := range 20 {
		start(t, s.Service, worker(fmt.Sprint("b-", i)))
	}
	s.play(60, 1000, "a")
	if got := s.waits(); len(got) > 0 || s.workers("a") < wide {
		t.Errorf("%v wait; %d workers, %d before", got, s.workers("a"), wide)
	}
}

// TestJobsThatComeAndGoDoNotMakeOthersOscillate: for days a job comes every two hours,
// finds the cluster full, runs, and ends.
func TestJobsThatComeAndGoDoNotMakeOthersOscillate(t *testing.T) {
	const room, days = 10, 4
	s := newShared(t, room)
	start(t, s.Service, worker("a"))
	var daily []int
	for range days {
		before := s.resizes
		for hour := range 12 {
			id := fmt.Sprintf("b-%d-%d", s.minute, hour)
			s.play(60, room, "a")
			start(t, s.Service, worker(id))
			s.play(60, room, "a", id)
			if state, err := s.Job(id); err != nil || state.Reports < 30 {
				t.Fatalf("%s ran for %d minutes of 60 (%v)", id, state.Reports, err)
			}
			if _, err := s.Finish(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		daily = append(daily, s.resizes-before)
	}
	state, err := s.Job("a")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("resizes a day: %v, of which the lasting job had %d", daily, state.Changes)
	if state.Changes < 4 {
		t.Errorf("%d resizes of the lasting job: nothing is tested", state.Changes)
	}
	if state.Changes > 50 || daily[days-1] > daily[0] {
		t.Errorf("%d resizes of the lasting job, %v of all a day", state.Changes, daily)
	}
}

// TestPendingPodsAreJobsThatWait: events say so where nobody configured how large the cluster is.
func TestPendingPodsAreJobsThatWait(t *testing.T) {
	s := newShared(t, 0)
	start(t, s.Service, worker("a"))
	s.play(30, 100, "a")
	if _, err := s.Notice(t.Context(), elastic.Event{Job: "a", Time: s.c.now, Kind: elastic.Pending, Pods: 2}); err != nil {
		t.Fatal(err)
	}
	if got := s.waits(); !slices.Equal(got, []string{"a"}) {
		t.Fatalf("%v wait", got)
	}
	before := s.workers("a")
	s.minute += 5 // without a report
	s.c.minutes(float64(s.minute))
	_, err := s.Report(t.Context(), elastic.Report{Job: "a", Time: s.c.now, Step: 1e6, StepsPerSecond: 10, Workers: before - 2, Servers: 1})
	if err != nil {
		t.Fatal(err)
	}
	d, err := s.Decide(t.Context(), "a")
	if err != nil || d.Kind != elastic.AskLess || d.Plan.Workers.Replicas > before-2 {
		t.Fatalf("%+v, %v", d, err)
	}
	if got := s.waits(); len(got) > 0 {
		t.Errorf("%v wait, and ask for no more than what runs", got)
	}
}
