package elastic

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// vit is a job of 100,000 steps on nodes of four GPUs, which cannot resize and has 8 hours.
func vit(globalBatch int) Job {
	return Job{
		ID: "a", Topic: topicOf("vit"), MachineType: "g5.12xlarge", Mode: AllReduce, GlobalBatch: globalBatch, TotalSteps: 100_000,
		FixedSize: true, Bounds: Bounds{MaxWorkers: 12, DeadlineSeconds: 8 * 3600},
		Current: Plan{Workers: Group{Pod: Resources{CPU: 48, GPU: 4}}},
	}
}

var vitSizes = []int{1, 2, 4, 8, 12}

// vitSpeed is in steps per second: one worker takes 27.8 hours, and four take 7.2.
func vitSpeed(n int) float64 { return float64(n) / (1 + .013*float64(n-1)) }

func hours(d Decision) float64 { return math.Round(d.Cost.SecondsLeft/360) / 10 }

func TestPastSpeedsSurviveAChangeOfTheBatch(t *testing.T) {
	for _, c := range []struct {
		batch, workers int
		hours          float64
		says           string
	}{
		{1536, 4, 7.2, "meets the deadline, based on 5 own jobs of vit on g5.12xlarge"},
		{1440, 4, 6.8, "meets the deadline, based on 5 own jobs of vit on g5.12xlarge with a batch of 1536"},
		{1920, 8, 4.7, "with a batch of 1536"}, // four workers could take 9 hours
		{3072, 8, 7.3, "with a batch of 1536"},
		{768, 2, 7.2, "with a batch of 1536"},
		{6144, 0, 0, "cannot be checked"},
		{384, 0, 0, "cannot be checked"},
	} {
		d := start(t, newController(t), vit(c.batch), pastRuns(vit(1536), vitSpeed, vitSizes...))
		sized := c.hours == 0 || d.Plan.Workers.Replicas == c.workers
		if !sized || hours(d) != c.hours || !strings.Contains(d.Reason, c.says) {
			t.Errorf("batch %d: %q for %g hours, want %d workers for %g", c.batch, d.Reason, hours(d), c.workers, c.hours)
		}
		if d.Cost.Tested != (c.batch == 1536) {
			t.Errorf("batch %d: tested is %t", c.batch, d.Cost.Tested)
		}
	}
}

func TestOneRunWithTheNewBatchKeepsTheOldCurve(t *testing.T) {
	k := pastRuns(vit(1536), vitSpeed, vitSizes...)
	twiceAsFast := func(n int) float64 { return 2 * vitSpeed(n) }
	k.Jobs = slices.Concat(k.Jobs, pastRuns(vit(1440), twiceAsFast, 8).Jobs)
	d := start(t, newController(t), vit(1440), k)
	if d.Plan.Workers.Replicas != 4 || hours(d) != 3.6 || !strings.Contains(d.Reason, "6 own jobs of vit on g5.12xlarge, 5 with a batch of 1536") {
		t.Errorf("%q for %g hours", d.Reason, hours(d))
	}
}

// peerCurve is what an organisation publishes of vit, whose jobs are some times as fast as usual.
func peerCurve(author string, j Job, factor float64) Summary {
	c := Curves(pastRuns(j, func(n int) float64 { return factor * vitSpeed(n) }, vitSizes...).Jobs)[0].Summary
	c.Author = author
	return c
}

func TestANewcomerWithADeadlineStartsFromPeersSpeeds(t *testing.T) {
	const unchecked = "1 worker initially: no history of related jobs; the deadline or budget cannot be checked"
	for name, c := range map[string]struct {
		change func(*Job)
		want   string
	}{
		"the same job":     {func(*Job) {}, "4 workers: the cheapest size that meets the deadline, based on speeds of vit on g5.12xlarge that 1 other organisation measured"},
		"a smaller batch":  {func(j *Job) { j.GlobalBatch = 1440 }, "4 workers: the cheapest size that meets the deadline, based on speeds of vit on g5.12xlarge that 1 other organisation measured with a batch of 1536"},
		"less time":        {func(j *Job) { j.Bounds.DeadlineSeconds = 5 * 3600 }, "8 workers: the cheapest size that meets"},
		"too little time":  {func(j *Job) { j.Bounds.DeadlineSeconds = 3600 }, "12 workers: the fastest size, as none"},
		"a low maximum":    {func(j *Job) { j.Bounds.MaxWorkers = 2 }, "2 workers: the fastest size, as none"},
		"no deadline":      {func(j *Job) { j.Bounds.DeadlineSeconds = 0 }, "12 workers, the maximum allowed"},
		"only a budget":    {func(j *Job) { j.Bounds.DeadlineSeconds, j.Bounds.BudgetUSD = 0, 1000 }, "12 workers: the fastest size within the budget"},
		"a distant batch":  {func(j *Job) { j.GlobalBatch = 6144 }, unchecked},
		"another machine":  {func(j *Job) { j.MachineType = "g6.12xlarge" }, unchecked},
		"no machine type":  {func(j *Job) { j.MachineType = "" }, unchecked},
		"another model":    {func(j *Job) { j.Topic = topicOf("bert") }, unchecked},
		"another mode":     {func(j *Job) { j.Mode = Sync }, unchecked},
		"half the machine": {func(j *Job) { j.Current.Workers.Pod.GPU = 2 }, unchecked},
	} {
		j := vit(1536)
		k := Knowledge{Curves: []Summary{peerCurve("globex", j, 1)}, Price: tenDollars}
		c.change(&j)
		d := start(t, newController(t), j, k)
		if !strings.HasPrefix(d.Reason, c.want) || d.Cost.Tested {
			t.Errorf("%s: %q, tested %t; want %q", name, d.Reason, d.Cost.Tested, c.want)
		}
	}
}

func TestOwnSpeedsComeBeforePeers(t *testing.T) {
	k := pastRuns(vit(1440), vitSpeed, vitSizes...)
	k.Curves = []Summary{peerCurve("globex", vit(1536), 10)}
	if d := start(t, newController(t), vit(1536), k); !strings.Contains(d.Reason, "5 own jobs") {
		t.Error(d.Reason)
	}
}

func TestOneMaliciousCurveIsOutvoted(t *testing.T) {
	for _, factor := range []float64{.01, 100} {
		k := Knowledge{Curves: []Summary{peerCurve("acme", vit(1536), 1), peerCurve("globex", vit(1536), 1.1)}}
		for _, batch := range []int{1536, 1440, 1600} { // several curves are still one vote
			k.Curves = append(k.Curves, peerCurve("mallory", vit(batch), factor))
		}
		d := start(t, newController(t), vit(1536), k)
		if d.Plan.Workers.Replicas != 4 || !strings.Contains(d.Reason, "3 other organisations") {
			t.Errorf("beside speeds %g times too high: %s", factor, d.Reason)
		}
	}
}

func TestPeersCannotRaiseTheDefaultMaximum(t *testing.T) {
	j := vit(1536)
	j.Bounds.MaxWorkers = 0
	huge := peerCurve("mallory", j, .001)
	huge.Speeds = append(huge.Speeds, Speed{Workers: 384, Minutes: 30, Log: math.Log(4)})
	d := start(t, newController(t), j, Knowledge{Curves: []Summary{huge}})
	if gpus := j.units(d.Plan.Workers.Replicas); gpus > maxUnits {
		t.Errorf("%g GPUs: %s", gpus, d.Reason)
	}
}

func TestARunningJobReplacesPeersSpeedsByItsOwn(t *testing.T) {
	for _, factor := range []float64{.3, 1, 10} {
		j := vit(1536)
		j.FixedSize, j.MaxDeviceBatch = false, 384
		k := Knowledge{Curves: []Summary{peerCurve("globex", j, factor)}, Price: tenDollars}
		sizes, d := obey(t, j, k, vitSpeed, 120)
		if last := sizes[len(sizes)-1]; last < 4 || last > 6 || d.Cost.MissesDeadline {
			t.Errorf("peers' speeds are %g times the job's: it ran on %v: %s", factor, sizes, d.Reason)
		}
	}
}

func TestPeersSpeedsHoldForTheirNumberOfServers(t *testing.T) {
	j := vit(1536)
	j.Mode, j.Current.Servers.Replicas = Sync, 2
	k := Knowledge{Curves: []Summary{peerCurve("globex", j, 1)}}
	for servers, want := range map[int]float64{2: 7.2, 3: 0} {
		j.Current.Servers.Replicas = servers
		if d := start(t, newController(t), j, k); hours(d) != want {
			t.Errorf("%d servers: %g hours, want %g: %s", servers, hours(d), want, d.Reason)
		}
	}
}
