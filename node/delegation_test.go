package node_test

import (
	"errors"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/api/members"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
)

// grantTo is what an organisation answers to a home's request.
func grantTo(t *testing.T, h config.Home, key *membership.Key) *membership.Grant {
	t.Helper()
	id, err := key.ID()
	if err != nil {
		t.Fatal(err)
	}
	r, err := h.Request(config.Ask{Organisation: id}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return grantAt(t, key, r, time.Now())
}

func grantAt(t *testing.T, key *membership.Key, r membership.Request, now time.Time) *membership.Grant {
	t.Helper()
	g, err := key.Delegate(membership.Terms{Consent: r.Consent, Writer: r.Writer, Valid: 48 * time.Hour}, "acme", now)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// keyed gives a node an organisation's key, which is its own.
func keyed(t *testing.T, key **membership.Key, id *peer.ID) func(*config.Home, *config.Config) {
	return func(h *config.Home, _ *config.Config) {
		var err error
		if *key, err = h.CreateOrganisation(true); err == nil {
			*id, err = (*key).ID()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestReloadDelegation: a daemon that runs becomes its organisation's host, and follows
// its next epoch, without a start in between.
func TestReloadDelegation(t *testing.T) {
	var key *membership.Key
	var acme peer.ID
	var home config.Home
	first := startNode(t, "acme", keyed(t, &key, &acme), node.Options{})
	second := startNode(t, "acme", func(h *config.Home, _ *config.Config) { home = *h }, node.Options{})
	own := second.Network().ID()
	if _, err := second.Circle().ReloadDelegation(t.Context()); !errors.Is(err, membership.ErrDelegation) {
		t.Errorf("without a delegation: error %v, want %v", err, membership.ErrDelegation)
	}
	if err := dial(t, second, first); err != nil {
		t.Fatal(err)
	}
	if _, _, err := second.Importer().ImportRuns(t.Context(), pagerankRuns()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it shares on its own", func() bool { return usableOf(first, own) == 1 })
	follow := func(g *membership.Grant) {
		t.Helper()
		if _, err := home.Import(g, time.Now()); err != nil {
			t.Fatal(err)
		}
		res, err := second.Circle().ReloadDelegation(t.Context())
		if err != nil || res.GetRestartNeeded() || res.GetOrganisationId() != acme.String() || res.GetHostId() != own.String() || res.GetNotAfter() != g.Delegation.NotAfter.Unix() {
			t.Fatalf("reload: %v, %v", res, err)
		}
	}
	follow(grantTo(t, home, key))
	eventually(t, "it shares for its organisation, and no more on its own", func() bool {
		return usableOf(first, acme) == 1 && usableOf(first, own) == 0
	})

	rotated, err := key.Rotate(time.Unix(0, 0), "acme", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	follow(grantTo(t, home, key))
	if _, err := first.Circle().AnnounceOrganisation(t.Context(), rotated.Envelope); err != nil {
		t.Fatal(err)
	}
	eventually(t, "what it shares is of the new epoch", func() bool {
		records, err := first.Commons().All(nil)
		if err != nil {
			return false
		}
		for _, r := range records {
			if r.Host == own && r.Author == acme && r.Delegation.Epoch == 1 {
				return usableOf(first, acme) == 1
			}
		}
		return false
	})

	next, err := home.Request(config.Ask{NewKey: true}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := home.Import(grantAt(t, key, next, time.Now()), time.Now()); err != nil {
		t.Fatal(err)
	}
	if res, err := second.Circle().ReloadDelegation(t.Context()); err != nil || !res.GetRestartNeeded() || second.Network().ID() != own {
		t.Errorf("with a new key: %v, %v; want that a start is needed", res, err)
	}
}

// TestRevokedHost: of three nodes of two organisations one host is revoked. The others
// drop what it shared, hang up and take nothing more of it, also after a restart, until it
// has a later delegation.
func TestRevokedHost(t *testing.T) {
	var key *membership.Key
	var acme peer.ID
	first := startNode(t, "acme", func(h *config.Home, c *config.Config) {
		keyed(t, &key, &acme)(h, c)
		inCircle(&acme)(h, c)
	}, node.Options{})
	var lostHome, otherHome config.Home
	var otherConfig config.Config
	var grant *membership.Grant
	lost := startNode(t, "acme", func(h *config.Home, c *config.Config) {
		inCircle(&acme)(h, c)
		lostHome, grant = *h, grantTo(t, *h, key)
		if _, err := h.Import(grant, time.Now()); err != nil {
			t.Fatal(err)
		}
	}, node.Options{})
	dir := t.TempDir()
	otherHome = config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := otherHome.Init("globex", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	otherConfig = config.Default("globex")
	inCircle(&acme)(&otherHome, &otherConfig)
	other, stop := startIn(t, otherHome, otherConfig, node.Options{})

	if _, err := first.Circle().ChangeMembers(t.Context(), membership.Change{Organisation: other.Network().ID(), Name: "globex"}); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Circle().AnnounceOrganisation(t.Context(), grant.Record.Envelope); err != nil {
		t.Fatal(err)
	}
	join := func(a, b *node.App) {
		t.Helper()
		eventually(t, "members let each other in", func() bool { return linked(a, b) || dial(t, a, b) == nil && linked(a, b) })
	}
	join(first, other)
	join(first, lost)
	for _, app := range []*node.App{first, lost} {
		if _, _, err := app.Importer().ImportRuns(t.Context(), pagerankRuns()); err != nil {
			t.Fatal(err)
		}
	}
	eventually(t, "all have what both hosts share", func() bool { return usableOf(first, acme) == 2 && usableOf(other, acme) == 2 })
	join(lost, other)

	now := time.Now()
	revocation, err := key.Revoke(lost.Network().ID(), time.Unix(0, 0), "acme", now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := first.Circle().AnnounceOrganisation(t.Context(), revocation.Envelope); err != nil {
		t.Fatal(err)
	}
	out := func() bool {
		return usableOf(first, acme) == 1 && usableOf(other, acme) == 1 && !linked(first, lost) && !linked(other, lost)
	}
	eventually(t, "the revoked host is out, and what it shared is gone", out)
	if _, err := other.Circle().AnnounceOrganisation(t.Context(), grant.Record.Envelope); !errors.Is(err, membership.ErrDelegation) || !errors.Is(err, members.ErrRefused) {
		t.Errorf("announcing its delegation again: error %v, want %v", err, membership.ErrDelegation)
	}

	stop()
	other, _ = startIn(t, otherHome, otherConfig, node.Options{})
	_ = dial(t, lost, other)
	eventually(t, "it is turned away after a restart, too", func() bool { return len(other.Network().TurnedAway()) == 1 })
	if !out() {
		t.Errorf("after a restart: %d and %d records, linked %v and %v", usableOf(first, acme), usableOf(other, acme), linked(first, lost), linked(other, lost))
	}

	request, err := lostHome.Request(config.Ask{}, now)
	if err != nil {
		t.Fatal(err)
	}
	again := grantAt(t, key, request, now.Add(2*time.Second))
	join(first, other)
	if _, err := lostHome.Import(again, now); err != nil {
		t.Fatal(err)
	}
	if _, err := lost.Circle().ReloadDelegation(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := first.Circle().AnnounceOrganisation(t.Context(), again.Record.Envelope); err != nil {
		t.Fatal(err)
	}
	join(first, lost)
	eventually(t, "with a later delegation it is back", func() bool { return usableOf(first, acme) == 2 && usableOf(other, acme) == 2 })
}
