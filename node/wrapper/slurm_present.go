package wrapper

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// karasu recommend has no command line from which to read the job's script. A search therefore leaves
// the script's path in the spool. The daemon does not get it.

// keepScriptPath saves a command that requests the launcher's resources from any folder.
func (c setupCopy) keepScriptPath(l *Launcher) error {
	command, onSlurm := l.command.(*slurmCommand)
	if !onSlurm {
		return nil
	}
	return writeJSON(filepath.Join(c.dir, scriptFile), command.own.RequestWords())
}

// WithPresentScript returns a job's search with its script and the cluster's limits as they are now. What this host
// cannot read stays as the search last saw it.
func (s Spool) WithPresentScript(ctx context.Context, searched Searched, job string, getenv func(string) string) Searched {
	if searched.sizing == nil {
		return searched
	}
	c, isMissing := s.presentCommand(searched, job, getenv)
	if c != nil && c.hasNewPartitionList() {
		searched.partitionList = strings.Join(c.own.Partitions(), ",")
	}
	if searched.sizing.Timing == nil {
		return searched
	}
	if c == nil {
		searched.lacksScript = isMissing
		return searched
	}
	if searched.machines != nil {
		c.followOwnOptionsOn(ctx, searched.machines, searched.infrastructure)
	}
	if c.departsFromSearch() {
		searched.sizing = c.site.sizing
		return searched
	}
	searched.sizing = c.withPresentAllowance(ctx)
	if c.keepsPartition && !searched.sizing.comparesGPUs() {
		searched.sizing.Partition = firstPartition(c.own)
	}
	searched.sizing.Layout = c.layoutFor(searched.sizing.MachineType)
	searched.present, searched.presentDigest = new(c.request(searched.sizing.MachineType)), c.probationDigest()
	return searched
}

// presentCommand reads the job's script as it is now. It returns nil if the job has none, or if that is missing.
func (s Spool) presentCommand(searched Searched, job string, getenv func(string) string) (_ *slurmCommand, isMissing bool) {
	var words []string
	dir := s.setupOf(model.NormalizeName(job)).dir
	if dir == "" || readJSON(filepath.Join(dir, scriptFile), &words) != nil {
		return nil, true
	}
	if hasNoScript := len(words) == 0; hasNoScript {
		return nil, false
	}
	j := &Job{Command: words, Getenv: getenv, Site: searched.On(Site{})}
	c, onSlurm := j.parse().(*slurmCommand)
	if !onSlurm || c.own.Unread != nil {
		return nil, true
	}
	return c, false
}

// InCatalog returns a job's search for which [Spool.WithPresentScript] also follows a change of the script's partition or threads.
func (s Searched) InCatalog(machines *catalog.Catalog, infrastructure string) Searched {
	s.machines, s.infrastructure = machines, infrastructure
	return s
}

// After returns a job's search with its runs under karasu run. The status may be nil.
func (s Searched) After(status *karasuv1.TuningStatus) Searched {
	s.tuning = status
	return s
}

// Present returns the daemon's decision, which may be nil, with the size that a study's job gets under its present script.
func (s Searched) Present(decided *karasuv1.ProductionSize) *karasuv1.ProductionSize {
	if own := s.departure(report.ProductionConfiguration(decided)); own != nil {
		return handover.Decision{Baseline: handover.Baseline{Size: own}, Origin: rationale.Own, Objection: rationale.Departed}.Message()
	}
	t := s.sizing.timingOn(decided.GetMachineType())
	followsResult := s.tuning == nil || s.tuning.GetFollowsStudy()
	if isResized, isKnown := s.isResized(report.ProductionConfiguration(decided)); isKnown && followsResult {
		own := &karasuv1.Configuration{MachineType: decided.GetMachineType(), ScaleOut: uint32(max(s.present.Size, 1))}
		switch objection := rationale.ObjectionIn(decided); {
		case isResized && (objection == rationale.None || objection == rationale.Resized):
			return handover.Decision{Baseline: handover.Baseline{Size: own}, Origin: rationale.Own, Objection: rationale.Resized}.Message()
		case objection == rationale.Resized:
			decided = &karasuv1.ProductionSize{MachineType: decided.GetMachineType()}
		}
	}
	if t == nil || decided.GetOverrides() || !followsResult {
		return decided
	}
	size := s.resourcesOn(decided.GetMachineType()).Size(t.Result)
	if size == int(decided.GetScaleOut()) {
		return decided
	}
	present := proto.CloneOf(decided)
	present.ScaleOut, present.Origin = uint32(size), string(rationale.Nearest)
	if size == t.Result {
		present.Origin = string(rationale.Result)
	}
	return present
}

// EditedWarning is for a size from a search that has not seen the job's present script.
const EditedWarning = "warning: the script has changed since its search, so the size that it found may no longer suit it; to measure it again, repeat karasu search run"

// IsEdited reports whether the commands in the job's script have changed since its search last ran.
func (s Searched) IsEdited() bool {
	return s.present != nil && s.sizing.Timing != nil && s.sizing.Timing.hasNotSeen(s.present.Script)
}

// SizeAfterEdit returns the size in the present script if that [Searched.IsEdited], and karasu run has not put it on
// probation yet. It is nil otherwise, and if the script has no size on the machine type of an answer.
func (s Searched) SizeAfterEdit(answer *karasuv1.Configuration) *karasuv1.Configuration {
	ranIt := func(run *karasuv1.TunedRun) bool { return run.GetScriptDigest() == s.presentDigest }
	if !s.IsEdited() || slices.ContainsFunc(s.tuning.GetHistory(), ranIt) {
		return nil
	}
	return s.sizeOfScript(answer)
}

// departure returns the size in the present script, if that no longer asks for the machine type or the ranks of an answer. It is nil otherwise.
func (s Searched) departure(answer *karasuv1.Configuration) *karasuv1.Configuration {
	if s.sizing == nil || !s.sizing.departed {
		return nil
	}
	if isOfPresentScript := answer.GetMachineType() == s.sizing.MachineType && !s.sizing.hasOtherRanks; isOfPresentScript {
		return nil
	}
	return &karasuv1.Configuration{MachineType: s.sizing.MachineType, ScaleOut: uint32(max(s.sizing.Layout.Own, 1))}
}

// isResized applies [handover.IsResized] to the present script. That is unknown unless the script has been read.
func (s Searched) isResized(answer *karasuv1.Configuration) (isResized, isKnown bool) {
	t := s.sizing.timingOn(answer.GetMachineType())
	if t == nil || s.present == nil {
		return false, false
	}
	return handover.IsResized(t.Searched.Size, s.present.Size, t.Result), true
}

// HasOtherBill reports whether an edit of the script's memory has changed how the bills of its sizes compare.
func (s Searched) HasOtherBill() bool {
	if s.present == nil || s.sizing.Timing == nil {
		return false
	}
	now := s.resourcesOn(s.sizing.MachineType)
	searched := now
	searched.Memory.Request = s.sizing.Timing.Searched.Memory
	return now.BillingFactor(1) != searched.BillingFactor(1) // memory weighs most on the smallest size
}
