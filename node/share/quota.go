package share

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// reserveShare sets aside 1/8 of the quota, which the least informative records may not use. This
	// keeps capacity for better records that come later. Retracting a record would not free any capacity,
	// because the retraction counts against the quota for a year.
	reserveShare = 8
	// headroomShare sets aside the last 1/64 of the quota, which no new draft may use. It stays free for
	// announcements, membership lists and revisions that are larger than the records they replace.
	headroomShare = 64
	// envelopeBytes is an upper bound on the number of bytes that signing adds to a body.
	envelopeBytes = commons.MaxEnvelope - maxBody
)

// Quota holds the limits on how much peers accept from one organisation. Retractions count towards the
// limits.
type Quota struct {
	Records, Bytes, Topics int
	// Held lists the stored records; see [commons.DB.Held].
	Held func(match func(model.Topic) bool) []commons.Held
	// UsersFile stores which of a site's users each retraction is from. If it is "", that is kept in memory only.
	UsersFile string

	// users is nil until the file has been read, and saved is the file's content.
	users, saved slotUsers
}

// OverQuota returns how many records the last update withheld because of the quota. It
// does not wait for a running update.
func (p *Publisher) OverQuota() int { return int(p.overQuota.Load()) }

// budget tracks the use of a quota during one update or preview.
type budget struct {
	quota *Quota
	usage
	// occupied holds the slots in which this node already has a record or a retraction.
	occupied map[slot]bool
	users    slotUsers
	byUser   map[users.User]*usage
	// drafted holds the slots of the published and admitted drafts, which name their users.
	drafted map[slot]bool
	// refused holds the topics of the drafts that exceeded their users' shares.
	refused map[model.Topic]bool
}

func (q *Quota) budget(self commons.Writer) (*budget, error) {
	b := &budget{
		quota: q, occupied: map[slot]bool{}, users: slotUsers{}, byUser: map[users.User]*usage{}, drafted: map[slot]bool{}, refused: map[model.Topic]bool{},
	}
	if q == nil {
		return b, nil
	}
	if err := q.loadUsers(); err != nil {
		return nil, err
	}
	for _, h := range q.Held(nil) {
		if h.Author != self.Organisation || h.State == commons.Lapsed {
			continue
		}
		b.add(h.Topic, 1, h.Bytes)
		if s := (slot{h.Topic, h.Key}); h.Own {
			b.occupied[s] = true
			b.charge(q.users[s], s, h.Bytes)
		}
	}
	delete(b.topics, commons.ControlTopic())
	return b, nil
}

// information scores how useful a draft is to peers; higher is better. Records about a whole topic score
// highest. Summaries of two or more configurations come next. All other drafts score lowest, including
// support models, which peers can fit themselves from a summary. Among summaries, and among support
// models, more configurations score higher.
func (d *Draft) information() int {
	switch {
	case d.subject == nil:
		return math.MaxInt
	case d.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY && d.configurations > 1:
		return model.MaxPoints + d.configurations
	}
	return d.configurations
}

// admit decides which drafts fit in the remaining quota, and prefers the most informative ones. It returns
// the admitted drafts in their original order, and a Withheld entry for each of the others.
//
// A draft that revises a published record is always admitted. For each new draft that does not fit, admit
// tries to free capacity for a later update: it picks a less informative published record and lets that
// record expire instead of renewing it.
func (b *budget) admit(drafts []Draft, current map[slot]*commons.Record) (admitted []Draft, excess []Withheld) {
	if b.quota == nil || len(drafts) == 0 {
		return drafts, nil
	}
	ranked := make([]*Draft, len(drafts))
	for i := range drafts {
		ranked[i] = &drafts[i]
	}
	slices.SortStableFunc(ranked, func(x, y *Draft) int {
		return cmp.Or(cmp.Compare(y.information(), x.information()), cmp.Compare(y.basis, x.basis))
	})
	lowest := ranked[len(ranked)-1].information()
	for _, d := range ranked {
		if r := current[d.slot()]; r != nil {
			b.chargeDraft(d, len(r.Body))
		}
	}
	var waiting []*Draft
	rejected := make(map[slot]bool)
	for _, d := range ranked {
		if current[d.slot()] != nil {
			continue
		}
		switch {
		case !b.topics[d.Topic] && len(b.topics) >= b.quota.Topics:
			excess = append(excess, overQuota(d, fmt.Sprintf("quota of %d topics per organisation reached", b.quota.Topics)))
		case b.exceedsShare(d):
			b.refused[d.Topic] = true
			excess = append(excess, overQuota(d, "the user's share of the site's quota is used up"))
		case b.take(d, d.subject == nil || d.information() > lowest):
			continue
		default:
			excess = append(excess, overQuota(d, fmt.Sprintf("quota of %d records and %d MiB per organisation reached", b.quota.Records, b.quota.Bytes>>20)))
			waiting = append(waiting, d)
		}
		rejected[d.slot()] = true
	}
	for _, d := range slices.Backward(ranked) {
		if r := current[d.slot()]; r != nil && len(waiting) > 0 && waiting[0].information() > d.information() {
			d.expires, waiting = r.NotAfter, waiting[1:]
		}
	}
	return slices.DeleteFunc(drafts, func(d Draft) bool { return rejected[d.slot()] }), excess
}

// take reports whether a new record for d fits in the budget and, if so, counts it against the budget.
// useReserve allows the record to use the reserved part of the quota.
func (b *budget) take(d *Draft, useReserve bool) bool {
	free := reserveShare
	if useReserve {
		free = headroomShare
	}
	size := len(d.Body) + envelopeBytes
	if b.bytes+size > b.quota.Bytes-b.quota.Bytes/free {
		return false
	}
	records := 0
	if !b.occupied[d.slot()] {
		if b.records >= b.quota.Records-b.quota.Records/free {
			return false
		}
		records = 1
	}
	b.add(d.Topic, records, size)
	b.chargeDraft(d, size)
	return true
}

func overQuota(d *Draft, reason string) Withheld {
	kind := strings.ToLower(strings.TrimPrefix(d.Kind.String(), "RECORD_KIND_"))
	return Withheld{Workload: d.workload(), Reason: kind + ": " + reason}
}
