package migration

import (
	"context"
	"log/slog"
	"time"
)

const (
	// logInterval is the time between two lines on the progress of a migration.
	logInterval = 5 * time.Second
	percent     = 100
)

// progress reports how far the list has come.
type progress struct {
	logger *slog.Logger
	// report is [Options.Progress].
	report func(done, total int)
	// step is the index of the one that is running, and name its name.
	step, steps int
	name        string
	// logged is the time of the latest line, and zero before the first.
	logged time.Time
}

func (p *progress) begin(ctx context.Context, step int, name string) {
	p.step, p.name = step, name
	p.within(ctx)(0, 0)
	p.logger.DebugContext(ctx, "beginning a migration", "step", step+1, "data", name)
}

// within returns a function that receives how many of the running step's items are done. total is 0 if it is unknown.
func (p *progress) within(ctx context.Context) func(done, total int) {
	return func(done, total int) {
		if isDue := p.report == nil && time.Since(p.logged) >= logInterval; isDue || p.logged.IsZero() {
			p.logged = time.Now()
			p.logger.InfoContext(ctx, "migrating the home; it is safe to interrupt",
				"step", p.step+1, "steps", p.steps, "data", p.name, "done", done, "total", total)
		}
		if p.report != nil {
			p.report((percent*p.step+percent*done/max(total, 1))/p.steps, percent)
		}
	}
}

func (p *progress) end(ctx context.Context) {
	if p.report != nil {
		p.report(percent, percent)
	}
	p.logger.InfoContext(ctx, "migration complete")
}
