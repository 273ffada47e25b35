package ingest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/wire"
)

// Tables and logs follow one rule: an import that disagrees with a stored run either replaces it
// and shows the old values, or keeps it and says how to replace it. This file reports both.

// maxShownCorrections bounds the lines per resolution. The JSON form lists all.
const maxShownCorrections = 10

// keptAttempt is a run of a dump that its row contradicts, and that --replace would correct.
const keptAttempt pairing.Resolution = "kept_attempt"

const rowsCountInstead = "the rows count instead; if those were other runs, import their table again with --keep-both"

// resolutionTexts explain each resolution, in the order of printing. The heading takes a count.
var resolutionTexts = []struct {
	resolution      pairing.Resolution
	heading, advice string
}{
	{pairing.Replaced, "replaced %s:", ""},
	{
		pairing.Retired, "the table disagrees with %s of the same job and size:",
		rowsCountInstead,
	},
	{
		pairing.Repeated, "the table has other results for %s of the same job and size:",
		"the rows count as repeats; if one is a correction, remove the old run with karasu runs delete --id ID",
	},
	{
		pairing.Resized, "the table has another size for %s:",
		rowsCountInstead,
	},
	{
		pairing.OtherSize, "the table has the job, start and runtime of %s, but another size:",
		"both count as runs, since they may be different ones; if a row is a correction, remove the old run with karasu runs delete --id ID",
	},
	{
		pairing.OtherApplication, "the table disagrees with %s of the same application:",
		"those rows were not stored; if they are corrections, import the table again with --replace",
	},
	{
		keptAttempt, "the dump disagrees with %s of the same Slurm job:",
		"the stored values were kept; if the rows are corrections, import the dump again with --replace",
	},
	{
		pairing.Logged, "the import disagrees with %s from a log of the same application:",
		"the stored log was kept; to discard it, run karasu runs delete --id ID and import again",
	},
	{
		pairing.OtherOutcome, "an earlier import of the same rows read another outcome for %s:",
		"those rows were not stored again; to change the runs, import the table with --replace and either {choice}",
	},
	{
		pairing.OtherReading, "an earlier import read the same rows differently for %s:",
		"those rows were not stored again; if they are other runs, add --keep-both; to change the runs, import the table with --replace",
	},
	{pairing.Edited, "the table lacks %s from a file of its name, and has new rows with the same size or runtime:", ""},
}

// correction is the JSON form of a disagreement between an import and a stored run.
type correction struct {
	RunID      string             `json:"run_id"`
	Resolution pairing.Resolution `json:"resolution"`
	Stored     runValues          `json:"stored"`
	Imported   []runValues        `json:"imported"`
	// Column is set if the versions differ only in whether that column was read as the outcome.
	Column string `json:"column,omitempty"`
	// DeletedUtilisation is set if only the replaced run had utilisation.
	DeletedUtilisation bool `json:"deleted_utilisation,omitempty"`
	// Outdated is set if the run is still stored beside the rows, but no longer counts.
	Outdated bool `json:"outdated,omitempty"`
}

// addCorrection records what became of a stored run.
func (r *importResult) addCorrection(run, row model.Run, how pairing.Resolution) {
	c := correction{RunID: run.ID(), Resolution: how, Stored: valuesOf(run), Imported: []runValues{valuesOf(row)}}
	switch how {
	case pairing.Replaced:
		r.Replaced, c.DeletedUtilisation = r.Replaced+1, run.Metrics != model.Metrics{} && row.Metrics == model.Metrics{} && !row.Allocation.FromDump
	case pairing.Repeated, pairing.OtherSize:
	case pairing.Retired, pairing.Resized:
		if run.Start.IsZero() { // --replace has outdated it, and does no more
			r.Demoted++
		} else {
			r.Conflicts++
		}
	case pairing.OtherOutcome:
		r.Conflicts, c.Column = r.Conflicts+1, row.Doubts.Find(model.DoubtUnsuccessful).Subject
	default:
		r.Conflicts++
	}
	r.Corrections = append(r.Corrections, c)
}

// runValues are the values of a run that a correction can change.
type runValues struct {
	Job            string    `json:"job"`
	Dataset        string    `json:"dataset,omitempty"`
	Topic          string    `json:"topic,omitempty"`
	Arguments      string    `json:"arguments,omitempty"`
	Configuration  string    `json:"configuration"`
	Start          time.Time `json:"start,omitzero"`
	RuntimeSeconds float64   `json:"runtime_seconds"`
	Outcome        string    `json:"outcome"`
	InputBytes     float64   `json:"input_bytes"`
	Timing         string    `json:"timing,omitempty"`
	Allocation     string    `json:"allocation,omitempty"`
	Doubt          string    `json:"doubt,omitempty"`
}

func valuesOf(r model.Run) runValues {
	w := r.Workload
	arguments := make([]string, len(w.Arguments))
	for i, argument := range w.Arguments {
		arguments[i] = argument.String()
	}
	timing := ""
	if r.Timing.Partial() {
		timing = r.Timing.String()
	}
	return runValues{
		Job: w.Job, Dataset: w.Dataset, Topic: w.Topic().String(), Arguments: strings.Join(arguments, " "),
		Configuration: r.Configuration.String(), Start: r.Start.UTC(),
		RuntimeSeconds: r.RuntimeSeconds, Outcome: r.Outcome.String(), InputBytes: w.InputBytes,
		Timing: timing, Allocation: r.Allocation.String(), Doubt: r.Doubts.Key(),
	}
}

// logCorrection converts the daemon's report on a log whose result differs from the stored one.
func logCorrection(m *karasuv1.ImportedExecution) correction {
	values := func(r *karasuv1.ExecutionResult) runValues {
		start, _ := wire.ToTime("start", r.GetStartUnixMillis()) // the daemon has validated it
		return runValues{
			Job: m.GetJob(), Configuration: m.GetConfiguration(), Start: start.UTC(),
			RuntimeSeconds: r.GetRuntimeSeconds(), Outcome: r.GetOutcome(), InputBytes: r.GetInputBytes(),
		}
	}
	c := m.GetCorrection()
	out := correction{RunID: m.GetRunId(), Resolution: pairing.Logged, Stored: values(c.GetStored()), Imported: []runValues{values(c.GetImported())}}
	if c.GetReplaced() {
		out.Resolution = pairing.Replaced
	}
	return out
}

// noteCorrections lists the corrections by resolution, each with the way to resolve it.
func noteCorrections(a *cmdutil.App, prefix string, all []correction) {
	for _, text := range resolutionTexts {
		some := slices.DeleteFunc(slices.Clone(all), func(c correction) bool { return c.Resolution != text.resolution || c.Outdated || c.onlyRelabels() })
		if len(some) == 0 {
			continue
		}
		a.Note("%s%s", prefix, fmt.Sprintf(text.heading, report.Counted(len(some), "stored run")))
		for _, c := range some[:min(len(some), maxShownCorrections)] {
			a.Note("  %s", report.Clean(c.String()))
		}
		if more := len(some) - maxShownCorrections; more > 0 {
			a.Note("  and %s", report.Counted(more, "more run"))
		}
		if text.advice != "" {
			a.Note("%s", withColumn(text.advice, some[0].Column))
		}
	}
}

// onlyRelabels reports whether a guessed run has given way to the same result, which the new reading shows anyway.
func (c correction) onlyRelabels() bool {
	isGuess := c.Resolution == pairing.Replaced && model.ParseDoubts(c.Stored.Doubt).Has(model.DoubtGuessedReading)
	return isGuess && !c.DeletedUtilisation && c.Stored.RuntimeSeconds == c.Imported[0].RuntimeSeconds
}

func withColumn(advice, column string) string {
	choice := "--map " + terminal.ShellWord(column+"=outcome") + " or --ignore " + terminal.ShellWord(column)
	return report.Clean(strings.ReplaceAll(advice, "{choice}", choice))
}

// String names the stored run, and lists the values in which its row differs.
func (c correction) String() string {
	name := fmt.Sprintf("%s (%s on %s", report.Short(c.RunID), c.Stored.Job, c.Stored.Configuration)
	if !c.Stored.Start.IsZero() {
		name += ", " + c.Stored.Start.Format(time.RFC3339)
	}
	text := name + "): " + strings.Join(differences(c.Stored, c.Imported[0]), ", ")
	if c.DeletedUtilisation {
		text += "; its utilisation was deleted too, so attach it again"
	}
	return text
}

// differences describes each value that differs, as "runtime 3m30s -> 35m0s".
func differences(stored, imported runValues) []string {
	var out []string
	add := func(name, before, after string) {
		if before != after {
			out = append(out, fmt.Sprintf("%s %s -> %s", name, report.Dash(before), report.Dash(after)))
		}
	}
	// Rounding for display must not hide a small difference.
	addNumber := func(name string, before, after float64, round func(float64) string, unit string) {
		if round(before) == round(after) {
			round = func(v float64) string { return fmt.Sprintf("%.15g %s", v, unit) }
		}
		add(name, round(before), round(after))
	}
	add("job", stored.Job, imported.Job)
	add("dataset", stored.Dataset, imported.Dataset)
	add("topic", report.TopicTitle(stored.Topic), report.TopicTitle(imported.Topic))
	add("arguments", stored.Arguments, imported.Arguments)
	add("size", strings.ToLower(stored.Configuration), strings.ToLower(imported.Configuration))
	add("start", stored.Start.Format(time.RFC3339Nano), imported.Start.Format(time.RFC3339Nano))
	addNumber("runtime", stored.RuntimeSeconds, imported.RuntimeSeconds, report.Seconds, "s")
	add("outcome", stored.Outcome, imported.Outcome)
	addNumber("input", stored.InputBytes, imported.InputBytes, report.Size, "B")
	measured := model.TimingMeasured.String()
	add("timing", cmp.Or(stored.Timing, measured), cmp.Or(imported.Timing, measured))
	if len(out) == 0 {
		add("allocation", stored.Allocation, imported.Allocation)
	}
	if len(out) == 0 && stored.Doubt != imported.Doubt {
		add("doubt", cmp.Or(stored.Doubt, "none"), cmp.Or(imported.Doubt, "none"))
	}
	return out
}
