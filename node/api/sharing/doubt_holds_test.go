package sharing

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// soundLife is a job that no rule doubts. It has ten runs, of which the first three show its curve.
func soundLife(job string) *life {
	return newLife(job, 1, func(l *life) { l.runs(on(2, 4, 8, 2, 4, 8, 2, 4, 8, 16)) })
}

// flatFrom makes a job no faster on the sizes of its later runs than on that of its first.
func flatFrom(steps []*step) []*step {
	for _, s := range steps {
		s.RuntimeSeconds = steps[0].RuntimeSeconds
	}
	return steps
}

// isHeld restarts the service, lets it publish, and reports whether it holds a job.
func (h *home) isHeld(job string) bool {
	must(h.start().refresh(h.Context(), share.Flush))
	return len(must(h.Doubts(h.Context(), job))) > 0
}

func (h *home) storedHolds() map[string][]heldDoubt {
	out := map[string][]heldDoubt{}
	for id, encoded := range must(h.db.Holds(h.Context())).ByID {
		var held []heldDoubt
		must(0, json.Unmarshal(encoded, &held))
		out[id] = held
	}
	return out
}

// heldByOtherRules stores some sound runs, with the hold that a release with other rules has left on them.
func (h *home) heldByOtherRules(steps []*step) {
	h.start().store(steps)
	held := newHeldDoubt(doubt.Doubt{Kind: doubt.Flat, Finding: "it was flat"}, "another program", period{Last: steps[len(steps)-1].Start})
	must(0, h.db.SetHolds(h.Context(), map[string][]byte{holdID(steps[0].Workload): must(json.Marshal([]heldDoubt{held}))}))
}

func (h *home) delete(steps []*step) {
	for _, s := range steps {
		if n, _, err := h.db.DeleteRuns(h.Context(), []string{s.ID()}); n != 1 {
			h.Fatal("the run was not deleted: ", err)
		}
	}
}

func (h *home) approve(job string) {
	must(h.ApproveJobs(h.Context(), connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: []string{job}})))
}

func TestAHoldIsStoredForAsLongAsItIsRaised(t *testing.T) {
	h, l := newHome(t).start(), soundLife("job")
	h.store(flatFrom(l.steps[:2]))
	if !h.isHeld("job") || len(h.storedHolds()[holdID(l.workload)]) != 1 {
		t.Fatalf("a flat job has the stored holds %v", h.storedHolds())
	}
	h.store(l.steps[2:3])
	if h.isHeld("job") || len(h.storedHolds()) > 0 {
		t.Errorf("a job that has begun to scale has the stored holds %v", h.storedHolds())
	}
}

func TestAHoldOutlastsTheRulesThatRaisedIt(t *testing.T) {
	h, l := newHome(t), soundLife("old")
	h.heldByOtherRules(l.steps[:3])
	for _, next := range l.steps[3:] {
		isHeld := h.isHeld("old")
		if summary, _ := h.published("old"); !isHeld || summary != nil {
			t.Fatalf("before %s, the job publishes %v", next.Origin, summary)
		}
		h.store([]*step{next})
	}
	must(0, h.ChangeJob(t.Context(), "new", func() error { return h.MoveJob(t.Context(), &karasuv1.StoredMove{FromJob: "old", ToJob: "new"}) }))
	if !h.isHeld("new") || len(h.storedHolds()) != 1 {
		t.Fatalf("a renamed job has the stored holds %v", h.storedHolds())
	}
	h.approve("new")
	isHeld := h.isHeld("new")
	if summary, _ := h.published("new"); isHeld || summary == nil {
		t.Fatal("an approval does not publish the job")
	}
	must(h.RevokeApproval(t.Context(), connect.NewRequest(&karasuv1.RevokeApprovalRequest{Jobs: []string{"new"}})))
	if !h.isHeld("new") {
		t.Error("the job is not held again without its approval")
	}
}

func TestAnInheritedHoldEndsWithItsRuns(t *testing.T) {
	h, l := newHome(t), soundLife("job")
	h.heldByOtherRules(l.steps[:3])
	h.store(l.steps[6:])
	if h.delete(l.steps[:2]); !h.isHeld("job") {
		t.Error("the hold has ended although one of its runs remains")
	}
	if h.delete(l.steps[2:3]); h.isHeld("job") {
		t.Error("the hold lasts although only later runs remain")
	}
	if h.store(l.steps[:3]); !h.isHeld("job") {
		t.Error("the hold has not returned with its runs")
	}
	must(0, h.db.DeleteJob(t.Context(), "job"))
	if h.isHeld("job") || len(h.storedHolds()) > 0 {
		t.Errorf("a deleted job has the stored holds %v", h.storedHolds())
	}
}

func TestAnApprovalThatHadEndedDoesNotEndAnInheritedHold(t *testing.T) {
	h, l := newHome(t), soundLife("job")
	h.heldByOtherRules(l.steps[:3])
	must(0, h.db.Decide(t.Context(), []string{doubt.Doubt{Kind: doubt.Flat}.ID(l.workload)}, private.Dismissed))
	must(0, h.db.SetApprovedRuns(t.Context(), approvedRunsID(l.workload), must(json.Marshal(runtimes{"other size": {1}}))))
	for start := range 2 {
		if !h.isHeld("job") {
			t.Errorf("start %d publishes runs that the user has not seen", start)
		}
	}
}

// Each case leaves the database as some release, or an interrupted upgrade from it, would.
func TestFormerRulesApplyOnlyIfTheLastReleaseAppliedThem(t *testing.T) {
	l := newLife("job", 1, func(l *life) { // it is superlinear only with its slow trial, which releases up to 0.7.0 counted
		l.runs(on(2), trial)
		l.runs(on(1), trial, times(20), disregarded)
		l.runs(on(4, 8, 1), trial)
	})
	id := doubt.Doubt{Kind: doubt.Superlinear}.ID(l.workload)
	for name, c := range map[string]struct {
		coverage     private.HoldCoverage
		notedChanges int
		decision     private.Decision
		wantHeld     bool
	}{
		"0.7.0":                              {private.HoldsNeverStored, 0, private.Undecided, true},
		"0.7.0, with an approval":            {private.HoldsNeverStored, 0, private.Dismissed, false},
		"0.7.0, interrupted after deciding":  {private.HoldsNeverStored, 0, private.Inherited, true},
		"0.12.0":                             {private.HoldsNeverStored, 3, private.Undecided, false},
		"0.13.0":                             {private.HoldsNeverStored, 4, private.Undecided, false},
		"0.13.0, which inherited the hold":   {private.HoldsNeverStored, 4, private.Inherited, true},
		"0.13.0, with an approval withdrawn": {private.HoldsNeverStored, 4, private.Upheld, true},
		"0.15.0":                             {private.HoldsComplete, 5, private.Undecided, false},
		"0.7.0 after 0.15.0":                 {private.HoldsInterrupted, 5, private.Undecided, true},
	} {
		h := newHome(t)
		h.store(l.steps)
		must(0, h.db.Decide(t.Context(), []string{id}, c.decision))
		h.upgrade(c.coverage, c.notedChanges)
		for start := range 2 {
			if isHeld := h.isHeld("job"); isHeld != c.wantHeld {
				t.Errorf("%s, start %d: the job is held: %t", name, start, isHeld)
			}
		}
	}
}

func TestARevisionIsFittedOnce(t *testing.T) {
	h, l := newHome(t).start(), soundLife("job")
	var lookups atomic.Int64 // a fit for a review looks up the job's one machine type once
	lookup := h.lookup
	h.lookup = func(infrastructure, name string) (model.Resources, bool, bool) {
		lookups.Add(1)
		return lookup(infrastructure, name)
	}
	h.store(l.steps[:9])
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() { must(h.Doubts(t.Context())) })
	}
	callers.Wait()
	if n := lookups.Load(); n != 1 {
		t.Errorf("eight callers have caused %d look-ups, want 1", n)
	}

	// The publisher takes the review's curve, which this change makes visible.
	delete(h.reviews.of(l.workload).Curve.LogRuntimes, l.steps[0].Configuration)
	if summary, _ := h.published("job"); len(summary.GetConfigurations()) != 2 {
		t.Errorf("the publisher has fitted the job again: %v", summary)
	}
	source := must(h.source(t.Context(), supposition{}))
	h.store(l.steps[9:])
	if slices.ContainsFunc(source.workloads, func(w share.SourceWorkload) bool { return source.Curve(w) != nil }) {
		t.Error("the publisher would take the curve of an earlier revision")
	}
}

// Release 0.13.0 took a framework that it did not know for one of data jobs, whose later runs join the curve of their trials.
func TestAJobStaysHeldWhenItsFrameworkBecomesWellKnown(t *testing.T) {
	wasHeld := map[string]bool{"gromacs": false, "mpi": false}
	for _, framework := range strings.Fields("acemd hoomd openmm openmm-8.1 relion llama.cpp llama-cpp ollama sglang vllm spark unheard-of") {
		wasHeld[framework] = true
	}
	laterRuns := map[string]func(*life){
		"far too fast": func(l *life) { l.runs(on(4, 8), times(.01)) },
		"flat": func(l *life) {
			l.runs(on(1, 2, 1, 2, 4, 8, 16), func(s *step) { s.RuntimeSeconds *= float64(s.Configuration.ScaleOut) })
		},
	}
	for framework, wantHeld := range wasHeld {
		for name, addLaterRuns := range laterRuns {
			l := newLife("job", 1, func(l *life) {
				l.workload.Framework = framework
				l.runs(on(1, 2), trial)
				addLaterRuns(l)
			})
			h := newHome(t)
			h.store(l.steps)
			h.upgrade(private.HoldsNeverStored, 4) // as 0.13.0 leaves its database
			for start := range 2 {
				if isHeld := h.isHeld("job"); isHeld != wantHeld {
					t.Errorf("%s, later runs %s, start %d: the job is held: %t", framework, name, start, isHeld)
				}
			}
		}
	}
}

// Release 0.7.0 noted no runs with an approval. A rename must note them under the new name.
func TestAnApprovalEndsWithItsRunsAfterAnUpgradeOrARename(t *testing.T) {
	for _, renames := range []bool{false, true} {
		h, l, job := newHome(t), soundLife("old"), "old"
		approved, others := flatFrom(l.steps[:3]), flatFrom(l.steps[4:7])
		h.store(approved)
		must(0, h.db.Decide(t.Context(), []string{doubt.Doubt{Kind: doubt.Flat}.ID(l.workload)}, private.Dismissed))
		h.upgrade(private.HoldsNeverStored, 0)
		if renames {
			job = "new"
			must(0, h.ChangeJob(t.Context(), job, func() error { return h.MoveJob(t.Context(), &karasuv1.StoredMove{FromJob: "old", ToJob: job}) }))
		}
		if h.isHeld(job) {
			t.Fatalf("the job %s has lost its approval", job)
		}
		for _, s := range others {
			s.Workload.Job = job
		}
		h.store(others)
		if h.delete(approved); !h.isHeld(job) {
			t.Errorf("the approval of the job %s covers runs that the user has not seen", job)
		}
	}
}
