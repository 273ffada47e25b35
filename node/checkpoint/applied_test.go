package checkpoint

import (
	"maps"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestACachedCheckpointIsCovered(t *testing.T) {
	a := appliedIn([]model.Stage{
		{ID: 0, Name: "karasu step stage-9", Reads: []string{"file:/store/parts_f08e1a/run-1/stage-9"}},
		{ID: 1, Reads: []string{"raw.orders"}},
		{ID: 2, CacheFillers: []int{0}, ShuffleWriteBytes: 1},
		{ID: 3, CacheFillers: []int{0, 1}, ShuffleWriteBytes: 1},
	})
	if got := slices.Sorted(maps.Keys(a.covered)); !slices.Equal(got, []int{0, 2}) {
		t.Errorf("covered %v, want the stage that loads the checkpoint and the one that only shuffles it", got)
	}
}
