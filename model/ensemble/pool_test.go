package ensemble

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/floats"

	"github.com/karasu-project/karasu/model"
)

func anyProcessor(machineType string) (family, series string, logScore float64) {
	return machineType, "", 0
}

func poolCluster(gibPerNode float64, nodes int) Cluster {
	return Cluster{model.Configuration{MachineType: fmt.Sprint("type", gibPerNode), ScaleOut: nodes}, model.Resources{VCPUs: 4, MemoryGiB: gibPerNode}}
}

var poolNodes = []int{2, 3, 4, 6, 8, 12, 16, 24, 32}

func poolQuestion(inputBytes float64) NewJob {
	job := NewJob{InputBytes: inputBytes, Processor: anyProcessor}
	for _, gib := range []float64{8, 16, 32} {
		for _, nodes := range poolNodes {
			job.Candidates, job.LogRates = append(job.Candidates, poolCluster(gib, nodes)), append(job.LogRates, math.Log(float64(nodes)*(40+gib)))
		}
	}
	return job
}

// cliffLogRuntime is that of a job that is three times slower with less than 350 GiB.
func cliffLogRuntime(c Cluster) float64 {
	seconds := 120 + 14400/float64(c.Configuration.ScaleOut)
	if _, memory := c.totals(); memory < 350 {
		seconds *= 3
	}
	return math.Log(seconds)
}

// partialJobs have each run that job on three neighbouring sizes.
func partialJobs(count int, random *rand.Rand) (out []RelatedJob) {
	for i := range count {
		s, gib, first := model.Summary{InputSizeLog2: 36}, math.Ldexp(8, random.IntN(3)), random.IntN(len(poolNodes)-2)
		for _, nodes := range poolNodes[first : first+3] {
			c := poolCluster(gib, nodes)
			s.Points = append(s.Points, model.Point{Configuration: c.Configuration, Resources: c.Resources, OK: 1, LogRuntime: cliffLogRuntime(c) - 7 + 0.03*random.NormFloat64()})
		}
		out = append(out, RelatedJob{fmt.Sprint(i), s})
	}
	return out
}

func firstRun(t *testing.T, job NewJob, related []RelatedJob) *FirstRunForecast {
	t.Helper()
	pool, err := NewPool(*Default().FirstRun, PoolOptions{Accelerated: MostlyAccelerated(job.Candidates), Processor: job.Processor}, related)
	if err != nil {
		t.Fatal(err)
	}
	f, err := pool.Forecast(job)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestAPoolConvergesToTheTrueCurve(t *testing.T) {
	job, previous := poolQuestion(1<<36), math.Inf(1)
	truth := make([]float64, len(job.Candidates))
	for i, c := range job.Candidates {
		truth[i] = cliffLogRuntime(c)
	}
	centre(truth, len(truth))
	for _, count := range []int{0, 10, 300} {
		f := firstRun(t, job, partialJobs(count, rand.New(rand.NewPCG(1, 2))))
		rmse := floats.Distance(f.LogRuntime, truth, 2) / math.Sqrt(float64(len(truth)))
		if rmse >= previous || count == 300 && (rmse > 0.1 || f.NeededGiB < 256 || f.NeededGiB > 384) {
			t.Errorf("%d jobs: an error of %.3f after %.3f, and a need of %.0f GiB", count, rmse, previous, f.NeededGiB)
		}
		previous = rmse
	}
}

func TestThePoolDoesNotDependOnTheOrderOfJobs(t *testing.T) {
	job, related := poolQuestion(50e9), partialJobs(20, rand.New(rand.NewPCG(3, 4)))
	want := firstRun(t, job, related)
	slices.Reverse(related)
	if got := firstRun(t, job, related); !floats.EqualApprox(got.Excess, want.Excess, 1e-6) {
		t.Errorf("%v, and in reverse %v", want.Excess, got.Excess)
	}
}

// A summary may claim anything that passes validation, and a request may have any input size.
func TestExtremeRecordsGiveAFiniteForecast(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 5))
		pick := func(values ...float64) float64 { return values[random.IntN(len(values))] }
		related := partialJobs(random.IntN(4), random)
		for range 1 + random.IntN(3) {
			s := model.Summary{InputSizeLog2: int(pick(0, 1, 36, 62)), NoiseScale: pick(0, 0, 10)}
			for i := range int(pick(2, 3, 60)) {
				s.Points = append(s.Points, model.Point{
					Configuration: model.Configuration{MachineType: fmt.Sprint("x", i), ScaleOut: int(pick(1, 8, model.MaxScaleOut))},
					Resources:     model.Resources{VCPUs: pick(0.25, 4, 1024), MemoryGiB: pick(0.5, 16, 16384)},
					LogRuntime:    pick(-12, 0, 12), OK: int(pick(0, 1, 1)), Failed: 1,
				})
			}
			related = append(related, RelatedJob{"liar", s})
		}
		job := poolQuestion(pick(0, 1, 1e11, 1e18))
		job.UncheckedTarget, job.LogRates[0] = seed%2 == 0, math.Inf(1)
		f := firstRun(t, job, related)
		sum := floats.Sum(slices.Concat(f.LogRuntime, f.Variance, f.Risk, f.Excess, []float64{f.NeededGiB}))
		if math.IsNaN(sum) || math.IsInf(sum, 0) || floats.Max(f.Excess) > MaxExcess+1e-9 || floats.Max(f.Risk) > 1 || f.Choice == 0 {
			t.Errorf("seed %d: %+v", seed, f)
		}
	}
}

// A job that fits no scenario well is still the only evidence there is.
func TestASingleIrregularJobIsNoStranger(t *testing.T) {
	s := model.Summary{InputSizeLog2: 34}
	for c, seconds := range map[Cluster]float64{poolCluster(16, 4): 4800, poolCluster(16, 6): 3470, poolCluster(16, 8): 700, poolCluster(16, 16): 450, poolCluster(32, 4): 1190} {
		s.Points = append(s.Points, model.Point{Configuration: c.Configuration, Resources: c.Resources, OK: 1, LogRuntime: math.Log(seconds / 1500)})
	}
	pool, err := NewPool(*Default().FirstRun, PoolOptions{Processor: anyProcessor}, []RelatedJob{{"acme", s}})
	if err != nil {
		t.Fatal(err)
	}
	if agreement := pool.Contributors()[0].Agreement; agreement < 0.85 {
		t.Errorf("the only job agrees with a probability of %.2f", agreement)
	}
}

func TestMemoryComesFirstIfCandidatesTradeItForVCPUs(t *testing.T) {
	job := NewJob{Candidates: []Cluster{poolCluster(8, 32), poolCluster(32, 16)}, LogRates: []float64{math.Log(32 * 48), math.Log(16 * 72)}, Processor: anyProcessor}
	related := partialJobs(30, rand.New(rand.NewPCG(1, 2)))
	for i := range related {
		related[i].Summary.InputSizeLog2 = 33
	}
	job.LogRates[1] += 0.7 // so that the candidate with more vCPUs is the cheaper one while its memory suffices
	for inputBytes, want := range map[float64]int{1 << 33 / 2: 0, 1 << 33: 1} {
		job.InputBytes = inputBytes
		if got := firstRun(t, job, related).Choice; got != want {
			t.Errorf("%g bytes get candidate %d, want %d", inputBytes, got, want)
		}
	}
}
