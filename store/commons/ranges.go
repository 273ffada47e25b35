package commons

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
)

// secondsPerDay divides seconds since 1970 into days, in UTC.
const secondsPerDay = 24 * 60 * 60

// Day counts days since 1970-01-01, UTC.
type Day uint32

// MaxDay is the last day that a record may be created on, in the year 9999.
const MaxDay Day = maxUnix / secondsPerDay

// DayOf returns the day of a time after 1970.
func DayOf(t time.Time) Day { return Day(max(t.Unix(), 0) / secondsPerDay) }

// Depths of a [Range]. Below a day, each level adds four bits to the id prefix.
const (
	TopicDepth = 0
	DayDepth   = 1
	// MaxDepth corresponds to a prefix of 64 bits. To overfill a leaf at that
	// depth, an author needs 2^64 hash trials per record.
	MaxDepth = DayDepth + 64/nibble
)

const (
	// nibble is the number of prefix bits per level.
	nibble = 4
	// Fanout is the number of parts into which a range below topic level is
	// divided.
	Fanout = 1 << nibble
	// Leaf is the maximum number of records in an undivided range, except at
	// [MaxDepth]. It is part of the wire format, because fingerprints depend on
	// the division.
	Leaf = 32
)

// Range is a subset of the records: a topic, one creation day of a topic, or
// the records of such a day whose ids share a prefix.
type Range struct {
	Topic model.Topic
	// Depth is [TopicDepth], or [DayDepth] plus one for every four bits of the
	// prefix.
	Depth int
	// Day is 0 for a topic.
	Day Day
	// Prefix holds the id prefix in its highest bits; the other bits are 0.
	Prefix uint64
}

// Validate checks a range that was received from a peer.
func (r Range) Validate() error {
	bits := nibble * (r.Depth - DayDepth)
	switch {
	case r.Depth < TopicDepth || r.Depth > MaxDepth:
		return fmt.Errorf("range is %d levels deep, at most %d", r.Depth, MaxDepth)
	case r.Day > MaxDay || r.Depth == TopicDepth && r.Day != 0:
		return fmt.Errorf("day %d does not belong to a range %d levels deep", r.Day, r.Depth)
	case bits <= 0 && r.Prefix != 0, bits > 0 && bits < 64 && r.Prefix<<bits != 0:
		return fmt.Errorf("prefix %016x has more than %d bits", r.Prefix, max(bits, 0))
	}
	return nil
}

// OfDay returns the part of a topic that was created on a day.
func (r Range) OfDay(d Day) Range { return Range{Topic: r.Topic, Depth: DayDepth, Day: d} }

// Part returns one of the [Fanout] parts of a range. The range's depth must be
// at least [DayDepth] and less than [MaxDepth].
func (r Range) Part(i int) Range {
	r.Prefix |= uint64(i) << (64 - nibble*r.Depth)
	r.Depth++
	return r
}

// nibbleAt returns the four bits of an id that select its part of a range at
// the given depth.
func nibbleAt(id ID, depth int) int {
	b := id[(depth-DayDepth)/2]
	if (depth-DayDepth)%2 == 0 {
		return int(b >> nibble)
	}
	return int(b & (Fanout - 1))
}

// Fingerprint identifies a set of records. The empty set has the zero
// fingerprint.
//
// It is a SHA-256 Merkle tree. A hash of the sum of the ids would allow
// arbitrary ranges, but is insecure: an author with 8,192 records can find two
// sets with equal 256-bit sums in about 2^18 steps (Wagner, A Generalized
// Birthday Problem, CRYPTO 2002), and could then hide other authors' records in
// that range.
type Fingerprint [sha256.Size]byte

// String returns the first 16 hex digits.
func (f Fingerprint) String() string { return hex.EncodeToString(f[:8]) }

// Part is a part of a range with its fingerprint, which is not zero.
type Part struct {
	Range       Range
	Fingerprint Fingerprint
}

// Each kind of fingerprint hashes a different first byte, for domain
// separation.
const (
	leafTag  = 'l'
	innerTag = 'i'
	topicTag = 't'
	rootTag  = 'r'
)

// fingerprintOfDays combines days in order.
func fingerprintOfDays(parts []Part) Fingerprint {
	if len(parts) == 0 {
		return Fingerprint{}
	}
	b := make([]byte, 0, 1+len(parts)*(4+sha256.Size))
	b = append(b, topicTag)
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(p.Range.Day))
		b = append(b, p.Fingerprint[:]...)
	}
	return sha256.Sum256(b)
}

// fingerprintOfTopics combines topics in order.
func fingerprintOfTopics(parts []Part) Fingerprint {
	if len(parts) == 0 {
		return Fingerprint{}
	}
	b := []byte{rootTag}
	for _, p := range parts {
		name := p.Range.Topic.String()
		b = binary.BigEndian.AppendUint32(b, uint32(len(name)))
		b = append(b, name...)
		b = append(b, p.Fingerprint[:]...)
	}
	return sha256.Sum256(b)
}
