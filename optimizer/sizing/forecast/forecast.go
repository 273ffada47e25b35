// Package forecast predicts a job's runtime and cost on any configuration. A forecast depends only
// on the job, its goal and the [Knowledge], never on the command or on the other candidates.
//
// A tried configuration is predicted from its own runs. An untried one is predicted from the nearest
// tried one: by replaying stages if the job has them, and otherwise by the ensemble of the job's own
// runs and related jobs. The ensemble also supplies the effect of the machine type and memory cliffs.
//
// Alone and without stages, twice the vCPUs are assumed to save 38% of the runtime. A compute-bound job is forecast to
// scale no better beyond its largest size than up to it, so one that scales again after a flat step is underestimated
// until it has run there.
//
// The forecasts do not use the pool of all related jobs. They are anchored on the job's own runs, where the pool adds
// little, and karasu run must not wait for a fit.
//
// For another input size, the job's runs are converted to that input first. A related job whose memory cliff lies
// between the two inputs then seems to contradict them, so the forecast lacks that cliff, and a note says so.
package forecast

import (
	"math"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/model/failure"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/model/scaling"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/facts"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/memory"
)

// Source says what a forecast is mainly based on. The values are part of the API.
type Source string

// The sources of forecasts.
const (
	FromRuns   Source = "runs"
	FromStages Source = "stages"
	FromPeers  Source = "peers"
	FromPrior  Source = "prior"
	// Streaming jobs run until they are stopped, whatever their size.
	Streaming Source = "streaming"
)

// Forecast describes the next run on a configuration.
type Forecast struct {
	// Estimate has the 80% interval of one run, and Typical that of the median run.
	scaling.Estimate
	Typical scaling.Estimate
	// Risk is the probability that the configuration makes the run fail.
	Risk   float64
	Source Source
	Cliff  Cliff
	// GeneralShare is the weight of the runtime model of the job's algorithm, from 0 to 1.
	GeneralShare float64
	credits      []ensemble.Credit
	// variation is half the width of the 80% interval of log runtime between runs.
	variation float64
}

// Model predicts the job's runtime on a configuration.
type Model func(model.Configuration) (predict.Distribution, error)

// Knowledge is what is known beyond the job's own history. All of it is optional.
type Knowledge struct {
	// Related are other jobs of the same algorithm. An own job's pseudonym is its name.
	Related []search.Support
	// Siblings are the jobs whose failures count. They may be known when the related jobs' runtimes are not used.
	Siblings []search.Support
	// Framework is theirs and the job's.
	Framework model.Framework
	// Parametric predicts the job in place of the job model.
	Parametric Model
	// General returns the runtime model of the job's algorithm, or nil. It is called at most once,
	// and only for a job that is not tuned and has no logs.
	General func() *General
}

// Forecaster makes the forecasts for one job. It is not safe for concurrent use. Apart from
// [Forecaster.Basis] and [Forecaster.Held], its methods need a job with a completed run.
type Forecaster struct {
	job     *facts.Job
	memory  memory.Use
	known   Knowledge
	anchors []*anchor
	// idle are the anchors that [Forecaster.leavesCoresIdle].
	idle      []*anchor
	lateStops []lateStop
	// stages is nil unless the job's stages can be replayed.
	stages   *stageModel
	general  func() *General
	ensemble *ensemble.Forecaster
	// related are the ensemble's related jobs, by its indices.
	related               []search.Support
	scaling               func() []ensemble.Credit
	alone                 func() *Forecaster
	failures, ownFailures func() *failure.Model

	forecasts map[model.Configuration]Forecast
	costs     map[model.Configuration]float64
	risks     map[model.Configuration]failure.Risk
	measured  map[model.Configuration]*measurements
}

// New prepares the forecasts for a job.
func New(j *facts.Job, use memory.Use, known Knowledge) *Forecaster {
	f := &Forecaster{job: j, memory: use, known: known, forecasts: map[model.Configuration]Forecast{}, costs: map[model.Configuration]float64{}}
	f.failures = sync.OnceValue(func() *failure.Model { return f.fitFailures(known.Siblings) })
	f.ownFailures = sync.OnceValue(func() *failure.Model { return f.fitFailures(nil) })
	f.risks, f.measured = map[model.Configuration]failure.Risk{}, map[model.Configuration]*measurements{}
	f.general = sync.OnceValue(f.usableGeneral)
	f.scaling = sync.OnceValue(f.scalingCredits)
	f.alone = sync.OnceValue(func() *Forecaster { return New(j, use, Knowledge{Parametric: known.Parametric}) })
	if j.Runs() == 0 {
		return f
	}
	f.anchors = calc.Map(j.TriedSizes, f.newAnchor)
	f.limitStaleAnchors()
	f.raiseStoppedAnchors()
	f.idle = calc.Filter(f.anchors, f.leavesCoresIdle)
	f.stages = newStageModel(j, f.anchors)
	f.ensemble, f.related = f.newEnsemble()
	f.lateStops = f.findLateStops()
	return f
}

// Framework returns the job's.
func (f *Forecaster) Framework() model.Framework { return f.known.Framework }

// HasStages reports whether forecasts replay the job's stages.
func (f *Forecaster) HasStages() bool { return f.stages != nil }

// Basis returns the source of forecasts for untried sizes of the current machine type.
func (f *Forecaster) Basis() Source {
	switch {
	case f.job.Latest.Logged() && f.job.Latest.Log.Streaming:
		return Streaming
	case f.HasStages():
		return FromStages
	case len(f.PeerWeights()) > 0:
		return FromPeers
	}
	return FromPrior
}

// Of returns the forecast for a configuration.
func (f *Forecaster) Of(c model.Configuration) Forecast {
	out, known := f.forecasts[c]
	if !known {
		out = f.withIdleFloor(c, f.withGeneral(c, f.combine(c)))
		f.forecasts[c] = out
	}
	return out
}

// combine predicts the median run, and then adds the variation between runs.
func (f *Forecaster) combine(c model.Configuration) Forecast {
	a := f.nearest(c)
	cliff := f.ensemble.Cliff(f.cluster(a.on), f.cluster(c))
	out, variation := Forecast{Source: f.Basis(), Risk: max(cliff.Risk, f.ProfilingRisk(c)), Cliff: kindOf(cliff)}, f.variation(a)
	// included is the part of the variation that the typical interval already has.
	included := scaling.Noise
	switch tried := a.on == c; {
	case out.Source == Streaming, tried && f.HasStages():
		out.Typical = calc.Widen(calc.Exactly(a.seconds), included)
	case tried:
		included = min(calc.Z90*a.sd, variation)
		out.Typical = calc.Widen(calc.Exactly(a.seconds), included)
	case f.HasStages():
		out.Typical, out.credits = f.replay(a, c, cliff)
	case f.known.Parametric != nil:
		d, _ := f.predict(c) // the job has runs and c is valid
		out.Typical, included = estimateOf(d), variation
	default:
		out.Typical, out.credits = f.extrapolate(a, c)
		included = calc.Z90 * a.sd
	}
	out.credits = averageCredits(out.credits, cliff.RiskCredits)
	if a.on == c {
		out.Source = FromRuns
	} else {
		stoppedAfter := f.longestTimeout(c)
		out.Typical = calc.Times(out.Typical, max(1, stoppedAfter/out.Typical.Seconds))
		out.Typical.Low = max(out.Typical.Low, stoppedAfter/math.Exp(included))
	}
	out.Typical, out.variation = f.widenIfStale(a, out.Typical), variation
	out.Estimate = calc.Widen(out.Typical, calc.Excess(variation, included))
	out.Low = f.job.LowerBound(out.Seconds, out.Low, f.job.InputBytes)
	return out
}

// longestTimeout returns the lower bound of the runtime that stopped runs give; 0 is none.
func (f *Forecaster) longestTimeout(c model.Configuration) (seconds float64) {
	for _, r := range f.job.On(c) {
		if r.Outcome == model.Timeout {
			seconds = max(seconds, r.Adjusted)
		}
	}
	return seconds
}

// Fastest returns the configuration that the default slowdown refers to. Without a baseline it is
// the fastest one in production so far, so that following advice repeatedly does not compound slowdowns.
func (f *Forecaster) Fastest() model.Configuration {
	if f.job.Tuned() {
		return f.job.Own()
	}
	usedInProduction := func(c model.Configuration) bool {
		return c == f.job.Current() || len(history.Production(f.job.On(c))) > 0
	}
	return calc.MinBy(calc.Filter(f.job.TriedSizes, usedInProduction), func(c model.Configuration) float64 { return f.Of(c).Seconds })
}

func estimateOf(d predict.Distribution) scaling.Estimate {
	low, high := d.Interval(0.8)
	return scaling.Estimate{Seconds: d.Median(), Low: low, High: high}
}
