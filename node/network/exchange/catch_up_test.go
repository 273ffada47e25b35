package exchange

import (
	"context"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// mute is a reconciler that never responds.
type mute struct{ Reconciler }

func (mute) Respond(ctx context.Context, _ Stream, _ Replica) (Result, error) {
	<-ctx.Done()
	return Result{}, ctx.Err()
}

func (m mute) Initiate(ctx context.Context, s Stream, r Replica) (Result, error) {
	return m.Respond(ctx, s, r)
}

func TestSilentPeerDelaysNoQuestion(t *testing.T) {
	asker := startNode(t, func(o *Options) { o.FrameTimeout = time.Hour })
	hub, silent := startNode(t, nil), startNode(t, func(o *Options) { o.Reconciler = mute{NewRanges(time.Hour)} })
	study := hub.publish(pagerank, 1)
	if asker.ex.CaughtUp() {
		t.Error("caught up before any exchange")
	}
	asker.connect(silent)
	asker.connect(hub)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for _, hubs := range [][]peer.ID{{silent.net.ID(), hub.net.ID()}, {silent.net.ID()}, nil} {
		asker.ex.CatchUp(ctx, hubs)
		if ctx.Err() != nil || !asker.holds(study) || !asker.ex.CaughtUp() {
			t.Fatalf("with hubs %v: waiting ended with %v, and the study has arrived: %t", hubs, ctx.Err(), asker.holds(study))
		}
	}
}
