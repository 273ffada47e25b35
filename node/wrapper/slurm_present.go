package wrapper

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/production/handover"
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

// EditedWarning is for a size from a search that has not seen the job's present script.
const EditedWarning = "warning: the script has changed since its search, so the size that it found may no longer suit it; to measure it again, repeat karasu search run"

// IsEdited reports whether the commands in the job's script have changed since its search last ran.
func (s Searched) IsEdited() bool {
	return s.present != nil && s.sizing.Timing != nil && s.sizing.Timing.hasNotSeen(s.present.Script)
}

// Script returns what the daemon must know of the job's script to decide its size, or nil if it has no search on Slurm.
// That has sizes and a digest, and none of the script's text.
func (s Searched) Script() *karasuv1.PresentScript {
	if s.sizing == nil {
		return nil
	}
	// Slurm gives 1 to a script that states no size.
	own := &karasuv1.Configuration{MachineType: s.sizing.MachineType, ScaleOut: uint32(max(s.sizing.Layout.Own, 1))}
	script := &karasuv1.PresentScript{ComparesMachineTypes: s.sizing.comparesGPUs()}
	if own.GetMachineType() == "" {
		return script
	}
	if !s.sizing.HasPlaceholder {
		script.Size = own
	}
	if s.sizing.departed {
		script.DepartedSize, script.HasOtherRanks = own, s.sizing.hasOtherRanks
	}
	if s.IsEdited() {
		script.EditedDigest = s.presentDigest
	}
	t := s.sizing.Timing
	if t == nil {
		return script
	}
	r := s.resourcesOn(own.GetMachineType())
	script.MachineType, script.IsSingleProcess = own.GetMachineType(), r.IsSingleProcess
	if !r.IsSingleProcess {
		script.Replacements = r.Replacements()
	}
	if s.present != nil {
		script.IsResized = new(handover.IsResized(t.Searched.Size, s.present.Size, t.Result))
	}
	return script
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
