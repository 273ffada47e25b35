package node

import (
	"time"

	"github.com/karasu-project/karasu/node/api/departure"
	"github.com/karasu-project/karasu/node/production/tuning"
)

// WithClock returns options under which records are dated and expire by a simulated clock.
func (o Options) WithClock(now func() time.Time) Options {
	o.now = now
	return o
}

// ReviewSoon makes the node compare its published records with its runs, as it does at each batch.
func (a *App) ReviewSoon() { a.sharing.RefreshSoon() }

// Departures returns what the API serves as DepartureService.
func (a *App) Departures() *departure.Service { return a.departures }

func (a *App) Tuning() *tuning.Service { return a.tuning }
