package newjob

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/searches"
	"github.com/karasu-project/karasu/node/base/machine"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// assumeSizes lists the candidates of a search that counts its command's own unit. Threads on this machine stay within its cores.
// Any other study keeps the daemon's defaults.
func assumeSizes(a *cmdutil.App, s *karasuv1.SearchSettings, launcher *wrapper.Launcher) {
	isLocal := launcher.MayWorkHere()
	if len(s.GetScaleOuts())+len(s.GetConfigurations()) > 0 || s.GetMinEfficiency() > 0 && !isLocal {
		return
	}
	sizes := append([]int{1}, catalog.DefaultScaleOuts()...)
	if isLocal {
		cores := machine.This().Cores
		sizes = append(sizes, 48, 64, 96, 128, 192, 256)
		sizes = append(slices.DeleteFunc(sizes, func(n int) bool { return n >= cores }), cores)
		s.ScaleOutsFromCores = new(true)
		if !cmdutil.IsTerminal(a.Stderr) { // a person is told with the result, if the cores have limited it
			a.Note("trying sizes up to this machine's %s; list others with --nodes", report.Counted(cores, "core"))
		}
	}
	for _, n := range sizes {
		s.ScaleOuts = append(s.ScaleOuts, uint32(n))
	}
	s.ScaleOutsAssumed = !isLocal // production must not exceed the cores either
}

// WorksHere reports whether a search takes its sizes for threads of the machine on which it runs.
func WorksHere(s *karasuv1.SearchSettings) bool {
	return s.GetScaleOutsFromCores() || s.GetHost() != ""
}

// wasMeasuredHere reports whether a run of a command without a scheduler is known to have worked on the machine that started it.
func wasMeasuredHere(run *karasuv1.Run) bool { return run.GetUse().GetCpuSeconds() > 0 }

// PlacedByRuns returns the launcher of a job whose earlier runs show that it works elsewhere, or else the same one. Its search
// might otherwise conclude from them within this machine's cores, and no trial would correct that.
func PlacedByRuns(a *cmdutil.App, job string, launcher *wrapper.Launcher) (*wrapper.Launcher, error) {
	if !launcher.MayWorkHere() {
		return launcher, nil
	}
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Job: job, Limit: recentRuns})
	ranElsewhere := func(run *karasuv1.Run) bool {
		return int(run.GetConfiguration().GetScaleOut()) > machine.This().Cores || model.Timing(run.GetTiming()) == model.TimingStated
	}
	runs := res.GetRuns()
	if slices.ContainsFunc(runs, ranElsewhere) && !slices.ContainsFunc(runs, wasMeasuredHere) && !slices.ContainsFunc(runs, isOnHost) {
		return launcher.Elsewhere(), err
	}
	return launcher, err
}

// Relocated returns the settings of a search whose trials have shown the place of its launcher, or nil if they stay the same.
// asked has the labels that the user has given.
func Relocated(a *cmdutil.App, begun *karasuv1.SearchSettings, asked *karasuv1.Workload, launcher *wrapper.Launcher) (*karasuv1.SearchSettings, error) {
	if launcher.MayWorkHere() {
		return withinCores(a, begun, launcher), nil
	}
	return elsewhere(a, begun, asked, launcher)
}

// withinCores limits a search of ranks to this machine's cores, unless its user has listed the sizes. The labels stay, because its runs have them.
func withinCores(a *cmdutil.App, begun *karasuv1.SearchSettings, launcher *wrapper.Launcher) *karasuv1.SearchSettings {
	machineTypes := begun.GetMachineTypes()
	countsRanks := len(machineTypes) == 1 && searches.CountsRanks(begun.GetWorkload().GetInfrastructure(), machineTypes[0])
	hasList := len(begun.GetScaleOuts()) > 0 && !begun.GetScaleOutsAssumed() || len(begun.GetConfigurations()) > 0
	if !countsRanks || hasList {
		return nil
	}
	a.Note("the command has computed on this machine, so its cores limit the sizes")
	s := proto.CloneOf(begun)
	s.ScaleOuts = nil
	assumeSizes(a, s, launcher)
	return s
}

// elsewhere returns the settings that a search would have got, had its command been known to work on other machines.
func elsewhere(a *cmdutil.App, begun *karasuv1.SearchSettings, asked *karasuv1.Workload, launcher *wrapper.Launcher) (*karasuv1.SearchSettings, error) {
	latest, err := LatestRun(a, asked.GetJob())
	if err != nil {
		return nil, err
	}
	s := proto.CloneOf(begun)
	w := s.GetWorkload()
	hasOwnRunOnHost := isOnHost(latest) && !wire.ToDoubts(latest).Has(model.DoubtAdoptedLabels)
	assumesPart := latest == nil && s.GetMachineTypesAssumed() && slices.ContainsFunc(s.GetMachineTypes(), catalog.IsPart)
	if hasOwnRunOnHost || !WorksHere(s) && !assumesPart {
		return nil, nil
	}
	if s.GetScaleOutsFromCores() {
		s.ScaleOuts, s.ScaleOutsFromCores = nil, nil
		a.Note("the command does its work elsewhere or states its runtime, so this machine's cores do not limit its sizes")
	}
	s.Host = ""
	switch isOnThisHost := w.GetInfrastructure() == catalog.Hosts; {
	case assumesPart:
		if s.MachineTypes, s.MachineTypesAssumed = nil, false; isOnThisHost {
			w.Infrastructure, w.Framework = "", asked.GetFramework()
		}
		return s, Complete(a, s, launcher)
	case isOnThisHost:
		s.MachineTypes, w.Framework = nil, asked.GetFramework()
		searchWithoutLabels(a, s, launcher)
	case latest == nil:
		assumeSizes(a, s, launcher)
	}
	return s, nil
}
