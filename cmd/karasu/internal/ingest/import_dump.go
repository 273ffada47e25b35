package ingest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/wire"
)

// The daemon recognises the runs of a dump and derives their sizes. The command only describes what it did.

var numberInName = lazyregexp.New(`\d+`)

// noteSizesInNames says how to join the first jobs whose names differ only in their sizes, such as md_4n and md_8n, and returns them.
func (d jobShapes) noteSizesInNames(a *cmdutil.App, prefix string) (jobs []string) {
	byStem := map[string][]string{}
	for _, job := range slices.Sorted(maps.Keys(d)) {
		for _, at := range numberInName.FindAllStringIndex(job, -1) {
			number, _ := strconv.Atoi(job[at[0]:at[1]]) // one that is too large is no size
			lacksNumber := func(s allocation.Shape) bool {
				return !slices.Contains([]int{s.Allocation.Nodes, s.Allocation.CPUs, s.Allocation.GPUs}, number)
			}
			if stem := job[:at[0]] + "\x00" + job[at[1]:]; number > 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(d[job])), lacksNumber) {
				byStem[stem] = append(byStem[stem], job)
			}
		}
	}
	for _, stem := range slices.Sorted(maps.Keys(byStem)) {
		jobs = byStem[stem]
		if len(jobs) < 2 {
			continue
		}
		before, after, _ := strings.Cut(stem, "\x00")
		name, how := cmp.Or(strings.Trim(before, "-_."), strings.Trim(after, "-_."), "study"), "import the dump"
		if len(jobs) < len(d) {
			how = "export only those with sacct --name, and import them"
		}
		a.Note("%sthe names %s and %s differ only in their size, and are separate jobs; if they are one study, delete these jobs, and %s with --job %s",
			prefix, report.Clean(jobs[0]), report.Clean(jobs[1]), how, report.Clean(terminal.ShellWord(name)))
		return jobs
	}
	return nil
}

// noteSweeps prints the rules that would join the largest sweeps among the names of a dump.
func noteSweeps(a *cmdutil.App, prefix string, names []string) {
	const maxShown = 3
	sweeps := naming.FindSweeps(names)
	if len(sweeps) == 0 || a.IsSiteUser() { // only the operator can add a rule
		return
	}
	sweeps = sweeps[:min(len(sweeps), maxShown)]
	a.Note("%ssome names differ only in a parameter, and are separate jobs; for advice on their common request, add these rules to config.toml, run karasu jobs apply, and import the dump again", prefix)
	var rules strings.Builder
	for _, s := range sweeps {
		fmt.Fprintf(&rules, "\n# %s, such as %s\n", report.Counted(len(s.Names), "name"), report.Clean(s.Names[0]))
		for line := range strings.Lines(s.Rule) {
			fmt.Fprintln(&rules, report.Clean(strings.TrimSuffix(line, "\n")))
		}
	}
	_, _ = fmt.Fprintln(a.Stderr, rules.String()) // a note, whose lines must not be wrapped
}

// noteNames says how to join the names of a dump that are still separate jobs.
func (d jobShapes) noteNames(a *cmdutil.App, prefix string, joined map[string]string) {
	separate := maps.Clone(d)
	maps.DeleteFunc(separate, func(name string, _ allocation.Tally) bool { return joined[name] != "" })
	studied := separate.noteSizesInNames(a, prefix)
	maps.DeleteFunc(separate, func(name string, _ allocation.Tally) bool { return slices.Contains(studied, name) })
	noteSweeps(a, prefix, slices.Collect(maps.Keys(separate)))
}

func interruptionMessage(i allocation.Interruption) *karasuv1.InterruptedAttempt {
	return &karasuv1.InterruptedAttempt{Job: i.Job, JobId: i.JobID, StartUnixMillis: float64(1000 * i.Start), RuntimeSeconds: i.Seconds, PeakBytes: i.PeakBytes, IsLast: i.IsLast}
}

// followJoinedNames counts the rows under the jobs that naming rules have given them.
func (r *importResult) followJoinedNames() {
	if len(r.joinedNames) == 0 {
		return
	}
	tally := newWorkloadTally(true)
	for _, g := range r.Workloads {
		g.Job = cmp.Or(r.joinedNames[g.Job], g.Job)
		tally.addGroup(g)
	}
	r.Workloads, r.workloads, r.jobs = tally.groups, len(tally.index), tally.jobs
	if r.Reading == nil {
		return
	}
	sweeps := map[string]*seriesRange{}
	r.Reading.Jobs = slices.DeleteFunc(r.Reading.Jobs, func(s *seriesRange) (isMerged bool) {
		job := r.joinedNames[s.Job]
		switch first := sweeps[job]; {
		case job == "":
		case first == nil:
			s.Job, s.UnequalWork, sweeps[job] = job, true, s
		default:
			first.merge(s)
			return true
		}
		return false
	})
}

// addAnswer records what the daemon did with the rows of a table.
func (r *importResult) addAnswer(a *cmdutil.App, answer *karasuv1.ImportRunsResponse) {
	r.Imported += answer.GetImported()
	r.Unchanged += answer.GetUnchanged()
	r.Demoted += int(answer.GetDemoted())
	r.joinedNames = answer.GetJoinedNames()
	if n := answer.GetRestarted(); n > 0 {
		note := report.Plural(int(n), "run was", "runs were") + " restarted or resized; the time of one attempt is stored, but does not count as a measurement"
		r.Notes = append(r.Notes, note)
		a.Note("%s", note)
	}
	for _, m := range answer.GetCorrections() {
		stored, _ := wire.ToRun(m.GetStored()) // the daemon has validated both
		row, _ := wire.ToRun(m.GetImported())
		how := cmp.Or(pairing.Resolution(m.GetResolution()), keptAttempt)
		if how == keptAttempt && m.GetReplaced() {
			how, r.Imported = pairing.Replaced, r.Imported+1
		}
		r.addCorrection(stored, row, how)
		r.Corrections[len(r.Corrections)-1].RunID = m.GetStored().GetId() // a site's daemon has its own
	}
}
