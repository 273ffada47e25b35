package share_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
)

// namedAsExact returns the sorted jobs that a preview with noise names as published exactly.
func namedAsExact(t *testing.T, p *published, runs []model.Run) (jobs []string) {
	t.Helper()
	preview, err := sharetest.Preview(t.Context(), p.Publisher, slices.Clone(runs), share.Trial{Epsilon: 20})
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range preview.PublishedExactly {
		jobs = append(jobs, w.Job)
	}
	slices.Sort(jobs)
	return jobs
}

// Across restarts, retractions and changes of policy, a job is named if and only if it was ever published
// without noise.
func TestExactPublicationsAreNamed(t *testing.T) {
	for seed := range uint64(6) {
		random := rand.New(rand.NewPCG(seed, 0))
		p, file := newPublisher(t), filepath.Join(t.TempDir(), "noise.json")
		var all []model.Run
		var exact []string
		for step := range 6 {
			job := fmt.Sprint("job", step)
			runs := ofJob(job, threeRuns())
			all = append(all, runs...)
			p.Policy.Mode = []share.Mode{share.Summaries, share.Models, share.Both}[random.IntN(3)]
			p.Policy.Epsilon = []float64{0, 20}[random.IntN(2)]
			if p.Policy.Epsilon == 0 {
				exact = append(exact, job)
			}
			p.restart(t, file)
			p.refresh(t, runs) // retracts the previous job
			if got := namedAsExact(t, p, all); !slices.Equal(got, exact) {
				t.Fatalf("seed %d, step %d: named %v, want %v", seed, step, got, exact)
			}
		}
	}
}

func TestExactPublicationsOfAnEarlierReleaseAreNamed(t *testing.T) {
	p, runs := newPublisher(t), ofJob("etl", threeRuns())
	p.refresh(t, slices.Clone(runs))
	p.Policy.Epsilon = 1
	file := filepath.Join(t.TempDir(), "noise.json")
	for _, when := range []string{"before the noisy revision", "after it"} {
		p.restart(t, file)
		if got := namedAsExact(t, p, runs); !slices.Equal(got, []string{"etl"}) {
			t.Errorf("%s: named %v, want etl", when, got)
		}
		p.refresh(t, slices.Clone(runs))
	}
	if log := p.log.String(); !strings.Contains(log, "published without noise before") || strings.Contains(log, "etl") {
		t.Errorf("the log must warn without naming the job:\n%s", log)
	}
}

func TestExactRuntimeModelNamesItsTopic(t *testing.T) {
	p, runs := runtimePublisher(t), contexts(3)
	p.refresh(t, slices.Clone(runs))
	p.Policy.Runtimes = false
	if got, want := namedAsExact(t, p, runs), []string{"", "secret-job-0", "secret-job-1"}; !slices.Equal(got, want) {
		t.Errorf("named %q, want %q", got, want)
	}
}
