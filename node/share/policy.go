package share

import (
	"errors"
	"fmt"
	"time"

	"github.com/karasu-project/karasu/model"
)

// ErrPolicy is wrapped by every error about an invalid policy.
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
	// DefaultMinimumRuns is the number of runs with a measured runtime that a workload needs before it is
	// published. With fewer than three runs, relative runtimes are meaningless.
	DefaultMinimumRuns = 3
	// DefaultValidFor is how long a shared record lives without renewal.
	DefaultValidFor = 180 * 24 * time.Hour
	// DefaultBatchInterval is one day, because a record's creation time is rounded to the day. With daily
	// batches, a peer learns no more from the time at which a revision arrives than from the record
	// itself.
	DefaultBatchInterval = 24 * time.Hour
	// maxValidFor is the longest record lifetime that a policy may set. It is below the 400 days that
	// peers accept.
	maxValidFor = 365 * 24 * time.Hour
)

// Policy decides what is published. The zero value shares nothing.
type Policy struct {
	Mode Mode
	// MinimumRuns is the number of runs that a workload needs before it is published. It must be at least
	// 3.
	MinimumRuns int
	// Absolute adds the mean log runtime to summaries, so that peers learn
	// runtimes in seconds. Without it they learn only relative runtimes.
	Absolute bool
	// ExactSizes publishes exact input sizes in bytes. Without it, sizes are rounded to a power of two.
	ExactSizes bool
	// Accelerators adds to summaries and support models whether each machine type has accelerators, and
	// how many. Without it, peers cannot tell that of the organisation's own types. It also lets training
	// records name the GPU machine types that became built in after the first release.
	Accelerators bool
	// GPUModels adds the model of the GPUs wherever Accelerators adds their number, if it is a built-in one. Peers can
	// then use the runs on any infrastructure.
	GPUModels bool
	// ModelSpreads adds the standard deviation of the log runtimes and the scale of noise to each support model that
	// is published without its summary. Without it, peers guess how much the sizes differ.
	ModelSpreads bool
	// Runtimes publishes one runtime model for each topic whose mode includes models. A runtime model
	// reveals runtimes in seconds, even if Absolute is false.
	Runtimes bool
	// Bellamy publishes a pre-trained Bellamy neural network for each topic whose mode includes models.
	// The network reveals runtimes in seconds. It also reveals the runs' machine types, input sizes and
	// numeric arguments.
	Bellamy bool
	// Stages publishes one stage model for each combination of infrastructure and framework. The model is
	// trained on the topics whose mode includes models. It reveals stage durations in seconds and data
	// sizes in bytes.
	Stages bool
	// Throughput publishes summaries of finished training jobs for each topic whose mode includes models.
	// The summaries reveal how large the jobs were, how they scaled and how much memory they used. They
	// also reveal the maximum throughput of parameter servers.
	Throughput bool
	// TrainingSpeeds publishes the speeds that finished training jobs reached at each worker count. It
	// applies to each topic whose mode includes models.
	TrainingSpeeds bool
	// Declined lists the [MethodKeys] that the configuration turns off explicitly. It affects only the
	// settings that [Policy.Methods] suggests.
	Declined []string
	// Epsilon, if above 0, adds Laplace noise to every log runtime; see
	// [Policy.NoiseScale] for the guarantee.
	Epsilon float64
	// ValidFor is the lifetime of a record.
	ValidFor time.Duration
	// Lasting makes records last for [commons.LastingLifetime]. ValidFor then applies only at older peers.
	Lasting bool
	// BatchInterval is how often changed records are published. The intervals are aligned to midnight UTC.
	// If BatchInterval is 0, every change is published immediately. See [Publisher.Update].
	BatchInterval time.Duration
	// Overrides set a different mode for some topics. The first override that matches a topic takes
	// effect.
	Overrides []Override
}

// Override sets the mode of the topics that it matches.
type Override struct {
	// Match reports whether the override applies to a topic.
	Match func(model.Topic) bool
	Mode  Mode
	// Retraction is true for the override that turns off sharing for the topics that the user has
	// retracted. A preview with [Trial.Mode] set ignores all overrides except this one.
	Retraction bool
}

// DefaultPolicy returns a policy that publishes relative runtimes and a support model for every workload
// that has enough runs.
func DefaultPolicy() Policy {
	return Policy{Mode: Both, MinimumRuns: DefaultMinimumRuns, ValidFor: DefaultValidFor, BatchInterval: DefaultBatchInterval}
}

// Validate checks that the policy's fields are in range. The error wraps [ErrPolicy].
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

// NextBatch returns the time of the first batch after the given time. If BatchInterval is 0, it returns
// the given time.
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

// sharesStages reports whether the policy allows stage models for topic t. This decides two things:
// whether t's runs may be used to train a stage model, and whether a stage model may be published under t.
func (p Policy) sharesStages(t model.Topic) bool { return p.Stages && p.sharesModels(t) }

// sharesThroughput reports whether summaries of the topic's training jobs may
// be published.
func (p Policy) sharesThroughput(t model.Topic) bool { return p.Throughput && p.sharesModels(t) }
