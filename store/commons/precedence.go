package commons

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unique"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Outcome is the result of storing a record.
type Outcome int

// The outcomes of [DB.Put].
const (
	// Stored means that the record is now the newest under its key.
	Stored Outcome = iota + 1
	// Duplicate means that the record was already stored.
	Duplicate
	// Stale means that a newer record has already replaced it.
	Stale
	// Equivocation means that the author signed different bodies with one
	// revision. Two of them are kept as proof and none is used.
	Equivocation
)

// String returns the outcome in lower case.
func (o Outcome) String() string {
	names := []string{"stored", "duplicate", "stale", "equivocation"}
	if o < Stored || int(o) > len(names) {
		return fmt.Sprintf("outcome(%d)", int(o))
	}
	return names[o-1]
}

// slot identifies a series of revisions. A newer record in a slot replaces the
// older one.
type slot struct {
	author peer.ID
	writer string
	topic  model.Topic
	key    string
}

// meta is the in-memory metadata of a stored record.
type meta struct {
	slot
	id                ID
	kind              karasuv1.RecordKind
	revision          uint64
	created, notAfter int64 // seconds since 1970
	organisation      string
	own               bool
	// body is the SHA-256 of kind and body, which distinguishes the bodies of one
	// revision.
	body [sha256.Size]byte
	size int // of the envelope, bytes
	// under is the delegation that the record is signed under, or the zero handle
	// if there is none.
	under unique.Handle[terms]
	// rotation and revocation hold the decoded body of a record of that kind.
	rotation   *Rotation
	revocation *Revocation
}

// terms are the fields of a delegation that rotations and revocations match on.
// A host's records share one copy.
type terms struct {
	host      peer.ID
	notBefore int64 // seconds since 1970
	epoch     uint64
}

func metaOf(r *Record, own bool) *meta {
	h := sha256.New()
	h.Write(binary.AppendVarint(nil, int64(r.Kind)))
	h.Write(r.Body)
	m := &meta{
		slot: slot{peer.ID(intern(string(r.Author))), intern(r.By().Name), internTopic(r.Topic), r.Key},
		id:   r.ID, kind: r.Kind, revision: r.Revision,
		created: r.Created.Unix(), notAfter: r.NotAfter.Unix(), organisation: intern(r.Organisation), own: own,
		body: [sha256.Size]byte(h.Sum(nil)), size: len(r.Envelope),
	}
	if r.Delegation != nil {
		m.under = unique.Make(terms{r.Delegation.Host, r.Delegation.NotBefore.Unix(), r.Delegation.Epoch})
	}
	// A retraction has no body, so both fields stay nil.
	switch {
	case isRotation(m.slot):
		m.rotation, _ = DecodeRotation(r)
	case isRevocation(m.slot):
		m.revocation, _ = DecodeRevocation(r)
	}
	return m
}

// intern returns the one copy of a string that many records share.
func intern(s string) string { return unique.Make(s).Value() }

func internTopic(t model.Topic) model.Topic {
	return model.Topic{Infrastructure: intern(t.Infrastructure), Framework: intern(t.Framework), Algorithm: intern(t.Algorithm)}
}

// maxProof is how many bodies of one revision are kept: two prove equivocation.
const maxProof = 2

// merge returns the records of a slot after m has arrived. The result does not
// depend on the order of arrival:
//   - The highest revision wins.
//   - If the author signed the same revision and body twice, the later record
//     wins.
//   - Of different bodies, the two with the lowest hashes are kept, so that all
//     nodes keep the same proof.
func merge(held []*meta, m *meta) ([]*meta, Outcome) {
	switch {
	case len(held) == 0 || m.revision > held[0].revision:
		return []*meta{m}, Stored
	case m.revision < held[0].revision:
		return held, Stale
	}
	next := slices.Clone(held)
	for i, h := range held {
		switch {
		case h.id == m.id:
			return held, Duplicate
		case h.body != m.body:
			continue
		case !signedLater(m, h):
			return held, Stale
		}
		next[i] = m
		if len(next) > 1 {
			return next, Equivocation
		}
		return next, Stored
	}
	next = append(next, m)
	slices.SortFunc(next, func(a, b *meta) int { return bytes.Compare(a.body[:], b.body[:]) })
	return next[:min(len(next), maxProof)], Equivocation
}

func signedLater(a, b *meta) bool {
	if a.created != b.created {
		return a.created > b.created
	}
	return bytes.Compare(a.id[:], b.id[:]) < 0
}

// usable returns the slot's record, or nothing if the author retracted it or
// equivocated.
func usable(held []*meta) []*meta {
	if len(held) != 1 || held[0].kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		return nil
	}
	return held
}

// live returns the records of a slot, or nil once all have expired. A proof of
// equivocation stays complete until then, so that the expiry of one record does
// not make the other usable.
func live(held []*meta, now int64) []*meta {
	if slices.ContainsFunc(held, func(m *meta) bool { return !m.expired(now) }) {
		return held
	}
	return nil
}

func (m *meta) expired(now int64) bool { return m.notAfter < now }

// compare orders by topic, author, writer, key and ID.
func (m *meta) compare(o *meta) int {
	for _, c := range []int{
		strings.Compare(m.topic.Infrastructure, o.topic.Infrastructure),
		strings.Compare(m.topic.Framework, o.topic.Framework),
		strings.Compare(m.topic.Algorithm, o.topic.Algorithm),
		strings.Compare(string(m.author), string(o.author)),
		strings.Compare(m.writer, o.writer),
		strings.Compare(m.key, o.key),
	} {
		if c != 0 {
			return c
		}
	}
	return bytes.Compare(m.id[:], o.id[:])
}
