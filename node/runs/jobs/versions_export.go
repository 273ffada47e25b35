package jobs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// LaterVersions returns a function that gives the [karasuv1.Run.LaterVersions] of one of the job's runs, or "".
// An import joins the versions of all rows, so a row leaves out those that another row states as its next one. It always has the
// newest, which decides what counts, so that an export from which rows were removed revives no earlier version.
func (j Job) LaterVersions() func(*model.Run) (string, error) {
	timelineOf := j.timelines()
	after := func(r *model.Run) timeline {
		own := timelineOf(r)
		return own[len(own.before(r)):]
	}
	isNextOfSomeRun := map[*karasuv1.StoredVersion]bool{}
	for i := range j.Runs {
		if starts := after(&j.Runs[i]); len(starts) > 0 {
			isNextOfSomeRun[starts[0]] = true
		}
	}
	return func(r *model.Run) (string, error) {
		starts, later := after(r), new(karasuv1.ExportedJob)
		for i, start := range starts {
			if isBetween := i > 0 && i < len(starts)-1; isBetween && isNextOfSomeRun[start] && !private.IsShared(r, start) {
				continue
			}
			version := &karasuv1.ExportedVersion{StartUnixMillis: start.GetStartUnixMillis(), Reason: start.GetReason(), ResumesUnixMillis: start.ResumesUnixMillis}
			// An import takes the labels from the row, unless the version also covers other datasets.
			if dataset := start.GetWorkload().GetDataset(); dataset != r.Workload.WholeRun().Dataset {
				version.Workload = &karasuv1.JobLabels{Dataset: dataset}
			}
			if private.IsShared(r, start) {
				version.SharedRuns = []uint64{private.RunMark(r)}
			}
			later.Versions = append(later.Versions, version)
		}
		if len(later.GetVersions()) == 0 {
			return "", nil
		}
		encoded, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(later)
		var compact bytes.Buffer // protojson varies its spaces
		err = errors.Join(err, json.Compact(&compact, encoded))
		return compact.String(), err
	}
}

// ImportVersions adds those of an export to a job, which need not have runs yet. Adding them again changes nothing.
func (l *Loader) ImportVersions(ctx context.Context, name string, exported []*karasuv1.ExportedVersion) error {
	return l.edit(ctx, name, func(record *karasuv1.StoredJob) {
		for _, m := range exported {
			start := &karasuv1.StoredVersion{
				Workload: wire.FromLabels(wire.ToLabels(name, m.GetWorkload()).Normalize().WholeRun(), ""), StartUnixMillis: m.GetStartUnixMillis(),
				Reason: m.GetReason(), ResumesUnixMillis: m.ResumesUnixMillis, EarlierRuns: m.GetEarlierRuns(), SharedRuns: m.GetSharedRuns(),
			}
			mayBeIt := func(known *karasuv1.StoredVersion) bool {
				return proto.Equal(known.GetWorkload(), start.GetWorkload()) && known.GetStartUnixMillis() >= start.GetStartUnixMillis()
			}
			if at := slices.IndexFunc(record.GetVersions(), mayBeIt); m.GetEstimated() && at >= 0 {
				start.StartUnixMillis = record.GetVersions()[at].GetStartUnixMillis()
			}
			putStart(record, start)
		}
	})
}
