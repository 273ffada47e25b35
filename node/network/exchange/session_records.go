package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// fetchList holds the ids of the records that this node requests from the peer, and the topic of each
// record.
type fetchList struct {
	ids   []commons.ID
	topic map[commons.ID]model.Topic
}

// claim chooses up to maxSessionWants of the peer's records to request. It reserves their ids so that no
// other session fetches them.
func claim(r Replica, offered map[model.Topic][]commons.ID, res *Result) fetchList {
	fetch := fetchList{topic: make(map[commons.ID]model.Topic)}
	for topic, ids := range offered {
		for part := range slices.Chunk(ids, idsPerFrame) {
			capacity := maxSessionWants - len(fetch.ids)
			if capacity == 0 {
				res.More = true
				return fetch
			}
			if len(part) > capacity {
				part, res.More = part[:capacity], true
			}
			got, busy := r.Claim(part)
			res.Busy += busy
			for _, id := range got {
				fetch.topic[id] = topic
			}
			fetch.ids = append(fetch.ids, got...)
		}
	}
	return fetch
}

func sendWants(f *framer, ids []commons.ID) error {
	for part := range slices.Chunk(ids, idsPerFrame) {
		if err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Want{Want: &karasuv1.SyncWant{Ids: packIDs(part)}}}); err != nil {
			return err
		}
	}
	return nil
}

func appendWants(wanted *[]commons.ID, m *karasuv1.SyncWant) error {
	ids, err := unpackIDs(m.GetIds())
	if err != nil {
		return err
	}
	if len(ids) == 0 || len(*wanted)+len(ids) > maxSessionWants {
		return fmt.Errorf("%w: record request is empty or too large", ErrProtocol)
	}
	*wanted = append(*wanted, ids...)
	return nil
}

// sendRecords sends the requested records in the order of the request, up to
// the session's limit. It skips records that are no longer stored.
func sendRecords(f *framer, r Replica, wanted []commons.ID, res *Result) error {
	var batch [][]byte
	size, total := 0, 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		err := f.write(&karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_Records{Records: &karasuv1.SyncRecords{Envelopes: batch}}})
		if err == nil {
			res.Sent += len(batch)
			r.Sent(len(batch))
		}
		batch, size = nil, 0
		return err
	}
	sent := make(map[commons.ID]struct{}, len(wanted))
	for _, id := range wanted {
		if _, twice := sent[id]; twice {
			return fmt.Errorf("%w: record %s is requested twice", ErrProtocol, id)
		}
		sent[id] = struct{}{}
		env, err := r.Envelope(id)
		if errors.Is(err, commons.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if total += len(env); total > maxSessionBytes {
			res.More = true
			break
		}
		// Protobuf adds at most 5 bytes to each envelope, for the field tag and the length. Another 16
		// bytes are reserved for the enclosing frame message.
		if size+len(env)+5 > maxControlFrame-16 {
			if err := flush(); err != nil {
				return err
			}
		}
		batch = append(batch, env)
		size += len(env) + 5
	}
	return flush()
}

// readRecords receives the records that this node requested and stores them in batches, with one fsync per
// batch. If peerRequests is not nil, the peer may also request records in this turn; their ids are
// appended to *peerRequests.
func readRecords(ctx context.Context, f *framer, r Replica, fetch fetchList, peerRequests *[]commons.ID, res *Result) error {
	var batch [][]byte
	left, total, size := len(fetch.ids), 0, 0
	admit := func() error {
		if len(batch) == 0 {
			return nil
		}
		stored, refused, err := r.Admit(ctx, fetch.topic, batch)
		res.Stored, res.Refused = res.Stored+stored, res.Refused+refused
		batch, size = nil, 0
		return err
	}
	more, err := f.readTurn(func(frame *karasuv1.SyncFrame) error {
		switch m := frame.GetFrame().(type) {
		case *karasuv1.SyncFrame_Want:
			if peerRequests != nil {
				return appendWants(peerRequests, m.Want)
			}
		case *karasuv1.SyncFrame_Records:
			envelopes := m.Records.GetEnvelopes()
			for _, e := range envelopes {
				size, total = size+len(e), total+len(e)
			}
			if left -= len(envelopes); left < 0 || len(envelopes) == 0 || total > maxSessionBytes {
				return fmt.Errorf("%w: records that were not asked for", ErrProtocol)
			}
			if batch = append(batch, envelopes...); size < admitBytes {
				return nil
			}
			return admit()
		}
		return unexpected(frame)
	})
	// Store the records that have arrived, even if the stream failed afterwards.
	if aerr := admit(); aerr != nil {
		return errors.Join(err, aerr)
	}
	res.More = res.More || more
	return err
}

// readList decodes the topic and the record ids of an offer, which must not be empty.
func readList(name string, packed []byte) (model.Topic, []commons.ID, error) {
	topic, err := model.ParseTopic(name)
	if err != nil {
		return topic, nil, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	ids, err := unpackIDs(packed)
	if err == nil && len(ids) == 0 {
		err = fmt.Errorf("%w: empty list", ErrProtocol)
	}
	return topic, ids, err
}
