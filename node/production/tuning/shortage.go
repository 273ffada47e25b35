package tuning

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// A shortage is a fact about the platform. The run that meets it gets a second choice, and the job's tuning goes on as before.

const (
	gotMachines = karasuv1.Shortage_SHORTAGE_UNSPECIFIED
	// maxUnavailable bounds the list in a request.
	maxUnavailable = 256
	// maxMissedTrials is the number of runs that may wait in vain for one trial. Its size is then closed like a refused
	// one, because a missing quota would otherwise delay every run, and block all other trials.
	maxMissedTrials = 3
)

func checkUnavailable(names []string) error {
	isInvalid := func(name string) bool { return model.ValidateMachineType(name) != nil }
	if len(names) > maxUnavailable || slices.ContainsFunc(names, isInvalid) {
		return invalid("unavailable_machine_types", "must be at most %d machine types", maxUnavailable)
	}
	return nil
}

// recordShortage follows the recording of a report. It removes the entry of a run that did not get its machines, unless
// tuning must remember not to ask for that size again.
func (l *ledger) recordShortage(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) {
	state, size := l.state, e.GetConfiguration()
	if r.GetShortage() == gotMachines {
		if hasRun := e.GetRuntimeSeconds() > 0; hasRun {
			state.RefusedMachineTypes = slices.DeleteFunc(state.RefusedMachineTypes, func(name string) bool { return name == size.GetMachineType() })
		}
		if e.GetState() == stateTrial {
			state.MissedTrial, state.MissedTrialCount = nil, 0
		}
		return
	}
	isSecondChoice := e.GetState() == jobs.SecondChoice
	mayBeQuota := e.GetNotStarted() && !e.GetOnBaseline() && !isSecondChoice
	isRefusedType := r.GetShortage() == karasuv1.Shortage_SHORTAGE_REFUSED && !mayBeQuota && size != nil
	if isRefusedType && !handover.HasTypeAmong(size, state.GetRefusedMachineTypes()) {
		state.RefusedMachineTypes = append(state.RefusedMachineTypes, size.GetMachineType())
	}
	if e.GetState() == stateTrial {
		if !proto.Equal(size, state.GetMissedTrial()) {
			state.MissedTrial, state.MissedTrialCount = size, 0
		}
		state.MissedTrialCount++
		e.NotStarted = e.GetNotStarted() || state.GetMissedTrialCount() >= maxMissedTrials
	}
	if !e.GetNotStarted() || isSecondChoice {
		l.removeReport(e)
		l.status.History = slices.DeleteFunc(l.status.GetHistory(), func(other *karasuv1.TunedRun) bool { return other == e })
	}
}

// avoidShortage gives an answer the job's second choice, if Karasu has chosen its size and the run cannot get that.
func (l *ledger) avoidShortage(ctx context.Context, r *karasuv1.BeginRunRequest, answer *karasuv1.BeginRunResponse) error {
	wanted := answer.GetConfiguration()
	isStated := !l.state.GetBaselineFromSearch() && proto.Equal(wanted, l.status.GetBaseline())
	isUsers := isStated || proto.Equal(wanted, l.status.GetPin()) || r.GetObserveOnly()
	if isUsers || !handover.HasTypeAmong(wanted, r.GetUnavailableMachineTypes()) {
		return nil
	}
	size, origin, err := l.secondChoice(ctx, r, r.GetUnavailableMachineTypes())
	if size == nil {
		return err
	}
	answer.Configuration, answer.State = size, jobs.SecondChoice
	answer.Reason = fmt.Sprintf("%s is unavailable, so this run alone gets %s", report.Configuration(wanted), origin)
	answer.RuntimeSeconds, answer.Memory, answer.Backtest, answer.Peers = 0, nil, nil, nil
	return nil
}

// secondChoice returns a size on none of some machine types, and a phrase that describes it, or nil. It is the best measured size
// that has met the job's goal. Without one, it is the size that the job had before its search.
func (l *ledger) secondChoice(ctx context.Context, r *karasuv1.BeginRunRequest, unavailable []string) (_ *karasuv1.Configuration, origin string, err error) {
	timely, err := l.timelySizes(ctx, r)
	if err != nil {
		return nil, "", err
	}
	timely = slices.DeleteFunc(timely, func(size *karasuv1.Configuration) bool { return handover.HasTypeAmong(size, unavailable) })
	if size := l.bestOf(ctx, timely, r.GetInputBytes()); size != nil {
		return size, "the best other size that has met the job's goal", nil
	}
	own, _ := l.spelled(cmp.Or(l.state.GetSettings().GetBaseline(), l.terms.GetBaseline())) // one that the catalog lacks has no name
	if own.GetMachineType() == "" || handover.HasTypeAmong(own, unavailable) {
		return nil, "", nil
	}
	return own, "the job's own size", nil
}

// bestOf returns the one of some timely sizes that recommend ranks first and that is within the job's budget, or nil. The rules of
// a recommendation weigh a size against the job's present one, and may reject all. The alternative here is a lost run, so a job
// without a budget then gets the first, which is the fastest.
func (l *ledger) bestOf(ctx context.Context, timely []*karasuv1.Configuration, inputBytes float64) *karasuv1.Configuration {
	if len(timely) == 0 {
		return nil
	}
	question := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: l.status.GetJob(), InputBytes: inputBytes}, Configurations: timely}
	ranked, _ := l.advisor.Recommend(ctx, question, nil) // the run needs a size even without a ranking
	budget := ranked.GetBudgetUsd()
	for _, p := range ranked.GetPredictions() {
		isTimely := slices.ContainsFunc(timely, func(size *karasuv1.Configuration) bool { return proto.Equal(size, p.GetConfiguration()) })
		if isTimely && (budget == 0 || p.GetCostUsd() <= budget) {
			return p.GetConfiguration()
		}
	}
	if budget > 0 {
		return nil
	}
	return timely[0]
}

// isWithinBounds reports whether the user's bounds on tuning allow a size.
func (l *ledger) isWithinBounds(size *karasuv1.Configuration) bool {
	b, nodes := l.status.GetBounds(), size.GetScaleOut()
	allowsType := len(b.GetMachineTypes()) == 0 || handover.HasTypeAmong(size, b.GetMachineTypes())
	return allowsType && nodes >= b.GetMinNodes() && nodes <= cmp.Or(b.GetMaxNodes(), nodes)
}

// timelySizes returns the sizes whose latest run has completed, and whose median runtime meets the job's target on the request's
// input, the fastest first. A client that does not vary the machine type can apply only those of the job's search.
func (l *ledger) timelySizes(ctx context.Context, r *karasuv1.BeginRunRequest) ([]*karasuv1.Configuration, error) {
	found, err := l.searchResult(ctx)
	searched := found.Settings
	if err != nil {
		return nil, err
	}
	searchedTypes := slices.Clone(searched.GetMachineTypes())
	for _, size := range searched.GetConfigurations() {
		searchedTypes = append(searchedTypes, size.GetMachineType())
	}
	var sizes []model.Configuration
	seconds, latest := map[model.Configuration][]float64{}, map[model.Configuration]model.Outcome{}
	for _, run := range l.comparableRuns() {
		size := run.Configuration
		if _, isListed := latest[size]; !isListed {
			sizes = append(sizes, size)
		}
		if latest[size] = run.Outcome; run.Outcome != model.OK {
			continue
		}
		growth := 1.0
		if run.Workload.InputBytes > 0 {
			growth = max(r.GetInputBytes()/run.Workload.InputBytes, 1)
		}
		if run.Workload.IsPerStep() { // such a time cannot be compared with a target
			growth = 0
		}
		seconds[size] = append(seconds[size], growth*run.RuntimeSeconds)
	}
	w, _ := l.workload()
	target := cmp.Or(l.state.GetSettings().GetTargetSeconds(), searched.GetTargetSeconds())
	sizes = slices.DeleteFunc(sizes, func(c model.Configuration) bool { return latest[c] != model.OK })
	slices.SortStableFunc(sizes, func(a, b model.Configuration) int {
		return cmp.Compare(stats.Median(seconds[a]), stats.Median(seconds[b]))
	})
	var timely []*karasuv1.Configuration
	for _, c := range sizes {
		size := wire.FromConfiguration(c)
		_, unknown := l.advisor.Catalog.Lookup(w.Infrastructure, c.MachineType)
		isApplicable := unknown == nil && (r.GetVaryMachineType() || handover.HasTypeAmong(size, searchedTypes))
		if isApplicable && l.isWithinBounds(size) && (target == 0 || stats.Median(seconds[c]) <= target) {
			timely = append(timely, size)
		}
	}
	return timely, nil
}
