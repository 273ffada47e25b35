package advisor_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// The job's input varies, so its search needs forecasts. Its later runs are on known sizes, which reopens no search.
func TestAListedSearchOfARecurringJobAgreesWithItsStatus(t *testing.T) {
	for seed := range uint64(12) {
		f, random, start := newFixture(t), rand.New(rand.NewPCG(seed, 3)), time.Date(2025, 6, 1, 0, 0, 0, 0, time.UTC)
		run := func(nodes int, slowdown float64) {
			start = start.AddDate(0, 0, 1)
			gigabytes := 20 * math.Exp(random.NormFloat64()/4)
			_, _, err := f.runs.AddRuns(t.Context(), []model.Run{{
				Workload:      model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "pagerank", Job: "job", InputBytes: gigabytes * 1e9},
				Configuration: model.Configuration{MachineType: "m4.xlarge", ScaleOut: nodes}, Outcome: model.OK, Start: start,
				RuntimeSeconds: slowdown * (150 + 90*gigabytes/float64(nodes)) * math.Exp(random.NormFloat64()/20),
			}})
			if err != nil {
				t.Fatal(err)
			}
		}
		for i := range 9 {
			run(2<<(i%3), 1)
		}
		succeeded(f.Start(t.Context(), settings("job")))
		for day := range 10 {
			run(2<<random.IntN(3), 1+float64(day)/8)
			listed, status := succeeded(f.List(t.Context()))[0], succeeded(f.Get(t.Context(), "job"))
			shown := func(s *karasuv1.SearchState) []any { return []any{s.GetIncumbent().GetConfiguration(), s.GetSteps()} }
			if diff := cmp.Diff(shown(status), shown(listed), protocmp.Transform()); diff != "" {
				t.Fatalf("seed %d, day %d (-status +listed):\n%.2000s", seed, day, diff)
			}
		}
	}
}
