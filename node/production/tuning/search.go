package tuning

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/production/handover"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/runs/rationale"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// addSearch completes the facts with the job's search, if that has a result which the request's client can apply.
// A search that has ended without one still leaves a new job its baseline.
func (l *ledger) addSearch(ctx context.Context, r *karasuv1.BeginRunRequest, f *handover.Facts) error {
	found, err := l.searchResult(ctx)
	searched, result, state := found.Settings, found.Size, found.State
	mayKeepBaseline := err == nil && f.Present.Size == nil && l.terms.GetBaseline() != nil
	if result == nil && !mayKeepBaseline || result != nil && !canApply(r, result) {
		return err
	}
	if state == nil {
		state, err = l.advisor.Standing(ctx, l.status.GetJob())
	}
	if err != nil && !errors.Is(err, advisor.ErrMachinesGone) && !errors.Is(err, advisor.ErrNotFound) { // karasu search status reports that
		return err
	}
	uncompared := state.GetUncomparedBaseline()
	if result == nil {
		named := l.terms.GetBaseline()
		if !canApply(r, named) {
			return nil
		}
		f.Own = cmp.Or(f.Own, named)
		switch objection := handover.ObjectionTo(state, nil, false, 0); {
		case uncompared != nil:
			f.Search = &handover.Search{Objection: rationale.Uncompared}
		case objection == rationale.NoTrial:
			f.Search = &handover.Search{Objection: objection}
		}
		return nil
	}
	doubts, err := l.doubtsOf(ctx, l.status.GetJob())
	if err != nil {
		return err
	}
	if f.Present.Size == nil {
		f.Own = cmp.Or(f.Own, l.sizeBeforeSearch(result), uncompared)
	}
	compared := cmp.Or(f.Requested, f.Present.Settled(), f.Own)
	// A baseline on another machine type than the result is no fallback, but a job in doubt has nothing else.
	named, isStudy := l.terms.GetBaseline(), searched.GetMinEfficiency() > 0
	inDoubt := rationale.InDoubt(doubts, rationale.Move{Own: cmp.Or(compared, named), Named: result})
	if inDoubt && compared == nil && named != nil && canApply(r, named) {
		f.Own = named
	}
	inDoubt = inDoubt || f.Requested == nil && l.staysForNow(doubts, result, searched, l.targetOf(r, searched))
	f.Search = &handover.Search{
		Result: result, IsStudy: isStudy,
		Objection: handover.ObjectionTo(state, l.production(), inDoubt, int(compared.GetScaleOut())),
	}
	if mayTakeResult := f.HasOnlyDefault || f.Present.AwaitsSearch; mayTakeResult && l.hasResizedScript(result) {
		f.Search.Objection = cmp.Or(f.Search.Objection, rationale.Resized)
	}
	if target := l.targetOf(r, searched); target != searched.GetTargetSeconds() {
		f.Search.TargetSeconds, f.Search.Measured = target, measuredSizes(r, measurements(state), result)
	}
	return nil
}

// hasResizedScript compares the size in the script of the job's latest request with the one that its search saw there.
func (l *ledger) hasResizedScript(result *karasuv1.Configuration) bool {
	searched, present := l.terms.GetScript(), l.state.GetSettings().GetBaseline()
	sawScript := (searched.GetScaleOut() > 0 || l.terms.GetScriptHasNoSize()) && !searched.GetSizeIsStated()
	isComparable := sawScript && !l.statesSize() && present.GetMachineType() == searched.GetMachineType() && present != nil
	return isComparable && handover.IsResized(int(searched.GetScaleOut()), int(present.GetScaleOut()), int(result.GetScaleOut()))
}

// withStoredGoal returns a request with the job's target, and with its latest input unless it states one.
func (l *ledger) withStoredGoal(r *karasuv1.BeginRunRequest) *karasuv1.BeginRunRequest {
	effective := proto.CloneOf(r)
	effective.TargetSeconds, effective.ClearTarget, effective.SearchTarget = l.state.GetSettings().GetTargetSeconds(), true, false
	for _, e := range slices.Backward(l.status.GetHistory()) {
		effective.InputBytes = cmp.Or(effective.GetInputBytes(), e.GetInputBytes())
	}
	return effective
}

// searchResult returns the settings and the best size of the job's search, or nils. It also brings the stored
// result up to date, which tuning reads even if it keeps the job's size.
func (l *ledger) searchResult(ctx context.Context) (advisor.Found, error) {
	found, err := l.advisor.Searched(ctx, l.status.GetJob())
	if errors.Is(err, advisor.ErrMachinesGone) {
		return advisor.Found{}, nil // karasu search status reports it
	}
	if ofSearch := (model.Run{Workload: wire.ToLabels("", found.Settings.GetWorkload())}); !l.stored.MayBeCurrent(&ofSearch) {
		return advisor.Found{State: found.State}, err
	}
	return found, err
}

// origin describes a baseline that was adopted from the job's search.
func (l *ledger) origin(ctx context.Context) rationale.Origin {
	if l.baseline().EnlargedForSeconds > 0 {
		return rationale.Enlarged
	}
	searched, _ := l.jobs.Search(ctx, model.Workload{Job: l.status.GetJob()}) // only the wording depends on it
	result := searched.GetResult().GetConfiguration()
	if isLimited := l.state.GetSettings().GetPossibleSizes() != nil; isLimited && result != nil && !proto.Equal(result, l.status.GetBaseline()) {
		return rationale.Nearest
	}
	return rationale.Result
}

// adoptLabels gives a job the program of its search, if no trial has left a run and the user names none.
func (l *ledger) adoptLabels(ctx context.Context) error {
	given := l.state.GetSettings()
	if l.latest() != nil || given.GetAlgorithm() != "" {
		return nil
	}
	searched, err := l.jobs.Search(ctx, model.Workload{Job: l.status.GetJob(), Framework: given.GetFramework()})
	if w := searched.GetSettings().GetWorkload(); w != nil {
		given.Framework, given.Algorithm = w.GetFramework(), w.GetAlgorithm()
	}
	return err
}

// targetForTrials returns how long a search's trial may have taken, if its size is to finish a run in
// time; 0 is no limit. The runtime is assumed to grow in proportion to a larger input.
func targetForTrials(r *karasuv1.BeginRunRequest, searched *karasuv1.SearchSettings) float64 {
	if (model.Workload{Dataset: searched.GetWorkload().GetDataset()}).IsPerStep() {
		return 0
	}
	seconds := r.GetTargetSeconds()
	if inherits := !r.GetClearTarget() || r.GetSearchTarget(); inherits {
		seconds = cmp.Or(seconds, searched.GetTargetSeconds())
	}
	searchedBytes := searched.GetWorkload().GetInputBytes()
	if hasGrown := searchedBytes > 0 && r.GetInputBytes() > params.SameInput*searchedBytes; hasGrown {
		return seconds * searchedBytes / r.GetInputBytes()
	}
	return seconds
}

// measuredSizes returns a search's result and the sizes that could replace it for a client: larger ones, and
// those of other machine types if it varies them.
func measuredSizes(r *karasuv1.BeginRunRequest, steps []*karasuv1.SearchStep, result *karasuv1.Configuration) (out []handover.Measured) {
	var sizes []model.Configuration
	seconds, costs := map[model.Configuration][]float64{}, map[model.Configuration][]float64{}
	for _, step := range steps {
		size := step.GetRun().GetConfiguration()
		isCandidate := size.GetScaleOut() >= result.GetScaleOut()
		if size.GetMachineType() != result.GetMachineType() {
			isCandidate = r.GetVaryMachineType() && canApply(r, size) && !step.GetOutside()
		}
		if !isCandidate {
			continue
		}
		c := jobs.Configuration(size)
		if len(seconds[c]) == 0 {
			sizes = append(sizes, c)
		}
		seconds[c] = append(seconds[c], step.GetRun().GetRuntimeSeconds())
		costs[c] = append(costs[c], cmp.Or(step.GetCostUsd(), step.GetBillingHours(), step.GetCoreHours()))
	}
	for _, c := range sizes {
		out = append(out, handover.Measured{Size: wire.FromConfiguration(c), Seconds: stats.Median(seconds[c]), Cost: stats.Median(costs[c])})
	}
	return out
}

// measurements returns the plausible, completed runs that a search was based on: its trials, and earlier runs with its input.
func measurements(state *karasuv1.SearchState) []*karasuv1.SearchStep {
	var lastTrial float64
	for _, step := range state.GetSteps() {
		if step.GetRun().GetTrial() {
			lastTrial = max(lastTrial, step.GetRun().GetStartUnixMillis())
		}
	}
	searchedBytes := state.GetSettings().GetWorkload().GetInputBytes()
	return slices.DeleteFunc(slices.Clone(state.GetSteps()), func(step *karasuv1.SearchStep) bool {
		run := step.GetRun()
		inputBytes := run.GetWorkload().GetInputBytes()
		hadSameInput := max(inputBytes, searchedBytes) <= params.SameInput*min(inputBytes, searchedBytes)
		isComparable := hadSameInput && run.GetStartUnixMillis() < lastTrial && !step.GetOutside()
		completed := run.GetOutcome() == karasuv1.Outcome_OUTCOME_OK && run.GetIgnored() == ""
		informedSearch := run.GetTrial() || isComparable
		return !completed || !informedSearch
	})
}

// canApply reports whether a client can run its job on a size, without changing what the user has stated.
func canApply(r *karasuv1.BeginRunRequest, size *karasuv1.Configuration) bool {
	if r.GetObserveOnly() {
		return false
	}
	if r.GetFramework() != "spark" {
		return true
	}
	// spark-submit sets executors, so a number of machines is no size for it.
	_, isShape := model.ParseExecutorShape(size.GetMachineType())
	return isShape && r.GetSizeUnstated() && cmp.Or(r.GetStatedShape(), size.GetMachineType()) == size.GetMachineType()
}
