package private

import (
	"context"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/internal/kv"
)

// A user who names only a program has not chosen to publish it, and has not seen the labels that Karasu assumes. Every
// job in such a topic therefore waits until the user has consented to that topic. No approval of jobs replaces that.

// consentPrefix begins the names under which consents are stored, also among the suspensions.
const consentPrefix = "\x00topic "

func consentName(t model.Topic) string { return consentPrefix + model.OriginID(t.String()) }

// IsAssumed reports whether a topic needs the user's consent.
func IsAssumed(t model.Topic) bool { return t.Infrastructure == catalog.Hosts }

// AwaitsConsent reports whether a topic needs the user's consent, and does not have it.
func (a Approvals) AwaitsConsent(t model.Topic) bool {
	return IsAssumed(t) && !slices.Contains(a.Suspended, consentName(t))
}

func consentsTo(topics []model.Topic) (a Approvals) {
	for _, t := range topics {
		a.Jobs = append(a.Jobs, consentName(t))
	}
	return a
}

// Consent allows publishing the present and future jobs of some assumed topics.
func (d *DB) Consent(ctx context.Context, topics []model.Topic) error {
	return d.changeApprovals(ctx, consentsTo(topics), func(t *kv.Txn, key []byte) error { return t.Set(key, []byte{1}) })
}

// WithdrawConsent reverses [DB.Consent].
func (d *DB) WithdrawConsent(ctx context.Context, topics []model.Topic) error {
	return d.Revoke(ctx, consentsTo(topics))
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
