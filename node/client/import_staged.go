package client

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest"
)

// StagedImport is a table that has been read.
type StagedImport struct {
	Rows *ingest.Staged
	// Interrupted and Replace are as in [karasuv1.ImportRunsRequest].
	Interrupted []*karasuv1.InterruptedAttempt
	Replace     bool
}

// Send stores the table in batches, each atomically, and returns the sum of the answers. If ctx ends, the batch in
// flight is completed, so the sum is valid with an error too. progress may be nil.
func (in StagedImport) Send(ctx context.Context, c karasuv1connect.KarasuServiceClient, progress func(done, total int)) (*karasuv1.ImportRunsResponse, error) {
	sum, sent := new(karasuv1.ImportRunsResponse), 0
	send := func(req *karasuv1.ImportRunsRequest) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		res, err := c.ImportRuns(context.WithoutCancel(ctx), connect.NewRequest(req))
		if err != nil {
			return err
		}
		sum.Imported, sum.Unchanged = sum.GetImported()+res.Msg.GetImported(), sum.GetUnchanged()+res.Msg.GetUnchanged()
		sum.Restarted, sum.Demoted = sum.GetRestarted()+res.Msg.GetRestarted(), sum.GetDemoted()+res.Msg.GetDemoted()
		sum.Corrections = append(sum.Corrections, res.Msg.GetCorrections()...)
		return nil
	}
	// These come first, so that no later attempt counts as a measurement meanwhile.
	for batch := range slices.Chunk(in.Interrupted, ImportBatch) {
		if err := send(&karasuv1.ImportRunsRequest{Interrupted: batch}); err != nil {
			return sum, err
		}
	}
	var readErr error
	runs := func(yield func(*karasuv1.Run) bool) {
		for run, err := range in.Rows.All() {
			if readErr = err; err != nil || !yield(run) {
				return
			}
		}
	}
	for req := range batchRuns(runs) {
		req.Replace = in.Replace
		if err := send(req); err != nil {
			return sum, err
		}
		if sent += len(req.GetRuns()); progress != nil {
			progress(sent, in.Rows.Runs)
		}
	}
	return sum, readErr
}
