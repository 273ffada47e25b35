package node_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var (
	networkCount = flag.Uint64("networks", 4, "the number of generated networks")
	networkSeed  = flag.Uint64("network-seed", 0, "the seed of the first generated network")
)

// society is a community or a circle, with what its owners have decided.
type society struct {
	t      *testing.T
	random *rand.Rand
	hub    *owner
	// witness always runs, and is a circle's second admin. The other members sleep when they are idle.
	witness *owner
	members []*owner
	// outsider was the neighbour of some members, and has joined nothing.
	outsider *owner
	isCircle bool
	backups  [][]byte

	excluded, removed map[*owner]bool
	// hiddenFrom has the studies that were published after a member's removal.
	hiddenFrom map[*owner][]string
}

// In networks with neighbours, circles, removals, exclusions, outages, idle exits, upgrades and restores, a removal, an
// exclusion or a retraction ends only if its owner ends it. An upgrade keeps every record and every list of members.
func TestDecisionsStayDecided(t *testing.T) {
	t.Parallel()
	for seed := *networkSeed; seed < *networkSeed+*networkCount; seed++ {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			s := newSociety(t, seed)
			events := []func() string{s.publish, s.retract, s.retractInOutage, s.changeExclusion, s.changeExclusion, s.remove, s.backUp, s.restore, s.upgrade, s.upgradeHub}
			for range 2 {
				for _, i := range s.random.Perm(len(events)) {
					s.hub.w.elapsed.Add(int64(time.Minute))
					t.Log(events[i]())
					s.settle()
				}
			}
			for _, m := range s.members {
				m.wake()
			}
			s.settle()
		})
	}
}

func newSociety(t *testing.T, seed uint64) *society {
	w := &world{t: t}
	s := &society{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), isCircle: seed%2 == 1, hub: w.newOwner("hub", true), outsider: w.newOwner("outsider", false),
		excluded: map[*owner]bool{}, removed: map[*owner]bool{}, hiddenFrom: map[*owner][]string{},
	}
	foreign := s.outsider.publishStudy()
	var circle []config.Setting
	if s.isCircle {
		circle = []config.Setting{{Table: "circle", Key: "name", Value: "ring"}, {Table: "circle", Key: "admins", Value: []string{s.hub.id.String()}}}
		s.hub.configure(circle...)
		s.hub.restart()
	}
	for i, name := range []string{"witness", "ada", "ben", "cem"} {
		m := w.newOwner(name, false)
		if i == 1 {
			m.meets(s.outsider, foreign)
		}
		if s.isCircle {
			m.configure(circle...)
			change := membership.Change{Organisation: m.id, Name: name}
			if i == 0 {
				change.Role = karasuv1.Role_ROLE_ADMIN
			}
			s.changeMembers(s.hub, change)
		}
		m.joins(s.hub)
		m.publishStudy()
		s.members = append(s.members, m)
	}
	s.outsider.sleep()
	s.witness = s.members[0]
	s.settle()
	s.backUp()
	return s
}

func (s *society) changeMembers(admin *owner, change membership.Change) {
	_, err := admin.Circle().ChangeMembers(s.t.Context(), change)
	admin.w.must(err)
}

// pick wakes one of the present members other than the witness.
func (s *society) pick() *owner {
	present := slices.DeleteFunc(slices.Clone(s.members[1:]), func(m *owner) bool { return s.removed[m] })
	m := present[s.random.IntN(len(present))]
	m.wake()
	return m
}

func (s *society) publish() string {
	m := s.pick()
	algorithm := m.publishStudy()
	for former := range s.removed {
		s.hiddenFrom[former] = append(s.hiddenFrom[former], algorithm)
	}
	return m.name + " publishes"
}

func (s *society) retractOne(m *owner) {
	algorithms := slices.Sorted(maps.Keys(m.publishes))
	m.retract(algorithms[s.random.IntN(len(algorithms))])
}

func (s *society) retract() string {
	m := s.pick()
	s.retractOne(m)
	return m.name + " retracts"
}

// retractInOutage lets a daemon exit as soon as it is idle, as that of a personal home does.
func (s *society) retractInOutage() string {
	m := s.pick()
	s.publishAndSettle(m)
	s.hub.sleep()
	s.witness.sleep()
	m.wake()
	m.retract(fmt.Sprintf("%s-%d", m.name, len(m.publishes)-1))
	if m.WouldExitAfter(time.Hour) {
		m.sleep()
	}
	s.hub.wake()
	s.witness.wake()
	return m.name + " retracts in an outage"
}

func (s *society) publishAndSettle(m *owner) {
	m.publishStudy()
	s.settle()
}

func (s *society) changeExclusion() string {
	m := s.pick()
	if s.excluded[m] = !s.excluded[m]; s.excluded[m] {
		s.hub.excludes(m)
		return "the hub excludes " + m.name
	}
	s.hub.lifts(m)
	return "the hub lifts the exclusion of " + m.name
}

func (s *society) remove() string {
	if !s.isCircle || len(s.removed) > 0 {
		return s.publish()
	}
	m := s.pick()
	s.changeMembers(s.witness, membership.Change{Organisation: m.id, Remove: true})
	s.removed[m] = true
	return "the second admin removes " + m.name
}

func (s *society) backUp() string {
	backup, _ := takeBackup(s.t, s.hub.App)
	s.backups = append(s.backups, backup)
	return "the hub is backed up"
}

// restore resumes sharing once the hub has met one member, as the manual asks.
func (s *society) restore() string {
	number := s.random.IntN(len(s.backups))
	s.hub.returnsTo(s.backups[number])
	s.witness.exchangesUntil("the restored hub is reached", func() bool {
		s.checkExclusions(s.witness)
		return true
	})
	s.hub.resume()
	s.checkExclusions(s.hub)
	for _, m := range s.members {
		m.wake() // the hub has lost the studies that only their authors may send
	}
	return fmt.Sprint("the hub returns to backup ", number)
}

func (s *society) neighboursOf(home *owner) []*owner {
	return slices.DeleteFunc(append(slices.Clone(s.members), s.hub, s.outsider), func(o *owner) bool { return o == home })
}

func (s *society) upgrade() string {
	m := s.pick()
	m.upgrade(s.neighboursOf(m)...)
	if m.uses("outsider-0") {
		s.t.Fatalf("%s uses the records of a former neighbour", m.name)
	}
	return m.name + " is upgraded"
}

// upgradeHub does so while nobody could return what the hub has lost.
func (s *society) upgradeHub() string {
	for _, m := range s.members {
		m.sleep()
	}
	s.hub.upgrade(s.neighboursOf(s.hub)...)
	for _, m := range s.members {
		m.wake()
	}
	return "the hub is upgraded"
}

func (s *society) checkExclusions(at *owner) {
	s.t.Helper()
	for _, m := range s.members {
		if m != at && at.ignores(m) != s.excluded[m] {
			s.t.Fatalf("at %s, the exclusion of %s is not %t", at.name, m.name, s.excluded[m])
		}
	}
}

// differences lists what a home believes against the owners' decisions.
func (s *society) differences(at *owner) (wrong []string) {
	list, err := at.Circle().Members(s.t.Context())
	at.w.must(err)
	for _, m := range s.members {
		isRemoved := slices.ContainsFunc(list.GetMembers(), func(x *karasuv1.CircleMember) bool { return x.GetName() == m.name && x.GetRemoved() > 0 })
		if isRemoved != s.removed[m] {
			wrong = append(wrong, "the removal of "+m.name)
		}
		if m == at || s.removed[m] {
			continue
		}
		for algorithm, isPublished := range m.publishes {
			if at.uses(algorithm) != (isPublished && !s.excluded[m]) {
				wrong = append(wrong, "the use of "+algorithm)
			}
		}
	}
	return wrong
}

// settle waits until the hub and all running members agree with the decisions. Some idle members then exit.
func (s *society) settle() {
	running := slices.DeleteFunc(slices.Clone(s.members), func(m *owner) bool { return !m.isRunning || s.removed[m] })
	var wrong []string
	defer func() {
		if len(wrong) > 0 {
			s.t.Log("still wrong:", wrong)
		}
	}()
	eventually(s.t, "all homes agree with the decisions", func() bool {
		for _, m := range running {
			m.exchangesUntil("the hub is reached", func() bool { return true })
		}
		wrong = nil
		for _, at := range append(running, s.hub) {
			for _, difference := range s.differences(at) {
				wrong = append(wrong, difference+" at "+at.name)
			}
		}
		return len(wrong) == 0
	})
	s.witness.awaitsDecisions(s.hub)
	if s.hub.stores(s.outsider) {
		s.t.Fatal("the records of a former neighbour have reached the hub")
	}
	for former, algorithms := range s.hiddenFrom {
		if former.isRunning && slices.ContainsFunc(algorithms, former.uses) {
			s.t.Fatalf("%s has received a study after its removal", former.name)
		}
	}
	for _, m := range running[1:] {
		if s.random.IntN(2) == 0 && m.WouldExitAfter(time.Hour) {
			m.sleep()
		}
	}
}
