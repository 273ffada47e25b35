package p2p

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"
)

// listen opens one address. The swarm's own Listen hides the cause of a failure, and reports none as long as
// one of several addresses works.
func (n *Network) listen(addr ma.Multiaddr) error {
	listener, isSwarm := n.host.Network().(*swarm.Swarm)
	if !isSwarm {
		return fmt.Errorf("unexpected network %T", n.host.Network())
	}
	err := listener.AddListenAddr(addr)
	if !n.settings.AnyPortIfTaken || !errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	n.logger.Warn("the default port is taken, so a free one is used; set network.listen for a fixed address", "address", addr)
	n.portTaken.Store(true)
	free, err := withAnyPort(addr)
	if err != nil {
		return err
	}
	return listener.AddListenAddr(free)
}

// PortTaken reports whether the node listens on a free port because of [Config.AnyPortIfTaken].
func (n *Network) PortTaken() bool { return n.portTaken.Load() }

func withAnyPort(addr ma.Multiaddr) (ma.Multiaddr, error) {
	free := slices.Clone(addr)
	for i, part := range addr {
		if part.Code() != ma.P_TCP && part.Code() != ma.P_UDP {
			continue
		}
		port, err := ma.NewComponent(part.Protocol().Name, "0")
		if err != nil {
			return nil, err
		}
		free[i] = *port
	}
	return free, nil
}
