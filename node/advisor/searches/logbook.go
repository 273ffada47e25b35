package searches

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	// maxDocumentBytes bounds each JSON document that a client stores.
	maxDocumentBytes = 256 << 10
	// maxDetailBytes bounds the details of all of a search's trials. That is enough for some hundred of them.
	maxDetailBytes = 512 << 10
	// maxTextBytes bounds a reason that a client gives.
	maxTextBytes = 16 << 10
)

func sizeOf(t *karasuv1.LoggedTrial) model.Configuration {
	return jobs.Configuration(t.GetConfiguration())
}

func isClaimed(t *karasuv1.LoggedTrial) bool {
	return t.GetPhase() == karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED
}

func claimedTrials(logbook *karasuv1.Logbook) []*karasuv1.LoggedTrial {
	return slices.DeleteFunc(slices.Clone(logbook.GetTrials()), func(t *karasuv1.LoggedTrial) bool { return !isClaimed(t) })
}

func trialsWith(logbook *karasuv1.Logbook, outcome karasuv1.Outcome) []*karasuv1.LoggedTrial {
	return slices.DeleteFunc(slices.Clone(logbook.GetTrials()), func(t *karasuv1.LoggedTrial) bool { return t.GetOutcome() != outcome })
}

// putTrial adds, replaces or withdraws a trial, and returns its earlier version or nil.
func putTrial(logbook *karasuv1.Logbook, t *karasuv1.LoggedTrial) (earlier *karasuv1.LoggedTrial) {
	at := slices.IndexFunc(logbook.Trials, func(other *karasuv1.LoggedTrial) bool { return other.GetId() == t.GetId() })
	if at < 0 {
		logbook.Trials = append(logbook.Trials, t)
	} else {
		earlier, logbook.Trials[at] = logbook.Trials[at], t
		t.Uncounted, t.StartUnixMillis = t.GetUncounted() || earlier.GetUncounted(), earlier.GetStartUnixMillis()
		t.ChecksWork = earlier.GetChecksWork()
	}
	if t.GetPhase() == karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN {
		remove(&logbook.Trials, t)
	}
	// The oldest trials of a very long search keep only what its limits need.
	total := 0
	for _, kept := range slices.Backward(logbook.Trials) {
		total += len(kept.GetDetails())
		if total > maxDetailBytes {
			kept.Details = nil
		}
	}
	return earlier
}

// spending returns what counts towards the limits.
func spending(logbook *karasuv1.Logbook) *karasuv1.TrialSpending {
	count := func(outcome karasuv1.Outcome) uint32 {
		return uint32(len(slices.DeleteFunc(trialsWith(logbook, outcome), (*karasuv1.LoggedTrial).GetUncounted)))
	}
	spent := &karasuv1.TrialSpending{Stopped: count(karasuv1.Outcome_OUTCOME_TIMEOUT), Failed: count(karasuv1.Outcome_OUTCOME_FAILED)}
	spent.Trials = count(karasuv1.Outcome_OUTCOME_OK) + spent.Stopped + spent.Failed
	for _, t := range chargedTrials(logbook) {
		spent.Cost += t.GetCost()
		if t.GetUncounted() {
			spent.EarlierTrials++
		}
	}
	return spent
}

// chargedTrials returns the trials whose cost counts towards the limit.
func chargedTrials(logbook *karasuv1.Logbook) (charged []*karasuv1.LoggedTrial) {
	firstOfVersion := int(max(logbook.GetTrialsBeforeVersion(), logbook.GetTrialsBeforeChange()))
	for i, t := range logbook.GetTrials() {
		if !t.GetUncounted() || i >= firstOfVersion || !logbook.GetTerms().GetMaxCostPerVersion() {
			charged = append(charged, t)
		}
	}
	return charged
}

func invalid(field, problem string) error { return &model.FieldError{Field: field, Problem: problem} }

func checkJob(job string) error { return checkName("job", model.NormalizeName(job)) }

func checkName(field, name string) error {
	if name == "" || len(name) > model.MaxName {
		return invalid(field, fmt.Sprintf("must have 1 to %d bytes", model.MaxName))
	}
	return nil
}

func checkText(field, text string) error {
	if len(text) > maxTextBytes {
		return invalid(field, fmt.Sprintf("must have at most %d bytes", maxTextBytes))
	}
	return nil
}

func checkDocument(field string, document []byte) error {
	if len(document) > maxDocumentBytes || len(document) > 0 && !json.Valid(document) {
		return invalid(field, fmt.Sprintf("must be JSON of at most %d bytes", maxDocumentBytes))
	}
	return nil
}

func checkAmounts(field string, amounts ...float64) error {
	const largest = 1e100 // sums of such amounts stay finite
	for _, amount := range amounts {
		if !(amount >= 0 && amount <= largest) {
			return invalid(field, fmt.Sprintf("must have times and costs between 0 and %g: %g", largest, amount))
		}
	}
	return nil
}

func checkSetup(setup *karasuv1.TrialSetup) error {
	return cmp.Or(checkDocument("sizing", setup.GetSizing()), checkDocument("short_plan", setup.GetShortPlan()),
		checkDocument("measured_command", setup.GetMeasuredCommand()))
}

func checkTerms(terms *karasuv1.TrialTerms) error {
	outline := terms.GetOutline()
	switch {
	case terms.GetMaxRuns() == 0, terms.GetParallel() == 0:
		return invalid("terms", "need max_runs and parallel of at least 1")
	case max(len(terms.GetChangedCommand()), len(outline.GetText()), len(outline.GetScripts()), len(outline.GetWork())) > maxCommandHashBytes:
		return invalid("terms", fmt.Sprintf("can have a changed_command and other hashes of at most %d bytes", maxCommandHashBytes))
	case len(terms.GetUnavailable()) > search.MaxCandidates, len(terms.GetExcludedMachineTypes()) > search.MaxCandidates:
		return invalid("terms", fmt.Sprintf("can name at most %d sizes or machine types", search.MaxCandidates))
	}
	if baseline := terms.GetBaseline(); baseline != nil {
		if _, err := wire.ToConfiguration(baseline); err != nil {
			return err
		}
	}
	_, err := jobs.ToConfigurations(terms.GetUnavailable())
	return cmp.Or(err, checkRequest(terms), checkAmounts("terms", terms.GetMaxCostUsd(), terms.GetMaxCoreHours(), terms.GetShortSeconds(), terms.GetScript().GetTimeLimitSeconds()))
}

func checkTrial(t *karasuv1.LoggedTrial) error {
	switch t.GetPhase() {
	case karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN:
		return checkName("trial ID", t.GetId())
	case karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED, karasuv1.TrialPhase_TRIAL_PHASE_SETTLED:
	default:
		return invalid("trial", "must be claimed, settled or withdrawn")
	}
	_, err := wire.ToConfiguration(t.GetConfiguration())
	e := t.GetEstimate()
	return cmp.Or(err, checkName("trial ID", t.GetId()), checkText("host", t.GetHost()), checkDocument("details", t.GetDetails()),
		checkAmounts("trial", t.GetCost(), t.GetBillingHours(), t.GetGpuHours(), t.GetWallSeconds(), t.GetOverheadSeconds()),
		checkAmounts("estimate", e.GetSeconds(), e.GetCost(), e.GetCostPerSecond(), e.GetObjectivePerSecond()))
}
