package invite

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
)

// checkListen fails if a hub could not start on some multiaddrs, because one's port is taken or its host is another.
func checkListen(addresses []string) error {
	for _, text := range addresses {
		a, err := ma.NewMultiaddr(text)
		if err != nil || len(a) < 2 {
			return fmt.Errorf("%.200q is no multiaddr with a port", text)
		}
		var socket io.Closer
		if hostAndPort := a[:2]; a[1].Code() == ma.P_UDP {
			socket, err = manet.ListenPacket(hostAndPort)
		} else {
			socket, err = manet.Listen(hostAndPort)
		}
		if err != nil {
			return err
		}
		if err := socket.Close(); err != nil {
			return err
		}
	}
	return nil
}

// FoundingOptions describe a new circle.
type FoundingOptions struct {
	Name string
	// Listen has the multiaddrs for a personal home that has none. Empty is the default port.
	Listen []string
	// HasPort reports that the daemon listens already.
	HasPort bool
}

// Founding is a checked plan for a new circle, with the home's organisation as its admin and its daemon as the hub.
// Nothing has changed yet.
type Founding struct {
	// Removed are the bootstrap peers that founding removes; see [Plan.Removed].
	Removed []string
	// Opens are the multiaddrs on which a personal home begins to listen.
	Opens []string
	// Lasting reports that founding turns on share.lasting.
	Lasting bool

	home     config.Home
	unnamed  bool
	settings []config.Setting
}

// PrepareFounding checks that a home with a configuration can found a circle. If the configuration has that circle
// already, the plan changes nothing.
func PrepareFounding(home config.Home, c config.Config, o FoundingOptions) (*Founding, error) {
	signer, err := home.Signer()
	opensPort := c.Daemon.OnDemand && len(c.Network.Listen) == 0
	switch {
	case err != nil:
		return nil, err
	case c.Circle.Name == o.Name:
		return &Founding{home: home}, nil
	case c.Circle.Name != "":
		return nil, otherCircle(c)
	case !signer.Admin():
		return nil, errors.New("this host cannot sign membership lists; delegate to it with: karasu org delegate --admin")
	case len(o.Listen) > 0 && !opensPort:
		return nil, errors.New("--listen is for a personal home without a port; set network.listen in config.toml instead, and restart the daemon")
	case len(c.Network.Listen) == 0 && !opensPort, len(c.Network.Relays) > 0:
		return nil, errNotReachable
	}
	f := &Founding{Removed: c.Network.Bootstrap, Lasting: c.JoiningMakesLasting(), home: home, unnamed: c.Unnamed()}
	f.settings = append(circleSettings(o.Name, []string{signer.Writer().Organisation.String()}, []string{}),
		config.Setting{Table: "network", Key: "role", Value: p2p.Hub})
	if f.Lasting {
		f.settings = append(f.settings, config.LastingSetting(true))
	}
	switch {
	case opensPort:
		if f.Opens = o.Listen; len(f.Opens) == 0 {
			f.Opens = config.DefaultListen()
		}
		if err := checkListen(f.Opens); err != nil {
			return nil, fmt.Errorf("the port for members cannot be opened (%w); choose another, as in --listen /ip4/0.0.0.0/tcp/4748", err)
		}
		f.settings = append(f.settings, config.Setting{Table: "network", Key: "listen", Value: f.Opens})
	case !o.HasPort:
		if err := checkListen(config.DefaultListen()); err != nil {
			return nil, errNoPort(err)
		}
	}
	// The user is asked for the name only if all else works.
	_, err = f.edit("any name")
	return f, cmp.Or(err, checkAllowlist(c))
}

func (f *Founding) edit(organisation string) (*config.Edit, error) {
	settings := slices.Clone(f.settings)
	if f.unnamed {
		settings = append(settings, config.OrganisationSetting(organisation))
	}
	return f.home.PrepareEdit(settings...)
}

// Write saves the circle in config.toml. organisation names a home that is [config.Config.Unnamed], and no other.
func (f *Founding) Write(organisation string) error {
	edit, err := f.edit(organisation)
	if err != nil {
		return err
	}
	return edit.Write()
}
