package report

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/followup"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/policy"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Reasons for advice that the engine words itself. They have no figures.
const (
	FindingHarmfulChange = FindingKind(policy.HarmfulChange)
	FindingTriedBefore   = FindingKind(policy.TriedBefore)
	FindingOverLimit     = FindingKind(policy.OverLimit)
	FindingRuledOut      = FindingKind(policy.RuledOut)
	FindingSearched      = FindingKind(policy.Searched)
	FindingStudied       = FindingKind(policy.Studied)
	FindingOpenStudy     = FindingKind(policy.OpenStudy)
	FindingInputMemory   = FindingKind(facts.InputMemory)
	FindingTwoWorkloads  = FindingKind(facts.TwoWorkloads)
)

// FindingImplausible warns of a run that contradicts the job's other runs. It has no figures.
const FindingImplausible = FindingKind(facts.Implausible)

// listedFollowUps is the number of a job's latest changes that a list of jobs shows.
const listedFollowUps = 2

// ListedFollowUps returns the changes of a job that a list of jobs shows, oldest first.
func ListedFollowUps(j *karasuv1.JobAnalysis) []*karasuv1.FollowUp {
	all := j.GetFollowUps()
	return all[max(0, len(all)-listedFollowUps):]
}

// UndoResizes reports whether the advice to undo the change of settings in effect restores a size
// that the proposal states.
func UndoResizes(j *karasuv1.JobAnalysis) bool {
	proposed := strconv.Itoa(int(j.GetAdvice().GetProposed().GetScaleOut()))
	for _, f := range j.GetFollowUps() {
		if f.GetCause() == string(followup.Settings) && f.GetEnd() == "" {
			return slices.ContainsFunc(f.GetSettings(), func(s *karasuv1.SettingChange) bool {
				return s.GetKey() == history.KeyMachineType || s.GetKey() == history.KeyWorkers && s.GetBefore() == proposed
			})
		}
	}
	return false
}

// confirmedHeadline is the line on what the user's own changes have saved, or "".
func confirmedHeadline(t *karasuv1.FleetTotals) string {
	saved, lost := t.GetConfirmedSavingUsd(), t.GetConfirmedLossUsd()
	switch {
	case saved == 0 && lost == 0:
		return ""
	case saved == 0:
		return "\nChanges of settings have cost " + Dollars(lost) + " extra so far."
	}
	text := fmt.Sprintf("\nConfirmed saving: %s so far, from changes to %s", Dollars(saved), Counted(t.GetJobsWithConfirmedSaving(), "job"))
	if lost > 0 {
		text += "; other changes have cost " + Dollars(lost) + " extra"
	}
	return text + "."
}

// failingSize returns the size that the job was last given, if no run has completed on it, and otherwise "".
// The size and the figures of the analysis are then those from before that change.
func failingSize(j *karasuv1.JobAnalysis) string {
	i := slices.IndexFunc(j.GetFollowUps(), func(c *karasuv1.FollowUp) bool {
		inEffect := c.GetCause() == string(followup.Settings) && c.GetEnd() == ""
		return inEffect && c.GetFailedRuns() == c.GetRuns()
	})
	if i < 0 {
		return ""
	}
	machineType, workers, autoscaled := j.GetMachineType(), j.GetScaleOut(), j.GetDynamicAllocation()
	before := sizeInSentence(machineType, workers, autoscaled)
	for _, s := range j.GetFollowUps()[i].GetSettings() {
		switch s.GetKey() {
		case history.KeyMachineType:
			machineType = s.GetAfter()
		case history.KeyAutoscaling:
			autoscaled = s.GetAfter() != ""
		case history.KeyWorkers:
			if n, err := strconv.ParseUint(s.GetAfter(), 10, 32); err == nil {
				workers = uint32(n)
			}
		}
	}
	if now := sizeInSentence(machineType, workers, autoscaled); now != before {
		return now
	}
	return ""
}
