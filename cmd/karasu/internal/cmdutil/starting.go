package cmdutil

import (
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/karasu-project/karasu/cmd/karasu/internal/ondemand"
)

const (
	// maxStartWait ends the wait for a daemon that hangs during its start. The request then fails as if none were running.
	maxStartWait = 30 * time.Minute
	// quietStart is how long a start may take before its progress is shown.
	quietStart = 2 * time.Second
	// startNoteInterval is the time between two lines of progress where there is no terminal for a bar.
	startNoteInterval = 10 * time.Second
	startPollInterval = 50 * time.Millisecond
)

// awaitStart waits while the home's daemon is starting, unless the command has a time limit of its own.
func (a *App) awaitStart(h ondemand.Home) {
	if !a.AwaitsStart {
		return
	}
	progress := a.newStartProgress(h)
	defer progress.end()
	for progress.update() && time.Since(progress.began) < maxStartWait {
		select {
		case <-a.Ctx.Done():
			return
		case <-time.After(startPollInterval):
		}
	}
}

// startProgress shows how far a starting daemon has come.
type startProgress struct {
	app   *App
	home  ondemand.Home
	began time.Time
	// percent never falls.
	percent int
	noted   time.Time
	bar     *progressbar.ProgressBar
}

func (a *App) newStartProgress(h ondemand.Home) *startProgress {
	return &startProgress{app: a, home: h, began: time.Now()}
}

// update reports whether the daemon is still starting.
func (p *startProgress) update() bool {
	percent, isStarting := p.home.Starting()
	p.percent = max(p.percent, percent)
	switch {
	case !isStarting || time.Since(p.began) < quietStart:
	case IsTerminal(p.app.Stderr):
		if p.bar == nil {
			p.bar = CountBar(p.app, "the daemon is starting", 100)
		}
		_ = p.bar.Set(p.percent)
	case time.Since(p.noted) >= startNoteInterval:
		p.noted = time.Now()
		p.app.Note("the daemon is starting, and has loaded %d%% of its records", p.percent)
	}
	return isStarting
}

func (p *startProgress) end() {
	if p.bar != nil {
		_ = p.bar.Finish()
	}
}
