// Package p2ptest lets a plain libp2p host pose as a peer in tests.
package p2ptest

import (
	"io"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// AnswerGreetings makes a host greet like a node that has chosen its peer. A node refuses a host that does not greet.
func AnswerGreetings(h host.Host) {
	h.SetStreamHandler("/karasu/hello/1", func(s network.Stream) {
		// After any failure, the node refuses the host, which its test then notices.
		hello, _ := proto.Marshal(&karasuv1.Hello{Chosen: true})
		_, _ = io.Copy(io.Discard, s)
		_, _ = s.Write(hello)
		_ = s.Close()
	})
}
