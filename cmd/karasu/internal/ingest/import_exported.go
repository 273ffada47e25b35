package ingest

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

var errBadVersions = errors.New("is not a list of versions as karasu export writes it; export the table again, or clear the cell")

// exportedJobs collects what the rows of an export state of their jobs, by name.
type exportedJobs map[string]*exportedJob

type exportedJob struct {
	isRetracted bool
	versions    []*karasuv1.ExportedVersion
	byStart     map[versionStart]*karasuv1.ExportedVersion
}

// versionStart has the time 0 if the start is estimated.
type versionStart struct {
	workload   string
	unixMillis float64
}

// add is [runtable.Options.OnJobState].
func (all exportedJobs) add(row model.Run, laterVersions string, isRetracted bool) error {
	isMarked := row.Doubts.Has(model.DoubtEarlierVersion)
	if laterVersions == "" && !isRetracted && !isMarked {
		return nil
	}
	name := row.Workload.Job
	if all[name] == nil {
		all[name] = &exportedJob{byStart: map[versionStart]*karasuv1.ExportedVersion{}}
	}
	j := all[name]
	j.isRetracted = j.isRetracted || isRetracted
	if laterVersions != "" {
		return j.addVersions(row, laterVersions)
	}
	if isMarked {
		j.estimateVersion(row)
	}
	return nil
}

func (j *exportedJob) addVersions(row model.Run, cell string) error {
	later := new(karasuv1.ExportedJob)
	err := protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal([]byte(cell), later)
	lacksStart := func(m *karasuv1.ExportedVersion) bool { return !(m.GetStartUnixMillis() > 0) }
	if err != nil || len(later.GetVersions()) == 0 || slices.ContainsFunc(later.GetVersions(), lacksStart) {
		return errBadVersions
	}
	for i, m := range later.GetVersions() {
		w := row.Workload.WholeRun()
		if m.GetWorkload() != nil {
			w.Dataset = m.GetWorkload().GetDataset()
		}
		sharesRow := len(m.GetSharedRuns()) > 0
		m.EarlierRuns, m.SharedRuns = nil, nil
		version := j.version(w, m)
		if sharesRow {
			version.SharedRuns = append(version.SharedRuns, private.RunMark(&row))
		}
		isDatedBefore := !row.Start.IsZero() && wire.FromTime(row.Start) < m.GetStartUnixMillis()
		if i == 0 && !isDatedBefore {
			version.EarlierRuns = append(version.EarlierRuns, private.RunMark(&row))
		}
	}
	return nil
}

// estimateVersion lets one version begin after all rows that release 0.11.0 has marked as earlier.
func (j *exportedJob) estimateVersion(row model.Run) {
	version := j.version(row.Workload.WholeRun(), &karasuv1.ExportedVersion{Estimated: true, Reason: "an export marked the runs before it"})
	version.StartUnixMillis = max(version.GetStartUnixMillis(), report.UnknownVersionStart, wire.FromTime(row.Start)+1)
	if row.Start.IsZero() {
		version.EarlierRuns = append(version.EarlierRuns, private.RunMark(&row))
	}
}

// version returns the workload's version with the start of a stated one, which it adds if there is none.
func (j *exportedJob) version(w model.Workload, stated *karasuv1.ExportedVersion) *karasuv1.ExportedVersion {
	start := versionStart{w.Identity(), stated.GetStartUnixMillis()}
	if j.byStart[start] == nil {
		stated.Workload = wire.FromLabels(w, "")
		j.byStart[start], j.versions = stated, append(j.versions, stated)
	}
	return j.byStart[start]
}

// send must precede the table's runs, which might otherwise be published.
func (all exportedJobs) send(a *cmdutil.App) error {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := all[name].send(a, daemon, name); err != nil {
			return err
		}
	}
	return nil
}

// send states the retraction separately, because a token that may not change versions can still pass that on.
func (j *exportedJob) send(a *cmdutil.App, daemon karasuv1connect.JobServiceClient, name string) error {
	state := func(exported *karasuv1.ExportedJob) (isRefused bool, err error) {
		_, err = daemon.UpdateJob(a.Ctx, connect.NewRequest(&karasuv1.UpdateJobRequest{Job: name, Exported: exported}))
		return lacksScope(err) || connect.CodeOf(err) == connect.CodeInvalidArgument, err
	}
	if j.isRetracted {
		switch isRefused, err := state(&karasuv1.ExportedJob{Retracted: true}); {
		case isRefused:
			return fmt.Errorf("no run was stored, because the daemon did not accept the retraction of %q; use a token with the admin scope, or remove that job's rows: %w", name, err)
		case err != nil:
			return err
		}
		a.Note("%s was retracted where it was exported, so it is retracted here too", report.Clean(name))
	}
	if len(j.versions) == 0 {
		return nil
	}
	isRefused, err := state(&karasuv1.ExportedJob{Versions: j.versions})
	if isRefused {
		a.Note("warning: the daemon did not accept the versions of %s, so its earlier runs count again and hold it from publication: %s", report.Clean(name), cmdutil.OneLine(err.Error()))
		return nil
	}
	return err
}
