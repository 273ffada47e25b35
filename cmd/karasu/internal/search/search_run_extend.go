package search

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/newjob"
	"github.com/karasu-project/karasu/cmd/karasu/internal/trials"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/machine"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// changesSizes reports whether the command differs from a search in which no trial is under way only by its --nodes.
func (c searchRunCmd) changesSizes(state *karasuv1.SearchState) bool {
	return len(c.asked.GetScaleOuts()) > 0 && len(state.GetClaims()) == 0 && slices.Equal(changedFlags(c.asked, state), []string{"--nodes"})
}

// changeSizes continues a search with the command's sizes. It keeps its trials and its limits. A study keeps the measured sizes
// below its largest, since its result and its reason must agree with them. If it gets larger sizes, it also keeps its smaller candidates.
func (c searchRunCmd) changeSizes(a *cmdutil.App, launcher *wrapper.Launcher, journal *wrapper.Journal, state *karasuv1.SearchState) (*karasuv1.SearchState, error) {
	begun, sizes := state.GetSettings(), slices.Clone(c.asked.GetScaleOuts())
	measured := report.MeasuredPoints(state.GetScaling())
	extendsStudy := isStudy(begun) && len(measured) > 0 && slices.Max(sizes) > measured[len(measured)-1].GetNodes()
	for _, point := range state.GetScaling().GetPoints() {
		if extendsStudy && point.GetNodes() < slices.Min(c.asked.GetScaleOuts()) {
			sizes = append(sizes, point.GetNodes())
		}
	}
	for _, step := range state.GetSteps() {
		if n := step.GetRun().GetConfiguration().GetScaleOut(); isStudy(begun) && n < slices.Max(sizes) {
			sizes = append(sizes, n)
		}
	}
	settings := proto.CloneOf(begun)
	settings.MachineTypes, _ = dimensions(begun)
	settings.Configurations, settings.ScaleOuts, settings.ScaleOutsAssumed, settings.ScaleOutsFromCores = nil, distinct(sizes), false, nil
	if err := checkCandidates(settings, launcher); err != nil {
		return nil, cmdutil.Usagef("%w", err)
	}
	if err := c.checkAccepted(a, settings, begun); err != nil {
		return nil, err
	}
	if err := trials.CarryOver(a.Ctx, c.logbook, journal); err != nil {
		return nil, err
	}
	return c.replaceSearch(a, settings)
}

// restated returns settings that were taken from a search, in the form that starts it again. A search without prices
// reports core hours as its objective, and stating those would ask for them in place of Slurm's bill or GPU hours.
// Before its first run, it may not know its unit yet.
func (c searchRunCmd) restated(settings *karasuv1.SearchSettings, existing *karasuv1.SearchState) *karasuv1.SearchSettings {
	settings = proto.CloneOf(settings)
	mayHaveOtherUnit := report.UnitOfSearch(existing) != report.InCoreHours || len(existing.GetSteps()) == 0
	repeatsGoal := c.asked.GetTargetSeconds() > 0 || c.asked.GetMinEfficiency() > 0
	if !trials.Priced(existing) && (mayHaveOtherUnit || repeatsGoal) && settings.GetObjective() == string(report.InCoreHours) {
		settings.Objective = c.asked.GetObjective()
	}
	return settings
}

// replaceSearch starts the job's search again with other settings, and keeps its runs.
func (c searchRunCmd) replaceSearch(a *cmdutil.App, settings *karasuv1.SearchSettings) (*karasuv1.SearchState, error) {
	existing, err := c.existingSearch(a)
	if err != nil {
		return nil, err
	}
	settings = c.restated(settings, existing)
	request := &karasuv1.StartSearchRequest{Settings: settings, Restarted: c.Restart}
	if c.Baseline != nil {
		request.Baseline = c.Baseline.Message()
	}
	if report.IsRemeasuring(existing) { // deleting it would also lose the search that production follows
		request.Restarted, request.ReplacesSearch = true, true
		started, err := cmdutil.Call(a, cmdutil.Daemon.StartSearch, request)
		return started.GetState(), err
	}
	if _, err := cmdutil.Call(a, cmdutil.Daemon.DeleteSearch, &karasuv1.DeleteSearchRequest{Job: c.Job}); err != nil {
		return nil, err
	}
	// A search without a completed trial has taken its labels back.
	if err := newjob.LabelEarlierRuns(a, settings); err != nil {
		return nil, err
	}
	started, err := cmdutil.Call(a, cmdutil.Daemon.StartSearch, request)
	return started.GetState(), err
}

// relocate is [trials.Options.Relocate].
func (c searchRunCmd) relocate(a *cmdutil.App, launcher *wrapper.Launcher, begun *karasuv1.SearchSettings) (machineType string, isReplaced bool, _ error) {
	settings, err := newjob.Relocated(a, begun, c.asked.GetWorkload(), launcher)
	if err != nil || settings == nil {
		return "", false, err
	}
	if _, err := c.replaceSearch(a, settings); err != nil {
		return "", false, err
	}
	if machineTypes, _ := dimensions(settings); len(machineTypes) == 1 {
		machineType = machineTypes[0]
	}
	return machineType, true, nil
}

// suggestLargerSizes prints the command that extends a study whose largest candidate is still efficient.
func (c searchRunCmd) suggestLargerSizes(w *bytes.Buffer, r trials.Result) {
	scaling := r.State.GetScaling()
	chosen, points := report.ChosenPoint(scaling), scaling.GetPoints()
	if chosen == nil || chosen != points[len(points)-1] || len(c.asked.GetConfigurations()) > 0 {
		return
	}
	worksHere := newjob.WorksHere(r.State.GetSettings()) || r.Launcher.MayWorkHere() && chosen.GetBusyCores() > 0
	var sizes []string
	for _, halves := range []int{3, 4, 6, 8} {
		size := model.Configuration{MachineType: scaling.GetMachineType(), ScaleOut: (int(chosen.GetNodes())*halves + 1) / 2}
		exceedsCores := size.ScaleOut > machine.This().Cores && worksHere
		if size.Validate() == nil && r.Launcher.Refusal(size) == "" && !exceedsCores {
			sizes = append(sizes, strconv.Itoa(size.ScaleOut))
		}
	}
	if len(sizes) > 0 && r.Launcher.SetsNodes {
		flags := append(withoutFlag(c.flags(), "--nodes"), "--nodes", strings.Join(slices.Compact(sizes), ","))
		fmt.Fprintf(w, "To see how much further it scales:\n  %s\n", c.commandLine(flags))
	}
}

// withoutFlag removes a flag that takes a value.
func withoutFlag(words []string, name string) (kept []string) {
	for i, word := range words {
		isValue := i > 0 && words[i-1] == name
		if !isValue && word != name && !strings.HasPrefix(word, name+"=") {
			kept = append(kept, word)
		}
	}
	return kept
}

// listsSizesOfStudy reports whether a command lists all of a study's sizes except those that [searchRunCmd.changeSizes] keeps.
func listsSizesOfStudy(asked *karasuv1.SearchSettings, state *karasuv1.SearchState) bool {
	_, listed := dimensions(asked)
	if len(listed) == 0 || !isStudy(state.GetSettings()) {
		return false
	}
	_, all := dimensions(state.GetSettings())
	needed := slices.DeleteFunc(all, func(n uint32) bool {
		hasRun := slices.ContainsFunc(state.GetSteps(), func(s *karasuv1.SearchStep) bool { return s.GetRun().GetConfiguration().GetScaleOut() == n })
		isKept := n < slices.Min(listed) || hasRun && n < slices.Max(listed)
		return isKept && !slices.Contains(listed, n)
	})
	return slices.Equal(listed, needed)
}
