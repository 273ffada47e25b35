package e2e

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func installReleasedJob(t *testing.T, o *organisation, seed uint64, reweigh func(i int, p *billedPartition)) *billedJob {
	j := drawBilledJob(seed, rand.New(rand.NewPCG(seed, 7)))
	j.hasAnyUnit = true
	for i := range j.partitions {
		reweigh(i, &j.partitions[i])
	}
	j.install(t, o)
	return &j
}

// resultIn returns the size that the text of a search names as its result, or "".
func resultIn(text string) string {
	_, size, _ := strings.Cut(regexp.MustCompile(`(Result|Best): [^ ,]+`).FindString(text), " ")
	return size
}

func TestReleasedJobsWithoutWeightsKeepTheirAnswers(t *testing.T) {
	for seed, unit := range []string{"gpu", "node", "core"} {
		t.Run(unit, func(t *testing.T) {
			withRelease(t, "0.14.0", func(t *testing.T, _ release, o *organisation) {
				j := installReleasedJob(t, o, uint64(seed), func(_ int, p *billedPartition) { p.cpu, p.gib, p.gpu = 1, 0, 0 })
				result := resultIn(j.search("--min-runs 9"))
				queries := []string{"recommend", "recommend --target 12m", "predict sweep"}
				// That release hid the other models of GPU from analyze, and took their differences for noise once a job had run.
				if unit != "gpu" {
					j.night()
					queries = append(queries, "analyze")
				}
				before := map[string]any{}
				for _, query := range queries {
					before[query] = o.answer(query + " --job md")
				}
				o.upgrade()
				for query, want := range before {
					covers(t, query, want, o.answer(query+" --job md"), true)
				}
				if got := resultIn(j.search("")); got != result {
					t.Errorf("the search has %q, and had %q", got, result)
				}
			})
		})
	}
}

func TestReleasedSearchesKeepTheirResultsUnlessTheBillRefutesThem(t *testing.T) {
	for seed, unit := range []string{"gpu", "node", "core"} {
		t.Run(unit, func(t *testing.T) {
			sinceRelease(t, "0.13.0", func(t *testing.T, r release, o *organisation) {
				if unit == "gpu" && r.version == "0.13.0" { // it could not compare GPUs
					return
				}
				j := installReleasedJob(t, o, uint64(seed), func(i int, p *billedPartition) { p.cpu = 1 + 9*i })
				want := used(r, func() string { return resultIn(j.search("--min-runs 9")) }, o)
				o.start()
				if got := resultIn(o.line("search status --job md")); got != want || want == "" {
					t.Errorf("the upgrade has changed %q to %q", want, got)
				}
				j.hasAnyUnit = false
				got := resultIn(j.search(""))
				if isKept := got == want; unit == "node" && !strings.HasSuffix(got, "xold") || unit != "node" && !isKept {
					t.Errorf("repeating the search has changed %q to %q", want, got)
				}
				t.Log(want, got, j.answers())
			}, "0.14.0")
		})
	}
}
