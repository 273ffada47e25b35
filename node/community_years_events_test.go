package node_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	rpc "connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/commons"
)

// addBootstrap makes a stopped home join a running one.
func (r *resident) addBootstrap(other *resident) {
	bootstrap := slices.Concat(r.config().Network.Bootstrap, []string{other.Network().Addrs()[0].String()})
	edit, err := r.home.PrepareEdit(config.Setting{Table: "network", Key: "bootstrap", Value: bootstrap})
	r.w.must(err)
	r.w.must(edit.Write())
}

func (r *resident) uses(algorithm string) bool {
	return slices.ContainsFunc(r.Commons().Held(nil), func(h commons.Held) bool { return h.Topic.Algorithm == algorithm && h.State == commons.Counts })
}

func (r *resident) fetch(algorithm string) {
	eventually(r.w.t, r.name+" gets "+algorithm, func() bool { return r.Sync(r.w.t.Context()) == nil && r.uses(algorithm) })
}

// hostPartner gives a home that has joined nothing the study of a partner. A home that is then upgraded has no note of where that came from.
func (r *resident) hostPartner(beforeUpgrade bool) {
	r.start()
	partner := r.w.newResident("partner", false)
	partner.addBootstrap(r)
	partner.start()
	partner.study(0)
	r.fetch("partner-0")
	partner.stop()
	r.stop()
	if beforeUpgrade {
		r.w.must(os.RemoveAll(filepath.Join(r.home.DataDir, "networks.json")))
		r.start()
		r.stop()
	}
}

// joinPartner starts a member, and lets it exchange with a home that has joined nothing.
func (r *resident) joinPartner() {
	partner, number := r.w.newResident("partner", false), r.w.signings
	partner.start()
	partner.study(number)
	r.addBootstrap(partner)
	r.start()
	r.fetch(fmt.Sprint("partner-", number))
	for author, info := range partner.Commons().Authors() {
		if author != r.Network().ID() && author != partner.Network().ID() {
			r.w.t.Fatalf("the partner of %s has a record of %s", r.name, info.Organisation)
		}
	}
	partner.stop()
}

// retractFrom begins a departure, and returns once the hub has the retractions.
func (r *resident) retractFrom(hub *simulatedHub) *config.Departure {
	plan, err := r.home.PrepareDeparture(r.config(), hub.Network().ID().String())
	r.w.must(err)
	_, err = r.Departures().BeginDeparture(r.w.t.Context(), rpc.NewRequest(plan.Request()))
	r.w.must(err)
	for algorithm, published := range r.publishes {
		if published {
			r.sign(algorithm, false)
			hub.studies[algorithm], hub.signed[algorithm] = false, r.signed[algorithm]
			r.sign(algorithm, true)
		}
	}
	_ = r.Sync(r.w.t.Context()) // the other community gets a chance to see what it must not
	for _, each := range r.w.hubs {
		each.checkLaws(each.resident)
	}
	return plan
}

// departWithRetractions starts a member, whose command to leave one community is killed at some point.
func (r *resident) departWithRetractions(random *rand.Rand) string {
	r.start()
	hub := r.in[random.IntN(len(r.in))]
	plan := r.retractFrom(hub)
	what := "loses its daemon while it leaves "
	switch random.IntN(3) {
	case 0:
		r.Departures().Expire(r.w.t.Context())
		return "loses its command while it leaves " + hub.name
	case 1:
		r.w.must(plan.Write())
		r.Departures().Expire(r.w.t.Context())
		_ = r.Sync(r.w.t.Context())
		r.in = slices.DeleteFunc(slices.Clone(r.in), func(h *simulatedHub) bool { return h == hub })
		what = "retracts and leaves "
	}
	r.stop()
	r.start()
	return what + hub.name
}

// hostPrivateHub lets a hub with a member join the community and leave it again.
func (h *simulatedHub) hostPrivateHub(step int) {
	w := h.w
	private, member := w.newResident("private", true), w.newResident(fmt.Sprint("client", step), false)
	member.in = []*simulatedHub{{resident: private}}
	publish := func(number int) (algorithm string) {
		member.addBootstrap(private)
		member.start()
		defer member.stop()
		member.study(number)
		algorithm = fmt.Sprintf("%s-%d", member.name, number)
		private.fetch(algorithm)
		return algorithm
	}
	private.start()
	first := publish(0)
	preview, err := private.Publication().Preview(w.t.Context(), share.Trial{})
	w.must(err)
	h.joinedBy[member.Network().ID()] = slices.Contains(preview.GetForwardedOrganisations(), member.name)
	private.stop()
	private.join(h)
	h.fetch(first)
	h.studies[first] = true

	w.must(private.retractFrom(h).Write())
	private.in = nil
	private.stop()
	private.start()
	if !private.uses(first) {
		w.t.Fatal("a hub that has left has lost its member's study")
	}
	h.studies[publish(1)] = false
	private.stop()
}
