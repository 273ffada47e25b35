package exchange

import (
	"log/slog"
	"time"
)

const (
	// fillToWarn is the fraction of a limit from which the operator is warned.
	fillToWarn = 0.8
	// fillReminder is how often the log repeats that warning.
	fillReminder = 24 * time.Hour
)

// Fill is how much of the limits on the whole commons is in use.
type Fill struct {
	// Bytes is limited by [Quotas.TotalBytes], and Authors by [Quotas.Authors].
	Bytes, Authors Gauge
}

// Gauge is the use of one limit.
type Gauge struct {
	Used, Limit int64
	// Refused counts how often the limit has refused a record since the exchange was created.
	Refused uint64
}

// IsHigh reports whether at least 80% of the limit is in use.
func (g Gauge) IsHigh() bool { return float64(g.Used) >= fillToWarn*float64(g.Limit) }

// Fill returns how full the commons is.
func (e *Exchange) Fill() Fill {
	stored, refused := e.validator.usage.stored(e.opts.Now()), e.counters.stats().Rejected
	return Fill{
		Bytes:   Gauge{stored.Bytes, e.opts.Quotas.TotalBytes, refused[QuotaTotal]},
		Authors: Gauge{int64(stored.Authors), int64(e.opts.Quotas.Authors), refused[QuotaAuthor]},
	}
}

// fillWarning holds when each warning about a filling commons was last logged.
type fillWarning map[string]time.Time

// log warns of each limit that is nearly reached, and again once it refuses records.
func (w fillWarning) log(logger *slog.Logger, f Fill, now time.Time) {
	for setting, g := range map[string]Gauge{"network.max_commons": f.Bytes, "network.max_organisations": f.Authors} {
		message := "the commons is nearly full; raise the setting in config.toml"
		if g.Refused > 0 {
			message = "the commons is full and refuses new records; raise the setting in config.toml"
		}
		if g.IsHigh() && now.Sub(w[setting+message]) >= fillReminder {
			w[setting+message] = now
			logger.Warn(message, "setting", setting, "used", g.Used, "limit", g.Limit)
		}
	}
}
