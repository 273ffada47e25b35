package publication

import (
	"context"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Audit lists what has left, record by record.
func (s *Service) Audit(_ context.Context, req *karasuv1.ListAuditRequest) (*karasuv1.ListAuditResponse, error) {
	entries, begins, unreadable, err := s.AuditLog.Entries(time.UnixMilli(req.GetSinceUnixMillis()))
	if err != nil {
		return nil, err
	}
	out := &karasuv1.ListAuditResponse{Total: uint32(len(entries)), Unreadable: uint32(unreadable)}
	if !begins.IsZero() {
		out.BeginsUnixMillis = begins.UnixMilli()
	}
	if limit := int(req.GetLimit()); limit > 0 && len(entries) > limit {
		entries = entries[len(entries)-limit:]
	}
	for _, e := range entries {
		out.Entries = append(out.Entries, e.Wire())
	}
	out.Organisations = s.namesOfRecipients(out.GetEntries())
	return out, nil
}

// namesOfRecipients returns the names in the recipients' own records, by peer id.
func (s *Service) namesOfRecipients(entries []*karasuv1.AuditEntry) map[string]string {
	names, authors := map[string]string{}, s.Commons.Authors()
	for _, e := range entries {
		for _, recipient := range e.GetPeers() {
			id, err := peer.Decode(recipient)
			if err != nil { // a file
				continue
			}
			if name := authors[s.Circle.OrganisationOf(id)].Organisation; name != "" {
				names[recipient] = name
			}
		}
	}
	return names
}
