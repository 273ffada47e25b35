package boundary

import (
	"errors"
	"fmt"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func memberOf(id string, joined ...string) Peer {
	return Peer{ID: id, Hello: &karasuv1.Hello{Joined: joined}}
}

func TestAccepts(t *testing.T) {
	alone := Position{Settings: Settings{Self: "me"}, Forwards: true}
	hub, member, withdrawn := alone, alone, alone
	hub.Hub, member.Joined, withdrawn.left = true, Network{"a.org", "hub"}, Network{"b.org"}
	moved := member
	moved.left = withdrawn.left
	unlinked := hub
	unlinked.removed = Network{"x"}
	earlierHub := Peer{ID: "x", Hub: true, Earlier: true, Hello: &karasuv1.Hello{}}
	for name, c := range map[string]struct {
		at   Position
		peer Peer
		want bool
	}{
		"two neighbours":                     {alone, memberOf("x"), false},
		"a peer that names a home alone":     {alone, memberOf("x", "me"), true},
		"a member, at its neighbour":         {alone, memberOf("x", "a.org"), false},
		"a neighbour, at a member":           {member, memberOf("x"), false},
		"a neighbour, at a hub":              {hub, memberOf("x"), false},
		"a member by address":                {member, memberOf("x", "hub"), true},
		"another community":                  {member, memberOf("x", "b.org"), false},
		"an explicit address":                {member, memberOf("x", "me"), true},
		"an explicit address after leaving":  {withdrawn, memberOf("x", "me"), false},
		"a former peer that names this node": {moved, memberOf("x", "me", "b.org"), false},
		"a hub that refuses":                 {member, Peer{ID: "hub", Hello: &karasuv1.Hello{Refused: true}}, false},
		"a caller without a greeting":        {member, Peer{ID: "x"}, false},
		"its own hub without a greeting":     {member, Peer{ID: "hub", Hub: true}, false},
		"a chosen peer without a greeting":   {member, Peer{ID: "x", Chosen: true}, false},
		"an unknown hub, at a hub":           {hub, Peer{ID: "x", Hub: true, Hello: &karasuv1.Hello{}}, false},
		"an earlier hub, at a hub":           {hub, earlierHub, true},
		"an earlier hub, at a member":        {member, earlierHub, false},
		"an earlier hub that was removed":    {unlinked, earlierHub, false},
		"a neighbour without a greeting":     {alone, Peer{ID: "x"}, false},
	} {
		if got := c.at.Accepts(c.peer); got != c.want {
			t.Errorf("%s: accepted is %t", name, got)
		}
	}
}

func TestForwardsOnlyWithinOneNetwork(t *testing.T) {
	dir := t.TempDir()
	open := func() *Memory {
		m, err := Open(dir)
		must(t, err)
		return m
	}
	expect := func(what string, want bool, joined ...string) {
		t.Helper()
		if got := open().Position(Settings{Self: "me", Joined: joined}).Forwards; got != want {
			t.Errorf("%s: forwards is %t", what, got)
		}
	}
	must(t, open().NoteCommunity("a.org", Network{"hub"}))
	expect("in one community", true, "a.org")

	must(t, Depart(dir, []Network{{"a.org", "hub"}}))
	if FinishDeparture(dir, "me", nil, func(Network) error { return errors.New("disk full") }) == nil {
		t.Error("a departure hides its failure")
	}
	expect("before the records are deleted", false, "b.org")
	must(t, FinishDeparture(dir, "me", nil, func(Network) error { return nil }))
	must(t, open().NoteStart(Settings{Self: "me"}, Network{"b.org"}, nil))
	must(t, open().NoteCommunity("b.org", Network{"one"}))
	second := memberOf("two", "b.org")
	second.Hub = true
	must(t, open().NoteConfigured(second))
	expect("with two hubs of one community", true, "b.org", "two")
	expect("after emptying the configuration", false)
	must(t, open().NoteCommunity("c.org", Network{"three"}))
	expect("in two communities", false, "b.org", "c.org")
}

func TestALaterJoinIsAnotherNetwork(t *testing.T) {
	for name, c := range map[string]struct {
		before, after, authors Network
		forwards               bool
	}{
		"a first join":                 {nil, Network{"a.org"}, nil, true},
		"records of an unknown source": {nil, Network{"a.org"}, Network{"x"}, false},
		"a partner, then a community":  {Network{"x"}, Network{"x", "a.org"}, Network{"x"}, false},
		"a link from before":           {Network{"x", "a.org"}, Network{"x", "a.org"}, Network{"x"}, true},
		"a hub, then its community":    {Network{"hub"}, Network{"hub", "a.org"}, Network{"x"}, true},
		"a corrected name":             {Network{"typo.org"}, Network{"a.org"}, nil, true},
	} {
		m, s := new(Memory), Settings{Self: "me", Joined: c.after}
		must(t, errors.Join(m.NoteStart(s, c.before, c.authors), m.NoteStart(s, c.after, c.authors), m.NoteCommunity("a.org", Network{"hub"})))
		if got := m.Position(s).Forwards; got != c.forwards {
			t.Errorf("%s: forwards is %t", name, got)
		}
	}
}

func TestAMemberInheritsOnlyWhatItWasShown(t *testing.T) {
	m := new(Memory)
	must(t, errors.Join(m.NoteConfigured(memberOf("hub", "a.org")), m.NoteConfigured(memberOf("hub", "a.org", "b.org"))))
	p := m.Position(Settings{Self: "me", Joined: Network{"hub"}})
	if !p.Accepts(memberOf("x", "a.org")) || p.Accepts(memberOf("x", "b.org")) || !p.Beyond.Overlaps(Network{"b.org"}) {
		t.Errorf("got %+v", p)
	}
}

func TestAMemberReturnsNothingThatItsHubHasLeft(t *testing.T) {
	for _, hasLeft := range []bool{false, true} {
		m, s := new(Memory), Settings{Self: "me", Joined: Network{"hub"}}
		original, moved := memberOf("hub", "a.org"), memberOf("hub", "b.org")
		original.Hub, moved.Hub, moved.Hello.HasLeft = true, true, hasLeft
		must(t, errors.Join(m.NoteConfigured(original), m.NoteConfigured(moved)))
		if p := m.Position(s); p.Forwards == hasLeft || p.Former.Overlaps(Network{"a.org"}) != hasLeft {
			t.Errorf("if the hub has left is %t, the position is %+v", hasLeft, p)
		}
		must(t, m.NoteConfigured(original))
		if p := m.Position(s); !p.Forwards || len(p.Former) > 0 {
			t.Errorf("after the hub's return, the position is %+v", p)
		}
	}
}

func TestAddressesAreSeparateNetworksUnlessSomethingLinksThem(t *testing.T) {
	m, configured := new(Memory), Network{"a1", "a2", "b", "partner", "colleague", "unmet"}
	must(t, m.NoteStart(Settings{Self: "me"}, configured, nil))
	for _, hub := range []Peer{memberOf("a1"), memberOf("a2", "a1"), memberOf("b")} {
		hub.Hub = true
		must(t, m.NoteConfigured(hub))
	}
	must(t, errors.Join(m.NoteConfigured(memberOf("partner")), m.NoteConfigured(memberOf("colleague"))))
	if got, want := fmt.Sprint(m.Separate(configured)), "[[a1 a2 unmet] [b] [partner colleague]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := m.Separate(Network{"a1", "b", Circle("c")}); len(got) != 1 {
		t.Errorf("a circle is divided into %s", got)
	}
}
