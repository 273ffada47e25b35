package invite

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newHome(t testing.TB) config.Home {
	t.Helper()
	h := must(config.LocateHome(t.TempDir(), nil))
	if err := h.Init("acme", config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}); err != nil {
		t.Fatal(err)
	}
	return h
}

// issue starts the admin of a new circle and returns one invitation.
func issue(t testing.TB, now func() time.Time) (*Issuer, string) {
	t.Helper()
	h := newHome(t)
	if err := must(PrepareFounding(h, must(config.Load(h)), FoundingOptions{Name: "demo", HasPort: true})).Write(""); err != nil {
		t.Fatal(err)
	}
	c, key := must(config.Load(h)), must(h.Identity())
	db, network := must(commons.OpenDB(h.CommonsDir(), commons.Options{})), must(p2p.New(t.Context(), key, c.P2P(), nil))
	t.Cleanup(func() { _, _ = network.Close(), db.Close() })
	circle := must(membership.New(membership.Options{
		Name: "demo", Founding: must(c.Circle.Founding()), Signer: must(h.Signer()), Store: db, Now: now,
		Publish: func(ctx context.Context, r []*commons.Record) error { _, err := db.PutAll(ctx, r, true); return err },
	}))
	s := must(NewIssuer(Options{Home: h, Config: c, Key: key, Circle: circle, Network: network}))
	if err := errors.Join(network.Restrict(circle.Permit, nil), network.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	return s, must(s.CreateInvitation(t.Context(), connect.NewRequest(&karasuv1.CreateInvitationRequest{Name: "globex"}))).Msg.GetToken()
}

func TestInvitationIsUsedOnce(t *testing.T) {
	s, text := issue(t, nil)
	var plans []*Plan
	for range 3 {
		plans = append(plans, must(Check(t.Context(), newHome(t), must(Parse(text, time.Now())), "")))
	}
	var wg sync.WaitGroup
	joined := make(chan *Plan, len(plans))
	for _, p := range plans {
		wg.Go(func() {
			if err := p.Join(t.Context()); err == nil {
				joined <- p
			} else if err.Error() != errUsed.Error() || must(config.Load(p.home)).Circle.Name != "" {
				t.Errorf("want a used invitation and an unchanged home: %v", err)
			}
		})
	}
	wg.Wait()
	if len(joined) != 1 || len(s.members()) != 2 {
		t.Fatalf("%d joined, %d members", len(joined), len(s.members()))
	}
	member := <-joined
	must(NewIssuer(s.o)) // as after a restart
	if res, err := member.call(t.Context(), false); !res.GetRepeated() {
		t.Errorf("retry after a lost response: %v", err)
	}
	must(s.o.Circle.Change(t.Context(), membership.Change{Organisation: must(member.home.Signer()).Host(), Remove: true}))
	if err := member.Join(t.Context()); err == nil || len(s.members()) != 1 {
		t.Errorf("a removed member rejoined: %v", err)
	}
}

func TestIssuerChecksExpiryAndIdentity(t *testing.T) {
	var days atomic.Int32
	s, text := issue(t, func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) })
	p := must(Check(t.Context(), newHome(t), must(Parse(text, time.Now())), ""))
	var req karasuv1.JoinRequest
	if err := p.sign(&req); err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"", string(must(newHome(t).Signer()).Host())} {
		req.Host = []byte(host)
		if _, err := s.redeem(t.Context(), p.token.guest, &req); err == nil {
			t.Errorf("host %q was added without its signature", host)
		}
	}
	for later, want := range map[int32]string{8: "expired on", 40: "does not know"} {
		days.Store(later)
		if err := p.Join(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("after %d days: %v", later, err)
		}
	}
}

func TestEveryTypoIsDetected(t *testing.T) {
	_, text := issue(t, nil)
	for i := range len(text) {
		for _, typo := range []string{text[:i], text[:i] + text[i+1:], text[:i] + string(rune(text[i]^1)) + text[i+1:]} {
			if _, err := Parse(typo, time.Now()); !errors.Is(err, ErrMalformed) {
				t.Fatalf("%s: %v", typo, err)
			}
		}
	}
	if _, err := Parse(text[:70]+"\r\n "+text[70:], time.Now()); err != nil {
		t.Errorf("wrapped token: %v", err)
	}
}

func FuzzParse(f *testing.F) {
	_, text := issue(f, nil)
	f.Add(text)
	f.Fuzz(func(t *testing.T, text string) {
		if token, err := Parse(text, time.Time{}); err == nil && token.Circle != "demo" {
			t.Errorf("accepted an altered token: %+v", token)
		}
	})
}

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]string{
		"hub.example": "/dns/hub.example/tcp/4747", "https://hub.example/": "/dns/hub.example/tcp/443/tls/ws",
		"ws://192.0.2.1:443": "/ip4/192.0.2.1/tcp/443/ws", "[2001:db8::1]:1": "/ip6/2001:db8::1/tcp/1",
		"": "", "0.0.0.0:4747": "", "wss://hub.example/path": "", "hub.example:99999": "", "ftp://hub.example": "", "/ip4/192.0.2.1": "",
	} {
		if got, err := ParseAddress(text); got.String() != want || (err != nil) != (want == "") {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}
