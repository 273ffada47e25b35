package share

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Noise cannot protect a value that a peer has already received without it. The ledger therefore remembers
// what was published exactly, even after the record has been replaced or retracted.

// subjectID identifies what a record describes. It contains no job name.
type subjectID string

// topicSubject is the subject of the records that combine the workloads of a topic, such as runtime models.
func topicSubject(t model.Topic) subjectID { return subjectID(t.String()) }

func subjectOf(kind karasuv1.RecordKind, s slot) subjectID {
	if kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY || kind == karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL {
		pseudonym, _, _ := strings.Cut(s.key, "/")
		return subjectID(pseudonym)
	}
	return topicSubject(s.topic)
}

// wasExact reports whether a subject has been published without noise. l may be nil.
func (l *NoiseLedger) wasExact(s subjectID) bool { return l != nil && l.exact[s] }

// noteExact stores that the subjects are published without noise. If it fails, the ledger is unchanged.
func (l *NoiseLedger) noteExact(subjects []subjectID) error {
	next := make(map[subjectID]bool)
	for _, s := range subjects {
		if !l.exact[s] {
			next[s] = true
		}
	}
	if len(next) == 0 {
		return nil
	}
	maps.Copy(next, l.exact)
	if err := writeLedgerFile(l.exactFile, next); err != nil {
		return err
	}
	l.exact = next
	return nil
}

// exactSummaries returns the subjects of the summaries that state that they carry no noise. It finds what
// releases up to 0.5.0 published exactly. A model does not state whether it carries noise.
func exactSummaries(published map[slot]*commons.Record) (subjects []subjectID, err error) {
	for s, r := range published {
		if r.Kind != karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY {
			continue
		}
		summary, err := commons.DecodeSummary(r)
		if err != nil {
			return nil, fmt.Errorf("read the published record %s; run karasu fsck: %w", r.Key, err)
		}
		if summary.NoiseScale == 0 {
			subjects = append(subjects, subjectOf(r.Kind, s))
		}
	}
	return subjects, nil
}

// reviewExact completes the ledger from the published records, and logs if noise was turned on after a
// publication without it. It does so once for each Publisher. The caller holds p.mu.
func (p *Publisher) reviewExact(ctx context.Context, published map[slot]*commons.Record) error {
	if p.reviewedExact {
		return nil
	}
	subjects, err := exactSummaries(published)
	if err != nil {
		return err
	}
	if err := p.ledger().noteExact(subjects); err != nil {
		return err
	}
	p.reviewedExact = true
	exposed := make(map[subjectID]bool)
	for s, r := range published {
		if subject := subjectOf(r.Kind, s); p.ledger().wasExact(subject) {
			exposed[subject] = true
		}
	}
	if p.Policy.Epsilon > 0 && len(exposed) > 0 && p.Logger != nil {
		p.Logger.WarnContext(ctx, "share.epsilon does not protect runtimes that were published without noise before; "+
			"karasu share preview names the workloads", "workloads", len(exposed))
	}
	return nil
}

// publishedExactly returns the value of [Preview.PublishedExactly]. alsoExact holds subjects that the ledger
// may not have noted yet.
func (l *NoiseLedger) publishedExactly(records []PreviewedRecord, alsoExact []subjectID) []model.Workload {
	exact := make(map[subjectID]bool)
	maps.Copy(exact, l.exact)
	for _, s := range alsoExact {
		exact[s] = true
	}
	named := make(map[subjectID]model.Workload)
	for _, r := range records {
		d := r.Draft
		if s := subjectOf(d.Kind, d.slot()); exact[s] {
			named[s] = d.workload()
		}
		if s := topicSubject(d.Topic); exact[s] {
			named[s] = topicWorkload(d.Topic)
		}
	}
	return slices.SortedFunc(maps.Values(named), func(a, b model.Workload) int { return cmp.Compare(a.Identity(), b.Identity()) })
}
