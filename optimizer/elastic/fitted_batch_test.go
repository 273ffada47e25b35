package elastic

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestAJobIsHalvedOnlyIfItAccumulatesGradients(t *testing.T) {
	for limit, want := range map[int]string{0: "8 workers", 32: "4 workers as a trial"} {
		j := ddp(0)
		j.FixedSize, j.MaxDeviceBatch = true, limit
		d := start(t, newController(t), j, pastRuns(j, flat, 8))
		if !strings.HasPrefix(d.Reason, want) || strings.Contains(d.Reason, "max_device_batch can allow") != (limit == 0) {
			t.Errorf("with the limit %d: %q, want %q", limit, d.Reason, want)
		}
	}
}

func TestNoPlanHasALargerBatchPerGPUThanHasRun(t *testing.T) {
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 13))
		speed, ran := []func(int) float64{flat, peaked, halfSerial}[r.IntN(3)], 2<<r.IntN(3)
		j := ddp(0)
		j.MaxDeviceBatch, j.FixedSize = 0, r.IntN(2) == 0
		k, fitted := pastRuns(j, speed, ran, 16), j.deviceShare(ran)
		j.GlobalBatch = 1024 << r.IntN(3)
		j.Bounds.DeadlineSeconds, j.Bounds.BudgetUSD = float64(r.IntN(2)*r.IntN(1e6)), float64(r.IntN(2)*r.IntN(5000))
		if r.IntN(3) == 0 { // it runs already, and has no history
			k.Jobs, j.Current.Workers.Replicas, fitted = nil, ran, j.deviceShare(ran)
		}
		if sizes, d := obey(t, j, k, speed, 60); j.deviceShare(slices.Min(sizes)) > fitted {
			t.Errorf("seed %d: a batch of %d has run, and the job with one of %d got %v: %s", seed, fitted, j.GlobalBatch, sizes, d.Reason)
		}
	}
}
