package share

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/runtime"
)

// NoiseScale is the scale of the Laplace noise on every shared log runtime. It
// is ln 2 divided by epsilon, or 0 without noise.
//
// The shared value of a configuration is the median of its log runtimes.
// Doubling or halving one run's runtime moves that median by at most ln 2, its
// sensitivity, and moves no other median. A published value is therefore at
// most e^epsilon times as likely under one runtime as under the other. This is
// metric differential privacy (Chatzikokolakis et al. 2013), in which a factor
// of f between runtimes is a distance of log2 f. Centring, the mean log runtime
// and the support model are computed from the noisy medians and use no further
// privacy budget.
//
// The guarantee covers only one value in one revision:
//
//   - A median that changes gets new noise, so k revisions spend k times
//     epsilon. An unchanged median keeps its noise, so publishing it again
//     reveals nothing.
//   - Each family of runtime model has its own noise and spends epsilon again.
//   - The noise does not hide that all runs of a workload, across its
//     configurations, took longer. That is hidden by publishing only relative
//     runtimes.
//   - There is no noise on the configurations that ran, run counts, outcomes,
//     input sizes, arguments or days, so the existence of a run is not hidden.
//     Utilisation is not published while epsilon is above 0.
func (p Policy) NoiseScale() float64 {
	if p.Epsilon == 0 {
		return 0
	}
	return math.Ln2 / p.Epsilon
}

// laplace returns a draw from the unit Laplace distribution. The same labels
// always give the same draw, so that republishing does not average the noise
// away.
func (p Pseudonymizer) laplace(labels ...string) float64 {
	bits := binary.BigEndian.Uint64(p.mac(append([]string{"noise"}, labels...)...)[:8]) >> 11
	u := (float64(bits)+0.5)/(1<<53) - 0.5 // uniform in (-1/2, 1/2)
	return -math.Copysign(math.Log1p(-2*math.Abs(u)), u)
}

// noise returns the noise for a log runtime. The draw depends on the scale,
// because otherwise two policies would reveal the value through the ratio of
// their noise. It also depends on the value, because otherwise two publications
// would reveal their exact difference. The value is rounded to six decimals, so
// that floating-point error does not cause a new draw.
func (p Pseudonymizer) noise(scale, logRuntime float64, labels ...string) float64 {
	return scale * p.laplace(append(labels, fmt.Sprintf("%.9g %.6f", scale, logRuntime))...)
}

// addNoise adds the policy's noise to every log runtime and centres again.
func addNoise(s *model.Summary, p Pseudonymizer, scale float64) {
	if scale == 0 {
		return
	}
	s.NoiseScale = scale
	for i := range s.Points {
		if pt := &s.Points[i]; pt.Observed() {
			counts := fmt.Sprint(pt.OK, " ", pt.Timeout)
			pt.LogRuntime += p.noise(scale, s.Level+pt.LogRuntime, s.Pseudonym, pt.Configuration.String(), counts)
		}
	}
	center(s)
}

// blur replaces each run by the median of its context and scale-out, with the
// policy's noise added in log space. The same runs always get the same noise.
// With a scale of 0 it does nothing.
func blur(history []predict.History, topic model.Topic, p Pseudonymizer, scale float64) {
	if scale == 0 {
		return
	}
	low, high := math.Log(model.MinRuntime.Seconds()), math.Log(model.MaxRuntime.Seconds())
	for i, h := range history {
		var runs []predict.Observation
		for _, s := range predict.Summarise(h.Runs) {
			log := math.Log(s.MedianSeconds)
			log += p.noise(scale, log, "runtime", topic.String(), fmt.Sprintf("%+v", h.Context), fmt.Sprint(s.ScaleOut, " ", s.Repeats))
			seconds := math.Exp(min(max(log, low), high))
			for range s.Repeats {
				runs = append(runs, predict.Observation{ScaleOut: s.ScaleOut, RuntimeSeconds: seconds})
			}
		}
		history[i].Runs = runs
	}
}
