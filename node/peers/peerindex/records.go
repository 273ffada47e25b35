package peerindex

import (
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/gp"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// decoded is one record of a peer. Its summary is nil if it describes no workload, or cannot be decoded.
// A model also has a summary, with the record's description. It gets the points that the model implies
// once they are needed, and is nil if they are not valid.
type decoded struct {
	summary *search.Support
	model   *gp.Weights
	// accelerators are those of a model's nodes, or nil.
	accelerators *karasuv1.Accelerators
	// trimmed is true if a summary has points that are no evidence. Its model was trained on them too.
	trimmed        bool
	isRuntimeModel bool
	// isUnreadable is true for a support model that cannot be decoded, or that implies no valid points.
	isUnreadable bool
	// workload is the pseudonym in the key of a record that describes one.
	workload string
	label    labels.Label
	owner    peer.ID
	expires  time.Time
}

// supportsOf returns one support for each workload, in no order: its summary, paired with its model, or
// else what the model alone implies. It stores the implied points in records, and counts the workloads
// that have no support.
func supportsOf(records map[commons.ID]decoded) (out []search.Support, unusable Unusable) {
	type origin struct{ owner, workload string }
	of := func(s *search.Support) origin { return origin{s.Owner, s.Summary.Pseudonym} }
	models, summarised := map[origin]commons.ID{}, map[origin]bool{}
	for id, d := range records {
		switch {
		case d.summary == nil:
		case d.model == nil:
			summarised[of(d.summary)] = true
		default:
			// Several hosts of an organisation may publish one workload.
			if other, taken := models[of(d.summary)]; !taken || slices.Compare(id[:], other[:]) < 0 {
				models[of(d.summary)] = id
			}
		}
	}
	for id, d := range records {
		isModel := d.model != nil || d.isUnreadable
		if isModel && summarised[origin{d.owner.String(), d.workload}] {
			continue
		}
		if isModel && !d.isUnreadable && len(d.summary.Summary.Points) == 0 {
			d.summary = impliedBy(d)
			d.isUnreadable = d.summary == nil
			records[id] = d
		}
		switch {
		case d.isUnreadable:
			unusable.Unreadable++
		case d.summary == nil:
		case len(d.summary.Summary.Points) == 0:
			unusable.Uninformative++
		default:
			s := *d.summary
			if modelID, paired := models[of(&s)]; paired && !d.trimmed {
				s.Model = records[modelID].model
			}
			out = append(out, s)
		}
	}
	return out, unusable
}

// impliedBy returns the support with the points that a model implies, or nil if they are not valid.
func impliedBy(d decoded) *search.Support {
	implied, err := search.SummaryOfModel(d.summary.Summary, d.model)
	if err != nil {
		return nil
	}
	for i, p := range implied.Points {
		implied.Points[i].Resources = commons.WithAccelerators(p.Resources, d.accelerators)
	}
	s := *d.summary
	s.Summary, s.GuessedSpread = implied.Plausible(), d.model.Spread == 0
	return &s
}

func (x *Index) decode(r *commons.Record) decoded {
	if r.By() == x.sources.Self() {
		return decoded{}
	}
	support := func(s model.Summary) *search.Support {
		return &search.Support{Organisation: r.Organisation, Author: r.Author.String(), Owner: r.By().Organisation.String(), Summary: s}
	}
	switch r.Kind {
	case karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL:
		return decoded{isRuntimeModel: true}
	case karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:
		if m, err := commons.DecodeModel(r); err == nil {
			described := model.Summary{Topic: m.Topic, Pseudonym: m.Pseudonym, InputSizeLog2: m.InputSizeLog2, ExactInputBytes: m.ExactInputBytes, NoiseScale: m.NoiseScale}
			return decoded{summary: support(described), model: m.Weights, accelerators: m.Accelerators}
		}
		return decoded{isUnreadable: true}
	case karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:
		if s, err := commons.DecodeSummary(r); err == nil {
			search.SortPoints(s.Points)
			if !s.StatesAccelerators {
				x.inferAccelerators(&s)
			}
			x.inferGPUModels(&s)
			evidence := support(s.Plausible()).Informative()
			return decoded{summary: &evidence, trimmed: !slices.Equal(evidence.Summary.Points, s.Points)}
		}
	}
	return decoded{}
}

// inferAccelerators completes a summary that does not state them. A hidden name leaves them unknown.
func (x *Index) inferAccelerators(s *model.Summary) {
	for i := range s.Points {
		name, node := s.Points[i].Configuration.MachineType, &s.Points[i].Resources
		if isHidden := search.Family(name) == ""; isHidden {
			node.AcceleratorsUnknown = true
			continue
		}
		known, _ := x.sources.Catalog.ResourcesOf(s.Topic.Infrastructure, name)
		node.Accelerated, node.Accelerators = x.sources.Catalog.Accelerated(s.Topic.Infrastructure, name), known.Accelerators
	}
}

// inferGPUModels gives a cloud's machine type the catalog's model of GPU, unless the summary states one.
func (x *Index) inferGPUModels(s *model.Summary) {
	for i := range s.Points {
		if p := &s.Points[i]; p.Resources.Accelerated && p.Resources.GPUModel == "" {
			known, _ := x.sources.Catalog.ResourcesOf(s.Topic.Infrastructure, p.Configuration.MachineType)
			p.Resources.GPUModel = known.GPUModel
		}
	}
}
