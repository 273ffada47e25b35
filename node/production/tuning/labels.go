package tuning

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// labelEarlierRuns gives the job's unlabelled runs the labels and the machine type of a tuned run, whose settings
// must be stored. The runs of a search keep the labels of that search.
func (l *ledger) labelEarlierRuns(ctx context.Context, r *karasuv1.BeginRunRequest) error {
	isUnlabelled := func(r model.Run) bool { return !r.Workload.Topic().IsLabelled() }
	if !slices.ContainsFunc(l.runs, isUnlabelled) || l.stored.KeepsOwnLabels() {
		return nil
	}
	if searched, err := l.jobs.Search(ctx, model.Workload{Job: l.status.GetJob()}); searched != nil || err != nil {
		l.remarkOnSearchedLabels(r)
		return err
	}
	given := l.state.GetSettings()
	baseline, err := l.spelled(given.GetBaseline())
	if err != nil {
		return err
	}
	w, _ := l.workload()
	w.Framework, w.Algorithm = given.GetFramework(), given.GetAlgorithm()
	leftBehind := 0
	latest := l.runs[max(len(l.runs)-private.MaxBatch/2, 0):] // they must fit into one transaction
	for i, run := range latest {
		labelled, isChanged := jobs.AdoptLabels(run, w.Normalize().Topic(), baseline.GetMachineType())
		switch {
		case isChanged:
			l.replace(&latest[i], labelled)
		case run.Workload.Infrastructure != w.Infrastructure && isUnlabelled(run):
			leftBehind++
		}
	}
	l.followRuns()
	switch isFirstRun := len(l.status.GetHistory()) == 0; {
	case r.GetInfrastructure() != "" && l.latestOnStandIn() != nil:
		l.remark = "--infrastructure is not applied until --baseline names one of its machine types"
	case leftBehind > 0 && isFirstRun:
		l.remark = fmt.Sprintf("tuning ignores %s in another unit or on another infrastructure", report.Counted(leftBehind, "unlabelled run"))
	}
	return nil
}

// remarkOnSearchedLabels says so if a request has labels that the job's search lacks.
func (l *ledger) remarkOnSearchedLabels(r *karasuv1.BeginRunRequest) {
	w, _ := l.workload()
	isIgnored := func(given, kept string) bool { return given != "" && kept == model.Unlabelled }
	if isIgnored(r.GetInfrastructure(), w.Infrastructure) || isIgnored(r.GetFramework(), w.Framework) || isIgnored(r.GetAlgorithm(), w.Algorithm) {
		l.remark = "the labels are not applied, because the job's search has none; to apply them, run karasu search delete --job " +
			terminal.ShellWord(w.Job) + " and repeat the search with them"
	}
}

// remarkOnOtherProgram says so if a request names another program than the job's runs do.
func (l *ledger) remarkOnOtherProgram(r *karasuv1.BeginRunRequest) {
	w, _ := l.workload()
	given := model.Workload{Algorithm: r.GetAlgorithm()}.Normalize().Algorithm
	if given != "" && given != w.Algorithm && w.Topic().IsLabelled() && l.remark == "" {
		l.remark = fmt.Sprintf("the job keeps its label %s; to change it: karasu jobs set %s --algorithm %s", w.Algorithm, terminal.ShellWord(w.Job), given)
	}
}

func (l *ledger) replace(old *model.Run, run model.Run) {
	l.relabelled = append(l.relabelled, private.Replacement{IDs: []string{old.ID()}, Runs: []model.Run{run}, Loan: private.CommandLoan})
	*old = run
}

// latestOnStandIn returns nil unless the job's size is still counted in a stand-in, such as ranks.
func (l *ledger) latestOnStandIn() *model.Run {
	latest := cmp.Or(l.latest(), &model.Run{})
	unit := cmp.Or(l.state.GetSettings().GetBaseline().GetMachineType(), l.status.GetBaseline().GetMachineType(), latest.Configuration.MachineType)
	infrastructure := cmp.Or(l.state.GetSettings().GetInfrastructure(), model.Unlabelled)
	if _, isMachine := l.advisor.Catalog.ResourcesOf(infrastructure, unit); isMachine && infrastructure != model.Unlabelled {
		return nil // a partition may be called gpu too
	}
	for i, r := range slices.Backward(l.runs) {
		isOnStandIn := r.Configuration.MachineType == unit && catalog.IsStandIn(r.Workload.Infrastructure, unit)
		if isOnStandIn && l.stored.MayBeCurrent(&r) {
			return &l.runs[i]
		}
	}
	return nil
}

// successorOf is [jobs.Successor], unless the job's cluster has a machine type with the name of a stand-in.
func (l *ledger) successorOf(name string) string {
	successor := jobs.Successor(name, l.runs)
	if successor == "" {
		return ""
	}
	if _, isMachine := l.advisor.Catalog.ResourcesOf(l.latest().Workload.Infrastructure, name); isMachine {
		return ""
	}
	return successor
}

// followRuns moves the ledger's sizes from a stand-in to the machine type that the job's runs have taken.
func (l *ledger) followRuns() {
	sizes := []*karasuv1.Configuration{l.status.GetBaseline(), l.status.GetPin(), l.status.GetLastGood()}
	for _, e := range l.status.GetHistory() {
		sizes = append(sizes, e.GetConfiguration())
	}
	for _, size := range sizes {
		if successor := l.successorOf(size.GetMachineType()); successor != "" {
			size.MachineType = successor
		}
	}
}
