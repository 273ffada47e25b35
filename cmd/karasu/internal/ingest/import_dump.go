package ingest

import (
	"cmp"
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
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/wire"
)

// The daemon recognises the runs of a dump and derives their sizes. The command only describes what it did.

var numberInName = lazyregexp.New(`\d+`)

// noteSizesInNames says how to join the first jobs whose names differ only in their sizes, such as md_4n and md_8n.
func (d jobShapes) noteSizesInNames(a *cmdutil.App, prefix string) {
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
		jobs := byStem[stem]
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
		return
	}
}

func interruptionMessage(i allocation.Interruption) *karasuv1.InterruptedAttempt {
	return &karasuv1.InterruptedAttempt{Job: i.Job, JobId: i.JobID, StartUnixMillis: float64(1000 * i.Start), RuntimeSeconds: i.Seconds}
}

// addAnswer records what the daemon did with the rows of a table.
func (r *importResult) addAnswer(a *cmdutil.App, answer *karasuv1.ImportRunsResponse) {
	r.Imported += answer.GetImported()
	r.Unchanged += answer.GetUnchanged()
	r.Demoted += int(answer.GetDemoted())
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
