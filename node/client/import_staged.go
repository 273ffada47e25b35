package client

import (
	"context"
	"maps"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest"
)

// StagedImport is a table that has been read.
type StagedImport struct {
	Rows *ingest.Staged
	// Interrupted, Replace and Table are as in [karasuv1.ImportRunsRequest].
	Interrupted []*karasuv1.InterruptedAttempt
	Replace     bool
	Table       *karasuv1.ImportedTable
	// HadJob reports whether a job had runs before this import. It is needed with a Table.
	HadJob func(job string) bool
	// OnUncompared, unless nil, gets the number of a batch's new rows if it was too long to look for the runs that they correct.
	OnUncompared func(rows int)
}

// Send stores the table by job in batches, each atomically, up to one that is refused. It returns the sum of the answers. If ctx ends, the batch in
// flight is completed, so the sum is valid with an error too. progress may be nil.
func (in StagedImport) Send(ctx context.Context, c karasuv1connect.KarasuServiceClient, progress func(done, total int)) (*karasuv1.ImportRunsResponse, error) {
	sum, sent := &karasuv1.ImportRunsResponse{JoinedNames: map[string]string{}}, 0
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
		sum.Corrections, sum.Refused = append(sum.Corrections, res.Msg.GetCorrections()...), res.Msg.GetRefused()
		maps.Copy(sum.GetJoinedNames(), res.Msg.GetJoinedNames())
		if in.OnUncompared != nil && in.isUncompared(req) {
			in.OnUncompared(int(res.Msg.GetImported()))
		}
		return nil
	}
	sendAttempts := func(areLast bool) error {
		some := slices.DeleteFunc(slices.Clone(in.Interrupted), func(a *karasuv1.InterruptedAttempt) bool { return a.GetIsLast() != areLast })
		for batch := range slices.Chunk(some, ImportBatch) {
			if err := send(&karasuv1.ImportRunsRequest{Interrupted: batch}); err != nil {
				return err
			}
		}
		return nil
	}
	// These come first, so that no later attempt counts as a measurement meanwhile. The others need their job's runs.
	if err := sendAttempts(false); err != nil {
		return sum, err
	}
	places := in.Rows.ByJob()
	for first := 0; first < len(places) && !sum.GetRefused(); {
		end := in.endOfBatch(places, first)
		req, err := in.request(places, first, end)
		if err == nil && len(req.GetRuns()) > 0 {
			err = send(req)
		}
		if err != nil {
			return sum, err
		}
		if first, sent = end, sent+len(req.GetRuns()); progress != nil {
			progress(sent, in.Rows.Runs)
		}
	}
	if sum.GetRefused() {
		return sum, nil
	}
	return sum, sendAttempts(true)
}

// endOfBatch keeps together the rows of a job if it can, or else those of a start or of a runtime. The daemon then reads
// each job once, and takes no row for the correction of another. The rest of a divided job is a batch of its own.
func (in StagedImport) endOfBatch(places []ingest.Place, first int) int {
	rows, bytes := ImportBatch, importBytes
	if in.Table != nil { // the transaction may also delete a run for each row
		rows, bytes = rows/2, bytes/2
	}
	end, size := first+1, places[first].Bytes
	for ; end < len(places) && end-first < rows && size+places[end].Bytes <= bytes; end++ {
		if gapAt(places, first) > betweenJobs && gapAt(places, end) == betweenJobs {
			break
		}
		size += places[end].Bytes
	}
	best := end
	for at := end; at > first; at-- {
		if gapAt(places, at) < gapAt(places, best) {
			best = at
		}
	}
	return best
}

// gap is what two successive rows have in common.
type gap int

const (
	betweenJobs gap = iota
	betweenStarts
	betweenRuntimes
	withinRuntime
)

// gapAt returns the gap before a row.
func gapAt(places []ingest.Place, at int) gap {
	switch {
	case at == 0 || at == len(places) || places[at-1].Job != places[at].Job:
		return betweenJobs
	case places[at-1].Start != places[at].Start:
		return betweenStarts
	case places[at-1].Seconds != places[at].Seconds:
		return betweenRuntimes
	}
	return withinRuntime
}

func (in StagedImport) request(places []ingest.Place, first, end int) (*karasuv1.ImportRunsRequest, error) {
	req := &karasuv1.ImportRunsRequest{Replace: in.Replace}
	for run, err := range in.Rows.At(places[first:end]) {
		if err != nil {
			return nil, err
		}
		req.Runs = append(req.Runs, run)
	}
	if in.Table == nil || len(req.GetRuns()) == 0 {
		return req, nil
	}
	req.Table = proto.CloneOf(in.Table)
	widest := max(gapAt(places, first), gapAt(places, end))
	req.Table.Partial = in.Table.GetPartial() || widest > betweenStarts
	// All that such a batch could correct are rows of the table itself.
	req.Table.ContinuesNewJob = gapAt(places, first) > betweenJobs && !in.HadJob(req.GetRuns()[0].GetWorkload().GetJob())
	req.Table.KeepBoth = in.Table.GetKeepBoth() || req.GetTable().GetContinuesNewJob() || widest == withinRuntime
	return req, nil
}

// isUncompared reports whether a batch may correct stored runs that only its whole table could identify.
func (in StagedImport) isUncompared(req *karasuv1.ImportRunsRequest) bool {
	// A table is partial from the start if its command has already compared it with the stored runs.
	if !req.GetTable().GetPartial() || in.Table.GetPartial() || in.Table.GetKeepBoth() {
		return false
	}
	return slices.ContainsFunc(req.GetRuns(), func(row *karasuv1.Run) bool {
		lacksTimeOfDay := row.GetStartUnixMillis() == 0 || in.Table.GetDateZone() != ""
		return lacksTimeOfDay && in.HadJob(row.GetWorkload().GetJob())
	})
}
