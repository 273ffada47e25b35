package share

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/recordfile"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// A request carries at most this many records, and ends once it has this many bytes.
const (
	batchRecords = 1000
	batchBytes   = 2 << 20
)

type recordsImportCmd struct {
	Source string `arg:"" name:"file" help:"A file from karasu records export, or its https URL. - is standard input."`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (recordsImportCmd) Help() string {
	return `Validates the records as if a peer had sent them. Only a hub forwards them to its peers, but any
daemon passes on the retractions.
Importing a file again changes nothing, and an old file cannot undo a retraction. A circle accepts
only its members and the organisations under circle.trust in config.toml. The exit code is 1 if a
record is rejected for another reason than being superseded or expired.

Examples:

  karasu records import knowledge.karasu
  karasu records import https://example.org/knowledge.karasu`
}

// Run checks the whole file before it imports any record.
func (c recordsImportCmd) Run(a *cmdutil.App) error {
	service, err := cmdutil.Service(a, karasuv1connect.NewCommonsServiceClient)
	if err != nil {
		return err
	}
	// A private copy cannot change between the check and the import, and needs little memory.
	checked, err := os.CreateTemp("", "karasu-records-*")
	if err != nil {
		return err
	}
	defer checked.Close() //nolint:errcheck // its content is no longer needed
	if err := os.Remove(checked.Name()); err != nil {
		return err
	}
	total, err := c.copyChecked(a, checked)
	if err != nil {
		return err
	}
	results, err := importFile(a, service, checked, total)
	if err != nil {
		return err
	}
	if err := c.Show(a, results, func(w *bytes.Buffer) { printImport(w, results.GetResults()) }); err != nil {
		return err
	}
	if n := countImported(results.GetResults())[rejected]; n > 0 {
		return fmt.Errorf("%s rejected", report.Plural(n, "record was", "records were"))
	}
	return nil
}

// copyChecked copies the source to a file, rewinds that, and returns the number of records.
func (c recordsImportCmd) copyChecked(a *cmdutil.App, to *os.File) (int, error) {
	source, err := openSource(a, c.Source)
	if err != nil {
		return 0, err
	}
	defer source.Close() //nolint:errcheck // only read
	total, err := recordfile.Check(io.TeeReader(source, to))
	if err != nil {
		return 0, fmt.Errorf("nothing was imported from %s: %w", sourceName(c.Source), err)
	}
	_, err = to.Seek(0, io.SeekStart)
	return total, err
}

// importFile sends a checked file to the daemon in batches, and adds up the results.
func importFile(a *cmdutil.App, service karasuv1connect.CommonsServiceClient, file io.Reader, total int) (*karasuv1.ImportRecordsResponse, error) {
	var (
		all        karasuv1.ImportRecordsResponse
		batch      [][]byte
		size, sent int
		progress   = cmdutil.Progress(a, "importing records")
	)
	send := func() error {
		res, err := service.ImportRecords(a.Ctx, connect.NewRequest(&karasuv1.ImportRecordsRequest{Envelopes: batch}))
		if err != nil {
			return err
		}
		all.Results = mergeResults(all.Results, res.Msg.GetResults())
		sent, batch, size = sent+len(batch), nil, 0
		if progress != nil {
			progress(sent, total)
		}
		return nil
	}
	err := recordfile.Read(file, func(envelope []byte) error {
		batch, size = append(batch, envelope), size+len(envelope)
		if len(batch) == batchRecords || size >= batchBytes || sent+len(batch) == total {
			return send()
		}
		return nil
	})
	if err != nil && sent > 0 {
		err = errors.Join(err, fmt.Errorf("stopped after %d of %d records; repeat the command to import the rest", sent, total))
	}
	return &all, err
}

// mergeResults adds results to a list that is sorted by organisation and result.
func mergeResults(all, more []*karasuv1.ImportedRecords) []*karasuv1.ImportedRecords {
	for _, r := range more {
		at, found := slices.BinarySearchFunc(all, r, func(a, b *karasuv1.ImportedRecords) int {
			return cmp.Or(cmp.Compare(a.GetOrganisationId(), b.GetOrganisationId()), cmp.Compare(a.GetResult(), b.GetResult()))
		})
		if found {
			all[at].Records += r.GetRecords()
		} else {
			all = slices.Insert(all, at, r)
		}
	}
	return all
}

// importEffect groups the results of an import.
type importEffect int

const (
	rejected importEffect = iota
	accepted
	retracted
	// skipped records are valid, but add nothing.
	skipped
)

// explainResult returns the effect of a result, and its description for people.
func explainResult(r *karasuv1.ImportedRecords) (importEffect, string) {
	switch exchange.Reason(r.GetResult()) {
	case "accepted":
		return accepted, "accepted"
	case "retraction":
		return retracted, "accepted as retractions"
	case exchange.Duplicate:
		return skipped, "already stored"
	case exchange.Stale:
		return skipped, "superseded by a newer revision or a retraction"
	case exchange.Expired:
		return skipped, "expired"
	case exchange.NotMember:
		return rejected, "rejected: not a member of the circle; to accept a non-member, add its ID to circle.trust in config.toml and restart the daemon"
	case exchange.Unwanted:
		return rejected, `rejected: network.subscribe in config.toml excludes their topics, or the home keeps only the programs that it uses; keep = "all" under [network] ends the latter`
	case exchange.Ended:
		return rejected, "rejected: the organisation has revoked the host that signed them"
	case exchange.Future, exchange.FarFuture:
		return rejected, "rejected: dated in the future; check the clocks of both machines"
	case exchange.QuotaCount, exchange.QuotaBytes, exchange.QuotaTopics:
		return rejected, "rejected: the organisation has reached its quota (" + r.GetResult() + ")"
	case exchange.QuotaTotal, exchange.QuotaAuthor:
		return rejected, "rejected: this node stores no more records (" + r.GetResult() + ")"
	default:
		return rejected, "rejected: " + cmp.Or(r.GetDetail(), r.GetResult())
	}
}

func countImported(results []*karasuv1.ImportedRecords) map[importEffect]uint32 {
	counts := make(map[importEffect]uint32)
	for _, r := range results {
		effect, _ := explainResult(r)
		counts[effect] += r.GetRecords()
	}
	return counts
}

func printImport(w *bytes.Buffer, results []*karasuv1.ImportedRecords) {
	counts := countImported(results)
	taken := report.Counted(counts[accepted], "record")
	if counts[retracted] > 0 {
		taken += " and " + report.Counted(counts[retracted], "retraction")
	}
	fmt.Fprintf(w, "Accepted %s, skipped %s and rejected %s.\n", taken, report.Number(counts[skipped]), report.Number(counts[rejected]))
	t := report.NewTable("ORGANISATION", "ID", ">RECORDS", "RESULT")
	for _, r := range results {
		_, text := explainResult(r)
		t.Add(report.TableName(report.Dash(r.GetOrganisation())), report.Dash(r.GetOrganisationId()), report.Number(r.GetRecords()), report.Clean(text))
	}
	t.Print(w, "The file has no records.")
}
