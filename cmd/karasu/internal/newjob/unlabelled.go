package newjob

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// Labels matter only for peers and prices. A search for a speed or an efficiency needs neither, and a job may get its labels later.

// IsOnStandIn reports whether a run, which may be nil, has only the unit of its size for a machine type.
func IsOnStandIn(run *karasuv1.Run) bool {
	return catalog.IsStandIn(run.GetWorkload().GetInfrastructure(), run.GetConfiguration().GetMachineType())
}

// namesNoMachines reports whether the user has named no machines for a run, which may be nil.
func namesNoMachines(run *karasuv1.Run) bool { return IsOnStandIn(run) || isOnHost(run) }

// IsAssumedInfrastructure reports whether a label is one of a job whose machines the user has not named.
func IsAssumedInfrastructure(label string) bool {
	return label == model.Unlabelled || label == catalog.Hosts
}

// inheritProgram keeps a job on a stand-in from needing further labels once it gets machines. The framework of a
// Slurm job's named program is left to [inferLabels], as it is for a job without runs.
func inheritProgram(w *karasuv1.Workload, latest *karasuv1.Run, launcher *wrapper.Launcher) {
	if !namesNoMachines(latest) {
		return
	}
	stored := latest.GetWorkload()
	canInferFramework := launcher.Slurm && cmp.Or(w.GetAlgorithm(), model.Unlabelled) != model.Unlabelled
	if stored.GetFramework() != model.Unlabelled || !canInferFramework {
		w.Framework = cmp.Or(w.GetFramework(), stored.GetFramework())
	}
	w.Algorithm = cmp.Or(w.GetAlgorithm(), stored.GetAlgorithm())
}

func machineTypesOf(s *karasuv1.SearchSettings) []string {
	names := slices.Clone(s.GetMachineTypes())
	for _, c := range s.GetConfigurations() {
		names = append(names, c.GetMachineType())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// namesMachines reports whether a search's flags or its command say what the job runs on.
func namesMachines(s *karasuv1.SearchSettings, launcher *wrapper.Launcher) bool {
	if launcher.Slurm || launcher.SetsMachineType {
		return true
	}
	isMachine := func(name string) bool { return !catalog.IsUnit(name) }
	hasInfrastructure := !IsAssumedInfrastructure(cmp.Or(s.GetWorkload().GetInfrastructure(), model.Unlabelled))
	return hasInfrastructure || slices.ContainsFunc(machineTypesOf(s), isMachine)
}

// labelNew is [inferLabels] for a job with a command. A search whose machines nobody has named counts the command's own unit.
func labelNew(a *cmdutil.App, s *karasuv1.SearchSettings, launcher *wrapper.Launcher) error {
	w := s.GetWorkload()
	isPlainProgram := w.GetInfrastructure()+w.GetFramework()+w.GetAlgorithm() == "" && !launcher.Spark && !namesMachines(s, launcher)
	needsNoLabels := needsNoPrices(s) && !namesMachines(s, launcher)
	if isPlainProgram && !statesGoal(s) {
		return cmdutil.Usagef("state a goal, such as --efficiency 70%%, --target 20m or --objective runtime; " +
			"for the lowest cost in dollars, name the job's machines with --infrastructure and --machine-types")
	}
	if !needsNoLabels { // prices depend only on the machines
		w.Algorithm = cmp.Or(w.GetAlgorithm(), model.Unlabelled)
	}
	assumed, err := inferLabels(a, w, launcher)
	_, lacksFlags := errors.AsType[missingFlagsError](err)
	lacksLabels := lacksFlags || w.GetInfrastructure() == model.Unlabelled
	lacksMachineType := len(machineTypesOf(s)) == 0 && !launcher.SetsMachineType
	hasUnknownMachines := needsNoLabels && err == nil && lacksMachineType && !hasOnlyMachineType(a, w)
	runsOnNoCluster := lacksMachineType && launcher.MayWorkHere()
	switch {
	case needsNoLabels && (lacksLabels || runsOnNoCluster), hasUnknownMachines:
		searchWithoutLabels(a, s, launcher)
		return nil
	case lacksFlags && lacksMachineType:
		err = fmt.Errorf("%w; if the infrastructure has several machine types, also name the job's with --machine-types", err)
	}
	if lacksFlags && !statesGoal(s) && !namesMachines(s, launcher) {
		return fmt.Errorf("%w; the goals --efficiency, --target and --objective runtime need no labels", err)
	}
	noteAssumed(a, assumed)
	if err == nil && w.GetAlgorithm() == model.Unlabelled {
		a.Note("the search has no --algorithm, so it stays private")
	}
	return err
}

func statesGoal(s *karasuv1.SearchSettings) bool {
	return needsNoPrices(s) || s.GetBudgetUsd() > 0 || s.GetTargetSeconds() > 0 || cmp.Or(s.GetObjective(), string(search.Cost)) != string(search.Cost)
}

// needsNoPrices reports whether runtimes alone can answer a goal. The smallest size that meets a target is the cheapest at any price.
func needsNoPrices(s *karasuv1.SearchSettings) bool {
	if s.GetMinEfficiency() > 0 {
		return true
	}
	objectives, err := search.ParseObjectives(s.GetObjective())
	needsCatalog := func(o search.Objective) bool { return o != search.Runtime && o != search.CoreHours }
	hasFreeObjectives := err == nil && !slices.ContainsFunc(objectives, needsCatalog)
	seeksCheapestInTime := s.GetTargetSeconds() > 0 && cmp.Or(s.GetObjective(), string(search.Cost)) == string(search.Cost)
	return (hasFreeObjectives || seeksCheapestInTime) && s.GetBudgetUsd() == 0
}

func searchWithoutLabels(a *cmdutil.App, s *karasuv1.SearchSettings, launcher *wrapper.Launcher) {
	w := s.GetWorkload()
	w.Infrastructure = model.Unlabelled
	w.Framework, w.Algorithm = cmp.Or(w.GetFramework(), model.Unlabelled), cmp.Or(w.GetAlgorithm(), model.Unlabelled)
	if len(machineTypesOf(s)) == 0 {
		s.MachineTypes, s.MachineTypesAssumed = []string{"node"}, true
		if launcher.CountsRanks() {
			s.MachineTypes = []string{"rank"}
		}
	}
	kind := "study"
	if s.GetMinEfficiency() == 0 {
		kind = "search"
	}
	assumeSizes(a, s, launcher)
	namesProgram := w.GetFramework() != model.Unlabelled || w.GetAlgorithm() != model.Unlabelled
	if !namesProgram && cmdutil.IsTerminal(a.Stderr) { // the user expects no peers, and the result says that nothing is published
		return
	}
	switch {
	case isGiven(w.GetFramework()) && isGiven(w.GetAlgorithm()):
		a.Note("the %s lacks labels, so it is not published; that needs --infrastructure and --machine-types", kind)
	case launcher.MayWorkHere() && !exceedsHost(s) && !isGiven(w.GetAlgorithm()):
		a.Note("the %s lacks labels, so it uses no peer's runs; those need --algorithm", kind)
	default:
		a.Note("the %s lacks labels, so it uses no peer's runs; those need --infrastructure, --framework, --algorithm and --machine-types", kind)
	}
}

// LabelEarlierRuns gives a job's unlabelled runs the labels of its new search, whose settings must be complete.
func LabelEarlierRuns(a *cmdutil.App, s *karasuv1.SearchSettings) error {
	w := s.GetWorkload()
	given := Labels{From: "search", forSearch: true, Topic: model.Workload{Infrastructure: w.GetInfrastructure(), Framework: w.GetFramework(), Algorithm: w.GetAlgorithm()}.Normalize().Topic()}
	if names := machineTypesOf(s); len(names) == 1 {
		given.MachineType = names[0]
	}
	return given.GiveTo(a, w.GetJob())
}

// Labels are what a command says about a job that may have runs without them.
type Labels struct {
	// From is a noun for their source.
	From  string
	Topic model.Topic
	// MachineType is "" unless the command names exactly one.
	MachineType string

	forSearch bool
}

// GiveTo labels a job's unlabelled runs, which stay private.
func (l Labels) GiveTo(a *cmdutil.App, job string) error {
	replacements, leftBehind, err := l.labelledVersions(a, job)
	if leftBehind > 0 {
		a.Note("%s of %s cannot take the %s's machine type, and will be ignored; to keep using them, name one type that counts the same unit",
			report.Counted(leftBehind, "unlabelled run"), report.Clean(job), l.From)
	}
	if err != nil || len(replacements) == 0 {
		return err
	}
	daemon, err := cmdutil.Service(a, karasuv1connect.NewCorrectionServiceClient)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(replacements, private.MaxBatch) {
		_, err := daemon.ReplaceRuns(a.Ctx, connect.NewRequest(&karasuv1.ReplaceRunsRequest{Replacements: batch, LendsLabels: true, ForSearch: l.forSearch}))
		if connect.CodeOf(err) == connect.CodePermissionDenied {
			a.Note("the job's earlier runs stay without the %s's labels, because your token may not change them", l.From)
			return nil
		}
		if err != nil {
			return fmt.Errorf("label the job's earlier runs: %w", err)
		}
	}
	a.Note("gave the %s's labels to %s; if they are from other machines: karasu jobs set %s --restore-labels",
		l.From, report.Counted(len(replacements), "earlier run"), report.Clean(terminal.ShellWord(job)))
	return nil
}

func (l Labels) labelledVersions(a *cmdutil.App, job string) (replacements []*karasuv1.Replacement, leftBehind int, _ error) {
	daemon, err := a.Client()
	if err != nil {
		return nil, 0, err
	}
	hasInfrastructure := cmp.Or(l.Topic.Infrastructure, model.Unlabelled) != model.Unlabelled
	for page, err := range client.RunPages(a.Ctx, daemon, job, 0) {
		if err != nil {
			return nil, 0, err
		}
		for _, stored := range page.GetRuns() {
			run, err := wire.ToRun(stored)
			if err != nil {
				return nil, 0, err
			}
			switch labelled, isChanged := wrapper.AdoptLabels(run, l.Topic, l.MachineType); {
			case isChanged:
				replacements = append(replacements, &karasuv1.Replacement{Ids: []string{stored.GetId()}, Runs: []*karasuv1.Run{wire.FromRun(labelled)}})
			case hasInfrastructure && IsOnStandIn(stored):
				leftBehind++
			}
		}
	}
	return replacements, leftBehind, nil
}
