package advisor_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

func stoppedSearch(t *testing.T) fixture {
	t.Helper()
	runs := &table{job: "new"}
	for _, nodes := range []int{2, 3, 4, 6, 8, 16} {
		runs.ok(fmt.Sprintf("%dxm5.xlarge", nodes), 1000+1000/float64(nodes))
	}
	f, s := world{runs: runs.runs}.open(t), newJob("kmeans", 0, 0)
	s.MachineTypes, s.ScaleOuts = []string{"m5.xlarge"}, []uint32{2, 3, 4, 5, 6, 7, 8, 9, 16}
	if state := succeeded(f.Start(t.Context(), s)); !state.GetNext().GetStop() {
		t.Fatalf("the search goes on with %v", state.GetNext())
	}
	return f
}

func (f fixture) claimDespiteStop(t *testing.T) *karasuv1.Suggestion {
	t.Helper()
	return succeeded(f.Suggest(t.Context(), &karasuv1.NextConfigurationRequest{Job: "new", Claim: true, KeepStopped: true}))
}

func TestClaimsOnAStoppedSearchAreDistinctAndChangeNoAnswer(t *testing.T) {
	f := stoppedSearch(t)
	answers := func() string {
		var r transcript
		r.add("status", succeeded(f.Get(t.Context(), "new")), nil)
		r.add("recommend", f.recommend(t, &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "new"}}), nil)
		return r.String()
	}
	before, claimed := answers(), map[string]bool{}
	for range 3 {
		next := f.claimDespiteStop(t)
		claimed[nameOf(next.GetPrediction())] = next.GetStop()
	}
	if want := map[string]bool{"5xm5.xlarge": true, "7xm5.xlarge": true, "9xm5.xlarge": true}; !maps.Equal(claimed, want) {
		t.Errorf("three claims, with their stops: %v", claimed)
	}
	if last := f.claimDespiteStop(t); !last.GetExhausted() || !last.GetStop() {
		t.Errorf("the fourth claim is %v", last)
	}
	if answers() != before {
		t.Error("claims that nobody ran changed an answer")
	}
}

func TestARunOfASpareClaimShowsThatTheOthersAreUnderWay(t *testing.T) {
	f := stoppedSearch(t)
	first, second := f.claimDespiteStop(t).GetPrediction().GetConfiguration(), f.claimDespiteStop(t).GetPrediction().GetConfiguration()
	state := succeeded(f.Report(t.Context(), report("new", first.GetMachineType(), first.GetScaleOut(), 1150, ok)))
	if claims := state.GetClaims(); len(claims) != 1 || !proto.Equal(claims[0], second) {
		t.Errorf("the claims are %v, want %v", claims, second)
	}
}

func TestAnImportedRunOfAClaimIsATrial(t *testing.T) {
	f := world{}.open(t)
	succeeded(f.Start(t.Context(), newJob("kmeans", 0, 0)))
	claimed := succeeded(f.Next(t.Context(), "new", true)).GetPrediction()
	runs := (&table{job: "new"}).ok(nameOf(claimed), 600).ok("33xm5.xlarge", 500).runs
	for i := range runs {
		runs[i].Start = afterHistory.AddDate(0, 0, 1+i)
	}
	f.add(t, runs)
	stored := succeeded(f.runs.Runs(t.Context(), private.Filter{Job: "new"}))
	if !stored[0].Trial || stored[1].Trial {
		t.Errorf("the claimed run is a trial: %t; the other: %t", stored[0].Trial, stored[1].Trial)
	}
}

// gatedMethod waits for its gate whenever it evaluates a job of the algorithm slow.
type gatedMethod struct {
	*search.Evidence
	entered, gate chan struct{}
}

func (gatedMethod) Name() string { return "gated" }

func (m gatedMethod) Evaluate(p *search.Problem, observed []search.Observation) (*search.Evaluation, error) {
	if p.Topic.Algorithm == "slow" {
		select {
		case m.entered <- struct{}{}:
		default:
		}
		<-m.gate
	}
	return m.Evidence.Evaluate(p, observed)
}

func TestASlowSearchHoldsUpOnlyItsOwnJob(t *testing.T) {
	method := gatedMethod{search.NewEvidence(), make(chan struct{}, 1), make(chan struct{})}
	f := world{}.open(t, func(o *advisor.Options) {
		o.Methods, o.Now = []search.Method{method}, time.Now
	})
	slow := newJob("slow", 0, 0)
	slow.Workload.Job, slow.Method = "slow", method.Name()
	done := make(chan error)
	go func() {
		_, err := f.Start(t.Context(), slow)
		done <- err
	}()
	<-method.entered

	// With one lock for all searches, these calls would never return.
	succeeded(f.Start(t.Context(), newJob("kmeans", 0, 0)))
	succeeded(f.Report(t.Context(), report("new", "m5.xlarge", 8, 600, ok)))
	run := succeeded(f.runs.Runs(t.Context(), private.Filter{Job: "new"}))[0]
	if _, _, err := f.DeleteRuns(t.Context(), []string{run.ID()}); err != nil {
		t.Error(err)
	}
	waiting, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if _, err := f.Next(waiting, "slow", true); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a cancelled request for the slow job returns %v", err)
	}
	close(method.gate)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// expiring is a context that is cancelled after some checks.
type expiring struct {
	context.Context
	checks *atomic.Int64
}

func (c expiring) Err() error {
	if c.checks.Add(-1) < 0 {
		return context.Canceled
	}
	return nil
}

func TestACancelledRequestStopsBetweenCandidates(t *testing.T) {
	f := world{runs: (&table{job: "new"}).ok("4xm5.xlarge", 900).runs}.open(t)
	s := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "new"}, MachineTypes: []string{"m5.xlarge"}}
	for nodes := range uint32(400) {
		s.ScaleOuts = append(s.ScaleOuts, 1+nodes)
	}
	ctx := expiring{t.Context(), &atomic.Int64{}}
	ctx.checks.Store(200)
	if _, err := f.Recommend(ctx, s, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("the request ends with %v", err)
	}
}
