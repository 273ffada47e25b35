package e2e

import (
	"strings"
	"testing"
)

// With more topics than a served member gossips in, records still reach everyone, whichever side is released.
func TestReleasedCommunityOfManyTopics(t *testing.T) { withLatestRelease(t, testManyTopics) }

func testManyTopics(t *testing.T, _ release, old *organisation) {
	const topics = 24
	for _, hubProgram := range []string{old.program, binary} {
		hub := startHomeOf(t, hubProgram, "hub", "--hub")
		c := &community{t: t, nodes: []*organisation{hub.organisation}}
		for _, program := range []string{old.program, binary} {
			member := newHome(t, "member")
			member.program = program
			member.must("init", "--org", "member", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
			member.configure("member", hub.bootstrap())
			member.start()
			c.nodes = append(c.nodes, member)
		}
		released, current := c.nodes[1], c.nodes[2]
		c.publish(released, topics)
		c.expectDelivery("many new topics")
		c.publish(released, 1)
		c.publish(current, 1)
		c.expectDelivery("single jobs")
		var list struct{ Topics []struct{ Joined bool } }
		current.query(&list, "topics")
		joined := 0
		for _, topic := range list.Topics {
			if topic.Joined {
				joined++
			}
		}
		if joined == 0 || joined >= topics {
			t.Errorf("the served member gossips in %d of %d topics", joined, len(list.Topics))
		}
	}
}

func TestFullHubIsNotSilent(t *testing.T) {
	t.Parallel()
	hub := startHome(t, "hub", "--hub")
	member := newOrganisation(t, "member", hub.bootstrap())
	member.start()
	member.publishStudy("early")
	hub.eventually("the first job arrives", func() bool { return hub.status().ReceivedRecords == 2 })
	restartHub := func(limit string) {
		hub.stop()
		hub.organisation.editConfig(`(?m)^\[network\]\n(max_commons.*\n)?`, "[network]\nmax_commons = \""+limit+"\"\n")
		hub.start()
		member.must("peers", "reset")
	}
	says := func(o *organisation, command, text string) func() bool {
		return func() bool {
			out, _, _ := o.run(command)
			return strings.Contains(out, text)
		}
	}
	restartHub("1kB")
	member.importSweep("early", "r5.xlarge", 2000)
	member.publishStudy("late")
	member.eventually("status counts the new job's records, but not the revisions", says(member, "status", "no hub has confirmed 2 of your own"))
	member.eventually("doctor reports them", says(member, "doctor", "no hub has confirmed 2 records"))
	hub.eventually("doctor names the setting", says(hub.organisation, "doctor", "raise network.max_commons"))
	hub.eventually("the log warns", func() bool { return strings.Contains(hub.log.String(), "the commons is full") })

	hub.stop()
	member.stop()
	member.start()
	if !says(member, "status", "no hub has confirmed 2")() {
		t.Error("a restart makes the member forget them")
	}
	hub.start()
	restartHub("1MB")
	member.eventually("the warning ends", func() bool { return !says(member, "status", "no hub has confirmed")() })
	if got := hub.status().ReceivedRecords; got != 4 {
		t.Errorf("the hub has %d records", got)
	}
}
