package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// SendRetractions offers some retractions to a peer that is in none of this node's networks, and takes nothing from it.
// The peer gets only those of the topics that it has records of. envelope is like [Replica.Envelope]. The result has
// the retractions that were sent, and that a further session has found at the peer.
func SendRetractions(ctx context.Context, h host.Host, to peer.ID, retractions []commons.Entry, envelope func(commons.ID) ([]byte, error)) (stored []commons.Entry, _ error) {
	r := &retractionsOnly{peer: to, index: commons.NewIndex(time.Now), envelope: envelope, sent: map[commons.ID]bool{}}
	for _, entry := range retractions {
		r.index.Insert(entry)
	}
	for range maxDeliveryRounds {
		s, err := h.NewStream(ctx, to, RangeProtocol)
		if err != nil {
			return nil, fmt.Errorf("sync with %s: %w", to, err)
		}
		res, err := NewRanges(DefaultFrameTimeout).Initiate(ctx, s, r)
		_ = s.Close() // the session is over either way
		switch {
		case err == nil && res.Sent == 0:
			isUnconfirmed := func(entry commons.Entry) bool { return !r.sent[entry.ID] || !res.storedByPeer(entry) }
			return slices.DeleteFunc(slices.Clone(retractions), isUnconfirmed), nil
		case err != nil && !errors.Is(err, ErrRefused): // a peer refuses a session while it finishes the previous one
			return nil, fmt.Errorf("sync with %s: %w", to, err)
		case !sleep(ctx, retryWait):
			return nil, ctx.Err()
		}
	}
	return nil, nil
}

// retractionsOnly is a [Replica] that wants no topic, and is never the first to name one.
type retractionsOnly struct {
	peer     peer.ID
	index    *commons.Index
	envelope func(commons.ID) ([]byte, error)
	sent     map[commons.ID]bool
}

func (r *retractionsOnly) Envelope(id commons.ID) ([]byte, error) {
	r.sent[id] = true
	return r.envelope(id)
}

func (r *retractionsOnly) Peer() peer.ID                        { return r.peer }
func (r *retractionsOnly) Index() *commons.Index                { return r.index }
func (*retractionsOnly) Since() commons.Day                     { return 0 }
func (*retractionsOnly) Patterns() []Pattern                    { return nil }
func (*retractionsOnly) Claim([]commons.ID) ([]commons.ID, int) { return nil, 0 }
func (*retractionsOnly) Sent(int)                               {}
func (*retractionsOnly) NamesTopic(model.Topic) bool            { return false }
func (*retractionsOnly) offers(model.Topic, commons.ID) bool    { return true }
func (*retractionsOnly) isPartial() bool                        { return false }
func (*retractionsOnly) statedRecords() map[model.Topic]int     { return nil }

func (*retractionsOnly) Admit(context.Context, map[commons.ID]model.Topic, [][]byte) (stored, refused int, err error) {
	return 0, 0, ErrProtocol
}
