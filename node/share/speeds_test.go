package share_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

type measuredCurves []share.MeasuredCurve

func (m measuredCurves) Curves(context.Context) ([]share.MeasuredCurve, error) {
	return slices.Clone(m), nil
}

func measuredOn(machineType string, batch uint32, jobs int) share.MeasuredCurve {
	return share.MeasuredCurve{
		Topic: model.Topic{Infrastructure: "aws-ec2", Framework: "pytorch", Algorithm: "vit"}, Jobs: jobs,
		Curve: &karasuv1.SpeedCurve{Mode: "allreduce", MachineType: machineType, GlobalBatch: batch, Workers: []uint32{1, 4}, LogSpeeds: []float64{-.0012, 1.3481}},
	}
}

// publishSpeeds tries to publish the given curves. It returns the curves that were published, and one
// string with the reasons why the others were withheld.
func publishSpeeds(t *testing.T, change func(*share.Policy), curves ...share.MeasuredCurve) (published []*karasuv1.SpeedCurve, withheld string) {
	t.Helper()
	p := newPublisher(t)
	p.Policy.TrainingSpeeds, p.Speeds = true, measuredCurves(curves)
	change(&p.Policy)
	for _, r := range p.refresh(t, nil) {
		m, err := commons.DecodeSpeeds(r)
		if err != nil {
			t.Fatal(err)
		}
		published = append(published, m.GetCurves()...)
	}
	preview, err := sharetest.Preview(t.Context(), p.Publisher, nil, share.Trial{})
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range preview.Withheld {
		withheld += w.Reason
	}
	return published, withheld
}

func TestSpeedsArePublishedByChoice(t *testing.T) {
	unchanged, public := func(*share.Policy) {}, measuredOn("m4.large", 1536, 3)
	for name, c := range map[string]struct {
		change    func(*share.Policy)
		curve     share.MeasuredCurve
		published int
		withheld  string
	}{
		"opted in":        {unchanged, public, 1, ""},
		"throughput only": {func(p *share.Policy) { p.TrainingSpeeds, p.Throughput, p.Absolute = false, true, true }, public, 0, ""},
		"summaries only":  {func(p *share.Policy) { p.Mode = share.Summaries }, public, 0, ""},
		"noise":           {func(p *share.Policy) { p.Epsilon = 2 }, public, 0, "share.epsilon"},
		"few jobs":        {unchanged, measuredOn("m4.large", 1536, 2), 0, "the minimum is 3 finished jobs"},
		"private machine": {unchanged, measuredOn("rack7-secret-host", 1536, 3), 0, "not public"},
		"unknown batch":   {unchanged, measuredOn("m4.large", 0, 3), 0, "the batch must be"},
	} {
		published, withheld := publishSpeeds(t, c.change, c.curve)
		if len(published) != c.published || !strings.Contains(withheld, c.withheld) || c.withheld == "" && withheld != "" {
			t.Errorf("%s: published %v, withheld %q", name, published, withheld)
		}
	}
}

func TestSpeedsOnRecentGPUMachinesNeedTheAcceleratorsSetting(t *testing.T) {
	recent := measuredOn("p5en.48xlarge", 1536, 3)
	published, withheld := publishSpeeds(t, func(p *share.Policy) { p.Accelerators = true }, recent)
	if len(published) != 1 {
		t.Errorf("with the setting, withheld %q", withheld)
	}
	published, withheld = publishSpeeds(t, func(p *share.Policy) { p.Accelerators = false }, recent)
	if len(published) != 0 || !strings.Contains(withheld, "accelerators = true") {
		t.Errorf("without the setting, published %v and withheld %q", published, withheld)
	}
}

func TestSpeedsAreRounded(t *testing.T) {
	published, _ := publishSpeeds(t, func(*share.Policy) {}, measuredOn("m4.large", 1536, 3))
	if got := published[0].GetLogSpeeds(); !slices.Equal(got, []float64{0, 1.35}) {
		t.Errorf("log speeds %v", got)
	}
}

func TestAFullRecordKeepsTheCurvesOfTheMostJobs(t *testing.T) {
	var curves []share.MeasuredCurve
	for i := range commons.MaxSpeedCurves + 1 {
		curves = append(curves, measuredOn("m4.large", uint32(1+i), 3+i))
	}
	published, withheld := publishSpeeds(t, func(*share.Policy) {}, curves...)
	if len(published) != commons.MaxSpeedCurves || !strings.Contains(withheld, "with a batch of 1: a record holds at most") {
		t.Errorf("published %d curves, withheld %q", len(published), withheld)
	}
}
