package elastic

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model/throughput"
)

// ring is a computed job, not a measured one: the seconds of one worker's step, which
// workers share where the global batch is kept, to send the model, and of a hop's latency.
type ring struct {
	kept               bool
	compute, send, hop float64
	// overlap is the power in which computing and communication add up: 1 is one after the
	// other, 2 is partly at once.
	overlap float64
}

// steps a second of all workers, and the speed-up over one of them.
func (r ring) steps(workers int) (perSecond, speedup float64) {
	w := float64(workers)
	compute := r.compute
	if r.kept {
		compute /= w
	}
	perSecond = 1 / math.Pow(math.Pow(compute, r.overlap)+math.Pow(2*(w-1)/w*r.send+(w-1)*r.hop, r.overlap), 1/r.overlap)
	if r.kept {
		return perSecond, perSecond * r.compute
	}
	return perSecond, w * perSecond * r.compute
}

func (r ring) job(id string) Job {
	j := training(id)
	j.Mode, j.TotalSamples, j.Bounds = AllReduce, 0, Bounds{MaxWorkers: 16}
	if r.kept {
		j.Batch, j.GlobalBatch = 0, 240*64
	}
	return j
}

// train plays five hours with noisy speeds, and returns the sizes that the job had.
func (r ring) train(t *testing.T, c *Controller, id string, known Knowledge) []int {
	t.Helper()
	sizes := []int{start(t, c, r.job(id), known).Plan.Workers.Replicas}
	noise := rand.New(rand.NewPCG(1, 2))
	for m := 1; m < 300; m++ {
		n := sizes[len(sizes)-1]
		speed, _ := r.steps(n)
		observe(t, c, Report{Job: id, Time: minutes(float64(m)), Step: int64(m * 60), StepsPerSecond: speed * math.Exp(.05*noise.NormFloat64()), Workers: n})
		if next := decide(t, c, float64(m), id).Plan.Workers.Replicas; next != n {
			sizes = append(sizes, next)
		}
	}
	return sizes
}

// worth is ln speed - kappa ln size, of which the policy wants the most.
func (r ring) worth(workers int) float64 {
	_, speedup := r.steps(workers)
	return math.Log(speedup) - DefaultPolicy().Kappa*math.Log(float64(workers))
}

func TestAllReduceGrowsPastItsFirstStep(t *testing.T) {
	for _, kept := range []bool{false, true} {
		for _, overlap := range []float64{1, 2} {
			for _, hop := range []float64{0, .05} {
				for _, send := range []float64{.1, .25, .5, 1, 4} {
					r := ring{kept: kept, compute: .5, send: send, hop: hop, overlap: overlap}
					if kept {
						r.compute = 4
					}
					t.Run(fmt.Sprintf("%+v", r), func(t *testing.T) {
						sizes := r.train(t, newController(t), "a", Knowledge{})
						best := math.Inf(-1)
						for n := 1; n <= 16; n++ {
							if _, speedup := r.steps(n); float64(n)/speedup <= firstHop*DefaultPolicy().MaxCostRatio {
								best = max(best, r.worth(n))
							}
						}
						if got := r.worth(sizes[len(sizes)-1]); best-got > .15 || len(sizes) > 6 {
							t.Errorf("sizes %v: worth %.2f, the best %.2f", sizes, got, best)
						}
					})
				}
			}
		}
	}
}

// TestAllReduceThatGainsNothing: where all workers wait for something that they share, as for
// storage, the speed of all is the same at any size. A job tries larger sizes, and goes back.
func TestAllReduceThatGainsNothing(t *testing.T) {
	c := newController(t)
	j := ring{}.job("a")
	sizes := []int{start(t, c, j, Knowledge{}).Plan.Workers.Replicas}
	noise := rand.New(rand.NewPCG(1, 2))
	for m := 1; m < 300; m++ {
		n := sizes[len(sizes)-1]
		observe(t, c, Report{Job: "a", Time: minutes(float64(m)), Step: int64(m * 60), StepsPerSecond: 1.5 / float64(n) * math.Exp(.05*noise.NormFloat64()), Workers: n})
		if next := decide(t, c, float64(m), "a").Plan.Workers.Replicas; next != n {
			sizes = append(sizes, next)
		}
	}
	if last := sizes[len(sizes)-1]; last > 2 || len(sizes) > 4 {
		t.Errorf("sizes %v, want few and 1 or 2 in the end", sizes)
	}
}

func TestAllReduceJobsTeachWhatCommunicationCosts(t *testing.T) {
	for _, c := range []struct {
		send     float64
		from, to int
	}{{.1, 9, 16}, {4, 1, 1}} {
		r := ring{compute: .5, send: c.send, overlap: 1}
		control := newController(t)
		var known Knowledge
		for i := range 3 {
			id := fmt.Sprint(i)
			r.train(t, control, id, Knowledge{})
			s, err := control.Finish(id)
			if err != nil {
				t.Fatal(err)
			}
			if want := 2 * r.send / r.compute; s.Knee != 0 || math.Abs(math.Log(s.Communication/want)) > .7 {
				t.Errorf("a share of communication of %.2f, a knee of %g; want %.2f and none", s.Communication, s.Knee, want)
			}
			known.Jobs = append(known.Jobs, s)
		}
		if n := start(t, control, r.job("next"), known).Plan.Workers.Replicas; n < c.from || n > c.to {
			t.Errorf("%g s to send the model: the next job starts with %d workers, want %d to %d", c.send, n, c.from, c.to)
		}
	}
}

// TestExpectedSpeedsAreThoseOfDecisions: what is drawn of a job must not contradict its plan. Terms
// fitted to one worker and two had the speed fall from there on.
func TestExpectedSpeedsAreThoseOfDecisions(t *testing.T) {
	c := newController(t)
	j := ring{kept: true}.job("a")
	start(t, c, j, Knowledge{})
	if s, _ := c.Job("a"); s.Expected() != nil {
		t.Error("speeds are expected before one was measured")
	}
	workers, grown := 1, 0
	for m := 1; m < 60; m++ {
		speed := map[int]float64{1: .49, 2: .88}[workers]
		observe(t, c, Report{Job: "a", Time: minutes(float64(m)), Step: int64(m), StepsPerSecond: speed, Workers: workers})
		if m == 10 {
			workers = 2 // whatever is planned
		}
		d := decide(t, c, float64(m), "a")
		if d.Kind != Grow {
			continue
		}
		grown++
		s, _ := c.Job("a")
		expected := s.Expected()
		got := expected(d.Plan.Workers.Replicas) / expected(d.Before.Workers.Replicas)
		if want := d.Evidence[0].Value; math.Abs(got/want-1) > .05 {
			t.Errorf("%s; expected speeds say %.2f times the speed, want %.2f", d.Reason, got, want)
		}
	}
	if grown < 2 {
		t.Errorf("the job grew %d times, want it to by both sizes", grown)
	}
}

// TestPriorOfKneesTellsNothingOfAllReduce: earlier versions stored one. Read as shares of
// communication, it made running jobs shrink to one worker.
func TestPriorOfKneesTellsNothingOfAllReduce(t *testing.T) {
	c := newController(t)
	start(t, c, ring{}.job("a"), Knowledge{})
	stored := c.State()
	s := &stored.Jobs[0]
	s.Prior, s.History = throughput.Around([]throughput.Known{{Knee: 40, SD: .2, Weight: 1}}, .05), fromOwn
	for _, x := range []struct {
		communication bool
		want          throughput.Weights
	}{{true, s.Prior}, {false, s.Job.law().Unknown()}} {
		s.Communication = x.communication
		restored, err := restore(DefaultPolicy(), stored)
		if err != nil {
			t.Fatal(err)
		}
		if got := restored.State().Jobs[0]; got.Prior != x.want || !got.Communication {
			t.Errorf("stored as one of communication: %t; goes on with %v, want %v", x.communication, got.Prior, x.want)
		}
	}
}
