package usage

import (
	"cmp"
	"math/rand/v2"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAdvise(t *testing.T) {
	type run = karasuv1.ResourceUsage
	for name, c := range map[string]struct {
		change       func(*run)
		mib, minutes uint32
		text         string
	}{
		"whole":             {func(*run) {}, 8192, 112, "In 1 run, the job used at most 6.1G of its 64G, and 41m of its 24h. For inputs no larger than these, try --mem=8G --time=112."},
		"tight":             {func(r *run) { r.ScriptMib, r.ScriptSeconds = 7000, 3600 }, 7000, 60, "6.1G of its 6.8G, and 41m of its 1h."},
		"outgrown":          {func(r *run) { r.ScriptMib, r.LargestScriptMib = 7000, 65536 }, 8192, 112, "too little memory to spare"},
		"timeout":           {func(r *run) { r.Ending, r.ScriptSeconds = timedOut, 41*60 }, 0, 82, "ran out of time at 41m. As a guess, try --time=82."},
		"a short partition": {func(r *run) { r.Ending, r.ScriptSeconds, r.MaxSeconds = timedOut, 41*60, 3600 }, 0, 60, "--time=60"},
		"the longest time":  {func(r *run) { r.Ending, r.MaxSeconds = timedOut, 86400 }, 0, 0, "allows no more"},
		"the end of a part": {func(r *run) { r.Ending, r.RunsUntilLimit = timedOut, true }, 0, 0, "at least 6.1G"},
		"per CPU":           {func(r *run) { r.MemoryPerCpu = true }, 8192, 112, "replaces the script's --mem-per-cpu"},
		"killed":            {func(r *run) { r.Ending, r.GrantedMib = outOfMemory, 4096 }, 8192, 0, "As a guess, try --mem=8G."},
		"a small node":      {func(r *run) { r.Ending = outOfMemory }, 100000, 0, "--mem=100000M"},
		"a full node":       {func(r *run) { r.Ending, r.GrantedMib = outOfMemory, 110000 }, 0, 0, "larger ones"},
		"short":             {func(r *run) { r.Ending = 0 }, 0, 0, "at least 6.1G"},
		"only a shell":      {func(r *run) { r.PeakMib = 4 }, 0, 112, "try --time=112."},
		"uneven":            {func(r *run) { r.UnevenNodes = true }, 0, 112, "try --time=112."},
		"chain":             {func(r *run) { r.RunsUntilLimit = true }, 8192, 0, "try --mem=8G."},
	} {
		r := &run{Ending: completed, PeakMib: 6246, GrantedMib: 65536, ScriptMib: 65536, MaxMib: 100000, ElapsedSeconds: 41 * 60, ScriptSeconds: 86400}
		c.change(r)
		if got := Advise([]*run{r}); got.GetMemoryMib() != c.mib || got.GetTimeSeconds() != 60*c.minutes || !strings.Contains(got.GetText(), c.text) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestAdviceCoversEveryEarlierRun(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var runs []*karasuv1.ResourceUsage
		for range 1 + random.IntN(5) {
			peak := MinPeakMiB + random.Uint32N(1<<16)
			runs = append(runs, &karasuv1.ResourceUsage{Ending: karasuv1.UsageEnding(random.IntN(5)), PeakMib: peak, GrantedMib: 2 * peak, ElapsedSeconds: random.Uint32N(1e5)})
		}
		runs[len(runs)-1].Ending = completed
		advice := Advise(runs)
		for _, r := range runs {
			repeatsKill := r.GetEnding() == outOfMemory && advice.GetMemoryMib() <= r.GetGrantedMib()
			if repeatsKill || advice.GetMemoryMib() <= r.GetPeakMib() || advice.GetTimeSeconds() <= r.GetElapsedSeconds() {
				t.Fatalf("%v does not cover %v", advice, r)
			}
		}
	}
}

func TestAJobThatNearsItsLargestRequestIsToldAnAmount(t *testing.T) {
	s := script{mib: 1024}
	for peak, want := range map[uint32]string{830: "raise that to --mem=1452M", 1020: "raise that before"} { // the second may be the file cache
		advice := Advise([]*karasuv1.ResourceUsage{s.run(700, 60), s.run(peak, 60)})
		if !advice.GetNotable() || advice.GetMemoryMib() != s.mib || !strings.Contains(advice.GetText(), want) {
			t.Errorf("%d MiB: %v", peak, advice)
		}
	}
}

// script is a request that its user edits. 0 seconds are no limit.
type script struct{ mib, seconds uint32 }

func (s script) taking(advice *karasuv1.RequestAdvice) script {
	return script{cmp.Or(advice.GetMemoryMib(), s.mib), cmp.Or(advice.GetTimeSeconds(), s.seconds)}
}

// run returns what Slurm reports of an input. Its samples miss the spike that kills a job.
func (s script) run(mib, seconds uint32) *karasuv1.ResourceUsage {
	r := &karasuv1.ResourceUsage{
		Ending: completed, PeakMib: mib, ElapsedSeconds: seconds,
		ScriptMib: s.mib, GrantedMib: s.mib, ScriptSeconds: s.seconds, GrantedSeconds: s.seconds,
	}
	if s.seconds > 0 && seconds > s.seconds {
		r.Ending, r.ElapsedSeconds = timedOut, s.seconds
	}
	if mib > s.mib {
		r.Ending, r.PeakMib = outOfMemory, 0
	}
	return r
}

func TestTakingTheAdviceDoesNotChangeIt(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 3))
	for range 300 {
		own := script{8000 + random.Uint32N(8000), 60 * (100 + random.Uint32N(200))}
		edited := own
		var kept, taken []*karasuv1.ResourceUsage
		for size := 500.0; size < 6000; size *= 1 + 0.2*random.Float64() {
			kept, taken = append(kept, own.run(uint32(size), uint32(size))), append(taken, edited.run(uint32(size), uint32(size)))
			if edited = edited.taking(Advise(taken)); edited != own.taking(Advise(kept)) {
				t.Fatalf("with edits: %v\nwithout: %v", Advise(taken), Advise(kept))
			}
		}
	}
}

func TestAGrowingJobIsWarnedBeforeItLosesARun(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 4))
	for range 300 {
		own := script{4000 + random.Uint32N(60000), 60 * (60 + random.Uint32N(1000))}
		s, size := own, 1000.0
		var runs []*karasuv1.ResourceUsage
		for ; size <= float64(min(s.mib, s.seconds)); size *= 1.01 + 0.17*random.Float64() {
			runs = append(runs, s.run(uint32(size), uint32(size)))
			if advice := Advise(runs); advice.GetNotable() {
				s = s.taking(advice)
			}
		}
		if !Advise(runs).GetNotable() || size <= float64(min(own.mib, own.seconds)) {
			t.Fatalf("a job that began with %v loses a run of %.0f after: %v", own, size, Advise(runs))
		}
	}
}

func TestAFullFileCacheRaisesNoRequest(t *testing.T) {
	s := script{1024, 600}
	advice := Advise([]*karasuv1.ResourceUsage{s.run(1020, 60), s.run(1024, 60)})
	if s.taking(advice) != s || advice.GetNotable() {
		t.Errorf("got %v", advice)
	}
}

func TestAnUnexplainedKillLowersNoMemory(t *testing.T) {
	s := script{4096, 600}
	runs := []*karasuv1.ResourceUsage{s.run(100, 60), s.run(100, 30)}
	runs[1].Ending = killed
	if advice := Advise(runs); advice.GetMemoryMib() != 0 {
		t.Errorf("got %v", advice)
	}
}
