package trials

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/batch"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A pipe to tee or a last command hides a program's exit code, so a trial can succeed although its output ends with
// an error. Only other sizes can show whether that was a crash. Its run is held in doubt until they have, and is then corrected.
//
// Correcting a run needs a token that may delete runs.

// crashStatus is what the errors in the output of a successful trial mean.
type crashStatus string

const (
	// noCrash trials have no errors, or only those that every size prints, or that [situation.judgeByOwnSize] finds harmless.
	noCrash crashStatus = ""
	// suspectedCrash trials have not been compared with the script's own size and one other.
	suspectedCrash crashStatus = "suspected"
	// hiddenCrash trials end with an error that another trial did not print.
	hiddenCrash crashStatus = "crashed"
)

// errorLines are hashes of the lines that suggest a crash in the output of a successful trial.
type errorLines struct {
	// All include the Final ones, which the program printed just before it ended by itself.
	All, Final []string    `json:",omitempty"`
	Status     crashStatus `json:",omitempty"`
	// AreExceptions is true if no final line [batch.IsGrave].
	AreExceptions bool `json:",omitempty"`
	// RunID is that of the trial's run, if there are final lines.
	RunID string `json:",omitempty"`
}

func (t *trial) crashStatus() crashStatus {
	if t.Errors == nil {
		return noCrash
	}
	return t.Errors.Status
}

// readErrors looks for a crash in a trial that has succeeded.
func (r *Runner) readErrors(t *trial) {
	t.Errors = nil
	all, isReadable := batch.CrashLines(r.logsOf(t)...)
	if t.ending.Kind != wrapper.Completed || !isReadable {
		return
	}
	var final map[string]string
	if wasCut := t.Short != nil && t.Short.WasCut(); !wasCut {
		final = batch.FinalCrashLines(r.logsOf(t)...)
	}
	found := &errorLines{All: slices.Sorted(maps.Keys(all)), Final: slices.Sorted(maps.Keys(final))}
	found.AreExceptions = len(final) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(final)), batch.IsGrave)
	for _, hash := range found.Final {
		r.Note("warning: %s: the job succeeded, but printed: %s", t.Configuration, final[hash])
	}
	if r.Launcher.Trusted() {
		found.Final = nil
	}
	t.Errors = found
	r.setCrashStatus(t, r.judgeErrors(t))
}

// inspected returns the trials whose errors are known.
func (s *situation) inspected() []*trial {
	return slices.DeleteFunc(s.presentTrials(), func(t *trial) bool { return t.Errors == nil })
}

func (s *situation) isPrintedByAll(hash string) bool {
	return !slices.ContainsFunc(s.inspected(), func(t *trial) bool { return !slices.Contains(t.Errors.All, hash) })
}

func (s *situation) judgeErrors(t *trial) crashStatus {
	for _, hash := range t.Errors.Final {
		if !s.isPrintedByAll(hash) {
			return s.judgeByOwnSize(t)
		}
	}
	if len(t.Errors.Final) > 0 && !s.hasControls() {
		return suspectedCrash
	}
	return noCrash
}

// judgeByOwnSize judges a trial with an error that some sizes do not print. A late crash lies on the curve too, so that
// is not enough. The error is harmless if the script's own size, on which the job is known to work, also prints it.
// A job without such a size has no control, and is believed if the error is only a named exception. A pool of workers may print
// one at every exit, and failing those trials would leave the job on one rank. The price is that a late exception passes too.
func (s *situation) judgeByOwnSize(t *trial) crashStatus {
	if t.crashStatus() == hiddenCrash || !s.liesOnCurve(t) {
		return hiddenCrash
	}
	if lacksOwnSize := s.ownSize().ScaleOut == 0; lacksOwnSize && t.Errors.AreExceptions {
		return noCrash
	}
	control := s.trialOnOwnSize()
	if control == nil && s.isUntried(s.ownSize()) && s.nearestToOwn(s.isUntried) == s.ownSize() {
		return suspectedCrash
	}
	if control == nil || !s.liesOnCurve(control) {
		return hiddenCrash
	}
	if slices.ContainsFunc(t.Errors.Final, func(hash string) bool { return !slices.Contains(control.Errors.All, hash) }) {
		return hiddenCrash
	}
	return noCrash
}

// trialOnOwnSize returns nil unless one has been inspected there, and has not crashed.
func (s *situation) trialOnOwnSize() *trial {
	for _, t := range slices.Backward(s.inspected()) {
		if t.Configuration == s.ownSize() && t.crashStatus() != hiddenCrash {
			return t
		}
	}
	return nil
}

// liesOnCurve reports whether a whole trial is no faster than its smaller neighbours allow. One of them must lack its errors.
func (s *situation) liesOnCurve(t *trial) (hasCleanNeighbour bool) {
	const maxEfficiency = 1.15
	work := func(of *trial) float64 {
		return float64(of.Configuration.ScaleOut) * cmp.Or(of.ending.StatedSeconds, of.ending.WallSeconds)
	}
	for _, other := range s.inspected() {
		isSmaller := other.Configuration.MachineType == t.Configuration.MachineType && other.Configuration.ScaleOut < t.Configuration.ScaleOut
		if !isSmaller || other.crashStatus() == hiddenCrash {
			continue
		}
		if work(other) > maxEfficiency*work(t) {
			return false
		}
		hasCleanNeighbour = hasCleanNeighbour || !slices.Equal(other.Errors.Final, t.Errors.Final)
	}
	return hasCleanNeighbour && t.Short == nil
}

// hasControls reports whether two sizes have been inspected, including the one on which the job is most likely to work.
func (s *situation) hasControls() bool {
	sizes := map[model.Configuration]bool{}
	for _, t := range s.inspected() {
		sizes[t.Configuration] = true
	}
	likeliest := s.nearestToOwn(func(c model.Configuration) bool { return sizes[c] || s.isUntried(c) })
	return len(sizes) > 1 && sizes[likeliest]
}

func (s *situation) suspectsCrash() bool {
	return slices.ContainsFunc(s.presentTrials(), func(t *trial) bool { return t.crashStatus() == suspectedCrash })
}

// harmlessLines returns the hashes of the errors that every size has printed, or that the script's own size or a believed trial has survived.
func (s *situation) harmlessLines() []string {
	if !s.hasControls() {
		return nil
	}
	if control := s.trialOnOwnSize(); control != nil {
		return control.Errors.All
	}
	harmless := slices.DeleteFunc(slices.Clone(s.inspected()[0].Errors.All), func(hash string) bool { return !s.isPrintedByAll(hash) })
	for _, t := range s.inspected() {
		if t.crashStatus() == noCrash {
			harmless = append(harmless, t.Errors.Final...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(harmless)))
}

func (r *Runner) setCrashStatus(t *trial, status crashStatus) {
	t.Errors.Status = status
	t.applyCrash()
	if status == hiddenCrash {
		r.Note("the trial on %s counts as failed, because another did not print its error; if the program recovered from it, add --no-detached --restart", t.Configuration)
	}
}

// applyCrash makes a trial with a hidden crash one that has failed.
func (t *trial) applyCrash() {
	if t.crashStatus() != hiddenCrash {
		return
	}
	end := &t.ending
	end.Kind, end.Confirmed, end.Note = wrapper.Failed, false, "the program crashed, although its script succeeded"
	if t.IsSlurmJob { // any other has only its stated runtime to show what it has cost
		end.StatedSeconds, end.Timing = 0, model.TimingUnstated
	}
}

// reviseCrashes corrects the runs of earlier trials whose errors a new trial has explained.
func (r *Runner) reviseCrashes(ctx context.Context) error {
	for _, t := range r.inspected() {
		isItsRun := func(step *karasuv1.SearchStep) bool { return step.GetRun().GetId() == t.Errors.RunID }
		status := r.judgeErrors(t)
		isNews := status != t.Errors.Status && status != suspectedCrash
		if t.Outcome != model.OK || !isNews || !slices.ContainsFunc(r.state.GetSteps(), isItsRun) {
			continue
		}
		if err := r.replaceRun(ctx, t, status); err != nil {
			return err
		}
	}
	return nil
}

// replaceRun deletes first. If the command dies in between, the size merely has no run, and is tried again.
func (r *Runner) replaceRun(ctx context.Context, t *trial, status crashStatus) error {
	_, err := r.Daemon.DeleteRuns(ctx, connect.NewRequest(&karasuv1.DeleteRunsRequest{Ids: []string{t.Errors.RunID}}))
	if connect.CodeOf(err) == connect.CodePermissionDenied {
		r.Note("warning: the run on %s cannot be corrected: %v", t.Configuration, err)
		return nil
	}
	if err != nil {
		return err
	}
	r.setCrashStatus(t, status)
	if err := r.refresh(ctx); err != nil {
		return err
	}
	t.EarlierRuns = len(stepsOn(r.state, t.Configuration))
	index, err := r.reportRun(ctx, t, nil)
	if err != nil {
		return err
	}
	t.adoptRun(r.state.GetSteps()[index].GetRun())
	return r.log(ctx, t)
}
