package node_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	rpc "connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// owner is a resident that keeps its address, and whose hub need not be running when it starts.
type owner struct {
	*resident
	id        peer.ID
	isRunning bool
	tap       func(channel string, data []byte)
}

// newOwner returns a running home that has joined nothing.
func (w *world) newOwner(name string, isHub bool) *owner {
	o := &owner{resident: w.newResident(name, isHub)}
	o.wake()
	o.id = o.Network().ID()
	listen, _, _ := strings.Cut(o.Network().Addrs()[0].String(), "/p2p/")
	o.configure(config.Setting{Table: "network", Key: "listen", Value: []string{listen}})
	return o
}

func (o *owner) configure(settings ...config.Setting) {
	edit, err := o.home.PrepareEdit(settings...)
	o.w.must(err)
	o.w.must(edit.Write())
}

func (o *owner) wake() {
	if o.isRunning {
		return
	}
	app, err := node.New(o.w.t.Context(), o.home, o.config(), node.Options{NoAPI: true, Tap: o.tap}.WithClock(o.w.now))
	o.w.must(err)
	o.App, o.stop = app, sync.OnceFunc(func() { o.w.must(app.Stop(context.Background())) })
	o.w.t.Cleanup(o.stop)
	o.w.must(app.Start(o.w.t.Context()))
	o.isRunning = true
}

func (o *owner) sleep() {
	o.stop()
	o.isRunning = false
}

func (o *owner) restart() {
	o.sleep()
	o.wake()
}

func (o *owner) joins(hub *owner) {
	o.addBootstrap(hub.resident)
	o.restart()
}

// exchangesUntil reconciles with the home's hub until a condition holds.
func (o *owner) exchangesUntil(what string, holds func() bool) {
	o.w.t.Helper()
	eventually(o.w.t, o.name+": "+what, func() bool {
		if len(o.Network().Hubs()) == 0 {
			o.Network().Redial()
			return false
		}
		return o.Sync(o.w.t.Context()) == nil && holds()
	})
}

func (o *owner) ignore(author *owner, req *karasuv1.IgnoreRequest) {
	o.w.t.Helper()
	req.Organisation = author.id.String()
	_, err := o.Evidence().Ignore(o.w.t.Context(), rpc.NewRequest(req))
	o.w.must(err)
}

func (o *owner) excludes(author *owner) {
	o.ignore(author, &karasuv1.IgnoreRequest{StopForwarding: true})
}

func (o *owner) lifts(author *owner) { o.ignore(author, &karasuv1.IgnoreRequest{Undo: true}) }

func (o *owner) ignores(author *owner) bool {
	list, err := o.Evidence().ListIgnored(o.w.t.Context(), rpc.NewRequest(&karasuv1.ListIgnoredRequest{}))
	o.w.must(err)
	return slices.ContainsFunc(list.Msg.GetIgnored(), func(e *karasuv1.IgnoredEvidence) bool { return e.GetOrganisationId() == author.id.String() })
}

// decisions returns the IDs of the exclusion records that a home has of a hub.
func (o *owner) decisions(hub *owner) []commons.ID {
	return slices.SortedFunc(slices.Values(o.Commons().HubDecisions()[hub.id]), commons.CompareIDs)
}

// awaitsDecisions returns once a member has the hub's latest decisions, and has applied them.
func (o *owner) awaitsDecisions(hub *owner) {
	o.w.t.Helper()
	o.exchangesUntil("the hub's decisions arrive", func() bool { return slices.Equal(o.decisions(hub), hub.decisions(hub)) })
	o.w.must(o.Evidence().Update(o.w.t.Context()))
	o.w.must(hub.Evidence().Update(o.w.t.Context()))
}

// returnsTo replaces a home by its backup, which then runs with sharing on hold.
func (o *owner) returnsTo(backup []byte) {
	o.sleep()
	o.home = oneFolder(o.w.t.TempDir())
	_, err := o.home.Restore(o.w.t.Context(), bytes.NewReader(backup))
	o.w.must(err)
	o.wake()
}

func (o *owner) resume() {
	_, err := o.Publication().Resume(o.w.t.Context(), false)
	o.w.must(err)
}

// meets exchanges records with a home that it has not joined, as neighbours did up to release 0.15.0.
func (o *owner) meets(neighbour *owner, algorithm string) {
	o.w.must(dial(o.w.t, o.App, neighbour.App))
	o.fetch(algorithm)
}

// upgrade gives a home the list of neighbours that release 0.15.0 kept, and migrates it. It fails if that
// deletes a record or changes the list of members.
func (o *owner) upgrade(neighbours ...*owner) {
	t := o.w.t
	t.Helper()
	o.sleep()
	before, members := o.storedRecords(), o.memberList()
	identifiers := []string{"local"}
	for _, n := range neighbours {
		identifiers = append(identifiers, n.id.String())
	}
	file, memory := filepath.Join(o.home.DataDir, "networks.json"), map[string]any{}
	o.w.must(statefile.ReadJSON(file, &memory))
	sources, _ := memory["sources"].(map[string]any)
	if sources == nil {
		sources = map[string]any{}
	}
	sources["local"], memory["sources"] = map[string]any{"identifiers": identifiers, "distinct": true}, sources
	o.w.must(statefile.WriteJSON(file, memory))
	db, err := private.Open(o.home.PrivateDir(), private.Options{})
	o.w.must(err)
	const stepsBeforeNeighbours = 13
	o.w.must(db.SetMigrationState(private.MigrationState{Done: stepsBeforeNeighbours, Target: stepsBeforeNeighbours}))
	o.w.must(db.Close())

	if got := o.memberList(); got != members {
		t.Fatalf("the upgrade of %s has changed its members from %s to %s", o.name, members, got)
	}
	if after := o.storedRecords(); !slices.Equal(after, before) {
		t.Fatalf("the upgrade of %s has left %d of %d records", o.name, len(after), len(before))
	}
	o.w.must(os.RemoveAll(o.home.FormerNeighboursFile())) // a daemon of today refuses their visits
	o.wake()
}

// memberList opens a stopped home without connecting it, which migrates it.
func (o *owner) memberList() string {
	ctx := o.w.t.Context()
	app, err := node.New(ctx, o.home, o.config(), node.Options{NoAPI: true}.WithClock(o.w.now))
	o.w.must(err)
	list, err := app.Circle().Members(ctx)
	o.w.must(err)
	o.w.must(app.Stop(ctx))
	text := fmt.Sprint("revision ", list.GetRevision())
	for _, m := range list.GetMembers() {
		text += fmt.Sprint(", ", m.GetName(), " ", m.GetRole(), " ", m.GetRemoved())
	}
	return text
}

func (o *owner) storedRecords() (ids []commons.ID) {
	db, err := commons.OpenDB(o.home.CommonsDir(), commons.Options{Now: o.w.now})
	o.w.must(err)
	for _, h := range db.Held(nil) {
		ids = append(ids, h.ID)
	}
	o.w.must(db.Close())
	return ids
}

func (o *owner) stores(author *owner) bool { return o.Commons().UsageOf(author.id).Records > 0 }

// publishStudy returns the algorithm of a new study, once its records are signed.
func (o *owner) publishStudy() string {
	algorithm := fmt.Sprintf("%s-%d", o.name, len(o.publishes))
	o.study(len(o.publishes))
	eventually(o.w.t, algorithm+" is published", func() bool { return o.uses(algorithm) })
	return algorithm
}

// newCommunity returns a hub, and members with one study each, which the hub has.
func newCommunity(t *testing.T, names ...string) (hub *owner, members []*owner) {
	w := &world{t: t}
	hub = w.newOwner("hub", true)
	for _, name := range names {
		m := w.newOwner(name, false)
		m.joins(hub)
		algorithm := m.publishStudy()
		m.exchangesUntil("the hub has its study", func() bool { return hub.uses(algorithm) })
		members = append(members, m)
	}
	return hub, members
}
