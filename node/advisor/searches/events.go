package searches

import (
	"slices"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Claim reserves a size for a run, and resumes a halted search. isRepeat is true if the size already has a run.
func (s *Search) Claim(c model.Configuration, isRepeat bool) {
	s.halt, s.unavailable, s.logbook.Failure = nil, nil, nil
	if isRepeat {
		s.RepeatClaims = append(s.RepeatClaims, c)
	} else {
		s.Claims = append(s.Claims, c)
	}
}

// ClaimSpare reserves a size although the search has concluded. A client that obeys the stop never releases it,
// so it affects only other spare claims.
func (s *Search) ClaimSpare(c model.Configuration) { s.Spares = append(s.Spares, c) }

// Abandon gives up a claim without a run, and reports whether there was one. A trial that held it is withdrawn.
func (s *Search) Abandon(c model.Configuration) bool {
	s.logbook.Trials = slices.DeleteFunc(s.logbook.Trials, func(t *karasuv1.LoggedTrial) bool { return isClaimed(t) && sizeOf(t) == c })
	return s.release(c) || remove(&s.Spares, c)
}

// Report adds a run, which ends its claim and resumes a halted search. It shows that its machine type can be had.
func (s *Search) Report(run model.Run) {
	s.Reports, s.halt, s.logbook.Failure = append(s.Reports, run), nil, nil
	s.resumeOnSpare(run.Configuration)
	if s.release(run.Configuration) {
		s.claimedRuns = append(s.claimedRuns, run.ID())
	}
	if terms := s.logbook.GetTerms(); terms != nil {
		terms.ExcludedMachineTypes = slices.DeleteFunc(terms.ExcludedMachineTypes, namesTypeOf(run.Configuration))
	}
}

// UndoReport removes the latest report. If it had a claim, that returns, unless the size has another run.
func (s *Search) UndoReport(sizeHasOtherRun bool) {
	last := len(s.Reports) - 1
	run := s.Reports[last]
	s.Reports = s.Reports[:last]
	hadClaim := remove(&s.claimedRuns, run.ID())
	if hadClaim && !sizeHasOtherRun && !s.hasClaim(run.Configuration) {
		s.Claims = append(s.Claims, run.Configuration)
	}
}

// Observe precedes an evaluation with all of the job's runs, including imported ones. If they show
// something new, the stored result no longer holds.
func (s *Search) Observe(runs []model.Run) {
	for i := range runs {
		s.resumeOnSpare(runs[i].Configuration)
	}
	if basis := BasisOf(runs); basis != s.Result.Basis {
		s.Result, s.Spares = Result{Basis: basis}, nil
	}
}

// Conclude stores an evaluation that advises no further trial.
func (s *Search) Conclude(best model.Configuration, advice string) {
	s.Result = Result{Size: best, Stopped: true, Advice: advice, Basis: s.Result.Basis}
}

// Continue stores an evaluation that advises a further trial, or waits for one.
func (s *Search) Continue(best model.Configuration) {
	s.Result = Result{Size: best, Basis: s.Result.Basis}
}

// Halt makes the best size so far the result. Other commands then do not offer the unavailable sizes. The reason may be "".
func (s *Search) Halt(reason string, unavailable []*karasuv1.Configuration) {
	s.halt, s.unavailable, s.logbook.Failure = &halt{reason: reason}, unavailable, nil
}

// SetTerms replaces the terms of the trials. A conclusion holds only among the sizes that were open, so it
// lapses if the new terms allow more, or if they ask for more repeats.
func (s *Search) SetTerms(terms *karasuv1.TrialTerms) {
	terms = s.takeBilling(terms)
	asksForRepeats := terms.GetRepeats() > max(s.logbook.GetTerms().GetRepeats(), 1)
	beginsToPublish := terms.GetRepeatsForPublication() && !s.logbook.GetTerms().GetRepeatsForPublication()
	if asksForRepeats || beginsToPublish || allowsMore(terms, s.logbook.GetTerms()) {
		s.Continue(s.Result.Size)
	}
	s.reopenCheck(terms)
	s.logbook.Terms, s.hasClient = terms, true
}

// LogTrial adds a trial or replaces it. Its size is claimed for as long as its phase says so.
func (s *Search) LogTrial(t *karasuv1.LoggedTrial) {
	earlier := putTrial(s.logbook, t)
	// A client that crashed may never have learned the earlier size, and Slurm may have given the trial another.
	if earlier != nil {
		s.followTrials(sizeOf(earlier))
	}
	if earlier == nil || isClaimed(t) {
		s.followTrials(sizeOf(t))
	}
}

// followTrials claims a size if a trial holds it, and otherwise releases it.
func (s *Search) followTrials(size model.Configuration) {
	isHeld := slices.ContainsFunc(claimedTrials(s.logbook), func(other *karasuv1.LoggedTrial) bool { return sizeOf(other) == size })
	switch {
	case !isHeld:
		s.release(size)
	case !s.hasClaim(size):
		s.Claim(size, false)
	}
}

// resumeOnSpare turns all spare claims into ordinary ones if a run's size is among them. That run shows
// that the client ignores the stop, so the others are in progress too.
func (s *Search) resumeOnSpare(ranOn model.Configuration) {
	if !slices.Contains(s.Spares, ranOn) {
		return
	}
	for _, c := range s.Spares {
		if !slices.Contains(s.Claims, c) {
			s.Claims = append(s.Claims, c)
		}
	}
	s.Spares = nil
}

func (s *Search) hasClaim(c model.Configuration) bool {
	return slices.Contains(s.Claims, c) || slices.Contains(s.RepeatClaims, c)
}

// release ends the claim on a size, and reports whether there was one.
func (s *Search) release(c model.Configuration) bool {
	return remove(&s.Claims, c) || remove(&s.RepeatClaims, c)
}

func remove[T comparable](from *[]T, value T) bool {
	i := slices.Index(*from, value)
	if i >= 0 {
		*from = slices.Delete(slices.Clone(*from), i, i+1) // an evaluation may share the slice
	}
	return i >= 0
}

// ScaleCosts converts what the search's trials have cost to another unit.
func (s *Search) ScaleCosts(factor float64) {
	for _, t := range s.logbook.GetTrials() {
		t.Cost *= factor
	}
}
