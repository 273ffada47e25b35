package ingest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// labelsByJob has the labels that a table gives to jobs whose stored runs lack them.
type labelsByJob map[string]newjob.Labels

// labelsForStoredJobs omits a job whose rows disagree on their labels.
func (c importTable) labelsForStoredJobs(staged *sizedTable) (labelsByJob, error) {
	isUnlabelled, err := c.storedJobs()
	if lacksScope(err) {
		return nil, nil // this token can neither read nor relabel runs
	}
	if err != nil || !slices.Contains(slices.Collect(maps.Values(isUnlabelled)), true) {
		return nil, err
	}
	labels, isAmbiguous := labelsByJob{}, map[string]bool{}
	for row, err := range staged.rows() {
		if err != nil {
			return nil, err
		}
		job, given := row.Workload.Job, newjob.Labels{From: "table", Topic: row.Workload.Topic(), MachineType: row.Configuration.MachineType}
		if !isUnlabelled[job] || !given.Topic.IsLabelled() {
			continue
		}
		if earlier, isKnown := labels[job]; isKnown {
			isAmbiguous[job] = isAmbiguous[job] || earlier.Topic != given.Topic
			if earlier.MachineType != given.MachineType {
				given.MachineType = ""
			}
		}
		labels[job] = given
	}
	maps.DeleteFunc(labels, func(job string, _ newjob.Labels) bool { return isAmbiguous[job] })
	return labels, nil
}

// apply labels each job's other runs, so that its trials and its table stay one history.
func (l labelsByJob) apply(a *cmdutil.App) error {
	for _, job := range slices.Sorted(maps.Keys(l)) {
		if err := l[job].GiveTo(a, job); err != nil {
			return fmt.Errorf("the table was imported, but not all runs of %q have its labels; import it again with --replace: %w", job, err)
		}
		// The daemon relabels a search when it opens it. If that fails, the next command that opens it says why.
		_, _ = cmdutil.Call(a, cmdutil.Daemon.GetSearch, &karasuv1.GetSearchRequest{Job: job})
	}
	return nil
}
