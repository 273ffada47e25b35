package node_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const simulatedDay = 24 * time.Hour

// world is two communities of real nodes under one simulated clock. Members run only while they act.
type world struct {
	t       *testing.T
	elapsed atomic.Int64
	hubs    []*simulatedHub
	// signings counts the changes of studies, which orders their revisions.
	signings int
}

// simulatedHub is a hub, with what the laws say that its community must know.
type simulatedHub struct {
	*resident
	// joinedBy has every organisation that has ever joined.
	joinedBy map[peer.ID]bool
	// studies has true for each algorithm with a published study, and false for each with a retracted one.
	studies map[string]bool
	// signed has, for each study, the number of the latest signing that has reached the hub.
	signed map[string]int
}

// resident is a home in a [world].
type resident struct {
	*node.App
	w    *world
	name string
	home config.Home
	stop func()
	intent
	backup   []byte
	backedUp intent
	restored bool
	// signed is as in [simulatedHub].
	signed map[string]int
}

// intent is what a home has been told to do.
type intent struct {
	in []*simulatedHub
	// publishes has true for the algorithm of each study, and false once that is retracted.
	publishes map[string]bool
}

func (w *world) now() time.Time { return time.Now().Add(time.Duration(w.elapsed.Load())) }

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) newResident(name string, hub bool) *resident {
	r := &resident{w: w, name: name, home: oneFolder(w.t.TempDir()), intent: intent{publishes: make(map[string]bool)}}
	r.signed = make(map[string]int)
	w.must(r.home.Init(name, config.InitOptions{Hub: hub, Lasting: true, Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	return r
}

func (r *resident) config() config.Config {
	c, err := config.Load(r.home)
	r.w.must(err)
	c.Share.BatchInterval = 0
	return c
}

func (r *resident) start() {
	t := r.w.t
	app, err := node.New(t.Context(), r.home, r.config(), node.Options{NoAPI: true}.WithClock(r.w.now))
	r.w.must(err)
	r.App, r.stop = app, sync.OnceFunc(func() { r.w.must(app.Stop(context.Background())) })
	t.Cleanup(r.stop)
	r.w.must(app.Start(t.Context()))
	eventually(t, r.name+" reaches its hubs", func() bool { return len(app.Network().Hubs()) == len(r.in) })
}

func (r *resident) join(hub *simulatedHub) {
	if !slices.Contains(r.in, hub) {
		r.addBootstrap(hub.resident)
		r.in = append(slices.Clone(r.in), hub)
	}
	r.start()
	hub.joinedBy[r.Network().ID()] = true
}

func (r *resident) study(number int) {
	algorithm, runs := fmt.Sprintf("%s-%d", r.name, number), pagerankRuns()
	for i := range runs {
		runs[i].Workload.Algorithm, runs[i].Workload.Job = algorithm, algorithm
	}
	_, _, err := r.Importer().ImportRuns(r.w.t.Context(), runs)
	r.w.must(err)
	r.sign(algorithm, true)
}

func (r *resident) sign(algorithm string, published bool) {
	r.w.signings++
	r.publishes[algorithm], r.signed[algorithm] = published, r.w.signings
}

func (r *resident) retract(algorithm string) {
	_, err := r.Publication().Retract(r.w.t.Context(), &karasuv1.RetractShareRequest{Topic: "*/*/" + algorithm})
	r.w.must(err)
	r.sign(algorithm, false)
}

func (r *resident) leave() {
	if len(r.in) == 0 {
		return
	}
	departure, err := r.home.PrepareDeparture(r.config(), "")
	r.w.must(err)
	r.w.must(departure.Write())
	r.in = nil
}

func (r *resident) backUp() {
	r.backedUp = intent{r.in, maps.Clone(r.publishes)}
	r.w.must(r.Backup(r.w.t.Context(), func(m *karasuv1.BackupResponse) error {
		r.backup = append(r.backup, m.GetChunk()...)
		return nil
	}))
}

// restore returns from the backup. The home recovers the retractions that its community has seen since.
func (r *resident) restore() {
	ctx := r.w.t.Context()
	r.home, r.intent, r.restored = oneFolder(r.w.t.TempDir()), r.backedUp, true
	_, err := r.home.Restore(ctx, bytes.NewReader(r.backup))
	r.w.must(err)
	r.start()
	_, err = r.Publication().Resume(ctx, false)
	r.w.must(err)
	clear(r.signed)
	for algorithm := range r.publishes {
		r.sign(algorithm, r.publishes[algorithm] && r.in[0].studies[algorithm])
	}
}

// settle runs until the member's hubs reflect its intent.
func (r *resident) settle() {
	for _, hub := range r.in {
		for algorithm, signing := range hub.signed {
			if isRecovered := strings.HasPrefix(algorithm, r.name) && signing > r.signed[algorithm]; isRecovered {
				r.publishes[algorithm], r.signed[algorithm] = hub.studies[algorithm], signing
			}
		}
	}
	for _, hub := range r.in {
		maps.Copy(hub.studies, r.publishes)
		maps.Copy(hub.signed, r.signed)
	}
	eventually(r.w.t, "the hubs have the studies of "+r.name, func() bool {
		synced := r.Sync(r.w.t.Context()) == nil
		r.ReviewSoon()
		return synced && !slices.ContainsFunc(r.in, func(hub *simulatedHub) bool { return len(hub.differences(hub.App, r.name)) > 0 })
	})
}

// differences lists the studies with a prefix that a node wrongly lacks or wrongly uses.
func (h *simulatedHub) differences(at *node.App, prefix string) (wrong []string) {
	usable := make(map[string]bool)
	for _, held := range at.Commons().Held(nil) {
		usable[held.Topic.Algorithm] = usable[held.Topic.Algorithm] || held.State == commons.Counts
	}
	for algorithm, published := range h.studies {
		switch {
		case !strings.HasPrefix(algorithm, prefix):
		case published && !usable[algorithm]:
			wrong = append(wrong, algorithm+" is lost")
		case !published && usable[algorithm]:
			wrong = append(wrong, algorithm+" has returned")
		}
	}
	return wrong
}

// checkLaws checks the records of a node in the hub's community.
func (h *simulatedHub) checkLaws(at *resident) {
	for _, held := range at.Commons().Held(nil) {
		if !h.joinedBy[held.Author] {
			h.w.t.Fatalf("%s has a record of %s, which never joined %s", at.name, held.Organisation, h.name)
		}
	}
	if wrong := h.differences(at.App, ""); len(wrong) > 0 {
		h.w.t.Fatalf("at %s: %v", at.name, wrong)
	}
}

// act starts a member, lets it do one thing, and returns what that was.
func (r *resident) act(random *rand.Rand, step int) string {
	hub := r.w.hubs[random.IntN(len(r.w.hubs))]
	switch choice := random.IntN(12); {
	case choice == 0 || len(r.in) == 0:
		r.join(hub)
		return "joins " + hub.name
	case choice == 1:
		r.leave()
		r.join(hub)
		return "moves to " + hub.name
	case choice == 2:
		r.leave()
		r.start()
		return "leaves"
	case choice <= 4:
		r.start()
		algorithms := slices.Sorted(maps.Keys(r.publishes))
		r.retract(algorithms[random.IntN(len(algorithms))])
		return "retracts"
	case choice == 8 || choice == 9:
		return r.departWithRetractions(random)
	case choice == 10:
		r.joinPartner()
		return "joins a plain partner"
	case choice == 5 && !r.restored:
		r.restore()
		return "returns from its backup"
	}
	r.start()
	r.study(step)
	return "publishes"
}

// Members join, move, leave, retract and return from old backups. They have plain partners, their departures are
// interrupted, and private hubs come and go. No record reaches a network that its author never joined, unless a hub's
// preview named the author. A lasting study reaches every newcomer, a retracted one never returns, and none
// disappears early unless a person asked for that.
func TestFiveYearsOfTwoCommunities(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			simulateFiveYears(t, rand.New(rand.NewPCG(seed, 0)))
		})
	}
}

func simulateFiveYears(t *testing.T, random *rand.Rand) {
	const steps, stepsPerNewcomer, stepsPerPrivateHub = 40, 10, 15
	w := &world{t: t}
	for _, name := range []string{"north", "south"} {
		hub := w.newResident(name, true)
		hub.start()
		w.hubs = append(w.hubs, &simulatedHub{hub, map[peer.ID]bool{hub.Network().ID(): true}, make(map[string]bool), make(map[string]int)})
	}
	var members []*resident
	for i, name := range []string{"ada", "ben", "cem", "dee", "eva", "fay"} {
		r := w.newResident(name, false)
		if i == 1 || i == 2 {
			r.hostPartner(i == 2)
		}
		r.join(w.hubs[i%2])
		r.study(0)
		r.settle()
		r.backUp()
		r.stop()
		members = append(members, r)
	}
	// The last two stay away, with copies of the first studies, until the five years are over.
	active, absent := members[:4], members[4:]
	for step := 1; step <= steps; step++ {
		w.elapsed.Add(int64(5 * 365 * simulatedDay / steps))
		r := active[random.IntN(len(active))]
		t.Log(w.now().Format(time.DateOnly), r.name, r.act(random, step))
		r.settle()
		r.stop()
		if step%stepsPerPrivateHub == 0 {
			w.hubs[random.IntN(len(w.hubs))].hostPrivateHub(step)
		}
		for _, hub := range w.hubs {
			_, err := hub.Commons().Sweep(w.now())
			w.must(err)
			hub.checkLaws(hub.resident)
			if step%stepsPerNewcomer == 0 {
				hub.welcomeNewcomer()
			}
		}
	}
	for _, r := range absent {
		r.restore()
		r.settle()
		r.in[0].welcomeNewcomer()
	}
}

func (h *simulatedHub) welcomeNewcomer() {
	newcomer := h.w.newResident("newcomer", false)
	newcomer.join(h)
	newcomer.settle()
	h.checkLaws(newcomer)
	newcomer.stop()
}
