package private

import (
	"context"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// Some topics have labels that their user has not chosen to publish. Every job in such a topic waits until the user
// has consented to it. No approval of jobs replaces that.

// These prefixes begin the names under which consents, and the need for one, are stored among the suspensions.
const (
	consentPrefix     = "\x00topic "
	consentNeedPrefix = "\x00needs consent "
)

func topicName(prefix string, t model.Topic) string { return prefix + model.OriginID(t.String()) }

func topicNames(prefix string, topics []model.Topic) (names []string) {
	for _, t := range topics {
		names = append(names, topicName(prefix, t))
	}
	return names
}

// IsAssumed reports whether Karasu has assumed a topic's labels, so that its user has not seen them.
func IsAssumed(t model.Topic) bool { return t.Infrastructure == catalog.Hosts }

// NeedsConsent reports whether a topic is assumed, or was given to [DB.RequireConsent].
func (a Approvals) NeedsConsent(t model.Topic) bool {
	return IsAssumed(t) || len(a.Suspended) > 0 && slices.Contains(a.Suspended, topicName(consentNeedPrefix, t))
}

// AwaitsConsent reports whether a topic needs the user's consent, and does not have it.
func (a Approvals) AwaitsConsent(t model.Topic) bool {
	return a.NeedsConsent(t) && !slices.Contains(a.Suspended, topicName(consentPrefix, t))
}

// RequiringConsent returns the approvals as they are after [DB.RequireConsent].
func (a Approvals) RequiringConsent(topics []model.Topic) Approvals {
	a.Suspended = slices.Concat(a.Suspended, topicNames(consentNeedPrefix, topics))
	return a
}

// WithConsent returns the approvals as they are after [DB.Consent].
func (a Approvals) WithConsent(topics []model.Topic) Approvals {
	a.Suspended = slices.Concat(a.Suspended, topicNames(consentPrefix, topics))
	return a
}

// RequireConsent makes some topics need consent from now on.
func (d *DB) RequireConsent(ctx context.Context, topics []model.Topic) error {
	return d.noteTopics(ctx, consentNeedPrefix, topics)
}

// Consent allows publishing the present and future jobs of some topics that need it.
func (d *DB) Consent(ctx context.Context, topics []model.Topic) error {
	return d.noteTopics(ctx, consentPrefix, topics)
}

func (d *DB) noteTopics(ctx context.Context, prefix string, topics []model.Topic) error {
	return d.changeApprovals(ctx, Approvals{Jobs: topicNames(prefix, topics)}, func(t *kv.Txn, key []byte) error { return t.Set(key, []byte{1}) })
}

// WithdrawConsent reverses [DB.Consent].
func (d *DB) WithdrawConsent(ctx context.Context, topics []model.Topic) error {
	return d.Revoke(ctx, Approvals{Jobs: topicNames(consentPrefix, topics)})
}

// WithdrawAllConsent reverses every [DB.Consent], also for topics that have no job at present.
func (d *DB) WithdrawAllConsent(ctx context.Context) error {
	a, err := d.Approvals(ctx)
	if err != nil {
		return err
	}
	isOther := func(name string) bool { return !strings.HasPrefix(name, consentPrefix) }
	return d.Revoke(ctx, Approvals{Jobs: slices.DeleteFunc(a.Suspended, isOther)})
}
