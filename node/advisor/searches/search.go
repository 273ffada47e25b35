package searches

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor/versions"
	"github.com/karasu-project/karasu/node/runs/jobs"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// State is how far a search has come.
type State int

// The states. A new run or a claim can lead from each of them to the others.
const (
	// Open searches advise a further trial, and have none in progress.
	Open State = iota
	// Waiting searches have a claim whose run has not arrived.
	Waiting
	// Concluded searches advise no further trial.
	Concluded
	// Halted searches were ended by their user or by a limit, although they may advise a further trial.
	Halted
)

// HasEnded reports whether the best size so far is the search's result.
func (s State) HasEnded() bool { return s == Concluded || s == Halted }

// Search is a job's search while one request reads or changes it.
type Search struct {
	// The settings are as in [karasuv1.Search].
	Settings, Stated, SoloSettings *karasuv1.SearchSettings
	CreatedUnixMillis              float64
	TargetOnRequest                bool
	// WarmStart is nil unless peers changed the first trial.
	WarmStart *karasuv1.WarmStart
	// Reports are the runs that were reported to the search, in order.
	Reports []model.Run
	// Claims are the sizes on which a first run is in progress, and RepeatClaims those with a second.
	Claims, RepeatClaims []model.Configuration
	// Spares were claimed after the search had concluded; see [Search.ClaimSpare].
	Spares []model.Configuration
	Result Result
	// Check is nil unless the job had runs that the search may have to check.
	Check *karasuv1.StoredCheck
	// NewVersion is set if that check has found a change, which saving the search then stores.
	NewVersion *jobs.NewVersion
	// Undoubted are the trials whose changed command the check has just accepted, and SetAside those that have just
	// stopped counting without a version. Saving the search stores both.
	Undoubted, SetAside []model.Run
	// IsOutgoing is true for the search from before a pending remeasurement. It is only read.
	IsOutgoing bool

	// importedRuns are the IDs of the reports that were also imported, and claimedRuns of those that had a claim.
	importedRuns, claimedRuns []string
	// hasClient is true if this request has brought the terms, so that they describe a command which is running now.
	hasClient bool
	// billing came with those terms, and may be nil.
	billing *karasuv1.BillingRates
	// halt is nil unless the search is [Halted].
	halt *halt
	// unavailable are the sizes that other commands must not offer, as of the latest halt.
	unavailable []*karasuv1.Configuration
	// logbook is never nil. storedLogbook is its copy from the time of loading.
	logbook, storedLogbook *karasuv1.Logbook
}

// Result is the outcome of a search's latest evaluation.
type Result struct {
	// Size is the best one. It is zero while no run has met the limits.
	Size model.Configuration
	// Stopped is true if no further trial is advised. Advice then says why.
	Stopped bool
	Advice  string
	// Basis is [BasisOf] the job's runs, or "" if no result has been stored.
	Basis string
}

type halt struct {
	// reason is for the user, and is "" if the client gave none.
	reason string
	// isAtLimit is not stored, because the next client may have other limits.
	isAtLimit bool
}

// State returns the search's state.
func (s *Search) State() State {
	switch {
	case s.halt != nil:
		return Halted
	case len(s.Claims)+len(s.RepeatClaims) > 0:
		return Waiting
	case s.Result.Stopped:
		return Concluded
	}
	return Open
}

// Job returns the name of the search's job.
func (s *Search) Job() string { return s.Settings.GetWorkload().GetJob() }

// Message returns the search as it would be stored. It must not be modified.
func (s *Search) Message() *karasuv1.Search { return s.encode() }

// WasImported reports whether a reported run was also imported.
func (s *Search) WasImported(runID string) bool { return slices.Contains(s.importedRuns, runID) }

// Describe adds the search's spending, the time limit of its next trial, its failure and the reason for its end to an evaluation.
func (s *Search) Describe(state *karasuv1.SearchState) {
	if len(s.logbook.GetTrials()) > 0 {
		state.Spending = inCostUnit(spending(s.logbook), s.logbook, state)
	}
	if s.CheckOutcome() != versions.Unneeded {
		state.Check = s.Check.GetState()
	}
	state.UnmeasuredCommand = s.CommandPhase() == Unmeasured
	state.Problem = describeFailure(s.logbook)
	next, l := state.GetNext(), limits{state, s.logbook}
	if next.GetPrediction() != nil {
		next.LostAfterSeconds = finiteOrZero(l.lostAfter(l.nextTrial()))
	}
	switch {
	case s.halt != nil && s.halt.reason != "":
		state.StopReason = s.halt.reason
	case s.State().HasEnded() && next.GetStop():
		state.StopReason = cmp.Or(next.GetAdvice(), "one more run is not expected to pay off")
	case s.State() == Halted:
		state.StopReason = "the search was stopped with its best size so far, and another trial resumes it"
	}
}

// BasisOf returns a digest of what reopens a stopped search: another trial, or a production run that shows
// something new. Further production runs on a known size do not.
func BasisOf(runs []model.Run) string {
	shown := make([]string, len(runs))
	for i := range runs {
		if r := &runs[i]; r.Trial {
			shown[i] = fmt.Sprint(r.ID(), r.RuntimeSeconds)
		} else {
			shown[i] = fmt.Sprint(r.Configuration, r.Outcome)
		}
	}
	// A production run on a size that has completed a trial shows nothing new either.
	for i := range runs {
		if runs[i].Trial {
			shown = append(shown, fmt.Sprint(runs[i].Configuration, runs[i].Outcome))
		}
	}
	slices.Sort(shown)
	digest := sha256.Sum256([]byte(strings.Join(slices.Compact(shown), "\n")))
	return hex.EncodeToString(digest[:16])
}

// decode converts a stored search. The logbook must not be nil.
func decode(m *karasuv1.Search, logbook *karasuv1.Logbook) (*Search, error) {
	result := m.GetResult()
	s := &Search{
		Settings: m.GetSettings(), Stated: m.GetStated(), SoloSettings: m.GetSoloSettings(), CreatedUnixMillis: m.GetCreatedUnixMillis(), WarmStart: m.GetWarmStart(),
		importedRuns: slices.Clone(m.GetImportedRuns()), claimedRuns: slices.Clone(m.GetClaimedRuns()), IsOutgoing: m.GetOutgoing(),
		logbook: logbook, storedLogbook: proto.CloneOf(logbook), Check: m.GetCheck(), TargetOnRequest: m.GetTargetOnRequest(),
	}
	s.decodeResult(result)
	if s.IsOutgoing { // the logbook is that of its successor
		s.logbook = &karasuv1.Logbook{Terms: &karasuv1.TrialTerms{Unavailable: s.unavailable}}
	}
	for _, stored := range m.GetRuns() {
		run, err := wire.ToRun(stored)
		if err != nil {
			return nil, fmt.Errorf("stored search %q: %w", s.Job(), err)
		}
		// Searches of older versions also hold the runs from before they began.
		wasReported := stored.GetStartUnixMillis() >= s.CreatedUnixMillis && run.Origin == ""
		if wasReported || s.WasImported(run.ID()) {
			s.Reports = append(s.Reports, run)
		}
	}
	var err error
	if s.Claims, err = jobs.ToConfigurations(m.GetClaims()); err != nil {
		return nil, err
	}
	if s.RepeatClaims, err = jobs.ToConfigurations(m.GetRepeatClaims()); err != nil {
		return nil, err
	}
	s.Spares, err = jobs.ToConfigurations(result.GetSpareClaims())
	return s, err
}

func (s *Search) decodeResult(m *karasuv1.SearchResult) {
	s.Result = Result{jobs.Configuration(m.GetConfiguration()), m.GetStopped(), m.GetAdvice(), m.GetBasis()}
	s.halt, s.unavailable = nil, m.GetUnavailable()
	if m.GetAtLimit() {
		s.halt = &halt{reason: m.GetLimitReason()}
	}
}

// encode is the inverse of [decode].
func (s *Search) encode() *karasuv1.Search {
	result := &karasuv1.SearchResult{
		Stopped: s.Result.Stopped, Advice: s.Result.Advice, Basis: s.Result.Basis,
		SpareClaims: jobs.FromConfigurations(s.Spares), Unavailable: s.unavailable,
	}
	if s.Result.Size != (model.Configuration{}) {
		result.Configuration = wire.FromConfiguration(s.Result.Size)
	}
	if s.halt != nil {
		result.AtLimit, result.LimitReason = true, s.halt.reason
	}
	m := &karasuv1.Search{
		Settings: s.Settings, Stated: s.Stated, SoloSettings: s.SoloSettings, CreatedUnixMillis: s.CreatedUnixMillis, WarmStart: s.WarmStart,
		Claims: jobs.FromConfigurations(s.Claims), RepeatClaims: jobs.FromConfigurations(s.RepeatClaims),
		ClaimedRuns: s.claimedRuns, ImportedRuns: s.importedRuns, Result: result, Check: s.Check, TargetOnRequest: s.TargetOnRequest,
	}
	for _, run := range s.Reports {
		m.Runs = append(m.Runs, wire.FromRun(run))
	}
	return m
}
