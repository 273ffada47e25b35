package p2p

import (
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"
)

// startListening opens the addresses with which the node starts.
func (n *Network) startListening() error {
	for _, a := range n.settings.listen {
		if err := n.listen(a); err != nil {
			return err
		}
	}
	n.listenIfAvailable(n.settings.listenIfAvailable)
	hasMembers := len(n.memory.Members()) > 0 && !n.isClosed() // a circle shuts out the earlier ones
	if n.settings.Awaited || hasMembers {
		if err := n.OpenPort(); err != nil { // the daemon also serves its owner's own work, so it must start without the port
			n.logger.Warn("peers cannot reach this home until its port is free; or change network.listen in config.toml", "error", err)
			n.loops.Go(n.awaitPort)
		}
	}
	return nil
}

// awaitPort opens the port once it is free.
func (n *Network) awaitPort() {
	for n.sleep(n.settings.RedialInterval) {
		if n.OpenPort() == nil {
			return
		}
	}
}

// OpenPort listens on [Config.Standby], unless the node listens already.
func (n *Network) OpenPort() error {
	n.opening.Lock()
	defer n.opening.Unlock()
	standby := n.settings.standby
	if len(standby) == 0 || n.listens() {
		return nil
	}
	err := n.listen(standby[0])
	n.portTaken.Store(err != nil)
	if err == nil {
		n.listenIfAvailable(standby[1:])
	}
	return err
}

// PortTaken reports whether the latest [Network.OpenPort] has failed.
func (n *Network) PortTaken() bool { return n.portTaken.Load() }

// listens reports whether the node has a port of its own.
func (n *Network) listens() bool {
	return slices.ContainsFunc(n.host.Network().ListenAddresses(), func(a ma.Multiaddr) bool { return !isCircuit(a) })
}

func (n *Network) listenIfAvailable(addrs []ma.Multiaddr) {
	for _, a := range addrs {
		if err := n.listen(a); err != nil {
			n.logger.Info("not listening on an optional address", "reason", err)
		}
	}
}

// listen opens one address. The swarm's own Listen hides the cause of a failure, and reports none as long as
// one of several addresses works.
func (n *Network) listen(addr ma.Multiaddr) error {
	listener, isSwarm := n.host.Network().(*swarm.Swarm)
	if !isSwarm {
		return fmt.Errorf("unexpected network %T", n.host.Network())
	}
	if err := listener.AddListenAddr(addr); err != nil {
		return fmt.Errorf("listen on %s: %w", addr, err)
	}
	return nil
}
