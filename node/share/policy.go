// Package share decides what an organisation publishes, and in which form.
//
// It turns private runs into aggregated summaries and small models under a
// [Policy], signs them and passes them to the commons. It is the only package
// that handles both private runs and shared records.
package share

import (
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
)

// ErrPolicy is wrapped by every error about an unusable policy.
var ErrPolicy = errors.New("share policy")

// Mode selects the kinds of record that are published.
type Mode string

// The modes.
const (
	Off       Mode = "off"
	Summaries Mode = "summaries"
	Models    Mode = "models"
	Both      Mode = "both"
)

// Valid reports whether m is one of the modes.
func (m Mode) Valid() bool { return m == Off || m == Summaries || m == Models || m == Both }

func (m Mode) summaries() bool { return m == Summaries || m == Both }
func (m Mode) models() bool    { return m == Models || m == Both }

// Defaults of a policy.
const (
	// DefaultMinimumRuns is the number of runs with a runtime that a workload
	// needs before it is published. Relative runtimes are meaningless with fewer
	// than three.
	DefaultMinimumRuns = 3
	// DefaultValidFor is how long a shared record lives without renewal.
	DefaultValidFor = 180 * 24 * time.Hour
	// DefaultBatchInterval matches the resolution of a record's date, so that the time at
	// which a revision arrives reveals no more than its contents.
	DefaultBatchInterval = 24 * time.Hour
	// maxValidFor stays below the maximum of 400 days that nodes accept.
	maxValidFor = 365 * 24 * time.Hour
)

// Policy decides what is published. The zero value shares nothing.
type Policy struct {
	Mode Mode
	// MinimumRuns is the number of runs that a workload needs before it is
	// published, at least 3.
	MinimumRuns int
	// Absolute adds the mean log runtime to summaries, so that peers learn
	// runtimes in seconds. Without it they learn only relative runtimes.
	Absolute bool
	// ExactSizes adds input sizes in bytes. Without it peers learn the power of two.
	ExactSizes bool
	// Runtimes publishes a general runtime model for each topic whose mode
	// includes models. Such a model reveals runtimes in seconds, regardless of
	// Absolute.
	Runtimes bool
	// Bellamy publishes a pre-trained Bellamy network for each topic whose mode
	// includes models. It reveals runtimes in seconds, and the machine types,
	// input sizes and numeric arguments of the runs.
	Bellamy bool
	// Stages publishes a general stage model for each infrastructure and
	// framework, trained on the topics whose mode includes models. It reveals
	// seconds and bytes.
	Stages bool
	// Throughput publishes summaries of finished training jobs, for the topics
	// whose mode includes models. They reveal the jobs' sizes, scaling and memory
	// use, and the maximum throughput of parameter servers.
	Throughput bool
	// TrainingSpeeds publishes the measured speeds of finished training jobs by
	// size, for the topics whose mode includes models.
	TrainingSpeeds bool
	// Epsilon, if above 0, adds Laplace noise to every log runtime; see
	// [Policy.NoiseScale] for the guarantee.
	Epsilon float64
	// ValidFor is the lifetime of a record.
	ValidFor time.Duration
	// BatchInterval is the time between batches of revisions, aligned to midnight UTC.
	// With 0 every revision is published immediately. See [Publisher.Update].
	BatchInterval time.Duration
	// Overrides change the mode by topic. The first match takes effect.
	Overrides []Override
}

// Override is a mode for the topics that match.
type Override struct {
	// Match reports whether the override is for the topic.
	Match func(model.Topic) bool
	Mode  Mode
	// Retraction marks an override that also applies when another policy is
	// previewed.
	Retraction bool
}

// DefaultPolicy shares the relative runtimes and the support model of every
// workload with enough runs.
func DefaultPolicy() Policy {
	return Policy{Mode: Both, MinimumRuns: DefaultMinimumRuns, ValidFor: DefaultValidFor, BatchInterval: DefaultBatchInterval}
}

// Validate checks the ranges. It wraps [ErrPolicy].
func (p Policy) Validate() error {
	switch {
	case !p.Mode.Valid():
		return fmt.Errorf("%w: mode %q must be one of off, summaries, models, both", ErrPolicy, p.Mode)
	case p.MinimumRuns < DefaultMinimumRuns:
		return fmt.Errorf("%w: minimum_runs is %d, must be at least %d", ErrPolicy, p.MinimumRuns, DefaultMinimumRuns)
	case !(p.Epsilon == 0 || p.Epsilon >= 0.1 && p.Epsilon <= 100):
		return fmt.Errorf("%w: epsilon is %g, must be 0 (no noise) or between 0.1 and 100", ErrPolicy, p.Epsilon)
	case p.ValidFor < 24*time.Hour || p.ValidFor > maxValidFor:
		return fmt.Errorf("%w: valid_for is %.4gd, must be between 1d and %.4gd", ErrPolicy, days(p.ValidFor), days(maxValidFor))
	case p.BatchInterval != 0 && (p.BatchInterval < time.Second || 24*time.Hour%p.BatchInterval != 0):
		return fmt.Errorf("%w: batch_interval is %s, must be 0s (no batching) or at least 1s and divide a day evenly, such as 1h or 1d", ErrPolicy, p.BatchInterval)
	}
	for _, o := range p.Overrides {
		if !o.Mode.Valid() {
			return fmt.Errorf("%w: mode %q must be one of off, summaries, models, both", ErrPolicy, o.Mode)
		}
	}
	return nil
}

func days(d time.Duration) float64 { return d.Hours() / 24 }

// NextBatch returns the time of the first batch after now, or now without batching.
func (p Policy) NextBatch(now time.Time) time.Time {
	return now.Truncate(p.BatchInterval).Add(p.BatchInterval)
}

// ModeFor returns the mode for a topic.
func (p Policy) ModeFor(t model.Topic) Mode {
	for _, o := range p.Overrides {
		if o.Match(t) {
			return o.Mode
		}
	}
	return p.Mode
}

// sharesModels reports whether the topic's mode includes models.
func (p Policy) sharesModels(t model.Topic) bool { return p.ModeFor(t).models() }

// sharesStages reports whether a stage model may be trained on the topic's
// runs, or published under the topic.
func (p Policy) sharesStages(t model.Topic) bool { return p.Stages && p.sharesModels(t) }

// sharesThroughput reports whether summaries of the topic's training jobs may
// be published.
func (p Policy) sharesThroughput(t model.Topic) bool { return p.Throughput && p.sharesModels(t) }
