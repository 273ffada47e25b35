package share_test

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/share"
)

var historySeed = flag.Uint64("history-seed", 1, "seed of the generated histories")

// cliffJob generates the history of a job that is several times slower below some size.
type cliffJob struct {
	*rand.Rand
	cliff            int
	penalty, serial  float64
	noise            float64
	k, input, factor float64
	// firstNight is the factor of the first run after a move, or 0.
	firstNight float64
	// sizes are in random order. benchmark has the first few.
	sizes, benchmark []int
	now              time.Time
	runs             []model.Run
}

func newCliffJob(index int, noise float64) *cliffJob {
	random := rand.New(rand.NewPCG(*historySeed, uint64(index)))
	j := &cliffJob{
		Rand: random, cliff: 2 + random.IntN(6), penalty: 2 + 6*random.Float64(), serial: 30 + 300*random.Float64(), noise: noise,
		k: 3, input: 20e9, factor: 1, sizes: []int{2, 3, 4, 6, 8, 12, 16, 20}, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	random.Shuffle(len(j.sizes), func(a, b int) { j.sizes[a], j.sizes[b] = j.sizes[b], j.sizes[a] })
	j.benchmark = j.sizes[:3+random.IntN(4)]
	return j
}

func (j *cliffJob) seconds(nodes int) float64 {
	if nodes < j.cliff {
		return j.penalty * (j.serial + 5400/float64(nodes))
	}
	return j.serial + 5400/float64(nodes)
}

func (j *cliffJob) runAfter(pause time.Duration, nodes int) {
	work := j.factor * math.Sqrt(j.k) * j.input / 20e9
	if j.firstNight > 0 && len(j.runs) > 0 && j.runs[len(j.runs)-1].Configuration.ScaleOut != nodes {
		work *= j.firstNight
	}
	r := run("m4.xlarge", nodes, work*j.seconds(nodes)*math.Exp(j.noise*j.NormFloat64()), model.OK)
	j.now = j.now.Add(pause)
	r.Start, r.Workload.InputBytes, r.Workload.Arguments = j.now, j.input, model.Arguments{{Name: "k", Number: j.k}}
	j.runs = append(j.runs, r)
}

func (j *cliffJob) measure() {
	for _, nodes := range j.benchmark {
		j.runAfter(time.Hour, nodes)
	}
}

func (j *cliffJob) nights(count, nodes int) {
	for range count {
		j.runAfter(24*time.Hour, nodes)
	}
}

func (j *cliffJob) lightWeekends() {
	j.factor = 1
	if day := j.now.Weekday(); day == time.Saturday || day == time.Sunday {
		j.factor = 0.6
	}
}

func (j *cliffJob) weeklyLoad() {
	j.factor = 1
	if j.now.Weekday() == time.Monday {
		j.factor = 2.5
	}
}

// published returns the published sizes, and the largest error of the ratio between two of them, as a logarithm.
func (j *cliffJob) published() (sizes []int, worst float64) {
	policy := share.DefaultPolicy()
	policy.Mode = share.Summaries
	drafts, _ := share.Prepare(j.runs, policy, pseudonyms, machines)
	if len(drafts) == 0 {
		return nil, 0
	}
	var offsets []float64
	for _, c := range drafts[0].Summary.GetConfigurations() {
		sizes = append(sizes, int(c.GetScaleOut()))
		offsets = append(offsets, c.GetLogRuntime()-math.Log(j.seconds(int(c.GetScaleOut()))))
	}
	return sizes, slices.Max(offsets) - slices.Min(offsets)
}

// sequels continue a benchmark on one of its sizes, and then use a new one. They report whether that is comparable.
var sequels = []func(j *cliffJob, usual, novel int) (isComparable bool){
	func(j *cliffJob, usual, novel int) bool { // another argument
		j.k = 5 + float64(j.IntN(20))
		j.nights(j.IntN(9)+1, usual)
		j.nights(j.IntN(3)+1, novel)
		return true
	},
	func(j *cliffJob, usual, novel int) bool { // another argument, only on the new size
		j.nights(j.IntN(9), usual)
		j.k = 9
		j.nights(j.IntN(9)+1, novel)
		return false
	},
	func(j *cliffJob, usual, novel int) bool { // another input
		j.input *= 1.2 + 3*j.Float64()
		j.nights(j.IntN(9)+6, usual)
		j.nights(j.IntN(3)+1, novel)
		return true
	},
	func(j *cliffJob, usual, novel int) bool { // a lasting change that nothing states
		j.nights(j.IntN(9), usual)
		j.factor = math.Pow(1.5+j.Float64(), float64(2*j.IntN(2)-1))
		j.nights(j.IntN(9)+2, usual)
		j.nights(j.IntN(3)+1, novel)
		return true
	},
	func(j *cliffJob, usual, novel int) bool { // a slow spell
		j.nights(j.IntN(20)+10, usual)
		j.factor = 1.5 + 1.5*j.Float64()
		j.nights(j.IntN(4)+1, usual)
		j.nights(j.IntN(7)+1, novel)
		j.nights(j.IntN(3), j.benchmark[0])
		j.factor = 1
		j.nights(j.IntN(3), j.benchmark[0])
		j.nights(j.IntN(20)+1, usual)
		return false
	},
}

func TestEqualWorkIsPublishedInItsMeasuredRatio(t *testing.T) {
	ran, published := 0, 0
	for i := range 500 {
		j := newCliffJob(i, 0)
		j.measure()
		want, novel := slices.Clone(j.benchmark), j.sizes[len(j.benchmark)]
		if sequels[i%len(sequels)](j, want[j.IntN(len(want))], novel) {
			want = append(want, novel)
		}
		slices.Sort(want)
		sizes, worst := j.published()
		if !slices.Equal(sizes, want) || worst > share.LogStep {
			t.Errorf("history %d: sizes %v, want %v; a ratio is off by a factor of %.2f", i, sizes, want, math.Exp(worst))
		}
		ran, published = ran+len(j.benchmark)+1, published+len(sizes)
	}
	t.Logf("%d of %d sizes are published", published, ran)
}

func TestOrdinaryProductionStaysPublished(t *testing.T) {
	for name, nextDay := range map[string]func(*cliffJob){
		"noise":             func(*cliffJob) {},
		"varying input":     func(j *cliffJob) { j.input = 20e9 * math.Exp(0.3*j.NormFloat64()) },
		"growing input":     func(j *cliffJob) { j.input *= 1.01 },
		"drift":             func(j *cliffJob) { j.factor *= 1.01 },
		"bad days":          func(j *cliffJob) { j.factor = 1 + float64(j.IntN(20)/19) },
		"weekends":          (*cliffJob).lightWeekends,
		"weekly load":       (*cliffJob).weeklyLoad,
		"slow first nights": func(j *cliffJob) { j.firstNight = 1.5 },
		"rounded input":     func(j *cliffJob) { j.input = 1e9 * math.Round(60*math.Exp(0.3*j.NormFloat64())) },
	} {
		const jobs = 50
		ran, published, meanError := 0, 0, 0.0
		for i := range jobs {
			j := newCliffJob(i, 0.03)
			for _, nodes := range slices.Concat(j.benchmark, j.benchmark[:1]) {
				for range 3 + j.IntN(20) {
					nextDay(j)
					j.nights(1, nodes)
				}
			}
			sizes, worst := j.published()
			ran, published, meanError = ran+len(j.benchmark), published+len(sizes), meanError+worst/jobs
		}
		t.Logf("%s: %d of %d sizes, whose worst ratio is off by %.3f on average", name, published, ran, meanError)
		if float64(published) < 0.95*float64(ran) || meanError > 0.1 {
			t.Errorf("%s: want 95%% of the sizes, and an error of at most 0.1", name)
		}
	}
}

func TestAnArgumentThatDescribesTheSizeSplitsNoCurve(t *testing.T) {
	j := newCliffJob(0, 0)
	j.measure()
	j.measure()
	for i, r := range j.runs {
		j.runs[i].Workload.Arguments = model.Arguments{{Name: "ranks", Number: float64(4 * r.Configuration.ScaleOut)}}
	}
	if sizes, worst := j.published(); len(sizes) != len(j.benchmark) || worst > share.LogStep {
		t.Errorf("sizes %v of %v; a ratio is off by %.2f", sizes, j.benchmark, worst)
	}
}

func TestOneLuckyRunCostsNoSize(t *testing.T) {
	j := newCliffJob(0, 0)
	j.nights(10, 8)
	j.factor = 0.84
	j.nights(1, 8)
	j.factor = 1
	j.nights(1, 12)
	j.nights(5, 8)
	if sizes, worst := j.published(); len(sizes) != 2 || worst > share.LogStep {
		t.Errorf("sizes %v; a ratio is off by %.2f", sizes, worst)
	}
}

// A tuned job tries sizes for a night or two, returns from some, and settles on the last.
func TestTunedJobsPublishNoOddNightAsARatio(t *testing.T) {
	for name, nextDay := range map[string]func(*cliffJob){"steady": func(*cliffJob) {}, "weekends": (*cliffJob).lightWeekends, "weekly load": (*cliffJob).weeklyLoad} {
		const jobs = 50
		wrong := 0
		for i := range jobs {
			j := newCliffJob(i, 0.03)
			stay := func(nights, nodes int) {
				for range nights {
					nextDay(j)
					j.nights(1, nodes)
				}
			}
			baseline, settled := j.benchmark[0], j.benchmark[len(j.benchmark)-1]
			stay(8+j.IntN(14), baseline)
			for _, nodes := range j.benchmark[1:] {
				stay(1+j.IntN(3), nodes)
				stay(j.IntN(2), baseline)
			}
			stay(30, settled)
			sizes, worst := j.published()
			if worst > math.Log(1.25) {
				wrong++
			}
			lostNeedlessly := name == "steady" && len(sizes) < len(j.benchmark)
			if !slices.Contains(sizes, baseline) || !slices.Contains(sizes, settled) || lostNeedlessly {
				t.Errorf("%s %d: sizes %v of %v", name, i, sizes, j.benchmark)
			}
		}
		if wrong > 1 {
			t.Errorf("%s: %d of %d jobs have a ratio that is over 25%% off", name, wrong, jobs)
		}
	}
}

func TestTheNightsBesideAMoveDoNotDecideItsRatio(t *testing.T) {
	for weekday := range 7 {
		for name, nextDay := range map[string]func(*cliffJob){"weekends": (*cliffJob).lightWeekends, "slow first night": func(j *cliffJob) { j.firstNight = 1.5 }} {
			j := newCliffJob(0, 0)
			j.now = j.now.AddDate(0, 0, weekday)
			for night := range 42 {
				nextDay(j)
				j.nights(1, []int{16, 8}[night/21])
			}
			if sizes, worst := j.published(); len(sizes) != 2 || worst > share.LogStep {
				t.Errorf("%s from day %d: sizes %v; the ratio is off by a factor of %.2f", name, weekday, sizes, math.Exp(worst))
			}
		}
	}
}

func TestALightInputDoesNotDecideTheRatiosOfTheUsualOne(t *testing.T) {
	for i := range 20 {
		j := newCliffJob(i, 0)
		for night := range 42 {
			nodes, isLight := j.sizes[night/21], night%7 > 4
			if night == 26 && i%2 == 0 {
				nodes = j.sizes[2]
			}
			j.nights(1, nodes)
			if r := &j.runs[night]; isLight { // its serial part weighs more
				r.Workload.InputBytes, r.RuntimeSeconds = 0.4*j.input, 0.4*r.RuntimeSeconds+j.serial
			}
		}
		offsets := map[int]float64{}
		for _, c := range j.lastDraft(share.Summaries, false, 0).Summary.GetConfigurations() {
			offsets[int(c.GetScaleOut())] = c.GetLogRuntime() - math.Log(j.seconds(int(c.GetScaleOut())))
		}
		if off := math.Abs(offsets[j.sizes[0]] - offsets[j.sizes[1]]); off > share.LogStep {
			t.Errorf("job %d: the ratio is off by a factor of %.2f", i, math.Exp(off))
		}
	}
}

func TestEachSizeIsPublishedOrNamedAsLeftOut(t *testing.T) {
	causes := map[int]job.Omission{1: job.OtherWork, 4: job.SlowSpell} // by the index of the sequel
	for i := range 50 {
		j := newCliffJob(i, 0)
		j.measure()
		novel := j.sizes[len(j.benchmark)]
		sequels[i%len(sequels)](j, j.benchmark[0], novel)
		s := share.NewStoredSummary(share.GroupRuns(j.runs)[0], pseudonyms, machines)
		if len(s.Summary.Points)+len(s.Omitted) != len(j.benchmark)+1 {
			t.Errorf("history %d: of %d sizes, %d are published and %v left out", i, len(j.benchmark)+1, len(s.Summary.Points), s.Omitted)
		}
		for _, o := range s.Omitted {
			if o.Configuration.ScaleOut != novel || o.Cause != causes[i%len(sequels)] {
				t.Errorf("history %d: %s is left out for %s", i, o.Configuration, o.Cause)
			}
		}
	}
}

// Each size's repeats get a little faster, as they do while a cache warms up. That is no drift of the job.
func TestATrendWithinABenchmarksRepeatsIsNotExtrapolated(t *testing.T) {
	for i := range 20 {
		j, repeats := newCliffJob(i, 0.002), 5+i%6
		for _, nodes := range j.benchmark {
			for repeat := range repeats {
				j.factor = 1.04 - 0.02*float64(repeat)
				j.runAfter(time.Hour, nodes)
			}
		}
		if sizes, worst := j.published(); len(sizes) != len(j.benchmark) || worst > 2*share.LogStep {
			t.Errorf("benchmark %d: %d of %d sizes; a ratio is off by a factor of %.2f", i, len(sizes), len(j.benchmark), math.Exp(worst))
		}
	}
}
