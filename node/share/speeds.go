package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// speedStep is the step to which published log speeds are rounded. The rounding error is at most 0.5%,
// which is small compared with the 10% safety margin that is used when planning for a deadline.
const speedStep = 0.01

// MeasuredCurve holds the training speed at each worker count. It is measured from finished jobs that have
// the same setup: the same mode, machine type, batch sizes, worker resources and server count.
type MeasuredCurve struct {
	Topic model.Topic
	// Curve is not rounded. Its machine type may be a private name, or empty.
	Curve *karasuv1.SpeedCurve
	// Jobs is the number of jobs that the curve is based on.
	Jobs int
}

// SpeedSource lists the speed curves of finished training jobs. There is one curve for each topic and job
// setup.
type SpeedSource interface {
	Curves(ctx context.Context) ([]MeasuredCurve, error)
}

// trainingSpeeds produces one record of speed curves per topic.
func (p *Publisher) trainingSpeeds(ctx context.Context, in *input) (drafts []Draft, withheld []Withheld, err error) {
	if in.speeds == nil {
		return nil, nil, nil
	}
	curves, err := in.speeds.Curves(ctx)
	if err != nil {
		return nil, nil, err
	}
	withhold := func(c MeasuredCurve, reason error) {
		text := fmt.Sprintf("training speeds on %s with a batch of %d: %v", cmp.Or(c.Curve.GetMachineType(), "an unnamed machine type"), cmp.Or(c.Curve.GetGlobalBatch(), c.Curve.GetBatch()), reason)
		withheld = append(withheld, Withheld{Workload: topicWorkload(c.Topic), Reason: text})
	}
	// A record holds a limited number of curves, so give priority to the curves that are based on the most
	// jobs.
	slices.SortStableFunc(curves, func(a, b MeasuredCurve) int { return cmp.Compare(b.Jobs, a.Jobs) })
	byTopic := make(map[model.Topic][]MeasuredCurve)
	for _, c := range curves {
		if !in.policy.sharesModels(c.Topic) {
			continue
		}
		if err := p.checkCurve(c, in.policy); err != nil {
			withhold(c, err)
		} else if len(byTopic[c.Topic]) == commons.MaxSpeedCurves {
			withhold(c, fmt.Errorf("a record holds at most %d curves", commons.MaxSpeedCurves))
		} else {
			byTopic[c.Topic] = append(byTopic[c.Topic], c)
		}
	}
	for _, topic := range slices.SortedFunc(maps.Keys(byTopic), compareTopics) {
		d, err := draftSpeeds(topic, byTopic[topic])
		if err != nil {
			return nil, nil, err
		}
		drafts = append(drafts, d)
	}
	return drafts, withheld, nil
}

// checkCurve returns an error that explains why c must be withheld, or nil if c may be published.
func (p *Publisher) checkCurve(c MeasuredCurve, policy Policy) error {
	privateMachine := checkTrainingMachine(p.Lookup, policy, c.Topic.Infrastructure, c.Curve.GetMachineType())
	switch {
	case policy.Epsilon > 0:
		return errors.New("they would be published without the noise that share.epsilon requires")
	case privateMachine != nil:
		return privateMachine
	case c.Jobs < policy.MinimumRuns:
		return fmt.Errorf("the minimum is %d finished jobs with the same mode, workers and servers, and there are %d", policy.MinimumRuns, c.Jobs)
	}
	return commons.ValidateSpeedCurve(c.Curve)
}

func draftSpeeds(topic model.Topic, curves []MeasuredCurve) (Draft, error) {
	m := &karasuv1.TrainingSpeeds{}
	d := Draft{Topic: topic, Kind: karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS, Key: commons.SpeedsKey, Speeds: m}
	for _, c := range curves {
		rounded := proto.CloneOf(c.Curve)
		for i, v := range rounded.GetLogSpeeds() {
			rounded.LogSpeeds[i] = roundTo(v, speedStep)
		}
		m.Curves = append(m.Curves, rounded)
		d.basis += c.Jobs
	}
	slices.SortFunc(m.GetCurves(), commons.CompareSpeedCurves)
	return d, d.encode(m)
}
