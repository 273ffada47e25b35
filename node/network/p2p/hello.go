package p2p

import (
	"context"
	"errors"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/network/boundary"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	// helloProtocol carries one Hello each way. Each side closes its end of the stream after its message.
	helloProtocol protocol.ID = "/karasu/hello/1"
	// maxHello limits a Hello, in bytes.
	maxHello = 64 << 10
)

// hello describes this node to a peer.
func (n *Network) hello(to peer.ID) *karasuv1.Hello {
	m := n.position().Hello()
	m.Chosen = m.GetChosen() || n.isChosen(to)
	m.HubAddresses = n.connectedHubAddresses()
	return m
}

// askHello greets the peer of a connection. It returns nil if the peer does not know the protocol.
func (n *Network) askHello(c network.Conn) (*karasuv1.Hello, error) {
	return n.greet(c, n.hello(c.RemotePeer()))
}

func (n *Network) greet(c network.Conn, request *karasuv1.Hello) (*karasuv1.Hello, error) {
	ctx, cancel := context.WithTimeout(n.ctx, guestTimeout)
	defer cancel()
	s, err := c.NewStream(ctx)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = s.Reset() }) // it also frees the stream after the response
	if err := s.SetProtocol(helloProtocol); err != nil {
		return nil, err
	}
	err = multistream.SelectProtoOrFail(helloProtocol, s)
	if errors.Is(err, multistream.ErrNotSupported[protocol.ID]{}) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := writeHello(s, request); err != nil {
		return nil, err
	}
	return readHello(s)
}

// serveHello answers a peer's greeting.
func (n *Network) serveHello(s network.Stream) {
	request, err := readHello(s)
	if err == nil {
		response := n.hello(s.Conn().RemotePeer())
		response.Refused = n.visitor.Load() || !n.position().Accepts(n.describe(s.Conn(), request))
		if !response.GetRefused() && n.exclusions.announced != nil {
			response.Exclusions, response.SignsExclusions = n.exclusions.announced(), response.GetHub()
		}
		if request.GetExclusionsChanged() { // before the response, so that the limit on streams bounds these calls
			n.refreshExclusions(s.Conn())
		}
		n.learnHubs(request)
		err = writeHello(s, response)
	}
	if err != nil || s.Close() != nil {
		n.logger.Debug("greeting failed", "error", errors.Join(err, s.Reset()))
	}
}

func writeHello(s network.Stream, m *karasuv1.Hello) error {
	raw, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	if _, err := s.Write(raw); err != nil {
		return err
	}
	return s.CloseWrite()
}

func readHello(s network.Stream) (*karasuv1.Hello, error) {
	raw, err := readMessage(s, maxHello)
	if err != nil {
		return nil, err
	}
	return decodeHello(raw)
}

func decodeHello(raw []byte) (*karasuv1.Hello, error) {
	var m karasuv1.Hello
	if err := proto.Unmarshal(raw, &m); err != nil {
		return nil, err
	}
	tooLong := func(identifier string) bool { return len(identifier) > maxHostName }
	for _, list := range [][]string{m.GetJoined(), m.GetInherited()} {
		if len(list) > boundary.MaxIdentifiers || slices.ContainsFunc(list, tooLong) {
			return nil, errors.New("the greeting has too many or too long identifiers")
		}
	}
	if len(m.GetHubAddresses()) > maxHubs*maxHubAddresses {
		return nil, errors.New("the greeting has too many addresses")
	}
	if len(m.GetExclusions()) > MaxExclusions {
		return nil, errors.New("the greeting has too many exclusions")
	}
	return &m, nil
}

// lacksGreeting reports whether a connected peer has said that it does not know the protocol.
func (n *Network) lacksGreeting(id peer.ID) bool {
	return slices.ContainsFunc(n.host.Network().ConnsToPeer(id), func(c network.Conn) bool {
		hello, err := n.askHello(c)
		return hello == nil && err == nil
	})
}
