package slurm

import (
	"math"
	"strconv"
	"strings"
)

// TimeLimitSeconds returns the job's --time, which Slurm rounds up to minutes. It is 0 if there is
// no limit, or if the value is one that Slurm rejects.
func (c *Command) TimeLimitSeconds() float64 { return parseLimit(c.value("time")) }

// StatesTimeLimit reports whether the command line itself, and not just the script, sets --time.
func (c *Command) StatesTimeLimit() bool {
	_, found := last(c.typed, "time")
	return found
}

// WithTimeLimit returns the command with another --time.
func (c *Command) WithTimeLimit(seconds float64) *Command { return c.with("time", Minutes(seconds)) }

// Minutes returns a value for --time.
func Minutes(seconds float64) string { return strconv.FormatFloat(math.Ceil(seconds/60), 'f', 0, 64) }

func parseLimit(text string) float64 {
	const second, minute, hour, day = 1, 60, 3600, 86400
	fields := strings.Split(strings.Replace(text, "-", ":", 1), ":")
	units := []float64{minute, second}
	switch {
	case strings.Contains(text, "-"):
		units = []float64{day, hour, minute, second}
	case len(fields) > len(units):
		units = []float64{hour, minute, second}
	}
	seconds := 0.0
	for i, field := range fields {
		n, err := strconv.ParseUint(field, 10, 32)
		if err != nil || i >= len(units) {
			return 0
		}
		seconds += float64(n) * units[i]
	}
	return minute * math.Ceil(seconds/minute)
}
