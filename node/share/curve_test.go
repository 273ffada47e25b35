package share_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/node/share"
)

func TestOneFitYieldsBothCheckedCurves(t *testing.T) {
	withOwnNames := func(infrastructure, name string) (model.Resources, bool, bool) {
		resources, _, known := machines(infrastructure, name)
		return resources, true, known
	}
	anyRun := rapid.Custom(func(t *rapid.T) model.Run {
		machine := rapid.SampledFrom([]string{"m4.large", "m4.xlarge", "rack7-secret-host", "unheard-of"}).Draw(t, "machine")
		outcome := rapid.SampledFrom([]model.Outcome{model.OK, model.OK, model.Timeout, model.Failed}).Draw(t, "outcome")
		r := run(machine, rapid.IntRange(1, 6).Draw(t, "nodes"), rapid.Float64Range(0.5, 5000).Draw(t, "seconds"), outcome)
		r.Workload.InputBytes *= float64(rapid.IntRange(1, 3).Draw(t, "input"))
		return r
	})
	rapid.Check(t, func(t *rapid.T) {
		group := share.GroupRuns(rapid.SliceOfN(anyRun, 1, 20).Draw(t, "runs"))[0]
		summary, _ := share.Summarize(group, pseudonyms, withOwnNames)
		got := group.Measure(machines)
		if diff := cmp.Diff(summary.Points, got.Points) + cmp.Diff(group.FittedPoints(withOwnNames, job.Options{}), got.FittedPoints); diff != "" {
			t.Error(diff)
		}
	})
}
