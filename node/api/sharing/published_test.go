package sharing

import (
	"context"
	"reflect"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// publishing starts a home that stores the records that it publishes.
func publishing(t *testing.T) *home {
	h := newHome(t).start()
	h.publisher.Publish = func(ctx context.Context, records []*commons.Record) error {
		_, err := h.commons.PutAll(ctx, records, true)
		return err
	}
	return h
}

// sizesAtPeers publishes what is due, and counts the sizes in the records of a life's workload.
func (h *home) sizesAtPeers(l *life) int {
	must(h.refresh(h.Context(), share.Review))
	return len(must(h.newPublishedCurves().of(l.workload)).sizes)
}

func fromTable(s *step) { s.Origin = "" }

func TestOneLaterDoubtfulRunLeavesASoundCurvePublished(t *testing.T) {
	for name, nodes := range map[string]int{"on a new size": 16, "on a published size": 8} {
		l := newLife("job", 1, func(l *life) {
			l.runs(on(2, 4, 8), fromTable)
			l.runs(on(nodes), fromTable, times(.2))
		})
		h := publishing(t)
		h.store(l.steps[:3])
		h.sizesAtPeers(l)
		before := must(h.newPublishedCurves().of(l.workload))
		h.store(l.steps[3:])
		must(h.refresh(t.Context(), share.Flush))
		after, doubts := must(h.newPublishedCurves().of(l.workload)), must(h.Doubts(t.Context()))
		if len(doubts) == 0 || len(before.points) != 3 || !reflect.DeepEqual(after, before) {
			t.Errorf("%s: with the doubts %v, the published curve has changed from %v to %v", name, doubts, before, after)
		}
	}
}

func TestARecordWhoseRunsAreInDoubtIsWithdrawnUntilItIsApproved(t *testing.T) {
	h, l := publishing(t), soundLife("job")
	h.store(flatFrom(l.steps[:6]))
	h.approve("job")
	if n := h.sizesAtPeers(l); n != 3 {
		t.Fatalf("an approved curve has %d sizes at peers", n)
	}
	// This leaves what a release leaves that published the curve without a doubt.
	must(0, h.db.Decide(t.Context(), []string{doubt.Doubt{Kind: doubt.Flat}.ID(l.workload)}, private.Undecided))
	if n := h.sizesAtPeers(l); n > 0 {
		t.Errorf("a doubted curve has %d sizes at peers", n)
	}
	if h.approve("job"); h.sizesAtPeers(l) != 3 {
		t.Error("the approval does not publish the curve again")
	}
}

func TestAnApprovedCurveOutlastsADoubtAboutALaterRun(t *testing.T) {
	l := newLife("job", 1, func(l *life) {
		l.runs(on(2, 4, 8))
		l.runs(on(8), func(s *step) { s.Doubts = []model.Doubt{model.ParseDoubt("it waited in a queue")} })
	})
	h := publishing(t)
	h.store(flatFrom(l.steps[:3]))
	h.approve("job")
	h.store(l.steps[3:])
	if n, doubts := h.sizesAtPeers(l), must(h.Doubts(t.Context())); n != 3 || len(doubts) == 0 {
		t.Errorf("with the doubts %v, the curve has %d sizes at peers", doubts, n)
	}
}

func TestADoubtAboutTheFirstTrialWithdrawsTheLaterOnes(t *testing.T) {
	l := &life{workload: model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "kmeans", Job: "job"}, serial: 100, parallel: 3400}
	l.runs(on(4), trial, fromTable, times(3.5))
	l.runs(on(8, 2, 16, 4), trial, fromTable)
	h := publishing(t)
	h.store(l.steps[1:4])
	if n := h.sizesAtPeers(l); n != 3 {
		t.Fatalf("the later trials have %d sizes at peers", n)
	}
	h.store([]*step{l.steps[0], l.steps[4]})
	if n, doubts := h.sizesAtPeers(l), must(h.Doubts(t.Context())); n > 0 || len(doubts) != 1 || doubts[0].GetKind() != string(doubt.FirstTrial) {
		t.Errorf("with the doubts %v, peers have %d sizes", doubts, n)
	}
}
