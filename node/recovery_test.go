package node_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"

	rpc "connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/commons"
)

// star is a circle whose members only talk to the founder, so that all they receive comes through it.
type star struct {
	t       *testing.T
	id      peer.ID
	founder *node.App
	conn    *client.Conn
	stop    func()
	members []*node.App
}

func (s *star) ok(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *star) newHome(backup []byte) config.Home {
	dir, err := os.MkdirTemp("", "k-") // short enough for a socket
	s.ok(dir, err)
	s.t.Cleanup(func() { _ = os.RemoveAll(dir) })
	home := oneFolder(dir)
	if backup != nil {
		s.ok(home.Restore(s.t.Context(), bytes.NewReader(backup)))
	} else {
		s.ok(nil, home.Init("acme", config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	}
	return home
}

func (s *star) start(home config.Home, allow ...string) (*node.App, func()) {
	config, network := config.Default("acme"), p2p.Loopback()
	inCircle(&s.id)(&home, &config)
	if network.Allowlist = allow; allow == nil {
		config.Network.Subscribe = []string{"aws-ec2/spark/pagerank"} // not the founder's own topics
	}
	app, err := node.New(s.t.Context(), home, config, node.Options{Network: &network})
	s.ok(app, err)
	stop := sync.OnceFunc(func() { s.ok(nil, app.Stop(context.Background())) })
	s.t.Cleanup(stop)
	s.ok(nil, app.Start(s.t.Context()))
	return app, stop
}

func (s *star) startFounder(home config.Home) {
	s.founder, s.stop = s.start(home)
	s.conn = client.Unix(home.Socket(), client.Options{})
}

// meet connects a member and synchronises. Either may fail after a removal.
func (s *star) meet(member *node.App) {
	_ = dial(s.t, s.founder, member)
	_ = member.Sync(s.t.Context())
}

func (s *star) store(app *node.App, job, algorithm string, automatic bool) {
	runs := pagerankRuns()
	for i := range runs {
		runs[i].Workload.Job, runs[i].Workload.Algorithm, runs[i].AutoNamed = job, algorithm, automatic
	}
	_, _, err := app.Importer().ImportRuns(s.t.Context(), runs)
	s.ok(nil, err)
}

func (s *star) remove(member *node.App) {
	s.ok(s.founder.Circle().ChangeMembers(s.t.Context(), membership.Change{Organisation: member.Network().ID(), Remove: true}))
}

// published returns the founder's jobs at a node; each job's algorithm is its name.
func (s *star) published(at *node.App) map[string]bool {
	jobs := map[string]bool{}
	for _, h := range at.Commons().Held(shared) {
		if h.Author == s.id && h.State == commons.Counts {
			jobs[h.Topic.Algorithm] = true
		}
	}
	return jobs
}

func (s *star) removedAt(at *node.App) map[string]bool {
	list, err := at.Circle().Members(s.t.Context())
	s.ok(list, err)
	ids := map[string]bool{}
	for _, m := range list.GetMembers() {
		if m.GetRemoved() > 0 {
			ids[m.GetOrganisationId()] = true
		}
	}
	return ids
}

// TestRestoreNeverWidensAccess takes a backup at a random point among removals, retractions and
// revoked approvals, and restores it. Until the operator confirms, no peer receives anything,
// whoever reconnects. Afterwards, all changes that one member has seen are still in effect.
func TestRestoreNeverWidensAccess(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			checkRecovery(&star{t: t}, rand.New(rand.NewPCG(seed, 0)))
		})
	}
}

func checkRecovery(s *star, rng *rand.Rand) {
	t, ctx := s.t, s.t.Context()
	shuffled := func(steps ...func()) {
		for _, i := range rng.Perm(len(steps)) {
			steps[i]()
		}
	}
	s.startFounder(s.newHome(nil))
	for range 3 {
		member, _ := s.start(s.newHome(nil), s.id.String())
		s.members = append(s.members, member)
		s.ok(s.founder.Circle().ChangeMembers(ctx, membership.Change{Organisation: member.Network().ID()}))
	}
	witness, leaver, laggard := s.members[0], s.members[1], s.members[2]
	for _, job := range []string{"kept", "retracted", "topic", "revoked"} {
		s.store(s.founder, job, job, job == "revoked")
	}
	approvals := client.Service(s.conn, karasuv1connect.NewApprovalServiceClient)
	s.ok(approvals.ApproveJobs(ctx, rpc.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: []string{"revoked"}})))

	var backups [][]byte
	backUp := func() { file, _ := takeBackup(t, s.founder); backups = append(backups, file) }
	backUp()
	shuffled(backUp,
		func() { s.meet(leaver) },
		func() { s.meet(laggard); _ = laggard.Network().Host().Network().ClosePeer(s.id) },
		func() { s.remove(leaver) },
		func() { s.ok(s.founder.Publication().Retract(ctx, &karasuv1.RetractShareRequest{Job: "retracted"})) },
		func() { s.ok(s.founder.Publication().Retract(ctx, &karasuv1.RetractShareRequest{Topic: "*/*/topic"})) },
		func() { s.ok(approvals.RevokeApproval(ctx, rpc.NewRequest(&karasuv1.RevokeApprovalRequest{}))) },
	)
	jobs, removed := map[string]bool{"kept": true}, map[string]bool{leaver.Network().ID().String(): true}
	agree := func() bool {
		s.meet(witness)
		return maps.Equal(s.published(witness), jobs) && maps.Equal(s.removedAt(witness), removed) && maps.Equal(s.removedAt(s.founder), removed)
	}
	eventually(t, "one member has seen every change", agree)
	s.stop()

	home := s.newHome(backups[rng.IntN(len(backups))])
	s.startFounder(home)
	foreign := func(m *node.App) []commons.Held {
		return slices.DeleteFunc(m.Commons().Held(nil), func(h commons.Held) bool { return h.Own })
	}
	before := map[*node.App][]commons.Held{witness: foreign(witness), leaver: foreign(leaver), laggard: foreign(laggard)}
	receivedNothing := func(members ...*node.App) {
		t.Helper()
		for _, m := range members {
			s.meet(m)
			if got := slices.DeleteFunc(foreign(m), func(h commons.Held) bool { return slices.Contains(before[m], h) }); len(got) > 0 {
				t.Fatalf("member %d received %v", slices.Index(s.members, m), got)
			}
		}
	}
	shuffled(
		func() { s.meet(leaver) },
		func() { s.meet(laggard) },
		func() { s.meet(witness) },
		func() { s.stop(); s.startFounder(home) },
		func() { s.store(s.founder, "later", "later", false); jobs["later"] = true },
		func() { s.store(laggard, "theirs", "pagerank", false) },
		func() { s.remove(laggard); removed[laggard.Network().ID().String()] = true }, // may sign a stale list
		func() { s.ok(s.founder.Publication().Resume(ctx, true)) },
		func() {
			publication := client.Service(s.conn, karasuv1connect.NewPublicationServiceClient)
			_, _ = publication.PublishPending(ctx, rpc.NewRequest(&karasuv1.PublishPendingRequest{}))
		},
	)
	receivedNothing(leaver, laggard, witness)
	if _, err := s.founder.Circle().ChangeMembers(ctx, membership.Change{Organisation: leaver.Network().ID()}); !errors.Is(err, membership.ErrHeld) {
		t.Errorf("adding a member during the hold: %v", err)
	}

	review, err := s.founder.Publication().Resume(ctx, false)
	if err != nil || !slices.Equal(review.GetJobs(), []string{"kept", "later"}) {
		t.Fatalf("resumed with %v: %v", review, err)
	}
	eventually(t, "sharing resumes with every change in effect", agree)
	receivedNothing(leaver, laggard)
}
