package e2e

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestReleasedTokensAndInvitations(t *testing.T) {
	sinceRelease(t, "0.2.0", testCredentials, "0.2.0", "0.15.0")
}

func testCredentials(t *testing.T, r release, o *organisation) {
	const api = "127.0.0.1:7747"
	host, released := newNamespace(t), o.program
	o.inside = host.enter()
	invite := func(args ...string) string {
		return regexp.MustCompile(`karasu1_\S+`).FindString(o.must(append([]string{"invite"}, args...)...))
	}
	join := func(program, invitation, want string) *organisation {
		t.Helper()
		guest := newHome(t, "guest")
		guest.program, guest.inside = program, o.inside
		guest.must("init", "--org", "guest", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
		if out, errs, _ := guest.run("join", "--yes", invitation); !strings.Contains(out+errs, want) {
			t.Errorf("join with %s: want %q, got %s%s", program, want, out, errs)
		}
		return guest
	}
	type credentials struct {
		// Tokens have the status with which the API answers each.
		Tokens              map[string]int
		Used, Open, Revoked string
		Lists               object
	}
	was := used(r, func() (c credentials) {
		const network = "[network]\nlisten = ['/ip4/127.0.0.1/tcp/4747']\nmdns = false\ndht = false\n"
		writeFile(t, o.home, "config.toml", fmt.Sprintf("organisation = 'released'\n%s[api]\ntcp = %q\n", network, api))
		o.start()
		c.Tokens = map[string]int{
			o.must("token", "create", "reader", "--scope", "read", "--valid", "90d"): http.StatusOK,
			o.must("token", "create", "jobs", "--scope", "report"):                   http.StatusForbidden,
			o.must("token", "create", "revoked", "--scope", "admin"):                 http.StatusUnauthorized,
		}
		o.must("token", "revoke", "revoked")
		c.Used, c.Open, c.Revoked = invite("used", "--circle", "research"), invite("open"), invite("revoked")
		o.must("invite", "revoke", "revoked")
		join(released, c.Used, "Joined circle")
		c.Lists = object{"token list": o.answer("token list"), "invite list": o.answer("invite list")}
		return c
	}, o)

	o.start()
	for query, want := range was.Lists {
		covers(t, query, want, o.answer(query), true)
	}
	statusWith := func(token string) int {
		client := &http.Client{Transport: &http.Transport{DialContext: host.dial}}
		return callWith(t, client, api, token, "TuneService/ListTunings", object{}, nil)
	}
	for token, want := range was.Tokens {
		if got := statusWith(token); got != want {
			t.Errorf("a token got status %d, want %d", got, want)
		}
	}
	join(binary, was.Used, "already been used")
	join(binary, was.Revoked, "was revoked")
	join(binary, was.Open, "Joined circle")
	if r.isKept { // the token that was valid for 90 days must still expire, which also shows that the clock can be set
		o.stop()
		setClock(t, time.Now().AddDate(10, 0, 0))
		o.start()
		for token, before := range was.Tokens {
			if before == http.StatusOK && statusWith(token) != http.StatusUnauthorized {
				t.Error("a token has outlasted its validity by ten years")
			}
		}
		return
	}
	if !r.isLatest() {
		return
	}
	member := join(released, invite("later"), "Joined circle")
	member.start()
	o.must("members", "remove", "open")
	member.eventually("the release reads the current membership list", func() bool { return strings.Contains(member.must("members", "list"), "removed") })
}
