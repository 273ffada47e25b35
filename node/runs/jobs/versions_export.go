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
// An import joins the versions of all rows, so a row leaves out those that another row states as its next one. Removing
// rows from an export must make no other version's runs count, so a row keeps those that begin or end the current
// version, and adds the start of its own. That comes last, because an import takes the first for the next.
func (j Job) LaterVersions() func(*model.Run) (string, error) {
	timelineOf := j.timelines()
	isNextOfSomeRun := map[*karasuv1.StoredVersion]bool{}
	for i := range j.Runs {
		own := timelineOf(&j.Runs[i])
		if next := len(own.before(&j.Runs[i])); next < len(own) {
			isNextOfSomeRun[own[next]] = true
		}
	}
	return func(r *model.Run) (string, error) {
		own, later := timelineOf(r), new(karasuv1.ExportedJob)
		next := len(own.before(r))
		for i := next; i < len(own); i++ {
			start := own[i]
			boundsCurrent := own[:i].current() == own.current() || own[:i+1].current() == own.current()
			if i > next && isNextOfSomeRun[start] && !boundsCurrent && !private.IsShared(r, start) {
				continue
			}
			version := exportedFor(r, start)
			if private.IsShared(r, start) {
				version.SharedRuns = []uint64{private.RunMark(r)}
			}
			later.Versions = append(later.Versions, version)
		}
		if len(later.GetVersions()) == 0 {
			return "", nil
		}
		if next > 0 {
			later.Versions = append(later.Versions, exportedFor(r, own[next-1]))
		}
		encoded, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(later)
		var compact bytes.Buffer // protojson varies its spaces
		err = errors.Join(err, json.Compact(&compact, encoded))
		return compact.String(), err
	}
}

func exportedFor(r *model.Run, start *karasuv1.StoredVersion) *karasuv1.ExportedVersion {
	version := &karasuv1.ExportedVersion{StartUnixMillis: start.GetStartUnixMillis(), Reason: start.GetReason(), ResumesUnixMillis: start.ResumesUnixMillis}
	// An import takes the labels from the row, unless the version also covers other datasets.
	if dataset := start.GetWorkload().GetDataset(); dataset != r.Workload.WholeRun().Dataset {
		version.Workload = &karasuv1.JobLabels{Dataset: dataset}
	}
	return version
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
