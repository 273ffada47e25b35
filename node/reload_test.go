package node

import (
	"context"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
)

// TestReloadsAtOnce: the delegation that was imported last is the one that counts.
func TestReloadsAtOnce(t *testing.T) {
	dir := t.TempDir()
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	key, err := membership.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	organisation, err := key.ID()
	if err != nil {
		t.Fatal(err)
	}
	loopback := p2p.Loopback()
	app, err := New(t.Context(), home, config.Default("acme"), Options{Network: &loopback, NoAPI: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := app.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	if err := app.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	for round := range 30 {
		var all errgroup.Group
		var last time.Time
		for i := range 4 {
			r, err := home.Request(config.Ask{Organisation: organisation}, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			g, err := key.Delegate(membership.Terms{Consent: r.Consent, Writer: r.Writer, Valid: time.Duration(48+4*round+i) * time.Hour}, "acme", time.Now())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := home.Import(g, time.Now()); err != nil {
				t.Fatal(err)
			}
			last = g.Delegation.NotAfter
			all.Go(func() error {
				_, err := app.Circle().ReloadDelegation(t.Context())
				return err
			})
		}
		if err := all.Wait(); err != nil {
			t.Fatal(err)
		}
		if d, g := app.signer.Delegation(), app.members.Grant.Load().Delegation; !d.NotAfter.Equal(last) || !g.NotAfter.Equal(last) {
			t.Fatalf("round %d: it signs until %s and introduces itself until %s, want %s", round, d.NotAfter, g.NotAfter, last)
		}
	}
}
