// Package community finds an open network by its name or a hub's address, and asks what it knows.
// It publishes nothing and changes no file.
package community

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Community is an open network as a newcomer sees it.
type Community struct {
	// Name is empty if the user gave full addresses.
	Name string
	// Bootstrap are the entries for network.bootstrap.
	Bootstrap []string
	Hubs      []Hub
	// Partial, if not nil, is why DNS may list more hubs than these. It wraps [p2p.ErrPartial].
	Partial error
	// Overview is that of the hub with the most topics; nil if none gave one.
	Overview *karasuv1.CommunityOverview
}

// Hub is a community's hub and how asking it went.
type Hub struct {
	peer.AddrInfo
	// Err is nil if it gave an overview.
	Err error

	overview *karasuv1.CommunityOverview
}

// Open reports that the hub accepted a stranger's connection.
func (h Hub) Open() bool { return h.Err == nil }

// IsAddress reports whether an argument of karasu join is meant as a name or an address. An
// invitation contains neither a dot nor a slash.
func IsAddress(argument string) bool { return strings.ContainsAny(argument, "./") }

// Title names the community in a sentence.
func (c *Community) Title() string { return cmp.Or(c.Name, "the community") }

// ForwardsTo names the further networks to which the hubs pass their members' records.
func (c *Community) ForwardsTo() []string {
	var joined []string
	own := []string{c.Name}
	for _, hub := range c.Hubs {
		joined, own = append(joined, hub.overview.GetForwardsTo()...), append(own, hub.ID.String())
	}
	return p2p.NamesAmong(slices.DeleteFunc(joined, func(id string) bool { return slices.Contains(own, id) }))
}

// Visit finds the hubs behind one name or some full addresses, and asks each for its overview. It
// fails unless one of them is open.
func Visit(ctx context.Context, arguments []string, psk pnet.PSK) (*Community, error) {
	c, err := find(ctx, arguments)
	if err != nil {
		return nil, err
	}
	var asking sync.WaitGroup
	for i := range c.Hubs {
		hub := &c.Hubs[i]
		asking.Go(func() { hub.overview, hub.Err = ask(ctx, psk, hub.AddrInfo) })
	}
	asking.Wait()
	if !slices.ContainsFunc(c.Hubs, Hub.Open) {
		return nil, cmp.Or(ctx.Err(), c.closedError())
	}
	for _, hub := range c.Hubs {
		if hub.Err == nil && (c.Overview == nil || hub.overview.GetTotalTopics() > c.Overview.GetTotalTopics()) {
			c.Overview = hub.overview
		}
	}
	return c, nil
}

// CheckAddresses fails unless each peer answers at one of its full addresses. It need not be open to strangers.
func CheckAddresses(ctx context.Context, addresses []string, psk pnet.PSK) error {
	c, err := find(ctx, addresses)
	if err != nil {
		return err
	}
	for _, hub := range c.Hubs {
		_, err := p2p.AskOverview(ctx, psk, hub.AddrInfo)
		hasProvedKey := err == nil || errors.Is(err, p2p.ErrRejected) || errors.Is(err, p2p.ErrNoOverview)
		if !hasProvedKey {
			return fmt.Errorf("cannot reach %s at its new address (%w)", hub.ID, err)
		}
	}
	return nil
}

func find(ctx context.Context, arguments []string) (*Community, error) {
	if name, ok := p2p.ParseName(arguments[0]); ok && len(arguments) == 1 {
		return resolve(ctx, name)
	}
	c := &Community{Bootstrap: arguments}
	for _, address := range arguments {
		info, err := peer.AddrInfoFromString(address)
		if err != nil || len(info.Addrs) == 0 {
			return nil, cmdutil.Usagef("cannot join %.100q: give an invitation, one host name such as karasu.example.org, or full addresses that end in /p2p/<peer id>", address)
		}
		if at := slices.IndexFunc(c.Hubs, func(h Hub) bool { return h.ID == info.ID }); at >= 0 {
			c.Hubs[at].Addrs = append(c.Hubs[at].Addrs, info.Addrs...)
		} else {
			c.Hubs = append(c.Hubs, Hub{AddrInfo: *info})
		}
	}
	return c, nil
}

func resolve(ctx context.Context, name string) (*Community, error) {
	hubs, err := p2p.ResolveName(ctx, nil, name)
	if err != nil && !errors.Is(err, p2p.ErrPartial) {
		return nil, fmt.Errorf("%w; check the name, or, if a proxy hides DNS, ask the community for a hub's full address and join that", err)
	}
	c := &Community{Name: name, Bootstrap: []string{"/dnsaddr/" + name}, Partial: err}
	for _, hub := range hubs {
		c.Hubs = append(c.Hubs, Hub{AddrInfo: hub})
	}
	return c, nil
}

// closedError explains why no hub is open.
func (c *Community) closedError() error {
	var reasons []string
	for _, hub := range c.Hubs {
		if errors.Is(hub.Err, p2p.ErrRejected) {
			return fmt.Errorf("%s accepts members only, so you need an invitation: ask one of its admins to run karasu invite", c.Title())
		}
		reasons = append(reasons, hub.Err.Error())
	}
	advice := cmp.Or(p2p.ProxyAdvice(c.Hubs[0].Addrs), "check that your firewall allows these connections; a circle with a pre-shared key needs an invitation")
	return fmt.Errorf("cannot reach any hub of %s (%s); %s", c.Title(), strings.Join(reasons, "; "), advice)
}

func ask(ctx context.Context, psk pnet.PSK, hub peer.AddrInfo) (*karasuv1.CommunityOverview, error) {
	raw, err := p2p.AskOverview(ctx, psk, hub)
	if err != nil {
		return nil, err
	}
	return decodeOverview(raw)
}

// decodeOverview accepts only names that a record could carry.
func decodeOverview(raw []byte) (*karasuv1.CommunityOverview, error) {
	var m karasuv1.CommunityOverview
	err := proto.Unmarshal(raw, &m)
	if len(m.GetOrganisations()) > int(m.GetTotalOrganisations()) || len(m.GetTopics()) > int(m.GetTotalTopics()) {
		err = cmp.Or(err, errors.New("it lists more than its totals"))
	}
	for _, o := range m.GetOrganisations() {
		err = cmp.Or(err, commons.ValidateOrganisation(o.GetName()))
	}
	for _, t := range m.GetTopics() {
		_, topicErr := model.ParseTopic(t.GetName())
		err = cmp.Or(err, topicErr)
	}
	if err != nil {
		return nil, fmt.Errorf("its overview is invalid: %w", err)
	}
	return &m, nil
}
