package share_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// history is a test publisher with a fake clock. It is also its own Source, and counts how often runs are
// read from it.
type history struct {
	*published
	t        *testing.T
	now      time.Time
	jobs     map[string][]model.Run
	versions map[string]uint64
	reads    int
}

func newHistory(t *testing.T) *history {
	t.Helper()
	h := &history{published: newPublisher(t), t: t, jobs: map[string][]model.Run{}, versions: map[string]uint64{}}
	h.now = time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -120).Add(9 * time.Hour)
	h.Now = func() time.Time { return h.now }
	return h
}

// set gives a job one run for each node count.
func (h *history) set(job string, nodes ...int) {
	var runs []model.Run
	for _, n := range nodes {
		runs = append(runs, run("m4.large", n, 1000/float64(n), model.OK))
	}
	h.jobs[job] = ofJob(job, runs)
	h.versions[job]++
}

func (h *history) Workloads(context.Context) (out []share.SourceWorkload, _ error) {
	for _, job := range slices.Sorted(maps.Keys(h.jobs)) {
		out = append(out, share.SourceWorkload{Workload: h.jobs[job][0].Workload, Version: h.versions[job]})
	}
	return out, nil
}

func (h *history) Runs(_ context.Context, w model.Workload) ([]model.Run, error) {
	h.reads++
	return h.jobs[w.Job], nil
}

func (h *history) expect(what string, shared, withdrawn int) {
	h.t.Helper()
	h.reads = 0
	if got, err := h.Update(h.t.Context(), h, share.RunsChanged); err != nil || got != (share.Refreshed{Shared: shared, Withdrawn: withdrawn}) {
		h.t.Fatalf("%s: %+v, %v; want %d shared and %d withdrawn", what, got, err, shared, withdrawn)
	}
}

func TestOnlyRevisionsWaitForTheBatch(t *testing.T) {
	h := newHistory(t)
	h.set("a", 2, 2, 4)
	h.expect("first publication", 1, 0)
	h.set("a", 2, 2, 4, 8, 16)
	h.expect("a revision, and a first model of a known workload", 0, 0)
	h.set("b", 2, 4, 8)
	if _, err := h.Preview(t.Context(), h, share.Trial{}); err != nil {
		t.Fatal(err)
	}
	h.expect("another workload, after a preview", 2, 0)
	delete(h.jobs, "b")
	h.expect("a deleted job", 0, 2)
	h.now = h.now.Add(15*time.Hour - time.Second)
	h.expect("before midnight", 0, 0)
	h.now, h.fail = h.now.Add(time.Second), errors.New("disk full")
	if _, err := h.Update(t.Context(), h, share.Review); !errors.Is(err, h.fail) {
		t.Fatalf("batch returned %v", err)
	}
	h.fail = nil
	h.expect("the retried batch", 2, 0)
	h.set("a", 2, 2, 4, 8)
	h.expect("a deleted run", 2, 0)
	h.now = h.now.AddDate(0, 0, 91)
	h.expect("renewal", 2, 0)
}

func TestOnlyChangedWorkloadsAreRead(t *testing.T) {
	h := newHistory(t)
	h.Policy.BatchInterval = 0
	for i := range 20 {
		h.set(fmt.Sprint(i), 2, 2, 4)
	}
	h.expect("start", 20, 0)
	h.set("7", 2, 2, 4, 4)
	if h.expect("one run", 1, 0); h.reads != 1 {
		t.Errorf("%d workloads were read, want 1", h.reads)
	}
	h.Lookup = func(string, string) (model.Resources, bool, bool) {
		return model.Resources{VCPUs: 8, MemoryGiB: 8}, true, true
	}
	h.expect("an edited catalog", 20, 0)
}

func TestUpgradeReplacesExactRecords(t *testing.T) {
	h := newHistory(t)
	h.set("a", 2, 2, 3)
	exact, _ := share.Summarize(share.GroupRuns(h.jobs["a"])[0], pseudonyms, machines)
	body, err := proto.Marshal(commons.EncodeSummary(exact))
	if err != nil {
		t.Fatal(err)
	}
	old, err := h.Signer.Seal(&karasuv1.Record{
		Topic: exact.Topic.String(), Kind: karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, Key: commons.SummaryKey(exact.Pseudonym),
		Revision: 1, Created: h.now.Unix(), NotAfter: h.now.Add(share.DefaultValidFor).Unix(), Body: body,
	})
	if err == nil {
		_, err = h.db.Put(t.Context(), old, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	if h.expect("start", 1, 0); h.db.Has(old.ID) {
		t.Error("the exact record is still stored")
	}
}

func TestQuotaGoesToInformativeWorkloads(t *testing.T) {
	h := newHistory(t)
	h.Quota = &share.Quota{Records: 8, Bytes: 1 << 20, Topics: 1, Held: h.db.Held}
	for i := range 10 {
		h.set(fmt.Sprint("flat", i), 2, 2, 2)
	}
	h.set("varied", 2, 2, 4)
	h.expect("all but the reserve", 7, 0)
	h.set("late", 2, 4, 8)
	h.expect("a summary takes the reserve; its model does not fit", 1, 0)
	h.set("other topic", 2, 2, 4)
	for i := range h.jobs["other topic"] {
		h.jobs["other topic"][i].Workload.Algorithm = "sort"
	}
	h.expect("one topic too many", 0, 0)
	preview, err := h.Preview(t.Context(), h, share.Trial{})
	if err != nil {
		t.Fatal(err)
	}
	var withheld []string
	for _, w := range preview.Withheld {
		withheld = append(withheld, w.Workload.Job)
	}
	if want := []string{"other topic", "late", "flat6", "flat7", "flat8", "flat9"}; !slices.Equal(withheld, want) || h.OverQuota() != len(want) {
		t.Errorf("%d over quota, withheld %v; want %v", h.OverQuota(), withheld, want)
	}
	h.now = h.now.AddDate(0, 0, 91)
	h.expect("one flat workload is left to expire, to make room for the model", 7, 0)
}

func TestRecordsDatedAheadAreSignedAgain(t *testing.T) {
	h := newHistory(t)
	h.Held = h.db.Held
	h.set("kept", 2, 4, 8)
	h.set("deleted", 2, 4, 8)
	h.expect("first records", 4, 0)

	h.now = h.now.AddDate(0, 0, 100)
	h.set("early", 2, 4, 8)
	delete(h.jobs, "deleted")
	if _, err := h.Update(t.Context(), h, share.Review); err != nil {
		t.Fatal(err)
	}
	h.now = h.now.AddDate(0, 0, -100)
	if _, err := h.Update(t.Context(), h, share.Review); err != nil {
		t.Fatal(err)
	}
	states := map[commons.State]int{}
	for _, held := range h.db.Held(nil) {
		states[held.State]++
		if held.Created.After(h.now) {
			t.Errorf("%s is still dated %s", held.Kind, held.Created)
		}
	}
	if states[commons.Counts] != 4 || states[commons.Withdraws] != 2 {
		t.Errorf("records by state: %v, want 4 in use and 2 retractions", states)
	}
}
