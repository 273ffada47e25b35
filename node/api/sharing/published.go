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

// A doubt holds only what peers do not have yet. The workload's records stay, and go on following the policy
// and deletions, but are based only on runs without a stated doubt on the sizes that they already show.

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

// keptRuns returns the runs of a workload with open findings that remain published, if any.
func (s *Service) keptRuns(ctx context.Context, open findings, published publishedCurves) ([]model.Run, error) {
	w := open[0].workload
	isUpheld := func(f finding) bool { return f.decision == private.Upheld }
	curve, err := published.of(w)
	if err != nil || len(curve.sizes) == 0 || slices.ContainsFunc(open, isUpheld) {
		return nil, err
	}
	_, runs, err := s.runsOf(ctx, w)
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	kept := slices.DeleteFunc(share.GroupRuns(runs)[0].Runs, func(r model.Run) bool {
		isDoubted := slices.ContainsFunc(open, func(f finding) bool {
			statesIt := slices.Contains(r.Doubts, f.Source)
			isPartOfMix := r.GPUModel != "" && f.Kind == doubt.MixedGPUs
			return statesIt || isPartOfMix
		})
		return isDoubted || !slices.Contains(curve.sizes, r.Configuration.ScaleOut)
	})
	hadAgreed := false
	if slices.ContainsFunc(open, func(f finding) bool { return f.Kind == doubt.Inverted }) && curve.points != nil {
		kept, hadAgreed = s.onPublishedMachines(kept, curve.points)
	}
	wasSound := curve.points != nil && len(doubt.OfCurve(curve.points, s.labels.StyleOf(w.Topic())))+len(doubt.OfSlowdown(curve.points, nil)) == 0
	isOfCurve := func(d doubt.Doubt) bool {
		return !d.Source.Exists() && (d.Kind != doubt.Inverted || hadAgreed || open[0].replaced)
	}
	if (wasSound || open[0].replaced) && slices.ContainsFunc(s.check(ctx, kept).Doubts, isOfCurve) { // the runs on the published sizes have changed
		return nil, nil
	}
	return kept, nil
}

// onPublishedMachines returns the runs on the configurations of a published summary, since another model of GPU needs
// no other scale-out. hadAgreed is true if that summary ranks the models as their specifications do.
func (s *Service) onPublishedMachines(runs []model.Run, published []model.Point) (kept []model.Run, hadAgreed bool) {
	publishedName, named := map[string]string{}, doubt.NamedGPUsOf(runs)
	points := slices.Clone(published)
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
		if at := slices.IndexFunc(points, func(p model.Point) bool { return p.Configuration == size }); at >= 0 {
			listed, _, _ := s.publisher.Lookup(r.Workload.Infrastructure, own) // a record may omit the model
			listed.GPUModel = named.ModelOf(own, listed)
			points[at].Resources = listed
			kept = append(kept, r)
		}
	}
	return kept, doubt.AgreesWithSpecifications(points)
}
