package node_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	rpc "connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// participant is a home in a generated world. It publishes one study, under a label that is its name.
type participant struct {
	*node.App
	name string
	sent *tap
	// hubs are those of the networks that it has chosen. A hub has chosen its own.
	hubs []*participant
	// files has the authors of the record files that it was given.
	files []*participant
}

func (r *participant) isHub() bool { return slices.Contains(r.hubs, r) }

// mayHave reports whether the owners' choices take an author's study to a home.
func (r *participant) mayHave(author *participant) bool {
	return r == author || slices.Contains(r.files, author) || slices.ContainsFunc(r.hubs, func(hub *participant) bool { return hub.carries(author) })
}

// carries reports whether a hub's network has an author's study.
func (r *participant) carries(author *participant) bool {
	return slices.Contains(author.hubs, r) || slices.Contains(r.files, author)
}

func (r *participant) has(author *participant) bool {
	return usableOf(r.App, author.Network().ID()) > 0
}

// reveals reports whether a home has named a label in a session, in a subscription, or to a visitor.
func (r *participant) reveals(label, overview string) bool {
	subscriptions := strings.Join(r.Network().PubSub().GetTopics(), " ")
	return bytes.Contains(r.sent.sent(), []byte(label)) || strings.Contains(subscriptions+overview, label)
}

// settle starts a home that joins some hubs, or else is one.
func settle(t *testing.T, name string, isHub bool, hubs []*participant, change func(*config.Home, *config.Config)) *participant {
	t.Helper()
	r, network, dir := &participant{name: name, sent: new(tap), hubs: hubs}, p2p.Loopback(), t.TempDir()
	home, settings := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}, config.Default(name)
	succeed(t, home.Init(name, config.InitOptions{}))
	unbatched(&home, &settings)
	change(&home, &settings)
	for _, hub := range hubs {
		settings.Network.Bootstrap = append(settings.Network.Bootstrap, hub.Network().Addrs()[0].String())
	}
	if isHub {
		settings.Network.Role, r.hubs = p2p.Hub, []*participant{r}
	}
	network.Role, network.Bootstrap = settings.Network.Role, settings.Network.Bootstrap
	var err error
	r.App, err = node.New(t.Context(), home, settings, node.Options{Network: &network, NoAPI: true, Tap: r.sent.see})
	succeed(t, err)
	t.Cleanup(func() { succeed(t, r.Stop(context.Background())) })
	if settings.Circle.Name != "" && !isHub {
		_, err := hubs[0].Circle().ChangeMembers(t.Context(), membership.Change{Organisation: r.Network().ID(), Name: name})
		succeed(t, err)
	}
	succeed(t, r.Start(t.Context()))
	return r
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func noChange(*config.Home, *config.Config) {}

func (r *participant) publishStudy(t *testing.T) {
	t.Helper()
	runs := pagerankRuns()
	for i := range runs {
		runs[i].Workload.Algorithm = r.name
	}
	_, _, err := r.Importer().ImportRuns(t.Context(), runs)
	succeed(t, err)
	eventually(t, r.name+" publishes", func() bool { return r.has(r) })
}

// handFile gives another home the file of karasu records export.
func (r *participant) handFile(t *testing.T, to *participant) {
	t.Helper()
	file, err := r.Transfer().ExportRecords(t.Context(), rpc.NewRequest(&karasuv1.ExportRecordsRequest{}))
	succeed(t, err)
	_, err = to.Transfer().ImportRecords(t.Context(), rpc.NewRequest(&karasuv1.ImportRecordsRequest{Envelopes: file.Msg.GetEnvelopes()}))
	succeed(t, err)
	to.files = append(to.files, r)
}

func (r *participant) ask(t *testing.T, label string) {
	r.Ask(t.Context(), model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: label})
}

// generateWorld starts two open hubs, a circle, and homes that choose among those at random. The second result has
// the homes outside the circle, which accept any file.
func generateWorld(t *testing.T, rng *rand.Rand) (all, open []*participant) {
	t.Helper()
	var founder peer.ID
	north, south := settle(t, "northlabel", true, nil, noChange), settle(t, "southlabel", true, nil, noChange)
	circle := settle(t, "circlelabel", true, nil, inCircle(&founder))
	all, open = []*participant{north, south, circle}, []*participant{north, south}
	choices := [][]*participant{nil, nil, {north}, {south}, {north, south}, {circle}}
	choices = append(choices, choices[rng.IntN(len(choices))])
	for i, choice := range rng.Perm(len(choices)) {
		name, hubs := fmt.Sprintf("homelabel%c", 'a'+i), choices[choice]
		if slices.Contains(hubs, circle) {
			all = append(all, settle(t, name, false, hubs, inCircle(&founder)))
			continue
		}
		keepsUsed := len(hubs) == 1 && rng.IntN(2) == 0
		r := settle(t, name, false, hubs, func(_ *config.Home, c *config.Config) {
			if keepsUsed {
				c.Network.Keep = config.KeepUsed
			}
		})
		all, open = append(all, r), append(open, r)
	}
	return all, open
}

// All homes of a world share one local network, on which each finds every other. Some hand out record files, and
// each asks about a secret label.
func TestNothingReachesAHomeThatItsOwnerHasNotChosen(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			checkWorld(t, rand.New(rand.NewPCG(seed, 7)))
		})
	}
}

func checkWorld(t *testing.T, rng *rand.Rand) {
	all, open := generateWorld(t, rng)
	for i, r := range all {
		r.publishStudy(t)
		for _, found := range all[:i] {
			host := found.Network().Host()
			_ = r.Network().Host().Connect(t.Context(), peer.AddrInfo{ID: host.ID(), Addrs: host.Addrs()}) // a circle refuses it
		}
	}
	for _, r := range open {
		if !r.isHub() || rng.IntN(2) == 0 {
			all[rng.IntN(len(all))].handFile(t, r)
		}
	}
	for _, r := range all {
		r.ask(t, "secretlabel")
		for _, author := range all {
			if r.mayHave(author) {
				eventually(t, r.name+" gets the study of "+author.name, func() bool { r.ask(t, author.name); return r.has(author) })
			}
		}
	}
	for _, r := range all {
		_ = r.Sync(t.Context()) // it fails with the peers whose refusal is still under way
	}
	for _, r := range all {
		host := r.Network().Host()
		overview, _ := p2p.AskOverview(t.Context(), nil, peer.AddrInfo{ID: host.ID(), Addrs: host.Addrs()}) // a circle gives none
		if r.reveals("secretlabel", string(overview)) {
			t.Errorf("%s reveals a label that it has only asked about", r.name)
		}
		for _, author := range all {
			if r.has(author) && !r.mayHave(author) {
				t.Errorf("%s has the study of %s", r.name, author.name)
			}
			for _, hub := range r.hubs {
				if !hub.carries(author) && r.reveals(author.name, string(overview)) {
					t.Errorf("%s reveals the label of %s to the network of %s", r.name, author.name, hub.name)
				}
			}
		}
	}
}

func TestTheRetractionInAFilePassesToThoseWhoHaveTheRecord(t *testing.T) {
	hub, author := settle(t, "hublabel", true, nil, noChange), settle(t, "authorlabel", false, nil, noChange)
	member := settle(t, "memberlabel", false, []*participant{hub}, noChange)
	author.publishStudy(t)
	author.handFile(t, hub)
	eventually(t, "the hub forwards the file", func() bool { return member.has(author) })
	_, err := author.Publication().Retract(t.Context(), &karasuv1.RetractShareRequest{Topic: "*/*/*"})
	succeed(t, err)
	author.handFile(t, member)
	eventually(t, "the member forwards the retraction", func() bool { return !hub.has(author) })
}

func TestTheFirstQuestionInACircleHasEveryMembersRecords(t *testing.T) {
	var founder peer.ID
	hub := settle(t, "hublabel", true, nil, inCircle(&founder))
	author := settle(t, "authorlabel", false, []*participant{hub}, inCircle(&founder))
	author.publishStudy(t)
	eventually(t, "the hub has the study", func() bool { return hub.has(author) })
	newcomer := settle(t, "newcomerlabel", false, []*participant{hub}, inCircle(&founder))
	newcomer.ask(t, author.name)
	status, err := newcomer.Status(t.Context())
	succeed(t, err)
	if !status.GetFirstExchangeUnfinished() && !newcomer.has(author) {
		t.Error("the first exchange counts as finished without another member's study")
	}
}
