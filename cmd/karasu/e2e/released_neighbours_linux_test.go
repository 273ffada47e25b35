package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// startedWith is [namespace.started] for another binary.
func (n namespace) startedWith(program, name string, flags ...string) *organisation {
	o := n.organisation(name)
	o.program = program
	o.must(append([]string{"init", "--org", name}, flags...)...)
	o.start()
	return o
}

// Up to release 0.15.0, homes that had joined nothing exchanged records on the local network.
func TestReleasedNeighboursPart(t *testing.T) {
	withRelease(t, "0.15.0", func(t *testing.T, _ release, released *organisation) {
		here, there := newNamespace(t), newNamespace(t)
		here.link(there, 1)
		acme, neighbour := here.startedWith(released.program, "acme"), there.startedWith(released.program, "neighbour")
		acme.publishStudy("kept")
		acme.publishStudy("retracted")
		neighbour.publishStudy("theirs")
		acme.awaitStudies(1)
		neighbour.awaitStudies(2)

		acme.stop()
		acme.program = binary
		acme.start()
		here.expectPort(false, "after the upgrade")
		acme.publishStudy("later")
		acme.must("share", "retract", "--job", "retracted")
		neighbour.eventually("only the retraction reaches the neighbour", func() bool { return neighbour.studiesReceived() == 1 })
		acme.eventually("the retraction is confirmed", func() bool { return !strings.Contains(acme.must("status"), "pending") })
		if n := acme.studiesReceived(); n > 0 {
			t.Errorf("%d studies of the neighbour still count", n)
		}
	})
}

func TestReleasedHomeKeepsThePeersThatItJoinedOrThatJoinedIt(t *testing.T) {
	withRelease(t, "0.15.0", func(t *testing.T, _ release, released *organisation) {
		here, there := newNamespace(t), newNamespace(t)
		here.link(there, 1)
		host := here.startedWith(released.program, "host")
		guest := there.startedWith(released.program, "guest", "--bootstrap", fmt.Sprint("/ip4/10.80.1.1/tcp/4747/p2p/", host.status().PeerID))
		both := []*organisation{host, guest}
		for _, o := range both {
			o.publishStudy("before")
		}
		for _, o := range both {
			o.awaitStudies(1)
		}
		for _, o := range both {
			o.stop()
		}
		for _, o := range both {
			o.program = binary
			o.start()
			if n := o.status().ReceivedRecords; n != 2 {
				t.Errorf("%s has %d records of its peer after the upgrade", o.home, n)
			}
		}
		for _, o := range both {
			o.publishStudy("after")
		}
		for _, o := range both {
			o.awaitStudies(2)
		}
		there.expectPort(false, "at the home that has joined the other")
	})
}
