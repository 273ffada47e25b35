package wrapper

import (
	"cmp"
	"context"
	"path/filepath"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/platform/slurm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ConventionDaemon is the ConventionService.
type ConventionDaemon interface {
	GetConventions(context.Context, *connect.Request[karasuv1.GetConventionsRequest]) (*connect.Response[karasuv1.GetConventionsResponse], error)
}

// AdoptConventions makes a job's command keep the meaning that it had in the release that first ran it, unless
// the request states its conventions. It falls back on this host's copy of the daemon's last answer.
func (j *Job) AdoptConventions(ctx context.Context, daemon ConventionDaemon) {
	_, onSlurm := j.parse().(*slurmCommand)
	hasTrial := template(j.Command).has(trialPlaceholder)
	if matters := onSlurm || hasTrial; !matters || j.Request.GetConventions() != karasuv1.Conventions_CONVENTIONS_UNSPECIFIED {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(j.Timeout, busyTimeout))
	defer cancel()
	ctx, stop := connectWithin(ctx, cmp.Or(j.Timeout, DefaultTimeout))
	defer stop()
	question := &karasuv1.GetConventionsRequest{Job: j.Request.GetJob(), OnSlurm: onSlurm, WithoutPlaceholder: !hasPlaceholders(j.Command)}
	answer := new(karasuv1.GetConventionsResponse)
	if res, err := daemon.GetConventions(ctx, connect.NewRequest(question)); err == nil {
		answer = res.Msg
	} else if j.Spool.dir != "" {
		_ = read(j.Spool.conventionsFile(j.Request.GetJob()), answer) // without a copy, they stay unspecified
	}
	j.Request.Conventions = answer.GetConventions()
	if hasTrial && j.runsAsWritten() {
		j.Note("%s is left as it is, as in the job's earlier runs; to have it filled in, add --manage once", trialPlaceholder)
	}
}

func (s Spool) conventionsFile(job string) string {
	return filepath.Join(s.dir, lastGoodDir, digest("conventions "+job))
}

// setConventions keeps a job's conventions for the runs that begin while the daemon is unreachable.
func (s Spool) setConventions(r *karasuv1.BeginRunRequest) error {
	if r.GetConventions() == karasuv1.Conventions_CONVENTIONS_UNSPECIFIED {
		return nil
	}
	return s.store(s.conventionsFile(r.GetJob()), &karasuv1.GetConventionsResponse{Conventions: r.GetConventions()})
}

func (j *Job) runsAsWritten() bool {
	return j.Request.GetConventions() == karasuv1.Conventions_CONVENTIONS_AS_WRITTEN
}

// onlySubmits reports whether a run ends once Slurm has its job. The script around it may be the one to release the job.
func (j *Job) onlySubmits(c *slurm.Command) bool {
	switch {
	case j.Detached != nil && *j.Detached:
		return true
	case c.Waits(), j.inSearch:
		return false
	case j.runsAsWritten():
		return true
	}
	awaitsDeferred := j.Request.GetConventions() == karasuv1.Conventions_CONVENTIONS_AWAIT_DEFERRED
	return !j.trusted() && (c.IsHeld() || c.IsDeferred() && !awaitsDeferred)
}
