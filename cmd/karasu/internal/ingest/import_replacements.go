package ingest

import (
	"context"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/ingest/internal/readings"
	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/wire"
)

// The daemon applies a request in one transaction of at most 2,000 runs and 2 MiB. A request is
// sent once it has reached one of its limits, so it may exceed them by one replacement.
const (
	fullRequestRows  = 1000
	fullRequestBytes = 512 << 10
)

// replace stores some rows in place of their earlier readings. Each pair is resolved completely or not at all, and
// an interrupt takes effect between two requests.
func (r *importResult) replace(a *cmdutil.App, pairs []readings.Pair) error {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewCorrectionServiceClient)
	if err != nil {
		return err
	}
	for len(pairs) > 0 {
		if err := a.Ctx.Err(); err != nil {
			return err
		}
		request := nextRequest(pairs)
		res, err := daemon.ReplaceRuns(context.WithoutCancel(a.Ctx), connect.NewRequest(request))
		if err != nil {
			return err
		}
		r.Imported += res.Msg.GetImported()
		r.Unchanged += res.Msg.GetUnchanged()
		sent := len(request.GetReplacements())
		for _, pair := range pairs[:sent] {
			for _, run := range pair.Stored {
				switch {
				case slices.Contains(res.Msg.GetKeptIds(), run.ID()):
					r.addCorrection(run, pair.Row, pairing.Logged)
				case onlyUpdatesChecksum(pair):
					r.Imported--
					r.Unchanged++
				default:
					r.addCorrection(run, pair.Row, pairing.Replaced)
				}
			}
		}
		pairs = pairs[sent:]
	}
	return nil
}

// findMovedRows returns the positions of the rows whose stored runs have been renamed or relabelled with their jobs.
func findMovedRows(a *cmdutil.App, rows []model.Run) (map[int]bool, error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewCorrectionServiceClient)
	if err != nil {
		return nil, err
	}
	isMoved := map[int]bool{}
	for first := 0; first < len(rows); first += fullRequestRows {
		request := new(karasuv1.FindMovedRowsRequest)
		for _, row := range rows[first:min(first+fullRequestRows, len(rows))] {
			request.Rows = append(request.Rows, wire.FromRun(row))
		}
		res, err := daemon.FindMovedRows(a.Ctx, connect.NewRequest(request))
		if err != nil {
			return nil, err
		}
		for _, at := range res.Msg.GetPositions() {
			isMoved[first+int(at)] = true
		}
	}
	return isMoved, nil
}

// onlyUpdatesChecksum reports whether a guessed run is stored again only because other lines of its file have changed.
func onlyUpdatesChecksum(found readings.Pair) bool {
	stored, row := found.Stored[0], found.Row
	staysGuessed := stored.Doubts.Has(model.DoubtGuessedReading) && row.Doubts.Has(model.DoubtGuessedReading)
	hasUtilisation := stored.Metrics != model.Metrics{}
	return staysGuessed && !hasUtilisation && len(found.Stored) == 1 && readings.IsSameRun(stored, row)
}

// nextRequest has one replacement for each of the first pairs.
func nextRequest(pairs []readings.Pair) *karasuv1.ReplaceRunsRequest {
	request := &karasuv1.ReplaceRunsRequest{}
	rows, size := 0, 0
	for _, found := range pairs {
		m := &karasuv1.Replacement{Runs: []*karasuv1.Run{wire.FromRun(found.Row)}}
		for _, run := range found.Stored {
			m.Ids = append(m.Ids, run.ID())
		}
		request.Replacements = append(request.Replacements, m)
		rows += len(m.Ids)
		size += proto.Size(m)
		if rows >= fullRequestRows || size >= fullRequestBytes {
			break
		}
	}
	return request
}
