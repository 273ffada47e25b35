package commons

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"unique"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var pseudonymPattern = lazyregexp.New(`^[0-9a-f]{8,64}$`)

// HubDecision says that a hub blocks the records of an organisation or of one workload, or that it has ceased to.
type HubDecision struct {
	// Exclusion has only its author, workload and topic.
	Exclusion
	Lifted bool
}

// Key is that of the decision's record. All decisions about one organisation or workload have the same.
func (h HubDecision) Key() string {
	sum := sha256.Sum256(slices.Concat([]byte(h.Author), []byte{0}, []byte(h.Workload)))
	return "excluded/" + hex.EncodeToString(sum[:16])
}

// Message returns the decision as a record's body or a greeting has it.
func (h HubDecision) Message() *karasuv1.HubExclusion {
	m := &karasuv1.HubExclusion{Organisation: []byte(h.Author), Workload: h.Workload, Lifted: h.Lifted}
	if h.Workload != "" {
		m.Topic = h.Topic.String()
	}
	return m
}

// ParseHubDecision validates a message from a peer, and reverses [HubDecision.Message].
func ParseHubDecision(m *karasuv1.HubExclusion) (HubDecision, error) {
	author, err := peer.IDFromBytes(m.GetOrganisation())
	h := HubDecision{Exclusion{Author: author, Workload: m.GetWorkload()}, m.GetLifted()}
	if err != nil || h.Workload == "" {
		return h, err
	}
	if !pseudonymPattern.MatchString(h.Workload) {
		return h, fmt.Errorf("%q is no workload's pseudonym", model.Clip(h.Workload))
	}
	h.Topic, err = model.ParseTopic(m.GetTopic())
	return h, err
}

// DecodeHubDecision returns the decision in a record's body. The error wraps [ErrKind] or [ErrMalformed].
func DecodeHubDecision(r *Record) (HubDecision, error) {
	var m karasuv1.HubExclusion
	if err := decode(r, karasuv1.RecordKind_RECORD_KIND_EXCLUSION, &m); err != nil {
		return HubDecision{}, err
	}
	h, err := ParseHubDecision(&m)
	if err != nil {
		return h, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	if r.Topic != ControlTopic() {
		return h, fmt.Errorf("%w: %s belongs to topic %s", ErrMalformed, r.Kind, ControlTopic())
	}
	return h, matchKey(r, h.Key())
}

func validateHubDecision(r *Record) error {
	_, err := DecodeHubDecision(r)
	return err
}

// HubDecisions returns the IDs of the exclusion records in effect, by the host that has signed them, in no order.
// Anybody can sign one. It does not read from disk.
func (d *DB) HubDecisions() map[peer.ID][]ID {
	d.mu.RLock()
	defer d.mu.RUnlock()
	control := d.topics[ControlTopic()]
	if control == nil {
		return nil
	}
	byHost, now := make(map[peer.ID][]ID), d.kv.Now().Unix()
	for first := range control.slots {
		if first.kind != karasuv1.RecordKind_RECORD_KIND_EXCLUSION {
			continue
		}
		for _, m := range inEffect(live(d.recordsOf(first), now)) {
			byHost[m.host()] = append(byHost[m.host()], m.id)
		}
	}
	return byHost
}

// host returns the ID of the key that has signed a record.
func (m *meta) host() peer.ID {
	if m.signedUnder == (unique.Handle[delegationTerms]{}) {
		return m.author
	}
	return m.signedUnder.Value().host
}
