package share_test

import (
	"reflect"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/private"
)

// After a restart, a publisher that uses the cache must produce the same records as a publisher without a
// cache.
func TestRestartReadsOnlyWhatChanged(t *testing.T) {
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	h := newHistory(t)
	h.set("a", 2, 4, 8)
	h.Stages, h.jobs["secret-job"] = queriesOf(12, 6)
	h.versions["secret-job"], h.Policy.Stages, h.Policy.Absolute, h.Policy.ExactSizes = 1, true, true, true
	restart := func(cache share.Cache) (bodies [][]byte) {
		p := &share.Publisher{
			Signer: h.Signer, Organisation: h.Organisation, Policy: h.Policy, Pseudonyms: h.Pseudonyms, Lookup: h.Lookup,
			Stages: h.Stages, Commons: h.Commons, Publish: h.Publish, Now: h.Now, Cache: cache,
		}
		h.reads = 0
		if _, err := p.Update(t.Context(), h, share.Review); err != nil {
			t.Fatal(err)
		}
		preview, err := p.Preview(t.Context(), h, share.Trial{})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range preview.Records {
			bodies = append(bodies, r.Draft.Body)
		}
		return bodies
	}
	for _, step := range []struct {
		name   string
		change func()
		reads  int // an uncached workload is read once for its drafts and once for the stage model
	}{
		{"first start", func() {}, 4},
		{"unchanged", func() {}, 0},
		{"a new run", func() { h.set("a", 2, 4, 8, 16) }, 2},
		{"no absolute runtimes", func() { h.Policy.Absolute = false }, 2},
		{"no exact sizes", func() { h.Policy.ExactSizes = false }, 2},
		{"no models", func() { h.Policy.Mode = share.Summaries }, 2},
		{"noise", func() { h.Policy.Epsilon = 1 }, 2},
		{"a private machine type", func() {
			h.Lookup = func(infrastructure, name string) (model.Resources, bool, bool) {
				r, _, known := machines(infrastructure, name)
				return r, false, known
			}
		}, 2},
		{"a higher minimum", func() { h.Policy.MinimumRuns = 5 }, 2},
	} {
		step.change()
		want := restart(nil)
		if got := restart(db); len(got) == 0 || !reflect.DeepEqual(got, want) || h.reads != step.reads {
			t.Errorf("%s: %d reads, want %d; records\n%x, want\n%x", step.name, h.reads, step.reads, got, want)
		}
	}
}
