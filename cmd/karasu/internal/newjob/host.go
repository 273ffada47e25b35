package newjob

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/machine"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// A program that runs its threads here needs only its name as a label. Its sizes count the cores of this machine,
// under the infrastructure [catalog.Hosts].

func thisHost() catalog.Host {
	const gib = 1 << 30
	m := machine.This()
	return catalog.Host{Cores: m.Cores, MemoryGiB: max(int(math.Round(float64(m.MemoryBytes)/gib)), 1)}
}

func isOnHost(run *karasuv1.Run) bool { return run.GetWorkload().GetInfrastructure() == catalog.Hosts }

func isGiven(label string) bool { return label != "" && label != model.Unlabelled }

// exceedsHost reports whether settings list more threads than this machine has cores.
func exceedsHost(s *karasuv1.SearchSettings) bool {
	return slices.ContainsFunc(s.GetScaleOuts(), func(n uint32) bool { return int(n) > thisHost().Cores })
}

// belongsOnHost reports whether a search names its program, and nothing that it runs on. latest may be nil.
func belongsOnHost(s *karasuv1.SearchSettings, latest *karasuv1.Run, launcher *wrapper.Launcher) bool {
	if !launcher.MayWorkHere() || namesMachines(s, launcher) || len(machineTypesOf(s)) > 0 || !isGiven(s.GetWorkload().GetAlgorithm()) {
		return false
	}
	if isOnHost(latest) {
		return true
	}
	countsRanks := IsOnStandIn(latest) && latest.GetConfiguration().GetMachineType() == "rank"
	return (latest == nil || countsRanks) && needsNoPrices(s) && !exceedsHost(s)
}

// assumeHost sizes a job in the cores of this machine.
func assumeHost(a *cmdutil.App, s *karasuv1.SearchSettings) {
	w, host := s.GetWorkload(), thisHost()
	w.Infrastructure = catalog.Hosts
	if !isGiven(w.GetFramework()) {
		w.Framework = catalog.HostFramework(model.Workload{Algorithm: w.GetAlgorithm()}.Normalize().Algorithm)
	}
	s.MachineTypes, s.MachineTypesAssumed = []string{host.Core()}, true
	a.Note("assuming the labels %s, and this machine with %s and %d GiB", report.Title(w), report.Counted(host.Cores, "core"), host.MemoryGiB)
}

// LabelForAdvice fills in the labels of a new job that has no command. A threaded program for which no infrastructure is
// known is sized for this machine.
func LabelForAdvice(a *cmdutil.App, s *karasuv1.SearchSettings) error {
	w := s.GetWorkload()
	assumed, err := inferLabels(a, w, nil)
	_, lacksFlags := errors.AsType[missingFlagsError](err)
	isThreaded := model.FrameworkOf(w.GetFramework()).Threaded
	if lacksFlags && w.GetInfrastructure() == "" && isThreaded && needsNoPrices(s) && len(machineTypesOf(s)) == 0 {
		assumeHost(a, s)
		return nil
	}
	noteAssumed(a, assumed)
	return err
}

// RecordHost notes in a new search on which machine its trials run, so that the job can be labelled later and from
// anywhere. isFirst is false if the search continues from earlier runs, which may be from another machine.
func RecordHost(s *karasuv1.SearchSettings, launcher *wrapper.Launcher, isFirst bool) error {
	s.Host = ""
	namesHost := s.GetWorkload().GetInfrastructure() == catalog.Hosts
	if launcher.MayWorkHere() && (namesHost || isFirst && s.GetWorkload().GetInfrastructure() == model.Unlabelled) {
		s.Host = thisHost().MachineType()
	}
	return CheckHost(s, s, launcher)
}

// CheckHost refuses trials that the machine of a search does not describe.
func CheckHost(asked, stored *karasuv1.SearchSettings, launcher *wrapper.Launcher) error {
	host, isKnown := catalog.ParseHost(stored.GetHost())
	switch cores := thisHost().Cores; {
	case !isKnown || !launcher.MayWorkHere():
	case host.Cores != cores && host.Cores != machine.This().CPUs: // searches up to 0.16.0 have stored the second
		return cmdutil.Usagef("the job's trials ran on a machine with %s, and this one has %d; to measure it here, add --restart", report.Counted(host.Cores, "core"), cores)
	case stored.GetWorkload().GetInfrastructure() == catalog.Hosts && exceedsHost(asked):
		return cmdutil.Usagef("the job's sizes count the cores of this machine, so --nodes can be at most %d", cores)
	}
	return nil
}

// LabelSearch gives the program that a command names to the job's search and its trials, if they have only counted ranks,
// or have named only their machines. It reports whether it has changed the job.
func LabelSearch(a *cmdutil.App, asked *karasuv1.SearchSettings, state *karasuv1.SearchState, launcher *wrapper.Launcher) (bool, error) {
	stored, steps := state.GetSettings(), state.GetSteps()
	isIdle := len(steps) > 0 && len(state.GetClaims()) == 0 && !report.IsRemeasuring(state)
	w, searched := asked.GetWorkload(), stored.GetWorkload()
	labels := &karasuv1.JobLabels{Framework: w.GetFramework(), Algorithm: w.GetAlgorithm()}
	lacksOnlyProgram := isGiven(searched.GetInfrastructure()) && !isGiven(searched.GetAlgorithm())
	if isIdle && lacksOnlyProgram && isGiven(w.GetAlgorithm()) {
		return relabel(a, w.GetJob(), labels)
	}
	if !isIdle || searched.GetInfrastructure() != model.Unlabelled || exceedsHost(stored) {
		return false, nil
	}
	withGoal := &karasuv1.SearchSettings{
		Workload: w, MachineTypes: asked.GetMachineTypes(), Configurations: asked.GetConfigurations(), ScaleOuts: asked.GetScaleOuts(),
		MinEfficiency: stored.GetMinEfficiency(), Objective: stored.GetObjective(), TargetSeconds: stored.GetTargetSeconds(),
	}
	exceedsCores := func(step *karasuv1.SearchStep) bool {
		return int(step.GetRun().GetConfiguration().GetScaleOut()) > thisHost().Cores
	}
	hasWorkedHere := stored.GetHost() != "" || slices.ContainsFunc(steps, func(step *karasuv1.SearchStep) bool { return wasMeasuredHere(step.GetRun()) })
	mayBeLauncher := !hasWorkedHere && launcher.NamesScript()
	if mayBeLauncher || !belongsOnHost(withGoal, steps[0].GetRun(), launcher) || slices.ContainsFunc(steps, exceedsCores) {
		return false, nil
	}
	if stored.GetHost() == "" { // the daemon then holds the job for its owner's review, since this machine is only a guess
		if framework := searched.GetFramework(); isGiven(framework) {
			w.Framework = cmp.Or(w.GetFramework(), framework)
		}
		assumeHost(a, withGoal)
		labels.Infrastructure, labels.Framework, labels.MachineType = catalog.Hosts, w.GetFramework(), thisHost().Core()
	}
	return relabel(a, w.GetJob(), labels)
}

// relabel reports whether the user's token has allowed the change.
func relabel(a *cmdutil.App, job string, labels *karasuv1.JobLabels) (bool, error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewJobServiceClient)
	if err != nil {
		return false, err
	}
	_, err = daemon.UpdateJob(a.Ctx, connect.NewRequest(&karasuv1.UpdateJobRequest{Job: job, Labels: labels}))
	switch {
	case connect.CodeOf(err) == connect.CodePermissionDenied:
		a.Note("the job stays without labels, because your token may not change them")
		return false, nil
	case err != nil:
		return false, fmt.Errorf("label the job's earlier trials: %w", err)
	}
	return true, nil
}
