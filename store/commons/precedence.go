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
	// Stale means that the record was not stored. Either a newer record has replaced it, or it was signed
	// under a revoked delegation, or an [Exclusion] blocks it.
	Stale
	// Equivocation means that the author signed different bodies with the same revision. Two of the
	// conflicting records are kept as proof, and none is used.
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

// slot identifies a series of revisions of one record. Within a slot, a newer revision replaces the older
// one.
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
	shortExpiry       int64 // see [Record.ShortExpiry]
	published         int64 // see [Record.Published]
	organisation      string
	origin
	// confirmed reports whether a peer is known to have stored the record, and isAlone that its slot has no other.
	// Only these two fields change, and they are guarded by DB.mu.
	confirmed, isAlone bool
	// body is the SHA-256 hash of the record's kind and body. Two records with the same revision but
	// different hashes are an equivocation.
	body [sha256.Size]byte
	size int // size of the envelope in bytes
	// signedUnder describes the delegation under which the record was signed. It is the zero handle if the
	// record was signed with the organisation key.
	signedUnder unique.Handle[delegationTerms]
	// rotation is the decoded body if the record is a rotation, and nil otherwise.
	rotation *Rotation
	// revocation is the decoded body if the record is a revocation, and nil otherwise.
	revocation *Revocation
}

// delegationTerms holds the fields of a delegation that determine whether the delegation has been revoked.
// Values are interned, so all records signed under one delegation share a single copy.
type delegationTerms struct {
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
		created: r.Created.Unix(), notAfter: r.NotAfter.Unix(), organisation: intern(r.Organisation), origin: origin{own: own},
		body: [sha256.Size]byte(h.Sum(nil)), size: len(r.Envelope),
		shortExpiry: r.ShortExpiry().Unix(), published: r.Published().Unix(),
	}
	if r.Delegation != nil {
		m.signedUnder = unique.Make(delegationTerms{r.Delegation.Host, r.Delegation.NotBefore.Unix(), r.Delegation.Epoch})
	}
	// The decoding errors are ignored on purpose. Decoding fails for a retraction, which has no body, and
	// m.rotation and m.revocation should then be nil.
	switch {
	case isRotation(m.slot):
		m.rotation, _ = DecodeRotation(r)
	case isRevocation(m.slot):
		m.revocation, _ = DecodeRevocation(r)
	}
	return m
}

// intern returns a canonical copy of s, so that many records can share its memory.
func intern(s string) string { return unique.Make(s).Value() }

func internTopic(t model.Topic) model.Topic {
	return model.Topic{Infrastructure: intern(t.Infrastructure), Framework: intern(t.Framework), Algorithm: intern(t.Algorithm)}
}

// maxProof is the number of conflicting records that are kept for one revision. Two are enough to prove
// equivocation.
const maxProof = 2

// merge adds the new record m to the records that are already in its slot. It returns the records to
// keep and the outcome for m. These rules make the result independent of the order of arrival:
//   - The highest revision wins.
//   - If two records have the same revision and the same body, the one created later wins.
//   - If records have the same revision but different bodies, the two with the lowest body hashes are
//     kept. All nodes thus keep the same proof of equivocation.
func merge(slotRecords []*meta, m *meta) ([]*meta, Outcome) {
	switch {
	case len(slotRecords) == 0 || m.revision > slotRecords[0].revision:
		return []*meta{m}, Stored
	case m.revision < slotRecords[0].revision:
		return slotRecords, Stale
	}
	next := slices.Clone(slotRecords)
	for i, h := range slotRecords {
		switch {
		case h.id == m.id:
			return slotRecords, Duplicate
		case h.body != m.body:
			continue
		case !signedLater(m, h):
			return slotRecords, Stale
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

// inEffect takes the records of one slot and returns the newest revision, as a slice of length one. It
// returns nil if the slot holds a retraction or an equivocation. It does not check expiry.
func inEffect(slotRecords []*meta) []*meta {
	if len(slotRecords) != 1 || slotRecords[0].kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		return nil
	}
	return slotRecords
}

// live takes the records of one slot. It returns nil if all of them have expired, and otherwise returns
// them all. It never returns a subset, because dropping the expired record of an equivocation would make
// the other record usable.
func live(slotRecords []*meta, now int64) []*meta {
	if slices.ContainsFunc(slotRecords, func(m *meta) bool { return !m.expired(now) }) {
		return slotRecords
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
