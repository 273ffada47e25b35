package private

import (
	"testing"

	"github.com/karasu-project/karasu/store/internal/kv"
)

func TestHoldsAreCompleteUntilAnEarlierReleaseRuns(t *testing.T) {
	db, err := Open(t.TempDir(), Options{})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	name := func() error { return db.SetNamedBy("rules") }
	upgrade := func() error { db.cache.program[0]++; return name() }
	downgrade := func() error {
		return db.kv.Update(func(t *kv.Txn) error { return t.Set([]byte{cachePrefix}, []byte("an earlier release and its rules")) })
	}
	for i, step := range []struct {
		do   func() error
		want HoldCoverage
	}{
		{name, HoldsNeverStored}, {downgrade, HoldsNeverStored},
		{db.CompleteHolds, HoldsComplete}, {name, HoldsComplete}, {upgrade, HoldsComplete},
		{downgrade, HoldsInterrupted}, {name, HoldsInterrupted}, {downgrade, HoldsInterrupted}, {upgrade, HoldsInterrupted},
		{db.CompleteHolds, HoldsComplete},
	} {
		must(t, step.do())
		holds, err := db.Holds(t.Context())
		must(t, err)
		if holds.Coverage != step.want {
			t.Errorf("step %d leaves the coverage %d, want %d", i, holds.Coverage, step.want)
		}
	}
}
