package sharing

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Preview lists published and withheld records under a policy; the zero trial is the
// policy as configured. The named jobs are treated as approved.
func (s *Service) Preview(ctx context.Context, trial share.Trial, approved ...string) (*karasuv1.PreviewShareResponse, error) {
	source, preview, err := s.preview(ctx, trial, supposition{approved: approved})
	if err != nil {
		return nil, err
	}
	return s.previewMessage(source, preview)
}

// preview runs the code that publishes, but stores no record.
func (s *Service) preview(ctx context.Context, trial share.Trial, supposed supposition) (*runSource, *share.Preview, error) {
	source, err := s.source(ctx, supposed)
	if err != nil {
		return nil, nil, err
	}
	if r := supposed.retractions; r != nil {
		training := trainingSource{s, r.job}
		trial.Retractions = &share.Retractions{Topic: r.topic, Training: training, Speeds: training}
	}
	preview, err := s.publisher.Preview(ctx, source, trial)
	return source, preview, err
}

func (s *Service) previewMessage(source *runSource, preview *share.Preview) (_ *karasuv1.PreviewShareResponse, err error) {
	out := &karasuv1.PreviewShareResponse{Policy: preview.Policy.Message(), PrivateJobNames: make(map[string]string)}
	out.AcceleratorsUndecided = s.AcceleratorsUndecided()
	out.Methods = preview.Policy.Methods()
	if preview.Policy.BatchInterval > 0 {
		out.NextBatch = preview.Policy.NextBatch(time.Now()).Unix()
	}
	if preview.Policy.Epsilon > 0 {
		out.NoiseBudget = wireBudget(preview)
	}
	for _, r := range preview.Records {
		p, err := decodePreviewed(r)
		if err != nil {
			return nil, err
		}
		out.Records = append(out.Records, p)
		if pseudonym := cmp.Or(p.GetSummary().GetWorkload(), p.GetModel().GetWorkload()); pseudonym != "" {
			out.PrivateJobNames[pseudonym] = r.Draft.Job()
		}
	}
	var omitted []model.Workload
	for _, w := range source.withheld {
		omitted = append(omitted, w.Workload)
	}
	withheld := slices.Concat(preview.Withheld, source.withheld)
	for _, w := range s.retractedTraining(omitted) {
		withheld = append(withheld, share.Withheld{Workload: w, Reason: reasonRetracted})
	}
	for _, w := range withheld {
		out.Withheld = append(out.Withheld, &karasuv1.WithheldWorkload{Job: w.Workload.Job, Topic: w.Workload.Topic().String(), Reason: w.Reason})
	}
	for _, o := range preview.Omitted {
		out.OmittedSizes = append(out.OmittedSizes, &karasuv1.OmittedSize{
			Job: o.Job, Dataset: o.Dataset, Topic: o.Topic.String(),
			MachineType: o.Configuration.MachineType, ScaleOut: uint32(o.Configuration.ScaleOut), Cause: string(o.Cause),
		})
	}
	for _, r := range preview.Orphaned {
		p, err := decodePublished(r)
		if err != nil {
			return nil, err
		}
		out.Records = append(out.Records, p)
	}
	out.OtherRecords, err = s.otherRecords(preview)
	return out, err
}

func wireBudget(preview *share.Preview) *karasuv1.NoiseBudget {
	b := preview.Noise
	out := &karasuv1.NoiseBudget{Limit: b.Limit, Spent: b.Spent, Exhausted: uint32(b.Exhausted)}
	for _, w := range preview.PublishedExactly {
		out.PublishedExactly = append(out.PublishedExactly, &karasuv1.ExactWorkload{Job: w.Job, Dataset: w.Dataset, Topic: w.Topic().String()})
	}
	return out
}

func decodePreviewed(r share.PreviewedRecord) (*karasuv1.PreviewedRecord, error) {
	p := previewed(r.Record, r.Shared)
	if r.Replaces != nil {
		p.Replaces = hex.EncodeToString(r.Replaces.ID[:])
	}
	return p, decodeBody(p, r.Record)
}

func decodePublished(r *commons.Record) (*karasuv1.PreviewedRecord, error) {
	return decodePreviewed(share.PreviewedRecord{Record: r, Shared: true})
}

func previewed(r *commons.Record, shared bool) *karasuv1.PreviewedRecord {
	return &karasuv1.PreviewedRecord{Record: r.Wire(), Bytes: uint32(len(r.Envelope)), Shared: shared}
}

// otherRecords lists this node's records that are not made from runs, and the next
// announcement if it will differ from the published one.
func (s *Service) otherRecords(preview *share.Preview) ([]*karasuv1.PreviewedRecord, error) {
	var out []*karasuv1.PreviewedRecord
	var announced *karasuv1.Announcement
	for _, h := range s.commons.HeldOwn(nil) {
		control := h.Topic == commons.ControlTopic()
		if h.State == commons.Lapsed || !control && h.State != commons.Withdraws {
			continue
		}
		r, err := s.commons.Get(h.ID)
		if errors.Is(err, commons.ErrNotFound) {
			continue // replaced meanwhile
		} else if err != nil {
			return nil, err
		}
		p, err := decodePublished(r)
		if err != nil {
			return nil, err
		}
		out, announced = append(out, p), cmp.Or(p.GetAnnouncement(), announced)
	}
	next := s.nextAnnouncement(preview)
	isSame := func(a, b *karasuv1.ServedTopic) bool { return proto.Equal(a, b) }
	if !s.announces || slices.EqualFunc(announced.GetTopics(), next.GetTopics(), isSame) {
		return out, nil
	}
	body, err := proto.Marshal(next)
	return append(out, &karasuv1.PreviewedRecord{Announcement: next, Record: &karasuv1.Record{
		Major: commons.Major, Minor: commons.Minor, Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT,
		Key: commons.AnnouncementKey, Organisation: s.publisher.Organisation, Body: body,
	}}), err
}

// nextAnnouncement counts the records that the commons will hold once a preview is published.
func (s *Service) nextAnnouncement(preview *share.Preview) *karasuv1.Announcement {
	own := make(map[model.Topic]int)
	for _, r := range preview.Records {
		own[r.Record.Topic]++
	}
	published := s.commons.UsageOf(s.signer.Writer().Organisation).Topics
	ownStored := make(map[model.Topic]int)
	for _, t := range s.commons.Topics() {
		ownStored[t.Topic] = t.Own
	}
	var served []commons.Served
	for _, t := range s.commons.Served() { // includes the records that the node ignores but forwards
		n, stored := own[t.Topic], ownStored[t.Topic]
		received := t.Records - stored
		announced := !s.announcesOwnOnly || n > 0 || slices.Contains(published, t.Topic)
		if announced && received > 0 {
			served = append(served, commons.Served{Topic: t.Topic, Records: received + n, Organisations: max(t.Organisations-min(stored, 1)+min(n, 1), 1)})
			delete(own, t.Topic)
		}
	}
	for t, n := range own {
		served = append(served, commons.Served{Topic: t, Records: n, Organisations: 1})
	}
	slices.SortFunc(served, func(a, b commons.Served) int { return cmp.Compare(a.Topic.String(), b.Topic.String()) })
	return commons.EncodeAnnouncement(served)
}
