package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/spark"
	"github.com/karasu-project/karasu/store/wire"
)

type checkpointFollowCmd struct {
	Log      string           `arg:"" help:"Event log of a Spark application, a file or a rolling folder. A finished log is replayed." placeholder:"LOG"`
	Input    cmdutil.ByteSize `help:"Input size. Default: estimated from the first stages and earlier runs." placeholder:"SIZE"`
	Expect   time.Duration    `help:"Expected runtime of a job without history, such as 2h. Default: estimated from other applications." placeholder:"TIME"`
	Interval time.Duration    `help:"Polling interval." default:"2s" placeholder:"TIME"`
	goalFlags
	rateFlag
	codeFlags
	JSON bool `name:"json" help:"Print each decision as one line of JSON."`
}

// Help implements kong's interface for examples.
func (checkpointFollowCmd) Help() string {
	return `Update the plan as stages finish, and report a cut once all its stages have finished. Without
earlier runs, cuts are spread over the expected runtime. The application is not changed.
The command ends with the application, or on Ctrl-C.

Examples:

  karasu checkpoint follow /var/log/spark/app-20260303030000-0002.inprogress
  karasu checkpoint follow /var/log/spark/eventlog_v2_app-20260303030000-0002 --objective restart --json
  karasu checkpoint follow /var/log/spark/app-20260303030000-0009.inprogress --expect 2h`
}

// followShare bounds the reading of a log to a tenth of the time: a large one is read less often.
const followShare = 10

// Run follows the log.
func (c checkpointFollowCmd) Run(a *cmdutil.App) error {
	if err := cmdutil.CheckPaths([]string{c.Log}); err != nil {
		return err
	}
	if c.Interval < 10*time.Millisecond || c.Interval > time.Hour {
		return cmdutil.Usagef("--interval must be between 10ms and 1h: %s", c.Interval)
	}
	if c.Expect < 0 || c.Expect > model.MaxRuntime {
		return cmdutil.Usagef("--expect must be between 0 and %s: %s", model.MaxRuntime, c.Expect)
	}
	client, err := a.Client()
	if err != nil {
		return err
	}
	f := &follower{app: a, client: client, json: c.JSON, code: c.codeFlags, dataSize: float64(c.Input), expect: c.Expect.Seconds(), goal: c.withCode(c.message("storage", c.FailureRate))}
	first, events := true, &newEvents{follower: f}
	for {
		begin := time.Now()
		next := events.poll(a.Ctx, first)
		e, running, err := c.read(a.Ctx, next, next)
		if err != nil {
			return interrupted(a.Ctx, err)
		}
		if first && e != nil && !e.Finished() && !running {
			a.Note("%s: the file name marks the application as finished, but the end event is missing: the log may be truncated; waiting for more", report.Clean(c.Log))
		}
		switch {
		case e != nil && e.Finished() && first:
			return interrupted(a.Ctx, c.replay(f, e))
		case e != nil && e.Graph != nil:
			if _, err := f.decide(a.Ctx, e); err != nil {
				return interrupted(a.Ctx, err)
			}
			if e.Finished() {
				return f.ended()
			}
		case first && !c.JSON:
			a.Note("%s: nothing has run yet; waiting", report.Clean(c.Log))
		}
		first = false
		wait := max(c.Interval, followShare*time.Since(begin))
		select {
		case <-a.Ctx.Done():
			return nil
		case <-time.After(wait):
		}
	}
}

// interrupted drops errors that come of the user's interrupt: what was decided is printed.
func interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil //nolint:nilerr // an interrupt is how this ends
	}
	return err
}

// read reads the log as it is now, nil where it was just begun, and whether its name says
// that the application runs. When it ends, Spark takes .inprogress off the name. submitted
// and ended are called for each such event of a stage.
func (c checkpointFollowCmd) read(ctx context.Context, submitted, ended stageEvent) (e *model.Execution, running bool, err error) {
	const suffix = ".inprogress"
	log, err := oneLog(ctx, c.Log)
	if errors.Is(err, fs.ErrNotExist) && strings.HasSuffix(c.Log, suffix) {
		log, err = oneLog(ctx, strings.TrimSuffix(c.Log, suffix))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, &ingest.Problem{File: c.Log, Text: "cannot be read: no such file or folder"}
	}
	if err != nil {
		return nil, false, err
	}
	e, err = log.Read(ctx, spark.Options{Planned: true, Submitted: submitted, Ended: ended})
	var p *ingest.Problem
	if errors.As(err, &p) && (log.InProgress || log.Layout != spark.File || log.Bytes == 0) {
		return nil, log.InProgress, nil // just begun
	}
	return e, log.InProgress, err
}

// oneLog finds the only log at a path.
func oneLog(ctx context.Context, path string) (spark.Log, error) {
	var found []spark.Log
	for l, err := range spark.FindPath(ctx, path) {
		if err != nil {
			return spark.Log{}, err
		}
		if found = append(found, l); len(found) > 1 {
			return spark.Log{}, cmdutil.Usagef("%s contains several logs: specify one, such as %s", report.Clean(path), report.Clean(found[0].Name))
		}
	}
	if len(found) == 0 {
		return spark.Log{}, cmdutil.Usagef("%s contains no event log: specify a file or a rolling log folder", report.Clean(path))
	}
	return found[0], nil
}

// follower asks the daemon again whenever something has ended, and prints what is new.
type follower struct {
	worthwhile       int // committed cuts that were recommended
	app              *cmdutil.App
	client           karasuv1connect.KarasuServiceClient
	json             bool
	code             codeFlags
	goal             *karasuv1.CheckpointGoal
	dataSize, expect float64
	committed        []*karasuv1.CheckpointCut
	// seen is what the last decision was made from, said what was printed last.
	seen, said string
	decisions  int
	// saidRejection is set once a cut was printed as not worth it.
	saidRejection bool
	// done says that all cuts were committed to: there is nothing more to ask.
	done bool
	// bar, if not nil, is on the terminal that lines are printed to.
	bar *progressbar.ProgressBar
}

// decide asks for a decision if stages have ended or come since the last one; nil is none.
func (f *follower) decide(ctx context.Context, e *model.Execution) (*karasuv1.FollowCheckpointResponse, error) {
	finished := 0
	for _, s := range e.Graph.Stages {
		if s.Outcome == model.OK {
			finished++
		}
	}
	seen := fmt.Sprintf("%d of %d", finished, len(e.Graph.Stages))
	if seen == f.seen || f.done {
		return nil, nil //nolint:nilnil // there is nothing to decide
	}
	m, _ := wire.FromExecution(*e)
	res, err := f.client.FollowCheckpoint(ctx, connect.NewRequest(&karasuv1.FollowCheckpointRequest{
		Execution: m, Goal: f.goal, Committed: f.committed, DataSize: f.dataSize, ExpectedSeconds: f.expect,
	}))
	if err != nil {
		return nil, err
	}
	f.seen = seen
	f.decisions++
	f.rejectOnce(res.Msg)
	if err := f.print(res.Msg); err != nil {
		return nil, err
	}
	f.done = len(f.committed) >= max(1, int(f.goal.GetCuts()))
	if res.Msg.GetCommit() && !f.rejected(res.Msg) {
		f.committed = append(f.committed, res.Msg.GetPlanned())
	}
	return res.Msg, nil
}

// rejected reports a complete restart cut that is not worth it. The user does not persist it, so it neither
// protects the job nor uses up one of the allowed cuts.
func (f *follower) rejected(m *karasuv1.FollowCheckpointResponse) bool {
	return f.goal.GetObjective() == "restart" && m.GetCommit() && !m.GetWorthwhile()
}

// rejectedAgain is why a complete cut waits after an earlier one was rejected.
const rejectedAgain = "it is not worth it either"

// rejectOnce lets only the first rejected cut have commit set. The best remaining cut is usually rejected after every
// further stage too, and a script that acts on commit alone would persist each of them.
func (f *follower) rejectOnce(m *karasuv1.FollowCheckpointResponse) {
	if !f.rejected(m) {
		return
	}
	if f.saidRejection {
		m.Commit, m.Verdict, m.Code, m.Waits = false, "", nil, rejectedAgain
	}
	f.saidRejection = true
}

// decideOn is [follower.decide] for the part of a log that has been read.
func (f *follower) decideOn(ctx context.Context, known *spark.Parser) (*karasuv1.FollowCheckpointResponse, error) {
	e, err := known.Execution()
	if err != nil || e.Graph == nil {
		return nil, err
	}
	return f.decide(ctx, e)
}

func (f *follower) ended() error {
	if f.json {
		return nil
	}
	_, err := fmt.Fprintf(f.app.Screen(), "The application has ended: %s, %s to persist.\n", report.Plural(f.decisions, "decision", "decisions"), report.Plural(f.worthwhile, "cut", "cuts"))
	return err
}
