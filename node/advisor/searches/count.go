package searches

// A changed job needs a fresh count of trials, but a command that differs in every call must not get one each time.
// A clear change of the runtimes therefore resets any limit. An edited command or a small change, which a template
// or noise can also produce, renews only the default limit, and only a few times in a row.
//
// Money is renewed only by a version. Its trials begin before it does, so they get its money once they show a clear change.
// Further edits until then share that amount, and its trials return to the present version if the change is undone.
//
// A changed date or a generated ID in the command is measured, but renews no limit. Without a fresh count, a changed
// command is measured only while trials are left.

const maxRenewals = 5

func (s *Search) hasTrialLeft() bool {
	return spending(s.logbook).GetTrials() < s.logbook.GetTerms().GetMaxRuns()
}

func (s *Search) mayRenewCount() bool {
	return s.logbook.GetTerms().GetMaxRunsIsDefault() && s.logbook.GetRenewals() < maxRenewals
}

// renewCount takes the first n trials out of the count, if [Search.mayRenewCount] allows that.
func (s *Search) renewCount(n int) {
	if !s.mayRenewCount() {
		return
	}
	before := spending(s.logbook).GetTrials()
	s.uncount(n)
	if spending(s.logbook).GetTrials() < before {
		s.logbook.Renewals++
	}
}

// resetCount takes the first n trials out of the count, because they measured other work.
func (s *Search) resetCount(n int) {
	s.uncount(n)
	s.logbook.Renewals = 0
}

// uncount takes the settled ones among the first n trials out of the count.
func (s *Search) uncount(n int) {
	for i, t := range s.logbook.GetTrials() {
		if i < n && !isClaimed(t) {
			t.Uncounted = true
		}
	}
}
