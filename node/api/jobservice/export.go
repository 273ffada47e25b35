package jobservice

import (
	"cmp"
	"context"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	maxExportedVersions = 1000
	maxReasonBytes      = 1024
)

// adoptExport stores what an exported table states of a job. Its runs arrive afterwards, so they are never published
// without their versions or despite a retraction.
func (s Service) adoptExport(ctx context.Context, name string, exported *karasuv1.ExportedJob) error {
	j, err := s.read(ctx, name)
	if err := cmp.Or(err, checkExported(name, exported.GetVersions())); err != nil {
		return err
	}
	adopt := func(ctx context.Context, _ stored) error {
		if exported.GetRetracted() {
			if _, err := s.DB.Retract(ctx, name, "", false); err != nil {
				return err
			}
		}
		return s.loader().ImportVersions(ctx, name, exported.GetVersions())
	}
	if j.exists() {
		return s.change(ctx, name, name, adopt)
	}
	return s.Sharing.ChangeJob(ctx, name, func() error { return adopt(ctx, j) })
}

func checkExported(name string, versions []*karasuv1.ExportedVersion) error {
	if len(name) > model.MaxName || len(versions) > maxExportedVersions {
		return api.Invalid("an exported job can have a name of at most %d bytes, and at most %d versions", model.MaxName, maxExportedVersions)
	}
	for _, m := range versions {
		start, resumes := m.GetStartUnixMillis(), m.GetResumesUnixMillis()
		if isInOrder := 0 <= resumes && resumes < start; !isInOrder || len(m.GetReason()) > maxReasonBytes {
			return api.Invalid("a version of job %q needs a start after that of any version it resumes, and a reason of at most %d bytes", name, maxReasonBytes)
		}
		_, err := wire.ToTime("start", start)
		if err := cmp.Or(err, wire.ToLabels(name, m.GetWorkload()).Normalize().Validate()); err != nil {
			return err
		}
	}
	return nil
}
