package checkpoint

import (
	"context"
	"fmt"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

// replayLooks is at how many ends of stages, evenly spread, a log that has ended is decided
// on, and at how many more where what was planned has ended. At 2,000 stages an answer takes
// about 40 ms.
const replayLooks = 64

// stageEvent receives the submission or the end of a stage, with the log up to that event.
type stageEvent = func(stage int, known *spark.Parser) error

// newEvents decides at each event that a running application has logged since the previous poll,
// so that the decisions do not depend on the timing of polls, and equal those of a replay.
type newEvents struct {
	follower *follower
	// known is the number of events that earlier polls have read.
	known int
}

// poll returns the receiver for one reading of the log. The first poll decides only on the present.
func (n *newEvents) poll(ctx context.Context, first bool) stageEvent {
	earlier, read := n.known, 0
	return func(_ int, known *spark.Parser) error {
		read++
		n.known = max(n.known, read)
		fresh := read > earlier && read <= earlier+2*replayLooks
		if first || !fresh || n.follower.done {
			return nil
		}
		_, err := n.follower.decideOn(ctx, known)
		return err
	}
}

// logReplay plays a log that has ended as if it was being written.
type logReplay struct {
	ctx      context.Context //nolint:containedctx // lives for one reading of a log
	follower *follower
	// total ends of stages are in the log, of which every so-manyth is looked at.
	total, every int
	submissions  int
	// ends were read until now, of these stages.
	ends  int
	ended map[uint32]bool
	// missing are the stages that the plan waits for; extra counts the looks for such.
	missing []uint32
	extra   int
}

// replay reads the log once more and decides on what it told at the time.
func (c checkpointFollowCmd) replay(f *follower, e *model.Execution) error {
	r := &logReplay{ctx: f.app.Ctx, follower: f, ended: make(map[uint32]bool)}
	if e.Graph != nil {
		for _, s := range e.Graph.Stages {
			if s.Outcome != 0 {
				r.total++
			}
		}
	}
	if r.total == 0 {
		return &ingest.Problem{File: c.Log, Text: "contains no completed stages"}
	}
	r.every = (r.total + replayLooks - 1) / replayLooks
	if !f.json {
		text := "the application has ended: replaying its decisions"
		if r.every > 1 {
			text += fmt.Sprintf(", at every %dth stage completion and when planned stages completed", r.every)
		}
		f.app.Note("%s", text)
	}
	if cmdutil.IsTerminal(f.app.Stderr) {
		f.bar = cmdutil.CountBar(f.app, "stages", r.total)
	}
	if _, _, err := c.read(r.ctx, r.submission, r.end); err != nil {
		return err
	}
	return f.ended()
}

// submission decides when a stage is submitted. No cut is complete before the first end of a stage,
// and of a long log only some ends are replayed.
func (r *logReplay) submission(_ int, known *spark.Parser) error {
	r.submissions++
	long := r.every > 1 || r.submissions > 2*replayLooks
	if r.follower.done || r.ends == 0 || long {
		return nil
	}
	_, err := r.follower.decideOn(r.ctx, known)
	return err
}

// end takes the end of a stage.
func (r *logReplay) end(stage int, known *spark.Parser) error {
	r.ends++
	r.ended[uint32(stage)] = true
	if r.follower.bar != nil {
		_ = r.follower.bar.Set(min(r.ends, r.total))
	}
	if r.follower.done || !r.due() {
		return nil
	}
	m, err := r.follower.decideOn(r.ctx, known)
	if m != nil {
		r.missing = m.GetMissing()
	}
	return err
}

// due says whether to look now.
func (r *logReplay) due() bool {
	if r.ends == 1 || r.ends%r.every == 0 || r.ends == r.total {
		return true
	}
	for _, id := range r.missing {
		if !r.ended[id] {
			return false
		}
	}
	if len(r.missing) == 0 || r.extra == replayLooks {
		return false
	}
	r.extra++
	return true
}
