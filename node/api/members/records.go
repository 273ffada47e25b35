package members

import (
	"cmp"
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/watchdog"
	"github.com/karasu-project/karasu/node/network/exchange"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Admit decides whether the node stores and forwards a valid record of another node.
func (s *Service) Admit(r *commons.Record) error {
	if s.Commons.Blocked(r) {
		return exchange.ErrBlocked
	}
	return s.Circle.Admit(r)
}

// ApplyControl makes [Service.Admit] follow the membership list that is stored now.
func (s *Service) ApplyControl(ctx context.Context) {
	if !s.Circle.Open() {
		watchdog.Complain(ctx, s.Logger, "read the membership list", s.Circle.Update(ctx))
	}
}

// DropStrangers deletes the records of organisations that a circle does not accept: those from
// before this node joined it, and those of an organisation that circle.trust no longer lists.
func (s *Service) DropStrangers(ctx context.Context) {
	strangers := make(map[peer.ID]time.Time)
	for author := range s.Commons.Authors() {
		if s.Circle.Stranger(author) {
			strangers[author] = time.Time{}
		}
	}
	if len(strangers) == 0 {
		return
	}
	n, err := s.Commons.DropSince(strangers)
	watchdog.Complain(ctx, s.Logger, "deleting records from outside the circle", err)
	if n > 0 {
		s.Logger.InfoContext(ctx, "deleted records from outside the circle; circle.trust would keep them", "records", n, "organisations", len(strangers))
	}
}

// RecallRemovals applies and republishes the removals in a superseded membership list.
func (s *Service) RecallRemovals(ctx context.Context, r *commons.Record) {
	if r.Kind == karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP {
		s.Circle.Recall(r)
		watchdog.Complain(ctx, s.Logger, "recover removals", cmp.Or(s.Circle.Update(ctx), s.Circle.Renew(ctx)))
	}
}
