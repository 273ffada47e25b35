package sharing

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// Peers get no record whose runs are in doubt. But a doubt that only later runs have raised, as on a new size, must
// not withdraw a sound curve. Such a workload's records stay, and go on following the policy and deletions.

// publishedCurve is what this node has published of a workload. It is zero if that is nothing.
type publishedCurve struct {
	// sizes are sorted scale-outs.
	sizes []int
	// points is nil if only a model is published.
	points []model.Point
}

// publishedCurves reads the node's records, each topic at most once.
type publishedCurves struct {
	service *Service
	byTopic map[model.Topic][]*commons.Record
}

func (s *Service) newPublishedCurves() publishedCurves {
	return publishedCurves{s, map[model.Topic][]*commons.Record{}}
}

func (p publishedCurves) of(w model.Workload) (curve publishedCurve, err error) {
	records, isRead := p.byTopic[w.Topic()]
	if !isRead {
		if records, err = p.service.commons.Own(func(t model.Topic) bool { return t == w.Topic() }); err != nil {
			return curve, err
		}
		p.byTopic[w.Topic()] = records
	}
	pseudonym := p.service.publisher.Pseudonyms.Workload(w)
	for _, r := range records {
		switch r.Key {
		case commons.SummaryKey(pseudonym):
			err = errors.Join(err, curve.addSummary(r))
		case commons.ModelKey(pseudonym):
			err = errors.Join(err, curve.addModel(r))
		}
	}
	slices.Sort(curve.sizes)
	curve.sizes = slices.Compact(curve.sizes)
	return curve, err
}

func (c *publishedCurve) addSummary(r *commons.Record) error {
	summary, err := commons.DecodeSummary(r)
	c.points = summary.Points
	for _, p := range summary.Points {
		c.sizes = append(c.sizes, p.Configuration.ScaleOut)
	}
	return err
}

func (c *publishedCurve) addModel(r *commons.Record) error {
	m, err := commons.DecodeModel(r)
	if err != nil {
		return err
	}
	for features := range slices.Chunk(m.Weights.Inputs, m.Weights.Dimensions) {
		size, _ := gp.FromFeatures(features)
		c.sizes = append(c.sizes, size.ScaleOut)
	}
	return nil
}

// publishedKinds lists the keys of the node's records in effect, each topic at most once. It reads no record.
type publishedKinds struct {
	service *Service
	byTopic map[model.Topic]map[string]bool
}

func (s *Service) newPublishedKinds() publishedKinds {
	return publishedKinds{s, map[model.Topic]map[string]bool{}}
}

// of returns the mode that publishes the kinds of record that a workload has.
func (p publishedKinds) of(w model.Workload) share.Mode {
	keys := p.byTopic[w.Topic()]
	if keys == nil {
		keys = map[string]bool{}
		for _, h := range p.service.commons.HeldOwn(func(t model.Topic) bool { return t == w.Topic() }) {
			if h.State == commons.Counts {
				keys[h.Key] = true
			}
		}
		p.byTopic[w.Topic()] = keys
	}
	pseudonym := p.service.publisher.Pseudonyms.Workload(w)
	hasSummary, hasModel := keys[commons.SummaryKey(pseudonym)], keys[commons.ModelKey(pseudonym)]
	switch {
	case hasSummary && hasModel:
		return share.Both
	case hasSummary:
		return share.Summaries
	case hasModel:
		return share.Models
	}
	return share.Off
}

// keptRuns returns the runs of a workload with open findings that remain published. Without any, its records are retracted.
func (s *Service) keptRuns(ctx context.Context, open findings, published publishedCurves) ([]model.Run, error) {
	w := open[0].workload
	// A doubt about the first trial distrusts all later ones. They would pass a check by themselves, since it does not count.
	concernsAllRuns := func(f finding) bool { return f.decision == private.Upheld || f.Kind == doubt.FirstTrial }
	curve, err := published.of(w)
	if err != nil || len(curve.sizes) == 0 || slices.ContainsFunc(open, concernsAllRuns) {
		return nil, err
	}
	_, runs, err := s.runsOf(ctx, w)
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	approvals, err := s.private.Approvals(ctx)
	if err != nil {
		return nil, err
	}

	// The records are based on the runs on the sizes that they show, apart from those whose source doubts them.
	counted := len(runs)
	kept := slices.DeleteFunc(share.GroupRuns(runs)[0].Runs, func(r model.Run) bool {
		isDoubted := slices.ContainsFunc(open, func(f finding) bool {
			statesIt := slices.Contains(r.Doubts, f.Source)
			isPartOfMix := r.GPUModel != "" && f.Kind == doubt.MixedGPUs
			return statesIt || isPartOfMix
		})
		return isDoubted || !slices.Contains(curve.sizes, r.Configuration.ScaleOut)
	})
	if curve.points != nil {
		kept = s.onPublishedMachines(kept, curve.points)
	}
	// The rules of an inherited doubt cannot be applied again. If no run is left out, it is about these runs.
	isInherited := func(f finding) bool { return f.inherited }
	if len(kept) == counted && slices.ContainsFunc(open, isInherited) {
		return nil, nil
	}

	decisions := approvals.Decisions()
	isOpen := func(d doubt.Doubt) bool {
		return !finding{decision: decisions[d.ID(w)], replaced: open[0].replaced}.isDismissed()
	}
	for _, candidates := range [][]model.Run{kept, withoutLatestRepeat(kept)} {
		if len(candidates) > 0 && !slices.ContainsFunc(s.check(ctx, candidates).Doubts, isOpen) {
			return candidates, nil
		}
	}
	return nil, nil
}

// withoutLatestRepeat returns some runs without the latest, or nil unless that one repeats the size of an earlier one.
func withoutLatestRepeat(runs []model.Run) []model.Run {
	if len(runs) == 0 {
		return nil
	}
	sorted := slices.SortedStableFunc(slices.Values(runs), func(a, b model.Run) int { return a.Start.Compare(b.Start) })
	earlier, latest := sorted[:len(sorted)-1], sorted[len(sorted)-1]
	isRepeated := func(r model.Run) bool { return r.Configuration == latest.Configuration && r.Start.Before(latest.Start) }
	if !slices.ContainsFunc(earlier, isRepeated) {
		return nil
	}
	return earlier
}

// onPublishedMachines returns the runs on the configurations of a published summary, since another machine type needs
// no other scale-out.
func (s *Service) onPublishedMachines(runs []model.Run, published []model.Point) (kept []model.Run) {
	publishedName := map[string]string{}
	for _, r := range runs {
		own := r.Configuration.MachineType
		if _, isSeen := publishedName[own]; !isSeen {
			probe := model.Run{Workload: r.Workload, Configuration: r.Configuration, Outcome: model.OK, RuntimeSeconds: time.Hour.Seconds()}
			publishedName[own] = own
			if summary, ok := share.Summarize(share.GroupRuns([]model.Run{probe})[0], s.publisher.Pseudonyms, s.publisher.Lookup); ok {
				publishedName[own] = summary.Points[0].Configuration.MachineType
			}
		}
		size := model.Configuration{MachineType: publishedName[own], ScaleOut: r.Configuration.ScaleOut}
		if slices.ContainsFunc(published, func(p model.Point) bool { return p.Configuration == size }) {
			kept = append(kept, r)
		}
	}
	return kept
}
