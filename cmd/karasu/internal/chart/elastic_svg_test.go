package chart

import (
	"strings"
	"testing"
	"time"

	"gonum.org/v1/plot/plotter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestWriteElasticSVG(t *testing.T) {
	at := func(minutes float64) *timestamppb.Timestamp {
		return timestamppb.New(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(minutes * float64(time.Minute))))
	}
	plan := func(workers uint32) *karasuv1.ElasticPlan {
		return &karasuv1.ElasticPlan{Workers: &karasuv1.ElasticGroup{Replicas: workers}}
	}
	fresh := &karasuv1.ElasticStatus{Started: at(0), Plan: plan(1)}
	old := &karasuv1.ElasticStatus{
		Started: at(0), Finished: at(180), Plan: plan(4),
		Speeds: []*karasuv1.ElasticSpeed{
			{Workers: 1, PushesPerSecond: 8, Fitted: proto.Float64(8.1)}, {Workers: 4, PushesPerSecond: 20, Fitted: proto.Float64(19.7)},
		},
		Job:       &karasuv1.ElasticJob{Id: "cnn-7"},
		Curve:     []*karasuv1.ElasticSpeed{{Workers: 1, Fitted: proto.Float64(8.1)}, {Workers: 2, Fitted: proto.Float64(14)}, {Workers: 8, Fitted: proto.Float64(24)}},
		Decisions: []*karasuv1.ElasticDecision{{Time: at(0), Plan: plan(1)}, {Time: at(10), Plan: plan(4)}},
		Events:    []*karasuv1.ElasticEvent{{Time: at(8), Kind: "oom"}},
		Ran:       []*karasuv1.ElasticRan{{Time: at(1), Workers: 1}, {Time: at(12), Workers: 4}},
	}
	path := t.TempDir() + "/job.svg"
	for _, c := range []struct {
		status    *karasuv1.ElasticStatus
		has, lack []string
	}{
		{fresh, []string{"none measured yet", "running and planned workers", "minutes since the start"}, []string{"events", "fitted", "ran\n"}},
		{old, []string{"cnn-7", "speed by workers", "measured", "fitted", "planned", "events", "hours since the start", "ran\n", "planned\n"}, []string{"none measured yet"}},
	} {
		if err := WriteElasticSVG(path, c.status); err != nil {
			t.Fatal(err)
		}
		text := clitest.Texts(t, path)
		for _, w := range c.has {
			if !strings.Contains(text, w) {
				t.Errorf("no %q in the drawing", w)
			}
		}
		for _, w := range c.lack {
			if strings.Contains(text, w) {
				t.Errorf("%q in the drawing", w)
			}
		}
	}
	if ticks := wholeTicks(0, 3); len(ticks) != 4 {
		t.Errorf("ticks for 0 to 3 workers: %v", ticks)
	}
	if at := planAt(plotter.XYs{{X: 0, Y: 1}, {X: .2, Y: 4}, {X: 2, Y: 4}}, .1); at != 1 {
		t.Errorf("%g workers before the change, want 1", at)
	}
}
