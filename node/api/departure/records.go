package departure

import (
	"context"
	"fmt"
	"os"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/network/boundary"
	"github.com/karasu-project/karasu/store/commons"
)

// retract opens a departure, and returns the number of its retractions. They are stored without gossip, which
// would reach every network. After an error, the departure is open all the same.
func (s *Service) retract(ctx context.Context, networks []boundary.Network) (uint32, error) {
	s.opts.Sharing.Pause(true)
	s.open.Store(new(departure))
	published, err := s.opts.Commons.Own(func(t model.Topic) bool { return t != commons.ControlTopic() })
	if err != nil {
		return 0, err
	}
	d := &departure{networks: networks, saved: make(map[string][]byte)}
	var retractions []*commons.Record
	for _, r := range published {
		if r.By() != s.opts.Signer.Writer() {
			continue
		}
		retraction, err := s.opts.Sharing.Publisher().SignRetraction(r)
		if err != nil {
			return 0, err
		}
		retractions = append(retractions, retraction)
		d.saved[retraction.ID.String()] = r.Envelope
	}
	if err := statefile.WriteJSON(s.opts.File, d.saved); err != nil {
		return 0, err
	}
	s.open.Store(d)
	_, err = s.opts.Commons.PutAll(ctx, retractions, true)
	return uint32(len(retractions)), err
}

// reinstate replaces the retractions of an open departure by the saved records, and closes it. Only their revisions
// change, so they keep their age and their noise, and need no runs.
func (s *Service) reinstate(ctx context.Context) error {
	d, db := s.open.Load(), s.opts.Commons
	if d == nil {
		return nil
	}
	var records []*commons.Record
	for _, retraction := range db.OwnRetractions() {
		envelope := d.saved[retraction.ID.String()]
		if envelope == nil {
			continue
		}
		saved, err := commons.Open(envelope)
		if err != nil {
			return fmt.Errorf("%s is damaged (%w); delete it and restart the daemon, which then publishes from the runs", s.opts.File, err)
		}
		m := saved.Wire()
		m.Revision = db.SigningRevision(db.NextRevision(s.opts.Signer.Writer(), saved.Topic, saved.Key))
		// The dates may no longer suit the clock or the host's delegation. The publisher then makes a new record.
		if r, err := s.opts.Signer.Seal(m); err == nil && r.CheckTime(db.Now()) == nil {
			records = append(records, r)
		}
	}
	if _, err := db.PutAll(ctx, records, true); err != nil {
		return err
	}
	if err := os.RemoveAll(s.opts.File); err != nil {
		return err
	}
	s.open.Store(nil)
	s.opts.Sharing.Pause(false)
	s.opts.Exchange.Reconsider()
	return nil
}
