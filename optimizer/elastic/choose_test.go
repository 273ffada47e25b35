package elastic

import (
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// tenDollars is the price of one worker of ddp.
var tenDollars = Price{Machine: Resources{CPU: 96, GPU: 8}, USDPerHour: 10}

// ddp states that any batch fits on its GPUs.
func ddp(workers int) Job {
	return Job{
		ID: "a", Topic: topicOf("net"), Mode: AllReduce, GlobalBatch: 2048, MaxDeviceBatch: 1 << 20, TotalSteps: 200_000, Bounds: Bounds{MaxWorkers: 16},
		Current: Plan{Workers: Group{Replicas: workers, Pod: tenDollars.Machine}},
	}
}

// Steps per second by workers.
func linear(n int) float64     { return float64(n) / 4 }
func flat(int) float64         { return 1 }
func peaked(n int) float64     { return 1 / (2/float64(n) + float64(n)/8) }
func halfSerial(n int) float64 { return 1 / (.5 + 2/float64(n)) }

// pastRuns returns one finished run of j at each size.
func pastRuns(j Job, speed func(int) float64, sizes ...int) Knowledge {
	k := Knowledge{Price: tenDollars}
	for _, n := range sizes {
		s := running{JobState: JobState{Job: j, Plan: j.Current.withWorkers(n), Speeds: []Speed{{Workers: n, Minutes: 30, Log: math.Log(speed(n))}}}}
		k.Jobs = append(k.Jobs, s.summary())
	}
	return k
}

// obey follows every plan until the job or the time ends. It returns the sizes and the last decision.
func obey(t *testing.T, j Job, k Knowledge, speed func(int) float64, maxMinutes int) (sizes []int, d Decision) {
	t.Helper()
	c, step := newController(t), 0.
	d = start(t, c, j, k)
	for m := 1; m <= maxMinutes && step < float64(j.TotalSteps); m++ {
		n := d.Plan.Workers.Replicas
		sizes, step = append(sizes, n), step+60*speed(n)
		observe(t, c, Report{Job: j.ID, Time: minutes(float64(m)), Step: int64(step), StepsPerSecond: speed(n), Workers: n})
		d = decide(t, c, float64(m), j.ID)
	}
	return slices.Compact(sizes), d
}

func TestPlanIsNeverMeasuredSlowerAndDearer(t *testing.T) {
	for seed := range uint64(600) {
		r, j := rand.New(rand.NewPCG(seed, 0)), ddp(0)
		peak, power, speeds := 1+8*r.Float64(), 1.2*r.Float64(), map[int]float64{}
		for n := 1.; n <= 16; n++ {
			speeds[int(n)] = []float64{math.Pow(n, power), 1, 1 / (peak/n + n/peak)}[seed%3] * math.Exp(.1*r.NormFloat64())
		}
		speed := func(n int) float64 { return speeds[n] }
		sizes := []int{1, 2, 3, 4, 6, 8, 12, 16}
		r.Shuffle(len(sizes), func(a, b int) { sizes[a], sizes[b] = sizes[b], sizes[a] })
		sizes = sizes[:2+r.IntN(6)]
		j.GlobalBatch, j.FixedSize = 48*8, r.IntN(3) == 0
		if j.Mode = []Job{{Mode: AllReduce}, {Mode: Sync}, {Mode: Async}}[r.IntN(3)].Mode; j.Mode == Async {
			j.GlobalBatch = 0
		}
		j.Bounds.DeadlineSeconds, j.Bounds.BudgetUSD = float64(r.IntN(2)*r.IntN(400_000)), float64(r.IntN(2)*r.IntN(5000))
		check := func(d Decision, margin float64) {
			n := d.Plan.Workers.Replicas
			for _, m := range sizes {
				if slices.Contains(sizes, n) && speed(m) > margin*speed(n) && margin*float64(m)/speed(m) < float64(n)/speed(n) {
					t.Errorf("seed %d: %d workers (%.2f steps/s) although %d were measured at %.2f: %s", seed, n, speed(n), m, speed(m), d.Reason)
				}
			}
		}
		k := pastRuns(j, speed, sizes...)
		check(start(t, newController(t), j, k), 1)
		if !j.FixedSize && seed < 200 {
			j.Current.Workers.Replicas = sizes[0]
			_, d := obey(t, j, k, speed, 90)
			check(d, 1.1) // a resize must be worth its pause
		}
	}
}

func TestFirstPlan(t *testing.T) {
	all, fixed := []int{1, 2, 4, 8, 16}, func(j *Job) { j.FixedSize = true }
	goal := func(hours, usd float64) func(*Job) {
		return func(j *Job) { j.Bounds.DeadlineSeconds, j.Bounds.BudgetUSD = hours*3600, usd }
	}
	// halfSerial takes 139, 83, 56, 42 and 35 hours, for $1389, $1667, $2222, $3333 and $5556.
	for _, c := range []struct {
		speed  func(int) float64
		past   []int
		change func(*Job)
		want   string
	}{
		{peaked, all[1:], goal(0, 0), "4 workers: 8 were measured as slower"},
		{peaked, []int{4, 16}, goal(0, 0), "4 workers: 16 were measured as slower"},
		{peaked, all, func(j *Job) { j.GlobalBatch = 4096 }, "4 workers"},
		{linear, all[:4], goal(0, 0), "8 workers: more are untested"},
		{linear, all, goal(0, 0), "16 workers, the maximum allowed"},
		{halfSerial, all, goal(0, 0), "8 workers: 16 would raise the cost"},
		{halfSerial, all, func(j *Job) { j.Bounds.MinWorkers = 16 }, "16 workers"},
		{halfSerial, all, goal(100, 0), "2 workers: the cheapest size that meets"},
		{halfSerial, all, goal(40, 0), "16 workers: the cheapest size that meets"},
		{halfSerial, all, goal(10, 0), "16 workers: the fastest size, as none"},
		{halfSerial, all, goal(0, 2500), "4 workers: the fastest size within"},
		{halfSerial, all, goal(40, 2500), "4 workers: the fastest size within"},
		{halfSerial, all, goal(0, 100), "1 worker: the cheapest size, as none"},
		{flat, []int{8}, fixed, "4 workers as a trial"},
		{flat, []int{8}, func(j *Job) { fixed(j); goal(100, 0)(j) }, "8 workers"}, // 4 could take 111 hours
		{flat, []int{64}, func(j *Job) { fixed(j); j.Bounds.MaxWorkers = 0 }, "32 workers as a trial"},
		{halfSerial, all, func(j *Job) { j.GlobalBatch = 4096 }, "16 workers"},
		{halfSerial, all, func(j *Job) { j.GlobalBatch = 8192 }, "8 workers"},
		{linear, nil, goal(1, 0), "1 worker initially: no history of related jobs; it is reconsidered after 5 minutes of reports; the deadline"},
		{linear, []int{8, 4}, fixed, "16 workers: predicted"},
	} {
		j := ddp(0)
		k := pastRuns(j, c.speed, c.past...)
		c.change(&j)
		if d := start(t, newController(t), j, k); !strings.HasPrefix(d.Reason, c.want) {
			t.Errorf("%q, want %q", d.Reason, c.want)
		}
	}
}

func TestTightDeadlineTriesNoSmallerSize(t *testing.T) {
	falling := func(n int) float64 { return math.Sqrt(2 / float64(n)) }
	for name, speed := range map[string]func(int) float64{"flat": flat, "falling": falling} {
		// Two workers take 56 hours, so one could take 111.
		for hours, want := range map[float64]int{10: 2, 50: 2, 58: 2, 100: 2, 130: 1} {
			j := ddp(0)
			j.FixedSize, j.Bounds.DeadlineSeconds = true, hours*3600
			if d := start(t, newController(t), j, pastRuns(j, speed, 2, 4, 8)); d.Plan.Workers.Replicas != want {
				t.Errorf("%s, %g hours: %q, want %d workers", name, hours, d.Reason, want)
			}
		}
	}
}

func TestRunningJobSizes(t *testing.T) {
	for name, c := range map[string]struct {
		speed      func(int) float64
		past, want []int
	}{
		"oversized":           {peaked, nil, []int{16, 8, 2, 4}},
		"flat":                {flat, []int{16}, []int{8, 4, 2, 1}},
		"failed trial":        {linear, nil, []int{16, 8, 16}},
		"growth is too dear":  {halfSerial, nil, []int{2, 4, 8}},
		"history shrinks":     {peaked, []int{2, 4, 8, 16}, []int{16, 4}},
		"history keeps":       {peaked, []int{2, 4, 8, 16}, []int{4}},
		"history saves trial": {linear, []int{8, 16}, []int{16}},
	} {
		j := ddp(c.want[0])
		if got, d := obey(t, j, pastRuns(j, c.speed, c.past...), c.speed, 120); !slices.Equal(got, c.want) {
			t.Errorf("%s: sizes %v, want %v: %s", name, got, c.want, d.Reason)
		}
	}
}

func TestShortOrTightJobsMakeNoTrial(t *testing.T) {
	short, tight := ddp(16), ddp(16)
	short.TotalSteps, tight.Bounds.DeadlineSeconds = 50_000, 50_500
	for _, j := range []Job{short, tight} {
		if sizes, d := obey(t, j, Knowledge{}, linear, 30); len(sizes) > 1 || !strings.Contains(d.Reason, "smaller sizes are untested") {
			t.Errorf("sizes %v: %s", sizes, d.Reason)
		}
	}
}

func TestSlowerCodeKeepsItsSize(t *testing.T) {
	sizes, d := obey(t, ddp(0), pastRuns(ddp(0), peaked, 2, 4, 8), func(n int) float64 { return peaked(n) / 2 }, 60)
	if !slices.Equal(sizes, []int{4}) || math.Abs(d.Cost.SecondsLeft-396_400) > 1 || math.Abs(d.Cost.SpentUSD-40) > .01 {
		t.Errorf("sizes %v, cost %+v", sizes, d.Cost)
	}
}

func TestRunningJobMeetsItsGoal(t *testing.T) {
	for _, c := range []struct {
		workers    int
		bounds     Bounds
		hours, usd float64
	}{
		{2, Bounds{DeadlineSeconds: 4 * 3600}, 4, 556},
		{16, Bounds{DeadlineSeconds: 9 * 3600}, 9, 230},
		{16, Bounds{BudgetUSD: 260}, 7, 260},
		{1, Bounds{BudgetUSD: 400}, 4.7, 400},
	} {
		j := ddp(c.workers)
		j.TotalSteps, j.Bounds = 20_000, c.bounds
		j.Bounds.MaxWorkers = 16
		sizes, d := obey(t, j, Knowledge{Price: tenDollars}, halfSerial, 1000)
		if hours := d.Time.Sub(begin).Hours(); hours > c.hours || d.Cost.SpentUSD > c.usd || len(sizes) > 6 {
			t.Errorf("%+v: %.1f hours and $%.0f on %v", c, hours, d.Cost.SpentUSD, sizes)
		}
	}
}

func TestPastSpeedsIgnoreOutliersAndCrashes(t *testing.T) {
	j := ddp(0)
	k, bad := pastRuns(j, linear, 4, 8, 8), pastRuns(j, func(int) float64 { return .01 }, 8, 16)
	bad.Jobs[1].Speeds[0].Minutes = .5
	curve, _ := latestCurve(append(k.Jobs, bad.Jobs...))
	if len(curve) != 2 || curve[1].Log != math.Log(linear(8)) {
		t.Errorf("%+v", curve)
	}
}

func TestKilledFixedSizeRunIsHistory(t *testing.T) {
	c, j := newController(t), ddp(16)
	j.FixedSize = true
	start(t, c, j, pastRuns(j, peaked, 2, 4))
	if changes := play(t, c, "a", 1, 30, peaked, nil); len(changes) > 0 {
		t.Errorf("resized: %s", changes[0].Reason)
	}
	j.ID, j.Current.Workers.Replicas = "b", 0
	if d := start(t, c, j, pastRuns(j, peaked, 2, 4)); !strings.Contains(d.Reason, "16 were measured as slower") {
		t.Error(d.Reason)
	}
}

func TestPastSpeedsAreStoredButNotSummarised(t *testing.T) {
	c := newController(t)
	first := start(t, c, ddp(0), pastRuns(ddp(0), peaked, 2, 4, 8))
	raw, err := json.Marshal(c.State())
	var state State
	if err := errors.Join(err, json.Unmarshal(raw, &state)); err != nil {
		t.Fatal(err)
	}
	if c, err = restore(DefaultPolicy(), state); err != nil {
		t.Fatal(err)
	}
	if got := decide(t, c, 1, "a").Cost; got != first.Cost || math.Round(got.USDLeft) != 2222 {
		t.Errorf("cost %+v, before the restart %+v", got, first.Cost)
	}
	if s, err := c.Finish("a"); err != nil || s.TellsGrowth() || len(s.Speeds) > 0 {
		t.Errorf("summary %+v, %v", s, err)
	}
}

func TestGoalsThatCannotBeChecked(t *testing.T) {
	for want, change := range map[string]func(*Job){
		"needs a price":    func(j *Job) { j.Bounds.BudgetUSD = 5 },
		"the job's length": func(j *Job) { j.Bounds.DeadlineSeconds, j.TotalSteps = 5, 0 },
		"between 0 and":    func(j *Job) { j.Bounds.DeadlineSeconds = math.NaN() },
	} {
		c, j := newController(t), ddp(0)
		start(t, c, j, Knowledge{})
		change(&j)
		_, amended := c.Amend(begin, j, Cluster{})
		_, started := newController(t).Start(begin, j, Knowledge{}, Cluster{})
		for _, err := range []error{amended, started} {
			if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
	}
}

func TestPodsPayTheirLargestShare(t *testing.T) {
	for pod, want := range map[Resources]float64{{CPU: 8, GPU: 2}: 5, {CPU: 48, GPU: 2}: 10, {}: 0, {GPU: 16}: 0} {
		if got := tenDollars.of(Plan{Workers: Group{Replicas: 2, Pod: pod}}); got != want {
			t.Errorf("two of %+v: $%g, want $%g", pod, got, want)
		}
	}
}
