package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// lastWithNeighbours is the last release in which homes that had joined nothing exchanged records on the local network.
const lastWithNeighbours = "0.15.0"

// homeFor names a home in a namespace, for the program that another home has.
func (n namespace) homeFor(released *organisation, name string) *organisation {
	o := newHome(n.t, name)
	o.program, o.inside = released.program, n.enter()
	return o
}

// isolateIfKept moves a home into a namespace if the ports that it remembers of its peers may now be another's.
func (o *organisation) isolateIfKept(r release) {
	if r.isKept {
		o.inside = slices.Concat(newNamespace(o.t).enter(), o.inside)
	}
}

// begin initialises a home with the default settings, and starts its daemon.
func (o *organisation) begin(flags ...string) {
	o.t.Helper()
	o.must(append([]string{"init", "--org", filepath.Base(o.home)}, flags...)...)
	o.start()
}

// meetsNeighbour begins two homes, and waits until they have found each other on their local network.
func (o *organisation) meetsNeighbour(other *organisation) {
	o.t.Helper()
	o.begin()
	other.begin()
	o.eventually("the neighbours meet", func() bool { return o.status().Peers == 1 && other.status().Peers == 1 })
}

// admitsToCircle invites a home, which reaches this one in the subnet of a [namespace.link].
func (o *organisation) admitsToCircle(guest *organisation, subnet int) {
	o.t.Helper()
	name := filepath.Base(guest.home)
	invitation := o.line(fmt.Sprintf("invite %s --circle ring --address 10.80.%d.1:4747", name, subnet))
	o.awaitMember("founding|admin")
	guest.stop()
	guest.must("join", "--yes", regexp.MustCompile(`karasu1_\S+`).FindString(invitation))
	guest.start()
	guest.awaitMember(name)
}

// awaitMember waits until the list of members matches a pattern. The daemon may be restarting.
func (o *organisation) awaitMember(pattern string) {
	o.t.Helper()
	o.eventually("the members include "+pattern, func() bool {
		list, _, code := o.run("members", "list")
		return code == 0 && regexp.MustCompile(pattern).MatchString(list)
	})
}

// storedRecord is what karasu records list prints of a record, as far as the tests look at it.
type storedRecord struct {
	ID, Author, Organisation, Topic, Kind, Key, State string
	Revision                                          uint64 `json:",string"`
	Own                                               bool
}

// isStudyOf reports whether a record is a summary or a model that an organisation has published.
func (r storedRecord) isStudyOf(organisation string) bool {
	return r.Organisation == organisation && strings.Contains(r.Topic, "/aws-ec2/")
}

// memberList is what karasu members list prints, without the state of the connections.
type memberList struct {
	Circle, Revision string
	Members          []struct {
		ID                  string `json:"organisation_id"`
		Name, Role, Removed string
	}
}

// networkState is what a home has of its peers.
type networkState struct {
	Records []storedRecord
	Members memberList
}

func (o *organisation) networkState() (s networkState) {
	o.t.Helper()
	o.query(&s, "records", "list")
	o.query(&s.Members, "members", "list")
	return s
}

// reportsNetwork backs up a home, which must have the studies of some organisations, and returns its state.
func (o *organisation) reportsNetwork(studiesOf ...string) networkState {
	o.t.Helper()
	o.expectAdviceFrom(studiesOf...)
	o.backUp()
	return o.networkState()
}

// keepsNetwork opens a home and its backup while no peer runs. Each must have the same members and all records. Those
// of a former neighbour, unless that is empty, must now be ignored, and all others must count as they did.
func (o *organisation) keepsNetwork(want networkState, formerNeighbour string) {
	o.t.Helper()
	slotOf := func(r storedRecord) string { return r.Author + " " + r.Topic + " " + r.Key }
	o.upgradeAndRestore(func(name string, home *organisation) {
		got, stored := home.networkState(), map[string]storedRecord{}
		if diff := cmp.Diff(want.Members, got.Members); diff != "" {
			o.t.Errorf("%s: the members have changed (-before +after):\n%s", name, diff)
		}
		for _, r := range got.Records {
			stored[slotOf(r)] = r
		}
		for _, was := range want.Records {
			now, isStored := stored[slotOf(was)]
			switch isRevisedByItself := was.Own && now.Revision > was.Revision; {
			case !isStored || now.ID != was.ID && !isRevisedByItself:
				o.t.Errorf("%s: the upgrade has deleted %+v", name, was)
			case was.isStudyOf(formerNeighbour) && now.State != "RECORD_STATE_IGNORED":
				o.t.Errorf("%s: the former neighbour's record is not ignored: %+v", name, now)
			case was.Organisation != formerNeighbour && now.State != was.State:
				o.t.Errorf("%s: %+v has the state %s", name, was, now.State)
			}
		}
		var list struct {
			Ignored []struct{ Organisation string }
		}
		home.query(&list, "peers", "ignore")
		var ignored []string
		for _, entry := range list.Ignored {
			ignored = append(ignored, entry.Organisation)
		}
		if strings.Join(ignored, " ") != formerNeighbour {
			o.t.Errorf("%s: the home ignores %q, want %q", name, ignored, formerNeighbour)
		}
	})
}

// Only the second admin's list has the removal, and its daemon is away during the founder's upgrade.
func TestReleasedCircleOfNeighboursKeepsARemoval(t *testing.T) {
	withKeptRelease(t, lastWithNeighbours, func(t *testing.T, r release, released *organisation) {
		here, there := linkedHosts(t)
		outside := newNamespace(t)
		founder, second := here.homeFor(released, "founder"), there.homeFor(released, "second")
		want := used(r, func() (states [2]networkState) {
			founder.meetsNeighbour(second)
			founder.admitsToCircle(second, 1)
			here.link(outside, 2)
			outsider := outside.homeFor(released, "outsider")
			outsider.begin("--local")
			founder.admitsToCircle(outsider, 2)
			outsider.stop()
			founder.line("members add second --role admin")
			second.awaitMember("second +admin")
			second.line("members remove outsider")
			founder.awaitMember("outsider .*removed")
			founder.publishStudy("later")
			second.awaitStudies(1)
			return [2]networkState{founder.reportsNetwork(), second.reportsNetwork("founder")}
		}, founder, second)
		founder.keepsNetwork(want[0], "")
		second.keepsNetwork(want[1], "")
	})
}

func TestReleasedCircleOfNeighboursKeepsItsRecords(t *testing.T) {
	withKeptRelease(t, lastWithNeighbours, func(t *testing.T, r release, released *organisation) {
		here, there := linkedHosts(t)
		founder, member := here.homeFor(released, "founder"), there.homeFor(released, "member")
		want := used(r, func() networkState {
			founder.meetsNeighbour(member)
			founder.admitsToCircle(member, 1)
			member.publishStudy("theirs")
			founder.awaitStudies(1)
			return founder.reportsNetwork("member")
		}, founder, member)
		founder.keepsNetwork(want, "")
		founder.start()
		founder.expectAdviceFrom("member")
	})
}

func TestReleasedRecordFileOutlastsAPassingNeighbour(t *testing.T) {
	withKeptRelease(t, lastWithNeighbours, func(t *testing.T, r release, partner *organisation) {
		here, there := linkedHosts(t)
		acme := here.homeFor(partner, "acme")
		want := used(r, func() networkState {
			file, laptop := filepath.Join(t.TempDir(), "partner.karasu"), there.homeFor(partner, "laptop")
			partner.start()
			partner.publishStudy("theirs")
			partner.must("records", "export", file)
			acme.meetsNeighbour(laptop)
			laptop.stop()
			acme.must("records", "import", file)
			return acme.reportsNetwork("released")
		}, acme)
		acme.keepsNetwork(want, "") // the neighbour has left no record to ignore
		acme.start()
		acme.expectAdviceFrom("released")
	})
}

func TestReleasedNeighboursAreIgnored(t *testing.T) {
	withKeptRelease(t, lastWithNeighbours, func(t *testing.T, r release, released *organisation) {
		here, there := linkedHosts(t)
		acme, globex := here.homeFor(released, "acme"), there.homeFor(released, "globex")
		want := used(r, func() [2]networkState {
			acme.meetsNeighbour(globex)
			acme.publishStudy("ours")
			globex.publishStudy("theirs")
			acme.awaitStudies(1)
			globex.awaitStudies(1)
			return [2]networkState{acme.reportsNetwork("globex"), globex.reportsNetwork("acme")}
		}, acme, globex)
		acme.keepsNetwork(want[0], "globex")
		globex.keepsNetwork(want[1], "acme")

		acme.start()
		here.expectPort(false, "after the upgrade")
		if answer := acme.line("recommend --json --job new" + sortLabels); strings.Contains(answer, "globex") {
			t.Errorf("the former neighbour's study still counts:\n%s", answer)
		}
		acme.line("peers ignore --undo globex")
		acme.expectAdviceFrom("globex")
	})
}

// The neighbour has not upgraded, so this needs the release's binary.
func TestReleasedNeighbourGetsOnlyRetractions(t *testing.T) {
	withRelease(t, lastWithNeighbours, func(t *testing.T, _ release, released *organisation) {
		here, there := linkedHosts(t)
		acme, neighbour := here.homeFor(released, "acme"), there.homeFor(released, "neighbour")
		acme.meetsNeighbour(neighbour)
		acme.publishStudy("kept")
		acme.publishStudy("retracted")
		neighbour.awaitStudies(2)

		acme.upgrade()
		acme.publishStudy("later")
		acme.must("share", "retract", "--job", "retracted")
		neighbour.eventually("only the retraction reaches the neighbour", func() bool { return neighbour.studiesReceived() == 1 })
		acme.eventually("the retraction is confirmed", func() bool { return !strings.Contains(acme.must("status"), "pending") })
	})
}

func TestReleasedHomeKeepsThePeersThatItJoinedOrThatJoinedIt(t *testing.T) {
	withKeptRelease(t, lastWithNeighbours, func(t *testing.T, r release, released *organisation) {
		here, there := linkedHosts(t)
		host, guest := here.homeFor(released, "host"), there.homeFor(released, "guest")
		both := []*organisation{host, guest}
		exchange := func(job string, studies int) {
			for _, o := range both {
				o.publishStudy(job)
			}
			for _, o := range both {
				o.awaitStudies(studies)
			}
		}
		usedBy(r, func() {
			host.begin()
			guest.begin("--bootstrap", fmt.Sprint("/ip4/10.80.1.1/tcp/4747/p2p/", host.status().PeerID))
			exchange("before", 1)
		}, both...)
		for _, o := range both {
			o.start()
			if n := o.status().ReceivedRecords; n != 2 {
				t.Errorf("%s has %d records of its peer after the upgrade", o.home, n)
			}
		}
		exchange("after", 2)
		there.expectPort(false, "at the home that has joined the other")
	})
}
