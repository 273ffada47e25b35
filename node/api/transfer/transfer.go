// Package transfer exports and imports signed records, for nodes that cannot connect to each other.
// It knows nothing of files or URLs: the command line reads and writes those.
package transfer

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// maxImport bounds the envelopes of one request.
	maxImport = 1000
	// maxDetail bounds the error that is quoted of a rejected record, in bytes.
	maxDetail = 300
)

// Results of an import, beside the reasons for rejection.
const (
	resultAccepted   = "accepted"
	resultRetraction = "retraction"
)

// Service implements the export and import of CommonsService. All fields are required.
type Service struct {
	Commons  *commons.DB
	Signer   *commons.Signer
	Exchange *exchange.Exchange
	Audit    *share.AuditLog
	// Held reports that sharing is on hold after a restore.
	Held func() bool
	// NeverLeft reports that no revision of one of the node's records has reached a peer or a file.
	NeverLeft func(commons.Held) bool
	// AwaitPublication returns once the records that are due have been signed.
	AwaitPublication func(context.Context) error
}

// ExportRecords returns the organisation's published records and retractions.
func (s Service) ExportRecords(ctx context.Context, _ *connect.Request[karasuv1.ExportRecordsRequest]) (*connect.Response[karasuv1.ExportRecordsResponse], error) {
	if s.Held() {
		return nil, membership.ErrHeld
	}
	if err := s.AwaitPublication(ctx); err != nil {
		return nil, err
	}
	records, err := s.exportable()
	if err != nil {
		return nil, err
	}
	if err := s.Audit.Exporting(records); err != nil {
		return nil, err
	}
	out := &karasuv1.ExportRecordsResponse{}
	topics := make(map[string]bool)
	for _, r := range records {
		out.Envelopes = append(out.Envelopes, r.Envelope)
		if r.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
			out.Retractions++
		}
		if r.Topic != commons.ControlTopic() {
			topics[r.Topic.String()] = true
		}
	}
	out.Topics = slices.Sorted(maps.Keys(topics))
	return connect.NewResponse(out), nil
}

// exportable reads the records to export. Those about keys come first, because a revocation
// decides whether a host's records are accepted.
func (s Service) exportable() ([]*commons.Record, error) {
	// A record that is replaced between listing and reading must not be missing from the export,
	// since its successor may be a retraction.
	const attempts = 5
	for range attempts {
		records, err := s.readExportable()
		if !errors.Is(err, commons.ErrNotFound) {
			return records, err
		}
	}
	return nil, connect.NewError(connect.CodeFailedPrecondition, errors.New("records are being published right now; try again"))
}

func (s Service) readExportable() ([]*commons.Record, error) {
	var keys, knowledge []*commons.Record
	organisation := s.Signer.Writer().Organisation
	// A host may still have records that it signed with its own key, before it was delegated to.
	fromBefore := slices.DeleteFunc(s.Commons.HeldOwn(nil), func(h commons.Held) bool { return h.Author == organisation })
	for _, h := range slices.Concat(s.Commons.HeldBy(organisation, nil), fromBefore) {
		control := h.Topic == commons.ControlTopic()
		// Membership lists name a circle's members, and announcements count their records.
		aboutOthers := control && h.Kind != karasuv1.RecordKind_RECORD_KIND_DELEGATION
		onlyRevealsTopic := !control && h.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION && s.NeverLeft(h)
		if aboutOthers || onlyRevealsTopic || h.State == commons.Lapsed {
			continue
		}
		r, err := s.Commons.Get(h.ID)
		if err != nil {
			return nil, err
		}
		if control {
			keys = append(keys, r)
		} else {
			knowledge = append(knowledge, r)
		}
	}
	return append(keys, knowledge...), nil
}

// ImportRecords validates and stores envelopes, and counts the results by organisation.
func (s Service) ImportRecords(ctx context.Context, req *connect.Request[karasuv1.ImportRecordsRequest]) (*connect.Response[karasuv1.ImportRecordsResponse], error) {
	envelopes := req.Msg.GetEnvelopes()
	if len(envelopes) > maxImport {
		return nil, api.Invalid("envelopes exceed the limit of %d per request: %d", maxImport, len(envelopes))
	}
	results, err := s.Exchange.Import(ctx, envelopes)
	if err != nil {
		return nil, err
	}
	type group struct{ author, result string }
	counted := make(map[group]*karasuv1.ImportedRecords)
	out := &karasuv1.ImportRecordsResponse{}
	for _, r := range results {
		g := group{result: resultOf(r)}
		if r.Record != nil {
			g.author = string(r.Record.Author)
		}
		if counted[g] == nil {
			counted[g] = describe(r)
			out.Results = append(out.Results, counted[g])
		}
		counted[g].Records++
	}
	return connect.NewResponse(out), nil
}

func resultOf(r exchange.Imported) string {
	switch {
	case r.Refusal != nil:
		return string(r.Refusal.Reason)
	case r.Record.Kind == karasuv1.RecordKind_RECORD_KIND_RETRACTION:
		return resultRetraction
	}
	return resultAccepted
}

func describe(r exchange.Imported) *karasuv1.ImportedRecords {
	out := &karasuv1.ImportedRecords{Result: resultOf(r)}
	if r.Record != nil {
		out.OrganisationId, out.Organisation = r.Record.Author.String(), r.Record.Organisation
	}
	if r.Refusal != nil && r.Refusal.Err != nil {
		detail := r.Refusal.Err.Error()
		out.Detail = strings.ToValidUTF8(detail[:min(len(detail), maxDetail)], "")
	}
	return out
}
