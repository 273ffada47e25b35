package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	stagereplay "github.com/karasu-project/karasu/model/stage/replay"
	advisorreplay "github.com/karasu-project/karasu/node/checkpoint/replay"
	"github.com/karasu-project/karasu/optimizer/checkpoint/replay"
)

// Parts of the checkpoint benchmark.
const (
	partPredictors = "predictors"
	partPredicted  = "predicted"
	partCuts       = "cuts"
	partAdvice     = "advice"
	partColdStart  = "cold-start"
)

// Bounds of one call of the exact method, so that the benchmark ends.
const (
	exactSeconds    = .18
	bestRelaxations = 300
)

// The recorded queries are short and did not fail. Multiplied by failedQueryFactor, they take about an hour,
// like a job for whose failure a user would ask for advice.
const (
	failedQueryFactor = 100
	dataFailedQueries = "tpc-100x-fails"
)

type benchCheckpointCmd struct {
	Data  string   `help:"Folder with stages/tpc.jsonl, stages/workflows.jsonl and stages/history.csv." placeholder:"DIR" type:"path" required:""`
	Parts []string `help:"Parts to run: predictors, predicted, cuts, advice, cold-start. Default: all but cold-start." placeholder:"NAME"`
	Every int      `help:"Evaluate only every Nth query group, for a faster run." default:"1"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchCheckpointCmd) Help() string {
	return `Runs these parts:

  predictors  stage prediction errors on held-out queries and recurring jobs
  predicted   cuts planned from predictions, at submission and after each stage
  cuts        storage freed, work lost on failure and solver time on public stage graphs
  advice      lost work saved by checkpoint advise --objective restart on recorded runs,
              and on queries that are 100 times as large and fail in their last stage
  cold-start  storage freed by checkpoint follow for jobs without an earlier run

The exact solver is limited to 0.18 s per graph.

Examples:

  karasu bench checkpoint --data measurements
  karasu bench checkpoint --data measurements --parts cuts --json
  karasu bench checkpoint --data measurements --parts predicted --every 5`
}

// CheckpointReport is what is printed.
type CheckpointReport struct {
	Predictors []stagereplay.Row `json:"predictors"`
	replay.Report
	Advice      []advisorreplay.RestartAdvice  `json:"advice,omitempty"`
	ColdStart   *advisorreplay.ColdStartResult `json:"cold_start,omitempty"`
	WallSeconds float64                        `json:"wall_seconds"`
}

// Run replays and prints the tables.
func (c benchCheckpointCmd) Run(a *cmdutil.App) error {
	if c.Every < 1 {
		return cmdutil.Usagef("--every must be 1 or more: %d", c.Every)
	}
	parts := []string{partPredictors, partPredicted, partCuts, partAdvice, partColdStart}
	for _, p := range c.Parts {
		if !slices.Contains(parts, p) {
			return cmdutil.Usagef("--parts: %q, want %s or %s", p, strings.Join(parts[:len(parts)-1], ", "), partColdStart)
		}
	}
	begin := time.Now()
	var report CheckpointReport
	if c.wants(partPredictors) || c.wants(partPredicted) {
		if err := c.models(a, &report); err != nil {
			return err
		}
	}
	if c.wants(partCuts) {
		rows, err := c.cuts(begin, cmdutil.Progress(a, "graphs"))
		if err != nil {
			return err
		}
		rows.Predicted = report.Predicted
		report.Report = rows
	}
	if c.wants(partAdvice) {
		if err := c.advice(a.Ctx, &report); err != nil {
			return err
		}
	}
	if slices.Contains(c.Parts, partColdStart) {
		if err := c.coldStart(a, &report); err != nil {
			return err
		}
	}
	report.WallSeconds = time.Since(begin).Seconds()
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, report)
	}
	return report.print(a)
}

func (report *CheckpointReport) print(a *cmdutil.App) error {
	if err := printRestartAdvice(a.Screen(), report.Advice); err != nil {
		return err
	}
	if r := report.ColdStart; r != nil {
		if _, err := fmt.Fprintf(a.Screen(), "Storage freed without an earlier run, relative to the best cut (%d queries):\n"+
			"  runtime estimated (default)  %.2f\n  runtime given (--expect)     %.2f\n  first available cut          %.2f\n\n",
			r.Queries, r.Estimated, r.Known, r.Immediate); err != nil {
			return err
		}
	}
	if len(report.Predictors) > 0 {
		if err := a.PrintAligned(func(w io.Writer) error { return stagereplay.Print(w, report.Predictors) }); err != nil {
			return err
		}
		if len(report.Predicted)+len(report.Optimality) > 0 {
			if _, err := fmt.Fprintln(a.Screen()); err != nil {
				return err
			}
		}
	}
	return a.PrintAligned(report.WriteTable)
}

func (c benchCheckpointCmd) wants(part string) bool {
	return len(c.Parts) == 0 || slices.Contains(c.Parts, part)
}

// models predicts stages, and plans from what is predicted, with the same models.
func (c benchCheckpointCmd) models(a *cmdutil.App, report *CheckpointReport) error {
	queries, err := readStages(c, "tpc.jsonl", stagereplay.ReadTPC)
	if err != nil {
		return err
	}
	runs, err := readStages(c, "history.csv", stagereplay.ReadHistory)
	if err != nil {
		return err
	}
	options := stagereplay.Options{Every: c.Every, Progress: cmdutil.Progress(a, "query groups")}
	plans := replay.NewQueryPlans(queries, options)
	if c.wants(partPredictors) {
		report.Predictors, err = c.predictors(a.Ctx, queries, runs, options, plans)
	} else {
		err = stagereplay.LeaveOut(a.Ctx, queries, options, plans.Each)
	}
	if err != nil || !c.wants(partPredicted) {
		return err
	}
	rows, err := replay.PredictedRuns(a.Ctx, replay.DataRecurring, replay.Sized(runs), options)
	report.Predicted = append(plans.Rows(replay.DataBroadcasts), rows...)
	return err
}

// predictors scores the models of queries, which plans get, too, if wanted, and of runs.
func (c benchCheckpointCmd) predictors(ctx context.Context, queries []stagereplay.Query, runs []stagereplay.Run,
	options stagereplay.Options, plans *replay.QueryPlans) ([]stagereplay.Row, error) {
	var more stagereplay.Each
	if c.wants(partPredicted) {
		more = plans.Each
	}
	rows, err := stagereplay.TPC(ctx, queries, options, more)
	if err != nil {
		return nil, err
	}
	recurring, err := stagereplay.History(ctx, runs, options)
	return append(rows, recurring...), err
}

// advice asks the daemon's advisor for one cut, which is its default, and for three.
// It also asks for the default on enlarged queries that fail.
func (c benchCheckpointCmd) advice(ctx context.Context, report *CheckpointReport) error {
	queries, err := readStages(c, "tpc.jsonl", stagereplay.ReadTPC)
	if err != nil {
		return err
	}
	history, err := readStages(c, "history.csv", replay.History)
	if err != nil {
		return err
	}
	ofQueries, err := advisorreplay.Restart(ctx, replay.DataQueries, queries, 1, 3)
	if err != nil {
		return err
	}
	ofLoops, err := advisorreplay.Restart(ctx, replay.DataIterative, advisorreplay.FromGraphs(replay.Iterative(history)), 1, 3)
	if err != nil {
		return err
	}
	ofFailures, err := advisorreplay.RestartAfterFailure(ctx, dataFailedQueries, queries, failedQueryFactor, 1)
	report.Advice = slices.Concat(ofQueries, ofLoops, ofFailures)
	return err
}

func printRestartAdvice(w io.Writer, rows []advisorreplay.RestartAdvice) error {
	if len(rows) == 0 {
		return nil
	}
	var out bytes.Buffer
	fmt.Fprintln(&out, "Lost work saved by checkpoint advise --objective restart, as means over runs:")
	for _, r := range rows {
		fmt.Fprintf(&out, "  %-14s  --cuts %d  saved %2.0f%%  write time %.1f%%  worth it for %d of %d\n", r.Data, r.Cuts, 100*r.Saved, 100*r.Overhead, r.Worthwhile, r.Runs)
	}
	fmt.Fprintln(&out)
	_, err := w.Write(out.Bytes())
	return err
}

func (c benchCheckpointCmd) coldStart(a *cmdutil.App, report *CheckpointReport) error {
	queries, err := readStages(c, "tpc.jsonl", stagereplay.ReadTPC)
	if err != nil {
		return err
	}
	report.ColdStart, err = advisorreplay.ColdStart(a.Ctx, queries, stagereplay.Options{Every: c.Every, Progress: cmdutil.Progress(a, "query groups")})
	return err
}

func readStages[T any](c benchCheckpointCmd, name string, read func(io.Reader) ([]T, error)) ([]T, error) {
	f, err := os.Open(filepath.Join(c.Data, "stages", name))
	if err != nil {
		return nil, cmdutil.MissingData(err)
	}
	defer func() { _ = f.Close() }() // only read
	out, err := read(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	return out, nil
}

// cuts replays the optimizer on all graphs.
func (c benchCheckpointCmd) cuts(begin time.Time, done func(done, total int)) (replay.Report, error) {
	var files []io.ReadSeeker
	for _, name := range []string{"tpc.jsonl", "workflows.jsonl", "history.csv"} {
		text, err := readStages(c, name, io.ReadAll)
		if err != nil {
			return replay.Report{}, err
		}
		files = append(files, bytes.NewReader(text))
	}
	parts := []string{replay.DataQueries, replay.DataBroadcasts, replay.DataWorkflows, replay.DataIterative, "latency"}
	var begun func(string)
	if done != nil {
		begun = func(part string) { done(slices.Index(parts, part), len(parts)) }
	}
	report, err := replay.Run(replay.Sources{Queries: files[0], Workflows: files[1], History: files[2]},
		func() float64 { return time.Since(begin).Seconds() },
		replay.Limits{ExactSeconds: exactSeconds, BestRelaxations: bestRelaxations}, begun)
	if err != nil {
		return replay.Report{}, fmt.Errorf("%s: %w", strings.TrimSuffix(c.Data, "/"), err)
	}
	if done != nil {
		done(len(parts), len(parts))
	}
	return report, nil
}
