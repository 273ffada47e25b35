package prediction

import (
	"context"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestARequestReadsAProgramsRunsOnceUntilTheyChange(t *testing.T) {
	reads, changed := 0, make(chan struct{}, 1)
	models := New(Sources{
		Subscribe: func() (<-chan struct{}, func()) { return changed, func() {} },
		Runs: func(context.Context, Scope) ([]model.Run, error) {
			reads++
			return nil, nil
		},
	})
	defer models.Close()
	request := SharingRuns(t.Context())
	expect := func(ctx context.Context, algorithm, job string, want int) {
		t.Helper()
		if _, err := models.ownFit(ctx, Scope{Framework: "spark", Algorithm: algorithm, Without: job}); err != nil || reads != want {
			t.Errorf("%s of %s: %d reads, want %d (%v)", job, algorithm, reads, want, err)
		}
	}
	expect(request, "sort", "a", 1)
	expect(request, "sort", "b", 1)
	expect(request, "als", "c", 2)
	expect(request, "sort", "d", 2)
	changed <- struct{}{}
	expect(request, "sort", "e", 3)
	expect(SharingRuns(t.Context()), "sort", "f", 4)
}
