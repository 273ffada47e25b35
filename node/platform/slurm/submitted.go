package slurm

import (
	"context"
	"slices"
	"strings"
)

// listedJob says when, from which host and in which folder one of the user's jobs was submitted.
// Its times are as Slurm prints them, which sorts like the times themselves.
type listedJob struct {
	id, submitted, start, end, host, folder string
}

// Submitted returns the IDs of the user's jobs that were submitted from the nodes of a job while it ran.
// The status must be final. The list is empty if the controller has forgotten the job.
func (j *Job) Submitted(ctx context.Context, s Status) []string {
	lines, _ := j.squeue(ctx, "--me", "--Format=ArrayJobID:|,SubmitTime:|,StartTime:|,EndTime:|,AllocNodes:|,WorkDir:|")
	own, during := submittedDuring(parseListed(lines), j.ID)
	if len(during) == 0 {
		return nil
	}
	hosts, _ := j.Client.run(ctx, "sinfo", "--noheader", "--all", "--Node", "--nodes="+s.nodeList, "--format=%n")
	return submittedFrom(during, own, hosts)
}

func parseListed(lines []string) (jobs []listedJob) {
	const columns = 6
	for _, line := range lines {
		if f := strings.SplitN(line, "|", columns); len(f) == columns {
			jobs = append(jobs, listedJob{f[0], f[1], f[2], f[3], shortHost(f[4]), f[5]})
		}
	}
	return jobs
}

func shortHost(name string) string {
	short, _, _ := strings.Cut(strings.TrimSpace(name), ".")
	return short
}

// submittedDuring returns one job, and the later ones that were submitted while it ran.
func submittedDuring(jobs []listedJob, id string) (own listedJob, during []listedJob) {
	at := slices.IndexFunc(jobs, func(job listedJob) bool { return job.id == id })
	if at < 0 {
		return own, nil
	}
	own = jobs[at]
	for _, job := range jobs {
		isLater := positive(job.id) > positive(id) || job.submitted > own.start
		if isLater && own.start <= job.submitted && job.submitted <= own.end && job.id != id {
			during = append(during, job)
		}
	}
	return own, during
}

// submittedFrom returns the IDs of the jobs that came from some hosts. Users also work on the host from
// which own came, so a job from there must have its folder too.
func submittedFrom(jobs []listedJob, own listedJob, hosts []string) (ids []string) {
	for _, job := range jobs {
		isFromNodes := slices.ContainsFunc(hosts, func(host string) bool { return shortHost(host) == job.host })
		isOtherWork := job.host == own.host && job.folder != own.folder
		if isFromNodes && !isOtherWork && !slices.Contains(ids, job.id) {
			ids = append(ids, job.id)
		}
	}
	return ids
}
