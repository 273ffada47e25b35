package advisor

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// ErrMachinesGone means that the catalog no longer knows any machine type of a stored
// search.
var ErrMachinesGone = errors.New("no machine type of the search is in the catalog any more")

// unknownMachine reports whether the catalog does not know a machine type (or all of
// its infrastructure).
func unknownMachine(err error) bool {
	return errors.Is(err, catalog.ErrUnknownMachineType) || errors.Is(err, catalog.ErrUnknownInfrastructure)
}

// gone lists the machine types of a stored search that the catalog no longer knows, of
// its candidates and of its runs.
func (a *Advisor) gone(r request, runs []model.Run) []string {
	if r.purpose != forStoredSearch {
		return nil
	}
	names := slices.Clone(r.settings.GetMachineTypes())
	for _, c := range r.settings.GetConfigurations() {
		names = append(names, c.GetMachineType())
	}
	for i := range runs {
		names = append(names, runs[i].Configuration.MachineType)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		_, err := a.Catalog.Lookup(r.workload.Infrastructure, name)
		return !unknownMachine(err)
	})
}

// present leaves out what is on machine types that are gone.
func present[T any](gone []string, all []T, machine func(T) string) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return slices.Contains(gone, machine(x)) })
}

// machinesGone is the error of a search of which no candidate is left.
func machinesGone(r request, gone []string) error {
	return fmt.Errorf("%w (%s): put them back into the catalog file ([catalog] in config.toml) or with `karasu catalog add`, or delete the search with `karasu search delete --job %s`",
		ErrMachinesGone, strings.Join(gone, ", "), terminal.ShellWord(r.workload.Job))
}

// withoutGone says that a search goes on without some machine types; "" where it has all.
func withoutGone(gone []string) string {
	if len(gone) == 0 {
		return ""
	}
	return "not in the catalog any more, so the search continues without them: " + strings.Join(gone, ", ") + "; karasu catalog add can restore them"
}

// searchNotes says what else is to be known of a search.
func (a *Advisor) searchNotes(ev *evaluation) []string {
	t, p, e := ev.evidence, ev.problem, ev.result
	isRankedByEngine := ev.goal.IsStudy() || ev.trial.byStages
	out := slices.Concat(t.notesWith(t.peerNotes(isRankedByEngine)), ev.caveats(), ev.ownLogCaveats())
	if text := withoutGone(a.gone(t.request, t.runs)); text != "" {
		out = append(out, text)
	}
	if text := a.otherKind(t, p); text != "" {
		out = append(out, text)
	}
	if e.Incumbent >= 0 {
		if text := mixedOutcomes(t.counted, p.Candidates[e.Incumbent].Configuration); text != "" {
			out = append(out, text)
		}
	}
	if ev.trial.Next >= 0 && !ev.trial.isRepeat {
		if t.capabilities().JobModel {
			out = append(out, t.retryNotes()...)
		}
		next := ev.configuration(ev.trial.Next)
		if ev.trial.byStages { // a backtest uses the engine's forecasts
			out = append(out, t.backtestNote(next)...)
		}
		out = append(out, t.cliffNotes(next)...)
		out = append(out, familyNotes(p, next.MachineType)...)
	}
	return out
}

// mixedOutcomes says that some runs of the incumbent gave no result.
func mixedOutcomes(runs []model.Run, c model.Configuration) string {
	bad, all := 0, 0
	for i := range runs {
		if runs[i].Configuration != c {
			continue
		}
		all++
		if runs[i].Outcome != model.OK {
			bad++
		}
	}
	if bad == 0 {
		return ""
	}
	return fmt.Sprintf("%s, the best so far, gave no result in %d of its %d runs; repeat it before relying on it", c, bad, all)
}
