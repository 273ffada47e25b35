package trials

import (
	"fmt"
	"os"

	"github.com/karasu-project/karasu/cmd/karasu/internal/short"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// A search's rules are the methods of a [situation], which has no daemon, journal, process or signal to ask. The runner
// adds each trial that has ended, and then follows [situation.decide].

// Terms are what the user's command states.
type Terms struct {
	Launcher *wrapper.Launcher
	Limits   Limits
	// Short is nil unless the trials are short ones.
	Short *short.Study
	// Excluded are machine types on which no trial is started. The name of a node covers its parts.
	Excluded []string
	// Baseline is the size that the user compares the result with, or nil.
	Baseline *karasuv1.Configuration
	// Repeat tells the user how to continue this search, such as "repeat the command".
	Repeat string
}

// situation is all that the rules know.
type situation struct {
	Terms
	state *karasuv1.SearchState
	// review is the daemon's latest answer to the terms.
	review *karasuv1.ReviewTrialsResponse
	// command is the launcher's, as it is stored. fingerprint is the launcher's, as it was at the latest request.
	command     []string
	fingerprint string
	// trials are the settled ones and those of the journal, and running those whose endings are awaited.
	trials, running []*trial
	// closings are the search's closing runs, which are not among its trials.
	closings []*trial
	// measured is nil until the search has a trial's run.
	measured *Measured
	// signal, once set, prevents further trials.
	signal os.Signal

	// neverStarted is the first trial that did not start before the command had worked, or nil.
	neverStarted error
	// cannotProveCommand is true once no smaller size is left on which the command could show that it works.
	cannotProveCommand bool
	// believesQuick is true once the user or a pair of trials has shown that the command is as quick as its job.
	believesQuick bool
	// lacking are the machine types that the command has reported as unavailable.
	lacking []string
	// refusals counts the latest trials that did not start, and disruptions those that were [wrapper.Disrupted].
	refusals, disruptions int
	// approaches counts the calls of [situation.approachRejections] since the latest run or rejection.
	approaches int
	// remarks are messages that the user has yet to see.
	remarks []string
}

func newSituation(state *karasuv1.SearchState, terms Terms) situation {
	return situation{Terms: terms, state: state, command: wrapper.WithoutSecrets(terms.Launcher.Words), fingerprint: terms.Launcher.Fingerprint()}
}

func (s *situation) remark(format string, args ...any) {
	s.remarks = append(s.remarks, fmt.Sprintf(format, args...))
}

// decision is what the ended trials and the terms mean for the rest of a search.
type decision struct {
	// unavailable are the listed sizes on which no trial can be started, and excluded the machine types.
	unavailable []*karasuv1.Configuration
	excluded    []string
	// control is the size that must be next, or nil.
	control *karasuv1.Configuration
	minRuns int
	// futility ends a study, unless it is zero.
	futility futility
	// obstacle prevents any further trial, unless it is nil.
	obstacle error
}

// decide changes nothing, so equal situations give equal decisions.
func (s *situation) decide() decision {
	return decision{
		unavailable: s.unavailable(), excluded: s.excludedTypes(), control: s.controlSize(), minRuns: s.minRuns(),
		futility: s.futility(), obstacle: s.unenforceableLimit(),
	}
}

// noteRun ends every series of trials without a result.
func (s *situation) noteRun() { s.refusals, s.disruptions, s.approaches = 0, 0, 0 }

// showRemarks passes on what the rules have to say.
func (r *Runner) showRemarks() {
	for _, text := range r.remarks {
		r.Note("%s", text)
	}
	r.remarks = nil
}
