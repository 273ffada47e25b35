package searches

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Gate says which of a search's sizes may be tried. It is read-only, and the zero value allows all.
//
// A closed size is one on which the client starts no trial. It is removed from the candidates, so that the search
// behaves as if it had never been listed. A size that is too slow for the script's time limit remains a candidate,
// because a further run can change that forecast.
type Gate struct {
	logbook *karasuv1.Logbook
	isStudy bool
	runs    []model.Run
	// unavailable are the sizes of the terms, tried those with a run, and started those with a trial or a dated run.
	unavailable, tried, started map[model.Configuration]bool
	// longestSeconds is the longest runtime of a completed run, or 0.
	longestSeconds float64
	// listed are all of the search's sizes, and largestOpen is the largest scale-out of those that are not removed.
	listed      []model.Configuration
	largestOpen int
}

// Gate returns the search's gate, given all runs of its job.
func (s *Search) Gate(runs []model.Run) Gate {
	g := Gate{logbook: s.logbook, isStudy: s.Settings.GetMinEfficiency() > 0, runs: runs}
	g.tried, g.started = map[model.Configuration]bool{}, map[model.Configuration]bool{}
	g.unavailable = setOf(s.logbook.GetTerms().GetUnavailable())
	for i := range runs {
		g.tried[runs[i].Configuration] = true
		if history.ShowsThatSizeStarts(&runs[i]) {
			g.started[runs[i].Configuration] = true
		}
		if runs[i].Outcome == model.OK {
			g.longestSeconds = max(g.longestSeconds, runs[i].RuntimeSeconds)
		}
	}
	return g
}

// Among returns the gate with all of the search's sizes.
func (g Gate) Among(listed []model.Configuration) Gate {
	g.listed, g.largestOpen = listed, 0
	for _, c := range listed {
		if !g.Removes(c) {
			g.largestOpen = max(g.largestOpen, c.ScaleOut)
		}
	}
	return g
}

// Removes reports whether a size is no candidate. An unavailable size on which the job has started remains one, as it may be the best.
func (g Gate) Removes(c model.Configuration) bool {
	return excludes(g.logbook.GetTerms(), c) || g.unavailable[c] && !g.started[c]
}

// Allows reports whether a trial may be made on a size with an expected runtime, which is 0 if it is unknown.
func (g Gate) Allows(c model.Configuration, expectedSeconds float64) bool {
	return !g.isClosed(c) && !g.exceedsTimeLimit(expectedSeconds) && !g.isPostponed(c)
}

func (g Gate) isClosed(c model.Configuration) bool {
	return g.unavailable[c] || excludes(g.logbook.GetTerms(), c)
}

// Closed returns the listed sizes that are excluded or unavailable.
func (g Gate) Closed() []model.Configuration {
	return slices.DeleteFunc(slices.Clone(g.listed), func(c model.Configuration) bool { return !g.isClosed(c) })
}

func (g Gate) script() *karasuv1.ScriptRequest { return g.logbook.GetTerms().GetScript() }

// exceedsTimeLimit reports whether Slurm would end a whole trial before an expected runtime. Only a completed run of
// the job itself makes the forecast good enough. If such a run took longer than the limit, the limit says nothing:
// the script states its own runtimes, or it had more work then.
func (g Gate) exceedsTimeLimit(expectedSeconds float64) bool {
	limit := g.script().GetTimeLimitSeconds()
	isComparable := g.longestSeconds > 0 && g.longestSeconds <= limit+slurmLateness
	isLimited := limit > 0 && g.logbook.GetTerms().GetShortSeconds() == 0
	return isLimited && isComparable && expectedSeconds > max(limit, g.longestSeconds)
}

// slurmLateness is the number of seconds by which Slurm may let a job exceed its time limit.
const slurmLateness = 30

// OwnLimitSeconds returns the time after which the job's command gives up by itself, as under timeout(1), or 0 if no
// trial has shown one. A longer run that has completed refutes it. A study needs none, since it climbs from its smallest size.
func (g Gate) OwnLimitSeconds() (seconds float64) {
	gaveUp := map[model.Configuration]bool{}
	for _, t := range trialsWith(g.logbook, karasuv1.Outcome_OUTCOME_TIMEOUT) {
		if t.GetCrashed() && !t.GetUncounted() {
			gaveUp[sizeOf(t)] = true
		}
	}
	for i := range g.runs {
		if r := &g.runs[i]; r.Trial && r.Outcome == model.Timeout && gaveUp[r.Configuration] {
			seconds = max(seconds, r.RuntimeSeconds)
		}
	}
	if g.isStudy || seconds < g.longestSeconds {
		return 0
	}
	return seconds
}

// timeouts returns the trials of a Slurm study that reached a time limit.
func (g Gate) timeouts() []*karasuv1.LoggedTrial {
	if !g.isStudy || g.script() == nil {
		return nil
	}
	isOfEarlierVersion := func(t *karasuv1.LoggedTrial) bool {
		isItsRun := func(r model.Run) bool { return r.Configuration == sizeOf(t) && r.Outcome == model.Timeout }
		return t.GetUncounted() && !slices.ContainsFunc(g.runs, isItsRun)
	}
	return slices.DeleteFunc(trialsWith(g.logbook, karasuv1.Outcome_OUTCOME_TIMEOUT), isOfEarlierVersion)
}

// postponedBelow returns the size with which a study continues after a timeout, or 0 if it has had none. A study
// climbs from the smallest size, but a script's time limit is made for its own size. A script that states no size
// is given one more trial.
func (g Gate) postponedBelow() int {
	timeouts := g.timeouts()
	if len(timeouts) == 0 {
		return 0
	}
	size := cmp.Or(int(g.script().GetScaleOut()), sizeOf(timeouts[0]).ScaleOut+1)
	return min(size, cmp.Or(g.largestOpen, size))
}

// isPostponed reports whether a small size is skipped after a timeout. It is tried only once a larger one has
// completed in so few node hours that it must fit the limit too.
func (g Gate) isPostponed(c model.Configuration) bool {
	if c.ScaleOut >= g.postponedBelow() {
		return false
	}
	showsFit := func(t *karasuv1.LoggedTrial) bool {
		nodes := sizeOf(t).ScaleOut
		return nodes > c.ScaleOut && t.GetWallSeconds()*float64(nodes) <= g.timeLimitSeconds()*float64(c.ScaleOut)
	}
	return !slices.ContainsFunc(trialsWith(g.logbook, karasuv1.Outcome_OUTCOME_OK), showsFit)
}

// timeLimitSeconds returns the script's limit, or the time of the first timeout if that came sooner.
func (g Gate) timeLimitSeconds() float64 {
	stated := g.script().GetTimeLimitSeconds()
	if timeouts := g.timeouts(); len(timeouts) > 0 {
		return min(timeouts[0].GetWallSeconds(), cmp.Or(stated, math.Inf(1)))
	}
	return stated
}

// timedOut returns the trial which shows that a study's job never completes within its time limit, or nil.
func (g Gate) timedOut() *karasuv1.LoggedTrial {
	timeouts := g.timeouts()
	if len(timeouts) == 0 || g.longestSeconds > 0 {
		return nil
	}
	largest := slices.MaxFunc(timeouts, func(a, b *karasuv1.LoggedTrial) int { return sizeOf(a).ScaleOut - sizeOf(b).ScaleOut })
	if sizeOf(largest).ScaleOut < g.postponedBelow() {
		return nil
	}
	return largest
}

func (g Gate) hasOnlyCrashed() bool {
	hasWorked := slices.ContainsFunc(g.runs, func(r model.Run) bool { return r.Outcome != model.Failed })
	hasCrashed := len(g.runs) > 0 && slices.ContainsFunc(g.logbook.GetTrials(), (*karasuv1.LoggedTrial).GetCrashed)
	return hasCrashed && !hasWorked
}

// Notes explain the sizes that the gate has kept from the search. withheld are the candidates that it did not allow.
func (g Gate) Notes(withheld []model.Configuration) (notes []string) {
	if n := len(g.Closed()); n > 0 {
		notes = append(notes, fmt.Sprintf("the search leaves out %s that the latest karasu search run excluded or could not start", report.Counted(n, "size")))
	}
	var slow []string
	for _, c := range withheld {
		if !g.isClosed(c) && !g.tried[c] {
			slow = append(slow, c.String())
		}
	}
	if len(slow) == 0 {
		return notes
	}
	const maxNamed = 4
	if len(slow) > maxNamed {
		slow = append(slow[:maxNamed], report.Counted(len(slow)-maxNamed, "more size"))
	}
	return append(notes, fmt.Sprintf("no trial is made on %s, where the job may exceed its time limit of %s; with sbatch, --trial-time can measure such sizes",
		report.Listed(slow), report.Seconds(g.timeLimitSeconds())))
}

func setOf(sizes []*karasuv1.Configuration) map[model.Configuration]bool {
	set := make(map[model.Configuration]bool, len(sizes))
	for _, c := range sizes {
		set[jobs.Configuration(c)] = true
	}
	return set
}

func namesTypeOf(c model.Configuration) func(name string) bool {
	return func(name string) bool { return strings.EqualFold(name, c.MachineType) }
}

func excludes(terms *karasuv1.TrialTerms, c model.Configuration) bool {
	return slices.ContainsFunc(terms.GetExcludedMachineTypes(), namesTypeOf(c))
}

// allowsMore reports whether some terms may allow a size that earlier ones, which can be nil, did not.
func allowsMore(terms, earlier *karasuv1.TrialTerms) bool {
	if earlier == nil { // imported runs may have concluded a search before its script or its baseline was known
		return terms.GetMeasuresOwnSize() || terms.GetBaseline() != nil
	}
	unavailable := setOf(terms.GetUnavailable())
	opensSize := slices.ContainsFunc(earlier.GetUnavailable(), func(c *karasuv1.Configuration) bool { return !unavailable[jobs.Configuration(c)] })
	opensType := slices.ContainsFunc(earlier.GetExcludedMachineTypes(), func(name string) bool { return !excludes(terms, model.Configuration{MachineType: name}) })
	needsControl := terms.GetControlSize() != nil && !proto.Equal(terms.GetControlSize(), earlier.GetControlSize())
	mayNeedWitness := terms.GetBaseline() != nil && !proto.Equal(terms.GetBaseline(), earlier.GetBaseline())
	return opensSize || opensType || needsControl || mayNeedWitness || !proto.Equal(terms.GetScript(), earlier.GetScript())
}
